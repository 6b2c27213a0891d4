// Masks secrets in the output of a program before it leaves the machine: in a report, in the log of a pipeline, or in the
// console.

import { unescape as decodePercents } from "node:querystring";
import { inspect } from "node:util";
import { RELEASE_VARIABLE, type Variables } from "@dister/model/environment";
import { OUTPUT_LIMITS } from "../core/process-report.ts";

/**
 * The shortest value that is masked. Shorter values, such as `1` and `false`, stay visible, because masking them would make the
 * text unreadable.
 */
const VALUE_CHARS_MIN = 6;
/** The shortest value that is masked if it is known to be secret, from the name of its variable or from its place in a URL. */
const SECRET_CHARS_MIN = 3;
const SECRET_NAME = /PASS|PWD|SECRET|TOKEN|KEY$|PIN$/i;
/** The part of a URL before its password. */
const URL_USER = /:\/\/[^:/]*:/;
/** A password in a query or a connection string. */
const NAMED_SECRET = /(?:password|pwd|secret|token|key)=([^\s&;]+)/gi;
/**
 * Matches the escapes of a terminal: a control sequence, a title or a link, and the reset of the character set. Each ending is
 * optional, so that an escape that was cut is removed too, and no text is searched twice.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: escapes consist of control characters
const ESCAPE = /(?:\x1b\[|\x9b)[0-?]*[@-~]?|\x1b\][^\x07\x1b\x9c]*[\x07\x9c]?|\x1b(?:\\|\(B?|$)/g; // oxlint-disable-line no-control-regex
/** Only this many characters of a line are searched. The rest is left out. */
export const SEARCHED_CHARS_MAX = 4_096;
/**
 * Any part of a sealed value with at least this many characters is masked, because errors often quote only the start or one field
 * of a value.
 */
const FRAGMENT_CHARS = 8;

/** A text that would reveal the value of a variable. */
interface Secret {
  readonly name: string;
  readonly text: string;
}

/**
 * Replaces the values of variables with `[NAME]`, removes terminal escapes, and only then shortens each line.
 * @param lines - a line with more than {@link SEARCHED_CHARS_MAX} characters may have lost its end.
 * @param sealed - the names of the variables that were sealed.
 */
export function maskedLines(lines: readonly string[], variables: Variables, sealed: readonly string[] = []): string[] {
  const secrets = Object.entries(variables)
    .filter(([, value]) => value !== variables[RELEASE_VARIABLE])
    .flatMap(([name, value]) =>
      spellingsOf(value, SECRET_NAME.test(name) || sealed.includes(name)).map((text) => ({ name, text })),
    )
    // A long value goes first, because it may contain a shorter value.
    .sort((a, b) => b.text.length - a.text.length);
  const byFirstCharacter = Map.groupBy(secrets, ({ text }) => text[0]!);
  const starts = lines.map((line) => maskedStart(line, byFirstCharacter));
  const fragments = sealedFragments(starts, variables, sealed);
  return starts.map((start) => withoutFragments(start, fragments).slice(0, OUTPUT_LIMITS.lineChars));
}

/** Masks the start of a line. Overlapping values become one name, and a value that continues beyond the cut ends the line. */
function maskedStart(line: string, secrets: ReadonlyMap<string, readonly Secret[]>): string {
  const isCut = line.length > SEARCHED_CHARS_MAX;
  // The cut must not leave half of a character behind, because the start of a value would not match it.
  const text = plainText(isCut ? line.slice(0, SEARCHED_CHARS_MAX).replace(/[\ud800-\udbff]$/, "") : line);
  const charsMax = OUTPUT_LIMITS.lineChars + FRAGMENT_CHARS;
  let result = "";
  let maskedUntil = 0;
  for (let at = 0; at < text.length && result.length < charsMax; at++) {
    const rest = text.slice(at);
    const secret = secrets
      .get(text[at]!)
      ?.find((one) => rest.startsWith(one.text) || (isCut && one.text.startsWith(rest)));
    if (secret !== undefined && secret.text.length > rest.length) break;
    if (at >= maskedUntil) result += secret === undefined ? text[at] : `[${secret.name}]`;
    if (secret !== undefined) maskedUntil = Math.max(maskedUntil, at + secret.text.length);
  }
  return result.trimEnd();
}

/** Returns the substrings of `FRAGMENT_CHARS` characters that occur both in a line and in a sealed value, each with its variable. */
function sealedFragments(lines: readonly string[], variables: Variables, sealed: readonly string[]) {
  const fragments = new Map<string, string>();
  if (sealed.length === 0) return fragments;
  const printed = new Set(lines.flatMap((line) => [...fragmentsOf(line)]));
  for (const name of sealed) {
    for (const text of encodingsOf(variables[name]!)) {
      for (const fragment of fragmentsOf(text)) if (printed.has(fragment)) fragments.set(fragment, name);
    }
  }
  return fragments;
}

function* fragmentsOf(text: string): Generator<string> {
  for (let at = 0; at + FRAGMENT_CHARS <= text.length; at++) yield text.slice(at, at + FRAGMENT_CHARS);
}

/** Returns a value as text, as hex, and as base64 at each of its three alignments. */
function encodingsOf(value: string): string[] {
  const bytes = Buffer.from(value);
  // Node.js prints a Buffer as hex with spaces.
  const hex = [bytes.toString("hex"), bytes.toString("hex").replace(/..(?!$)/g, "$& ")];
  return [value, ...hex, ...[0, 1, 2].map((offset) => bytes.toString("base64", offset))];
}

/** Replaces each run of overlapping fragments with the name of their variable. */
function withoutFragments(line: string, fragments: ReadonlyMap<string, string>): string {
  let result = "";
  let maskedUntil = 0;
  for (let at = 0; at < line.length; at++) {
    const name = fragments.get(line.slice(at, at + FRAGMENT_CHARS));
    if (at >= maskedUntil) result += name === undefined ? line[at] : `[${name}]`;
    if (name !== undefined) maskedUntil = at + FRAGMENT_CHARS;
  }
  return result;
}

/**
 * Returns the strings that would reveal a value: each of its lines and embedded passwords, plain and as escaped by JSON,
 * `console.log`, and URLs.
 */
function spellingsOf(value: string, isSecret: boolean): string[] {
  const charsMin = isSecret ? SECRET_CHARS_MIN : VALUE_CHARS_MIN;
  const passwords = [
    ...value.split(/\s/).flatMap(passwordOfUrl),
    ...[...value.matchAll(NAMED_SECRET)].map(([, text]) => text!),
  ];
  const parts = [
    ...[value, ...value.split("\n")].map((line) => line.trim()).filter(({ length }) => length >= charsMin),
    ...passwords.flatMap((text) => [text, decodePercents(text)]).filter(({ length }) => length >= SECRET_CHARS_MIN),
  ];
  // The round trip through UTF-8 replaces lone surrogates, on which `encodeURIComponent` throws.
  const spellings = parts
    .map((part) => Buffer.from(part).toString())
    .flatMap((part) => [
      plainText(part),
      JSON.stringify(part).slice(1, -1),
      inspect(part).slice(1, -1),
      encodeURIComponent(part),
    ]);
  return [...new Set(spellings)].filter((text) => text.trim() !== "");
}

function passwordOfUrl(word: string): string[] {
  const user = URL_USER.exec(word);
  const end = word.lastIndexOf("@");
  return user === null || end < 0 ? [] : [word.slice(user.index + user[0].length, end)];
}

function plainText(text: string): string {
  return text.replace(ESCAPE, "").replace(/\p{Cc}/gu, " ");
}
