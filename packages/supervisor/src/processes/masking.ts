// Prepares the output of a program for leaving its machine: in a report, in the log of a pipeline, or in the console.

import { unescape as decodePercents } from "node:querystring";
import { inspect, stripVTControlCharacters } from "node:util";
import { OUTPUT_LIMITS, RELEASE_VARIABLE, type Variables } from "@dister/model";

/** Shorter values, such as `1` and `false`, stay visible, because masking them would make the text unreadable. */
const VALUE_CHARS_MIN = 6;
/** The same limit for a value that is known to be secret, from the name of its variable or from its place in a URL. */
const SECRET_CHARS_MIN = 3;
const SECRET_NAME = /PASS|PWD|SECRET|TOKEN|KEY$|PIN$/i;
/** A password in a URL, and a password in a query or a connection string. */
const INNER_SECRET = /:\/\/[^\s:/]*:(\S+)@|(?:password|pwd|secret|token|key)=([^\s&;]+)/gi;

/** Replaces the values of variables with `[NAME]`, removes terminal escapes, and only then shortens each line. */
export function maskedLines(lines: readonly string[], variables: Variables): string[] {
  const secrets = Object.entries(variables)
    .filter(([, value]) => value !== variables[RELEASE_VARIABLE])
    .flatMap(([name, value]) => spellingsOf(name, value).map((text) => ({ name, text })))
    // A long value goes first, because it may contain a shorter value.
    .sort((a, b) => b.text.length - a.text.length);
  return lines.map((line) => {
    const masked = secrets.reduce((rest, { name, text }) => rest.replaceAll(text, `[${name}]`), plainText(line));
    return masked.trimEnd().slice(0, OUTPUT_LIMITS.lineChars);
  });
}

/** Returns the texts that would reveal a value: each of its lines and passwords, also as JSON, `console.log`, and URLs write them. */
function spellingsOf(name: string, value: string): string[] {
  const charsMin = SECRET_NAME.test(name) ? SECRET_CHARS_MIN : VALUE_CHARS_MIN;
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
