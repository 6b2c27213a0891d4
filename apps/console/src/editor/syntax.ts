import { jsonLanguage } from "@codemirror/lang-json";
import { yamlLanguage } from "@codemirror/lang-yaml";
import { StreamLanguage } from "@codemirror/language";
import { type Document, isScalar, parseAllDocuments, visit } from "yaml";
import type { Format } from "../model/formats.ts";

interface Fault {
  /** Position in the text. */
  readonly at: number;
  readonly message: string;
}

const dotenvLanguage = StreamLanguage.define({
  token(stream) {
    if (stream.match(/^\s*#.*/)) return "comment";
    if (stream.sol() && stream.match(/^[\w. -]+(?==)/)) return "propertyName";
    if (stream.eat("=")) return null;
    stream.skipToEnd();
    return "string";
  },
});

export const LANGUAGES = { text: [], JSON: jsonLanguage, YAML: yamlLanguage, dotenv: dotenvLanguage };

const FIND_FAULT = { text: () => undefined, JSON: jsonFault, YAML: yamlFault, dotenv: dotenvFault };

/** Returns the first place at which a text is not valid, with a message for people. */
export function findFault(text: string, format: Format): Fault | undefined {
  const fault = FIND_FAULT[format](text);
  if (fault === undefined) return undefined;
  const line = text.slice(0, fault.at).split("\n").length;
  return { at: fault.at, message: `Invalid ${format} in line ${line}: ${fault.message}` };
}

function jsonFault(text: string): Fault | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    // Find the position with the editor's own parser, because not every browser reports one.
    const node = jsonLanguage.parser.parse(text).cursor();
    while (!node.type.isError && node.next());
    return { at: node.from, message: (error as Error).message.replace(/ in JSON at .*|, (\.\.\.)?".*/s, "") };
  }
}

function yamlFault(text: string): Fault | undefined {
  for (const document of parseAllDocuments(text, { prettyErrors: false, uniqueKeys: false })) {
    const [error] = document.errors;
    const fault = error ? { at: error.pos[0], message: error.message } : repeatedKey(document);
    if (fault) return fault;
  }
  return undefined;
}

/**
 * Finds a repeated key in a YAML document. The library's own check compares each key with all earlier keys, which freezes the tab
 * for a large value.
 */
function repeatedKey(document: Document): Fault | undefined {
  let fault: Fault | undefined;
  visit(document, {
    Map(_place, { items }) {
      const seen = new Set<unknown>();
      for (const key of items.map((pair) => pair.key).filter(isScalar)) {
        if (seen.has(key.value)) fault ??= { at: key.range![0], message: "repeated key" };
        seen.add(key.value);
      }
    },
  });
  return fault;
}

/** Matches one entry of a dotenv text: an empty line, a comment, or an assignment. A quoted value can span several lines. */
const DOTENV_ENTRY = /[ \t]*(#.*|(export +)?[\w.-]+ *= *("[^"]*".*|'[^']*'.*|`[^`]*`.*|(?![ "'`]).*))?(\r?\n|$)/gy;

function dotenvFault(text: string): Fault | undefined {
  const at = text.match(DOTENV_ENTRY)?.join("").length ?? 0;
  return at < text.length ? { at, message: "expected NAME=value, with its quotes closed" } : undefined;
}
