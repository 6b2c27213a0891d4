import { isUtf8 } from "node:buffer";
import { createReadStream } from "node:fs";
import { DisterError, LIMITS } from "@dister/types";
import type { Io } from "../io.ts";

/** A value as the API has it: text, or bytes in base64. */
export interface Value {
  readonly value: string;
  readonly encoding?: "base64";
}

/** The bytes of a value. */
export function valueBytes({ value, encoding }: Value): Uint8Array {
  return Buffer.from(value, encoding ?? "utf8");
}

/**
 * Reads a value from a file, or from standard input for `-`. It remains unchanged: other bytes than text get an encoding.
 * @throws DisterError `DISTER_ERR_INVALID` for an unreadable file, and for too many bytes.
 */
export async function readValue(path: string, { stdin }: Pick<Io, "stdin">): Promise<Value> {
  const bytes = await readInput(path, { stdin, field: "value", bytesMax: LIMITS.valueBytesMax });
  // The same rule as that of `PUT /kv/<key>`.
  if (isUtf8(bytes) && !bytes.includes(0)) return { value: bytes.toString("utf8") };
  return { value: bytes.toString("base64"), encoding: "base64" };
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
    if (length > bytesMax) throw tooLarge(field, `more than ${bytesMax} bytes from ${source}`, bytesMax);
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
    throw new DisterError("DISTER_ERR_INVALID", {
      field: "file",
      got: `${path} (${code})`,
      allowed: "a readable file",
    });
  }
}

function tooLarge(field: string, got: string, bytesMax: number): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got, allowed: `at most ${bytesMax} bytes` });
}
