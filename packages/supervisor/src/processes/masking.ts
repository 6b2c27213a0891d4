// Masks secrets in the output of a program before it leaves the machine: in a report, in the log of a pipeline, or in the
// console.

import { unescape as decodePercents } from "node:querystring";
import { inspect, stripVTControlCharacters } from "node:util";
import { RELEASE_VARIABLE, type Variables } from "@dister/model";
import { OUTPUT_LIMITS } from "../core/process-report.ts";

/**
 * The shortest value that is masked. Shorter values, such as `1` and `false`, stay visible, because masking them would make the
 * text unreadable.
 */
const VALUE_CHARS_MIN = 6;
/** The shortest value that is masked if it is known to be secret, from the name of its variable or from its place in a URL. */
const SECRET_CHARS_MIN = 3;
const SECRET_NAME = /PASS|PWD|SECRET|TOKEN|KEY$|PIN$/i;
/** A password in a URL, and a password in a query or a connection string. */
const INNER_SECRET = /:\/\/[^\s:/]*:(\S+)@|(?:password|pwd|secret|token|key)=([^\s&;]+)/gi;
/**
 * Any part of a sealed value with at least this many characters is masked, because errors often quote only the start or one field
 * of a value.
 */
const FRAGMENT_CHARS = 8;

/**
 * Replaces the values of variables with `[NAME]`, removes terminal escapes, and only then shortens each line.
 * @param sealed - the names of the variables that were sealed.
 */
export function maskedLines(lines: readonly string[], variables: Variables, sealed: readonly string[] = []): string[] {
  const fragments = new Map(sealed.flatMap((name) => fragmentsOf(variables[name]!).map((text) => [text, name])));
  const secrets = Object.entries(variables)
    .filter(([, value]) => value !== variables[RELEASE_VARIABLE])
    .flatMap(([name, value]) =>
      spellingsOf(value, SECRET_NAME.test(name) || sealed.includes(name)).map((text) => ({ name, text })),
    )
    // A long value goes first, because it may contain a shorter value.
    .sort((a, b) => b.text.length - a.text.length);
  return lines.map((line) => {
    const masked = secrets.reduce((rest, { name, text }) => rest.replaceAll(text, `[${name}]`), plainText(line));
    const start = masked.trimEnd().slice(0, OUTPUT_LIMITS.lineChars + FRAGMENT_CHARS);
    return withoutFragments(start, fragments).slice(0, OUTPUT_LIMITS.lineChars);
  });
}

/**
 * Returns every substring of `FRAGMENT_CHARS` characters in a value: as text, as hex, and as base64 at each of its three
 * alignments.
 */
function fragmentsOf(value: string): string[] {
  const bytes = Buffer.from(value);
  // Node.js prints a Buffer as hex with spaces.
  const hex = [bytes.toString("hex"), bytes.toString("hex").replace(/..(?!$)/g, "$& ")];
  const texts = [value, ...hex, ...[0, 1, 2].map((offset) => bytes.toString("base64", offset))];
  return texts.flatMap((text) =>
    Array.from({ length: text.length - FRAGMENT_CHARS + 1 }, (_, at) => text.slice(at, at + FRAGMENT_CHARS)),
  );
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
  const passwords = [...value.matchAll(INNER_SECRET)].map(([, inUrl, inQuery]) => inUrl ?? inQuery!);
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

function plainText(text: string): string {
  return stripVTControlCharacters(text).replace(/\p{Cc}/gu, " ");
}
