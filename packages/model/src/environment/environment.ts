// Reads the value of a key as the environment variables of a program. Input that could only be read by losing a part of it is an
// error.

import { compareText } from "../collections/compare-text.ts";
import { parseJsonFile } from "../json/json-file.ts";
import { fileProblem, lineAt } from "../text/file-text.ts";

/** Environment variables by name. */
export type Variables = Readonly<Record<string, string>>;

/** The variables in a value, sorted by name; or why the value is not an environment. A problem never quotes a variable's value. */
export type Environment =
  | { readonly variables: Variables; readonly problem?: undefined }
  | { readonly variables?: undefined; readonly problem: string };

/** The names of the variables in which two environments differ, each list sorted. */
export interface EnvironmentChanges {
  readonly added: readonly string[];
  readonly changed: readonly string[];
  readonly removed: readonly string[];
}

/** The variable that names the code of a version. Unlike the values of other variables, its value is shown everywhere. */
export const RELEASE_VARIABLE = "RELEASE";

/** One variable. For dotenv text, `offset` is where its line starts, and `written` is its value with any quotes, and a comment that has such a quote. */
type Entry = readonly [name: string, value: string, offset?: number, written?: string];

const NAME = /^[A-Za-z_][\w.-]*$/;
const JSON_START = /^\s*[{[/]/;
const BLANK_LINE = /[ \t]*(?:#[^\n]*)?(?:\n|$)/y;
const ASSIGNMENT = /[ \t]*(?:export[ \t]+)?([A-Za-z_][\w.-]*)[ \t]*=([^\n]*)/y;
const QUOTED = /[ \t]*(?:"((?:[^"\\]|\\[\s\S])*)"|'([^']*)'|`([^`]*)`)/y;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", '"': '"', "\\": "\\" };
/** What the common loaders of Node.js, PHP, Ruby, and Python read in different ways, in a value as it is written. */
const DISPUTES: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/^(?!').*\$|\$\{/s, "some take $ for the start of another variable"],
  [/^(?!["']).*#/s, "some take # for the start of a comment"],
  [/^(?!').*\\|\\\\|\\'$/s, "some take a backslash for an escape"],
  [/^[ \t]+$/, "some take the next line for its value"],
  [/\n/, "some cut or change a value of several lines"],
  [/^(["']).*\1.*\1/, "some take a later quote for the end of the value"],
  [/^`/, "only some take backticks for quotes"],
];

/**
 * Reads dotenv text, or a JSON object of strings, numbers, and booleans.
 *
 * In dotenv text, `#` starts a comment only after a space or at the start of a line. Quotes can enclose several lines. Double
 * quotes understand `\n`, `\r`, `\t`, `\"`, and `\\`. `$NAME` is not expanded.
 */
export function parseEnvironment(value: string | Uint8Array): Environment {
  if (typeof value !== "string") return invalid("it contains bytes that are not UTF-8 text");
  const text = value.replace(/^\uFEFF/, "");
  const plain = text.replaceAll("\r\n", "\n");
  const entries = JSON_START.test(text) ? jsonEntries(text) : dotenvEntries(plain);
  if (typeof entries === "string") return invalid(entries);
  const variables = new Map<string, string>();
  for (const [name, one, offset] of entries) {
    if (one.includes("\0")) return invalid(`${name} contains a NUL character`);
    if ((variables.get(name) ?? one) !== one) {
      const first = entries.find(([other]) => other === name)![2]!;
      return invalid(
        `${name} is set twice, in lines ${lineAt(plain, first)} and ${lineAt(plain, offset!)}; remove one of them`,
      );
    }
    variables.set(name, one);
  }
  return { variables: sortedVariables(variables) };
}

/**
 * Returns a sentence for each line of valid dotenv text that the common loaders read in different ways. Without such lines, they
 * all give the values of {@link parseEnvironment}, or refuse the text. No sentence quotes a value.
 */
export function disputedLines(value: string): string[] {
  const text = value.replace(/^\uFEFF/, "").replaceAll("\r\n", "\n");
  const entries = JSON_START.test(text) ? [] : dotenvEntries(text);
  return (typeof entries === "string" ? [] : entries).flatMap(([name, , offset, written]) => {
    const [, reason] = DISPUTES.find(([pattern]) => pattern.test(written!)) ?? [];
    return reason === undefined ? [] : `line ${lineAt(text, offset!)}, ${name}: ${reason}`;
  });
}

/** Says why a variable cannot be set, without quoting it, or returns undefined. */
export function variableProblem(name: string, value = ""): string | undefined {
  if (!NAME.test(name))
    return 'the name of a variable must start with a letter or "_", and consist of letters, digits, "_", ".", and "-"';
  return value.includes("\0") ? `${name} contains a NUL character` : undefined;
}

export function environmentChanges(before: Variables, after: Variables): EnvironmentChanges {
  return {
    added: Object.keys(after).filter((name) => !Object.hasOwn(before, name)),
    changed: Object.keys(after).filter((name) => Object.hasOwn(before, name) && before[name] !== after[name]),
    removed: Object.keys(before).filter((name) => !Object.hasOwn(after, name)),
  };
}

export function sortedVariables(variables: ReadonlyMap<string, string>): Variables {
  return Object.fromEntries([...variables].sort(([a], [b]) => compareText(a, b)));
}

function invalid(reason: string): Environment {
  return { problem: `invalid environment: ${reason}` };
}

/** Returns the variables in dotenv text, or a string that describes why the text is invalid. */
function dotenvEntries(text: string): Entry[] | string {
  const entries: Entry[] = [];
  let at = 0;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const found = pattern.exec(text);
    at += found?.[0].length ?? 0;
    return found;
  };
  const line = (): number => lineAt(text, at);
  while (at < text.length) {
    if (take(BLANK_LINE)) continue;
    const start = at;
    const [, name, rest = ""] = take(ASSIGNMENT) ?? [];
    if (name === undefined) return `line ${line()} does not have the form NAME=value`;
    const from = at - rest.length;
    if (!/^[ \t]*["'`]/.test(rest)) {
      const plain = rest.replace(/[ \t]#.*/s, "").trimEnd();
      entries.push([name, plain.trim(), start, plain.trim() || rest]);
      continue;
    }
    at = from;
    const [quoted, double, single, backticks] = take(QUOTED) ?? [];
    if (quoted === undefined) return `the quote in line ${line()} is never closed`;
    const [comment] = (text[at] !== "#" && take(BLANK_LINE)) || [];
    if (comment === undefined) return `line ${line()} has more text after its closing quote`;
    const value = double?.replace(/\\(.)/g, (all, char) => ESCAPES[char] ?? all) ?? single ?? backticks!;
    entries.push([
      name,
      value,
      start,
      quoted.trimStart() + (comment.includes(quoted.at(-1)!) ? comment.trimEnd() : ""),
    ]);
  }
  return entries;
}

/** Returns the variables in a JSON object, or a string that describes why the text is invalid. */
function jsonEntries(text: string): Entry[] | string {
  let content: unknown;
  try {
    const numberOf = (written: string): number => (String(Number(written)) === written ? Number(written) : Number.NaN);
    content = parseJsonFile(text, "the environment", { numberOf });
  } catch (error) {
    return fileProblem(error);
  }
  const entries = content instanceof Object ? Object.entries(content) : undefined;
  if (entries === undefined || entries.some(([name]) => !NAME.test(name)))
    return "it must be a JSON object whose keys are names of variables";
  const [nested] = entries.find(([, one]) => typeof one === "object") ?? [];
  if (nested !== undefined) return `${nested} must be a string, a number, or a boolean`;
  const isChanged = entries.some(([, one]) => Number.isNaN(one));
  return isChanged ? "a number would lose digits; put it in quotes" : entries.map(([name, one]) => [name, String(one)]);
}
