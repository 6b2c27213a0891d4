// The search of the site: which terms a text has, and how sections are ranked. The build and the browser both load this file.

import MiniSearch, { type SearchOptions, type SearchResult } from "minisearch";
import { stem } from "porter2";

/** The words that make a sentence a question, but say nothing about its subject. */
const STOP_WORDS = new Set(
  `a about also am an and any anything are as at be been but by can could did dister do does doesn don equivalent for from
  had happen happens has have how i if in into is it its just like me my of on or our possible s should so some something
  such support supported t than that the their them then there these they this those to us via want was way we what when
  where whether which while who why will with would you your`.split(/\s+/),
);

/** Short forms and terms of other tools that readers type, each with the word that the pages use. Add a synonym here, and never to a page. */
const SYNONYMS = new Map([
  ["acl", "token"],
  ["app", "application"],
  ["auth", "authentication"],
  ["cert", "certificate"],
  ["config", "configuration"],
  ["db", "database"],
  ["dc", "datacenter"],
  ["env", "environment"],
  ["exceeded", "limit"],
  ["max", "maximum"],
  ["multiple", "multi"],
  ["rbac", "role"],
  ["ui", "console"],
  ["var", "variable"],
]);

const deployPages = (weight: number, names: readonly string[]) =>
  names.map((name) => [`/docs/deploys/${name}.html`, weight] as const);

/** The first matching prefix gives the weight of a page. Most readers want to use dister, and not to change it. */
const PAGE_WEIGHTS: readonly (readonly [prefix: string, weight: number])[] = [
  ["/docs/guides/", 1],
  ["/docs/reference/", 0.8],
  ["/docs/glossary", 0.6],
  ...deployPages(1, ["deploying", "daily-work", "rollouts", "rollbacks", "secrets", "outage", "from-pm2"]),
  ...deployPages(0.8, ["cli", "dister-yaml", "exit-codes", "console", "access"]),
  ["/api/", 0.35],
  ["/", 0.45],
];

function wordsOf(text: string): string[] {
  const words = text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  return words.filter((word) => !STOP_WORDS.has(word)).map((word) => SYNONYMS.get(word.replace(/s$/, "")) ?? word);
}

/** Also joins neighboring words, so that a phrase counts for more than its words, and "roll back" matches "rollback". */
function wordsAndPairsOf(text: string): string[] {
  const words = wordsOf(text);
  const pairs = words.slice(1).map((word, index) => `${words[index]}${word}`);
  return [...new Set([...words, ...pairs])];
}

/** A section that starts with code or a table has no first sentence, so the length is limited too. */
function firstSentenceOf(text: string): string {
  return text.slice(0, 200).split(/[.:]\n|\. /)[0]!;
}

/** The fields of a section are its heading (`title`), the headings above it (`titles`), its first sentence, and its text. */
export const INDEX_OPTIONS = {
  fields: ["title", "titles", "lead", "text"],
  storeFields: ["title", "titles"],
  extractField: (section: Record<string, string>, field: string): string =>
    field === "lead" ? firstSentenceOf(section["text"]!) : section[field]!,
  // The pairs of all text would multiply the size of the index.
  tokenize: (text: string, field?: string): string[] => (field === "text" ? wordsOf(text) : wordsAndPairsOf(text)),
  processTerm: (word: string): string => stem(word),
};

const SEARCH_OPTIONS: SearchOptions = {
  tokenize: wordsAndPairsOf,
  boost: { title: 1.1, titles: 0.3, lead: 0.7, text: 1 },
  boostDocument: (id: string) => PAGE_WEIGHTS.find(([prefix]) => id.startsWith(prefix))![1],
  bm25: { k: 1.2, b: 0.4, d: 0.3 },
};

/** The search box of VitePress calls this function in place of its own; see `.vitepress/config.ts`. */
export function loadLocalSearchIndex(json: string): { search(query: string): SearchResult[] } {
  const index = MiniSearch.loadJSON(json, {
    ...INDEX_OPTIONS,
    searchOptions: SEARCH_OPTIONS,
  });
  return {
    search(query) {
      const words = wordsOf(query);
      // A word that no page has may be unfinished or misspelled.
      const unknown = new Set(words.filter((word) => index.search(word).length === 0).map(INDEX_OPTIONS.processTerm));
      const results = index.search(query, {
        prefix: (term) => unknown.has(term),
        fuzzy: (term) => unknown.has(term) && term.length > 4 && 1,
      });
      // The search box highlights the keys of `match`. These are stems, such as "polici", so add the words as typed.
      const typed = Object.fromEntries(words.map((word) => [word, []]));
      const rankOf = (result: SearchResult): number => (namesMethod(query, result["title"]) ? 0 : 1);
      return results
        .map((result) => ({ ...result, score: scoreOf(result), match: { ...typed, ...result.match } }))
        .sort((one, other) => rankOf(one) - rankOf(other) || other.score - one.score);
    },
  };
}

/** `kv.set`, `kv.set()`, and `dister.kv.set` all name the heading `kv.set()`, and `connect` names `connect()`. The guides call a client `dister`. */
function namesMethod(query: string, heading: string): boolean {
  const called = (text: string): string | undefined => /(?:^|\w+\.)\w+(?=\(|$)/.exec(text.trim().toLowerCase())?.[0];
  const method = called(query)?.replace(/^dister\./, "client.");
  return method !== undefined && heading.includes("()") && called(heading) === method;
}

/** MiniSearch multiplies a score by the number of matching terms. Undamped, many common words would beat one rare word. */
function scoreOf({ score, queryTerms }: SearchResult): number {
  return score / queryTerms.length ** 0.7;
}
