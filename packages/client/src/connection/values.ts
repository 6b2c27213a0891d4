/**
 * Converts values between the form that applications use and the form of the API, where bytes are base64 and marked by
 * `encoding`.
 */
import { fromBase64, toBase64 } from "@dister/model/text";
import type { KvRecord as EncodedRecord } from "@dister/types";
import { invalid } from "./settings.ts";

/** Text or bytes. A key returns the kind that was written. */
export type Value = string | Uint8Array;

/** A key with its value, indexes, version, and lease. docs/reference/http-api.md describes the fields. */
export type KvRecord = Decoded<EncodedRecord>;

export type Decoded<Encoded> = Omit<Encoded, "value" | "encoding"> & { readonly value: Value };

type EncodedValue = Pick<EncodedRecord, "value" | "encoding">;

/** @throws DisterError `DISTER_ERR_INVALID` for anything but text and bytes. */
export function encodeValue(value: Value, key: string): EncodedValue {
  if (typeof value === "string") return { value };
  // Avoid `instanceof`, which fails for a Buffer in a test runner that has its own globals.
  if (!ArrayBuffer.isView(value)) throw invalidValue(key, typeof value, "a string or a Uint8Array");
  const bytes = new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return { value: toBase64(bytes), encoding: "base64" };
}

/** Decodes the value, and removes the namespace from the key. Other fields remain. */
export function decodeRecord<Encoded extends EncodedRecord>(record: Encoded, namespace: string): Decoded<Encoded> {
  if (record.encoding === undefined && namespace === "") return record;
  const { encoding, value, ...fields } = record;
  return { ...fields, key: record.key.slice(namespace.length), value: encoding ? fromBase64(value) : value };
}

/** @throws DisterError `DISTER_ERR_INVALID` for bytes, and for text that is not JSON. */
export function decodeJson(value: Value, key: string): unknown {
  if (typeof value !== "string") throw invalidValue(key, "bytes", "JSON");
  try {
    return JSON.parse(value);
  } catch {
    // Drop the parser's error, because it quotes the value, which may be secret.
    throw invalidValue(key, "malformed text", "JSON");
  }
}

/** @throws DisterError `DISTER_ERR_INVALID` for what JSON cannot express, such as undefined, a bigint, or a cycle. */
export function encodeJson(value: unknown, key: string): string {
  let got: string = typeof value;
  if (value instanceof Promise) throw invalidValue(key, "a promise", "its awaited value");
  try {
    const text: string | undefined = JSON.stringify(value);
    if (text !== undefined) return text;
  } catch (error) {
    got += ` (${String(error)})`;
  }
  throw invalidValue(key, got, "a value that JSON can express");
}

export function invalidValue(key: string, got: string, allowed: string) {
  return invalid(`value of ${key.slice(0, 80)}`, got, allowed);
}
