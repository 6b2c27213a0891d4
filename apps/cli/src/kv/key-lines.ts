// Reads an export of keys: dister's, with one key in each line, or Consul's, which is one list.

import type { Value } from "@dister/client";
import { parseJsonFile } from "@dister/model/json";
import { decodeText, invalidFile } from "@dister/model/text";
import { DisterError, LIMITS } from "@dister/types";
import { Base64ValueSchema, FlagsSchema, KeySchema, parseOrThrow, ValueSchema } from "@dister/types/internal/schemas";
import type { Io } from "../terminal/io.ts";
import { fileName, type ImportedKey, inputAt, invalidInput, textOrBytes } from "./value.ts";

const LINE_BYTES_MAX = LIMITS.httpBodyBytesMax;
const NEWLINE = 10;
const FIELDS = new Set(["key", "value", "encoding", "flags"]);
const NOT_OF_CONSUL =
  'has no number in "flags". A list must come from "consul kv export". Otherwise, write one object in each line, as "jq -c .[]" does';

type ConsulEntry = { readonly flags?: { readonly digits?: string } | null } | null;

/**
 * Yields the keys of an export.
 * @param path - file, or `-` for standard input.
 * @throws DisterError `DISTER_ERR_INVALID` with the number of the line, or of the key in a list.
 */
export async function* readLines(path: string, stdin: Io["stdin"]): AsyncGenerator<ImportedKey> {
  const file = fileName(path);
  const batches = textLines(inputAt(path, stdin), file);
  let line = 0;
  let isFirst = true;
  for await (const texts of batches) {
    for (const [at, text] of texts.entries()) {
      line++;
      if (isFirst && text.trimStart().startsWith("[")) {
        const rest = [texts.slice(at), ...(await Array.fromAsync(batches))];
        return yield* consulKeys(rest.flat().join("\n"), file, line);
      }
      const content = parseJsonFile(text, file, { firstLine: line, mayBeEmpty: true });
      if (content === undefined) continue;
      isFirst = false;
      yield { ...keyOf(content, `line ${line}`), line };
    }
  }
}

/** In the output of `consul kv export`, every value is in base64, and the flags are a number of up to 64 bits. */
function consulKeys(text: string, file: string, firstLine: number): ImportedKey[] {
  const list = parseJsonFile(text, file, { firstLine, numberOf: (digits) => ({ digits }) }) as ConsulEntry[];
  return list.map((entry, at) => {
    const flags = entry?.flags?.digits;
    // Text such as `8080` is valid base64 too, so a list from another source would be stored damaged.
    if (flags === undefined) throw invalidFile(file, `entry ${at + 1} ${NOT_OF_CONSUL}`);
    const item = keyOf({ ...entry, flags, encoding: "base64" }, `entry ${at + 1}`);
    return { ...item, value: textOrBytes(Buffer.from(item.value)) };
  });
}

function keyOf(content: unknown, where: string): ImportedKey {
  if (typeof content !== "object" || content === null || Array.isArray(content))
    throw invalid(where, "another JSON value");
  const fields = content as Readonly<Record<string, unknown>>;
  const { key, flags = "0" } = fields;
  const unknown = Object.keys(fields).find((field) => !FIELDS.has(field));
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

/** Decodes a line at a time, because an export can be longer than a string. */
async function* textLines(input: AsyncIterable<Uint8Array>, file: string): AsyncGenerator<string[]> {
  for await (const lines of linesOf(input))
    yield lines.flatMap((bytes) => decodeText(bytes, file).replace(/\n$/, "").split("\n"));
}

/** Yields the lines that end in each chunk. It splits at newlines only: other line separators are valid within JSON. */
async function* linesOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array[]> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  const add = (part: Uint8Array): void => {
    parts.push(part);
    bytes += part.length;
    if (bytes > LINE_BYTES_MAX) throw invalid("line", `more than ${LINE_BYTES_MAX} bytes`);
  };
  for await (const chunk of input) {
    const lines: Uint8Array[] = [];
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      add(chunk.subarray(start, end));
      lines.push(Buffer.concat(parts));
      parts = [];
      bytes = 0;
      start = end + 1;
    }
    add(chunk.subarray(start));
    yield lines;
  }
  yield [Buffer.concat(parts)];
}
