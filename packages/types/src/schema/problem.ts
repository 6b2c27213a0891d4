import type { z } from "zod";
import { DisterError } from "../base/errors.ts";
import { nearest } from "../base/nearest.ts";
import { parseUntilIssue } from "./first-issue.ts";

/** A validation error, with the placeholders of the error catalog. */
export interface Problem {
  /** Path of the field, for example `0.instances.2.port`; the name of the input if the error concerns all of it. */
  readonly field: string;
  readonly got: string;
  readonly allowed: string;
}

/** Fields with secrets, including common misspellings. */
const SECRET = /pass|pwd|secret|token|header|(?<=\.)body$|\bauth|cred|api.?key/i;
/** Matches the path of a check. A string given in place of a check may be its JSON, which can contain secrets. */
const WHOLE_CHECK = /(?:^|\.)checks(?:\.\d+)?$/;
/** The value of a key, which can be an environment with passwords. */
const KEY_VALUE = /(?:^|\.)value\b/;
/** The text after `NAME=`, for an environment that was sent in the wrong field. */
const AFTER_VARIABLE = /(?<=[A-Z\d]=).+/s;
const KNOWN_FIELD = "a known field";
const SHOWN_CHARS_MAX = 80;
export const FIELD_CHARS_MAX = 200;

/**
 * Formats a value for an error message. Lists and objects are only described, because they can be large and can contain secrets.
 */
export function shown(value: unknown): string {
  if (value === undefined) return "nothing";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (value === null) return "null";
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  if (typeof value !== "string") return typeof value === "object" ? "an object" : `a ${typeof value}`;
  // Shorten before formatting: the value can be megabytes long.
  const start = withoutCredentials(value).slice(0, 2 * SHOWN_CHARS_MAX);
  return shortened(JSON.stringify(start.replace(AFTER_VARIABLE, "***")), SHOWN_CHARS_MAX);
}

/**
 * Removes user and password before an `@` from anything that resembles an address, also without `//` or with a `/` in
 * the password; and the query of a URL.
 */
function withoutCredentials(whole: string): string {
  const at = whole.lastIndexOf("@");
  const queryAt = whole.includes("/") ? whole.search(/[?#]/) : -1;
  const text = queryAt < 0 ? whole : `${whole.slice(0, queryAt + 1)}***`;
  if (at < 0) return text;
  const scheme = /^[a-z][a-z\d+.-]{0,20}:\/\//i.exec(text)?.[0] ?? "";
  // If a `?` comes before the `@`, hide everything: the `?` may be part of the password, or the `@` part of the query.
  return `${scheme}***${queryAt >= 0 && queryAt < at ? "" : text.slice(at)}`;
}

export function shortened(text: string, charsMax: number): string {
  return text.length > charsMax ? `${text.slice(0, charsMax - 3)}...` : text;
}

export function valueAt(input: unknown, path: readonly PropertyKey[]): unknown {
  let value = input;
  for (const step of path) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, step)) return undefined;
    value = (value as Record<PropertyKey, unknown>)[step];
  }
  return value;
}

/** Zod reports `Invalid input: expected string, received number`; this returns the expected part. */
function allowedBy(issue: z.core.$ZodIssue): string {
  if (issue.code === "unrecognized_keys") return issue.message.startsWith(KNOWN_FIELD) ? issue.message : KNOWN_FIELD;
  const message = issue.code === "invalid_key" ? issue.issues[0]?.message : undefined;
  return (message ?? issue.message)
    .replace(/^(?:Invalid|Too)[a-z ]*: expected /, "")
    .replace(/, received .*/, "")
    .replace(/^record$/, "object");
}

/** Names the known field that is nearest to an unknown one, or else all known fields. */
function suggestField(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code !== "unrecognized_keys") return undefined;
  const known = Object.keys((issue.inst as z.ZodObject).shape);
  const given = issue.keys[0]!.slice(0, SHOWN_CHARS_MAX).toLowerCase();
  const longer = known.find((name) => given.length > 2 && name.toLowerCase().includes(given));
  // Short words resemble each other by chance, such as `path` and `pass`.
  const close = longer ?? (given.length > 4 ? nearest(given, known) : undefined);
  if (close !== undefined) return `${KNOWN_FIELD}, such as ${close}`;
  return known.length === 0 ? `${KNOWN_FIELD}, of which there is none` : `${KNOWN_FIELD}: ${known.join(", ")}`;
}

/** Returns the first validation error with the received value; values of secret fields are redacted. */
export function firstProblem(error: Pick<z.ZodError, "issues">, input: unknown, whole: string): Problem {
  const issue = error.issues[0]!;
  const full = issue.code === "unrecognized_keys" ? [...issue.path, issue.keys[0]!] : issue.path;
  // A single name is validated as a list of one, whose position the caller has not sent.
  const path = full.at(-1) === 0 && !Array.isArray(valueAt(input, full.slice(0, -1))) ? full.slice(0, -1) : full;
  const field = path.length === 0 ? whole : path.map(String).join(".");
  // For an invalid field name, show the name itself and not its value.
  const came = issue.code === "invalid_key" ? String(path.at(-1)) : valueAt(input, path);
  const got = mayBeSecret(field, came) ? "[redacted]" : shown(came);
  return { field: shortened(field, FIELD_CHARS_MAX), got, allowed: allowedBy(issue) };
}

function mayBeSecret(field: string, value: unknown): boolean {
  // A name can be megabytes long, and is then not searched.
  if (field.length > FIELD_CHARS_MAX || SECRET.test(field)) return true;
  return typeof value === "string" && (WHOLE_CHECK.test(field) || KEY_VALUE.test(field));
}

/**
 * Parses an input with a schema, and stops at the first problem. Use it for everything that comes from the network.
 * @param whole - name of the input for errors that concern all of it, for example `body`.
 * @param rename - returns the name that the caller knows a field by.
 * @throws DisterError `DISTER_ERR_INVALID` with the field, the received value, and the expected one.
 */
export function parseOrThrow<S extends z.ZodType>(
  schema: S,
  input: unknown,
  whole: string,
  rename?: (field: string, path: readonly PropertyKey[]) => string,
): z.output<S> {
  const read = parseUntilIssue(schema, input, suggestField);
  if (read.issue === undefined) return read.data;
  const { field, ...problem } = firstProblem({ issues: [read.issue] }, input, whole);
  throw new DisterError("DISTER_ERR_INVALID", { field: rename?.(field, read.issue.path) ?? field, ...problem });
}
