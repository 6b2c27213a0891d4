import { isUtf8 } from "node:buffer";
import type { Value } from "@dister/client";
import { repeatedKey } from "@dister/model/json";
import { DisterError, LIMITS } from "@dister/types";
import { Base64ValueSchema, FlagsSchema, KeySchema, parseOrThrow, ValueSchema } from "@dister/types/internal/schemas";
import type { Io } from "../terminal/io.ts";
import { readJson } from "../terminal/json-text.ts";
import { type ImportedKey, inputAt, invalidInput } from "./value.ts";

const LINE_BYTES_MAX = LIMITS.httpBodyBytesMax;
const NEWLINE = 10;
const FIELDS = new Set(["key", "value", "encoding", "flags"]);

/**
 * Yields the keys of an export.
 * @param path - file, or `-` for standard input.
 * @throws DisterError `DISTER_ERR_INVALID` with the number of the line.
 */
export async function* readLines(path: string, stdin: Io["stdin"]): AsyncGenerator<ImportedKey> {
  let number = 0;
  for await (const line of linesOf(inputAt(path, stdin))) {
    number++;
    if (line.length > 0) yield { ...parseLine(line, number), line: number };
  }
}

function parseLine(line: Buffer, number: number): ImportedKey {
  const where = `line ${number}`;
  const text = line.toString("utf8");
  const read = isUtf8(line) ? readJson(text, number) : { error: "other bytes than UTF-8" };
  if ("error" in read) throw invalid(where, `invalid JSON (${read.error})`);
  if (typeof read.value !== "object" || read.value === null || Array.isArray(read.value)) {
    throw invalid(where, "another JSON value");
  }
  const repeated = repeatedKey(text);
  if (repeated !== undefined) throw invalid(where, `the field ${JSON.stringify(repeated.path.slice(0, 80))} twice`);
  const fields = read.value as Readonly<Record<string, unknown>>;
  const { key, flags = "0" } = fields;
  const unknown = Object.keys(read.value).find((field) => !FIELDS.has(field));
  if (unknown !== undefined) throw invalid(where, `the field ${JSON.stringify(unknown.slice(0, 80))}`);
  return {
    key: parseOrThrow(KeySchema, key, `key (${where})`),
    value: decodedValue(fields, where),
    flags: parseOrThrow(FlagsSchema, flags, `flags (${where})`),
  };
}

/**
 * Returns the value that an export or a transaction contains as text or in base64.
 * @param where - place of the value in the input, for errors.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function decodedValue({ value, encoding }: Readonly<Record<string, unknown>>, where: string): Value {
  if (encoding === undefined) return parseOrThrow(ValueSchema, value, `value (${where})`);
  if (encoding === "base64") return Buffer.from(parseOrThrow(Base64ValueSchema, value, `value (${where})`), encoding);
  const got = JSON.stringify(encoding).slice(0, 80);
  throw new DisterError("DISTER_ERR_INVALID", { field: `encoding (${where})`, got, allowed: "base64" });
}

function invalid(field: string, got: string): DisterError {
  const allowed = '{"key":"…","value":"…"}, optionally with "encoding":"base64"';
  return invalidInput(field, got, allowed);
}

/** Splits at newlines only: other line separators are valid within JSON. */
async function* linesOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  const add = (part: Uint8Array): void => {
    parts.push(part);
    bytes += part.length;
    if (bytes > LINE_BYTES_MAX) throw invalid("line", `more than ${LINE_BYTES_MAX} bytes`);
  };
  for await (const chunk of input) {
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      add(chunk.subarray(start, end));
      yield Buffer.concat(parts);
      parts = [];
      bytes = 0;
      start = end + 1;
    }
    add(chunk.subarray(start));
  }
  yield Buffer.concat(parts);
}
