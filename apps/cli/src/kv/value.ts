import { isUtf8 } from "node:buffer";
import { createReadStream } from "node:fs";
import type { Value } from "@dister/client";
import { DisterError, LIMITS } from "@dister/types";
import { Base64ValueSchema, parseOrThrow, ValueSchema } from "@dister/types/schemas";
import type { Io } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";

/** A value in JSON, as the API has it: text, or bytes in base64. */
export interface EncodedValue {
  readonly value: string;
  readonly encoding?: "base64";
}

/** A key of a folder or an export. */
export interface ImportedKey {
  readonly key: string;
  readonly value: Value;
  /** Undefined keeps those of the key. */
  readonly flags?: string;
}

/** Prepares a record or an event for printing. */
export function encoded<Fields extends { readonly value: Value }>(
  fields: Fields,
): Omit<Fields, "value"> & EncodedValue {
  const { value } = fields;
  if (typeof value === "string") return { ...fields, value };
  return { ...fields, value: Buffer.from(value).toString("base64"), encoding: "base64" };
}

/**
 * The opposite of {@link encoded}, for input.
 * @param where - place of the value in the input, for errors.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function decodedValue({ value, encoding }: Readonly<Record<string, unknown>>, where: string): Value {
  if (encoding === undefined) return parseOrThrow(ValueSchema, value, `value (${where})`);
  if (encoding === "base64") return Buffer.from(parseOrThrow(Base64ValueSchema, value, `value (${where})`), encoding);
  const got = JSON.stringify(encoding).slice(0, 80);
  throw new DisterError("DISTER_ERR_INVALID", { field: `encoding (${where})`, got, allowed: "base64" });
}

/**
 * Reads a value from a file, or from standard input for `-`. It remains unchanged.
 * @throws DisterError `DISTER_ERR_INVALID` for an unreadable file, and for too many bytes.
 */
export async function readValue(path: string, { stdin }: Pick<Io, "stdin">): Promise<Value> {
  return textOrBytes(await readInput(path, { stdin, field: "value", bytesMax: LIMITS.valueBytesMax }));
}

/** The same rule as that of `PUT /kv/<key>`. */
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
export async function readInput(path: string, { stdin, field, bytesMax }: InputLimits): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of inputAt(path, stdin)) {
    chunks.push(chunk);
    length += chunk.length;
    const source = path === "-" ? "standard input" : path;
    if (length > bytesMax)
      throw invalidInput(field, `more than ${bytesMax} bytes from ${source}`, `at most ${bytesMax} bytes`);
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

/** Returns `DISTER_ERR_INVALID`. */
export function invalidInput(field: string, got: string, allowed: string, message?: string): DisterError {
  const options = message === undefined ? {} : { message: printable(message) };
  return new DisterError("DISTER_ERR_INVALID", { field, got: printable(got), allowed }, options);
}
