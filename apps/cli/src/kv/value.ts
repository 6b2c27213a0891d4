import { isUtf8 } from "node:buffer";
import { createReadStream } from "node:fs";
import type { Value } from "@dister/client";
import { decodeText } from "@dister/model/text";
import { DisterError, LIMITS } from "@dister/types";
import type { Io } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";

/** A value as the API represents it in JSON: as text, or as bytes in base64. */
export interface EncodedValue {
  readonly value: string;
  readonly encoding?: "base64";
}

/** A key with its value, read from a directory or an export. */
export interface ImportedKey {
  readonly key: string;
  readonly value: Value;
  /** The flags of the key. If undefined, the stored flags are kept. */
  readonly flags?: string;
  /** The line that contains the key, in an export with one key in each line. */
  readonly line?: number;
}

/** Prepares a record or an event for printing as JSON, by encoding a binary value in base64. */
export function encoded<Fields extends { readonly value: Value }>(
  fields: Fields,
): Omit<Fields, "value"> & EncodedValue {
  const { value } = fields;
  if (typeof value === "string") return { ...fields, value };
  return { ...fields, value: Buffer.from(value).toString("base64"), encoding: "base64" };
}

/**
 * Reads a value from a file, or from standard input for `-`. Nothing is trimmed, not even a final newline.
 * @throws DisterError `DISTER_ERR_INVALID` for an unreadable file, and for too many bytes.
 */
export async function readValue(path: string, { stdin }: Pick<Io, "stdin">): Promise<Value> {
  return textOrBytes(await readInput(path, { stdin, field: "value", bytesMax: LIMITS.valueBytesMax }));
}

/** Returns bytes as text if they are valid UTF-8 without a NUL, and otherwise unchanged. `PUT /api/v1/keys/{key}` uses the same rule. */
export function textOrBytes(bytes: Buffer): Value {
  return isUtf8(bytes) && !bytes.includes(0) ? bytes.toString("utf8") : bytes;
}

export interface InputLimits extends Pick<Io, "stdin"> {
  /** Name of the input in errors. */
  readonly field: string;
  readonly bytesMax: number;
}

/**
 * Reads a file, or standard input for `-`.
 * @throws DisterError `DISTER_ERR_INVALID` for an unreadable file, and for too many bytes.
 */
async function readInput(path: string, { stdin, field, bytesMax }: InputLimits): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of inputAt(path, stdin)) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > bytesMax)
      throw invalidInput(field, `more than ${bytesMax} bytes from ${fileName(path)}`, `at most ${bytesMax} bytes`);
  }
  return Buffer.concat(chunks);
}

/**
 * A file, or standard input for `-`, in chunks.
 * @throws DisterError `DISTER_ERR_INVALID` for an unreadable file.
 */
export async function* inputAt(path: string, stdin: Io["stdin"]): AsyncGenerator<Uint8Array> {
  try {
    yield* path === "-" ? stdin : createReadStream(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (error instanceof DisterError || code === undefined) throw error;
    throw invalidInput("file", `${path} (${code})`, "a readable file", `cannot read the file ${path} (${code})`);
  }
}

/** As {@link readInput}, for a file of text. @throws DisterError `DISTER_ERR_INVALID`, also for other bytes. */
export async function readInputText(path: string, limits: InputLimits): Promise<string> {
  return decodeText(await readInput(path, limits), fileName(path));
}

export function fileName(path: string): string {
  return path === "-" ? "standard input" : path;
}

/** Returns `DISTER_ERR_INVALID`. */
export function invalidInput(field: string, got: string, allowed: string, message?: string): DisterError {
  const options = message === undefined ? {} : { message: printable(message) };
  return new DisterError("DISTER_ERR_INVALID", { field, got: printable(got), allowed }, options);
}
