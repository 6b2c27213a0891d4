// Finds a key that a JSON object has twice. Parsers keep only the last value, and drop the first without a word.

export interface RepeatedKey {
  /** The names of the enclosing objects and of the key, joined by dots. */
  readonly path: string;
  /** The lines of the first and the second occurrence, from 1. */
  readonly lines: readonly [number, number];
}

/** Matches a string, a comment, a bracket, or a colon. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|\/\/[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|[{}[\]:]/g;
/** Matches the names of the objects whose keys the user chooses. Their spelling always matters. */
const USERS_MAP = /^(?:meta|nodemeta|headers?|taggedaddresses)$/;

interface Level {
  readonly names: readonly string[];
  /** The offset of each key so far. */
  readonly offsets: Map<string, number>;
  lastName?: string;
}

/**
 * Returns the first repeated key in valid JSON, which may have comments.
 * @param options.isLoose - keys that differ only in case and underscores are the same, as in the files of nodes and of Consul.
 */
export function repeatedKey(text: string, { isLoose = false } = {}): RepeatedKey | undefined {
  const levels: Level[] = [];
  let last = { token: "", offset: 0 };
  for (const { 0: token, index: offset } of text.matchAll(TOKEN)) {
    const level = levels.at(-1);
    if (token.startsWith('"')) last = { token, offset };
    else if (token === "}" || token === "]") levels.pop();
    else if (token === "{" || token === "[") {
      const names = level?.lastName === undefined ? (level?.names ?? []) : [...level.names, level.lastName];
      levels.push({ names, offsets: new Map() });
    } else if (token === ":" && level !== undefined) {
      const name = JSON.parse(last.token) as string;
      const key = isLoose && !USERS_MAP.test(loose(level.names.at(-1) ?? "")) ? loose(name) : name;
      const first = level.offsets.get(key);
      if (first !== undefined) {
        return { path: [...level.names, name].join("."), lines: [lineAt(text, first), lineAt(text, last.offset)] };
      }
      level.offsets.set(key, last.offset);
      level.lastName = name;
    }
  }
  return undefined;
}

/** Describes a repeated key, and what to do about it. */
export function repeatedKeyText({ path, lines: [first, second] }: RepeatedKey): string {
  const place = first === second ? `line ${first}` : `lines ${first} and ${second}`;
  return `${JSON.stringify(path.slice(0, 200))} is set twice, in ${place}. Merge the two, or remove one`;
}

export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split("\n").length;
}

function loose(name: string): string {
  return name.replaceAll("_", "").toLowerCase();
}
