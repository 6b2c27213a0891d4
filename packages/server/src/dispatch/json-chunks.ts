import { DisterError, LIMITS, type Scheduler } from "@dister/types";
import type { CallAccount } from "./call-account.ts";
import { type Chunk, Shared } from "./shared.ts";

/** Approximate length of a chunk. Encoding it takes less than 2 ms, even if every character is escaped. */
const CHUNK_CHARS = 64 * 1024;
/** Values up to this length are encoded in one step. */
const SMALL_CHARS = 16 * 1024;
/** Estimated length of a number, name, or bracket. */
const TOKEN_CHARS = 8;

/** Size limit of a reply that is sent as one message. It must fit into one frame between nodes, with its headers. */
export const MESSAGE_BYTES_MAX = LIMITS.frameBytesMax - 64 * 1024;

/**
 * A `T` that can be generated while it is encoded: lists can be any iterables, records can be {@link LazyFields}, and any part
 * can be {@link Shared}.
 */
export type Lazy<T> = Shared<unknown> | Generated<T>;

type Generated<T> = T extends readonly (infer Item)[]
  ? Iterable<Lazy<Item>>
  : T extends object
    ? { readonly [Field in keyof T]: Lazy<T[Field]> } | (string extends keyof T ? LazyFields : never)
    : T;

/** An object whose fields are generated while it is encoded. For a list, any iterable that is not an array does the same. */
export class LazyFields {
  readonly entries: Iterable<readonly [name: string, value: unknown]>;

  constructor(entries: Iterable<readonly [name: string, value: unknown]>) {
    this.entries = entries;
  }
}

/** Encodes a value lazily, in chunks that add up to the result of `JSON.stringify`. `toJSON` is not supported. */
export function jsonChunks(value: unknown): Generator<Chunk, void> {
  return chunksOf(fragments(value));
}

/** True if a value has no generated parts, and is small enough to be encoded by one call of `JSON.stringify`. */
export function isSmall(value: unknown): boolean {
  return charsOf(value, SMALL_CHARS, SMALL_CHARS + 1) <= SMALL_CHARS;
}

/**
 * Wraps a large value so that many replies can share its encoding. The value must have no generated parts. A small value is
 * returned as it is, because encoding it again is cheaper.
 */
export function share<T>(value: T): T | Shared<T> {
  return isSmall(value) ? value : new Shared(value, charsOf(value));
}

/**
 * Encodes a value in time slices, for a transport that sends a reply as one message.
 * @returns the parts of the message. Other messages may share some of these buffers.
 * @throws DisterError `DISTER_ERR_TOO_LARGE`, `DISTER_ERR_ACCOUNT`.
 */
export async function encodeInSlices(
  value: unknown,
  scheduler: Scheduler,
  account: CallAccount,
): Promise<Uint8Array[]> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for (const chunk of jsonChunks(value)) {
    if (typeof chunk === "string") account.sending(chunk.length);
    parts.push(typeof chunk === "string" ? Buffer.from(chunk) : chunk);
    bytes += parts.at(-1)!.length;
    if (bytes > MESSAGE_BYTES_MAX)
      throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "reply", bytes, allowed: MESSAGE_BYTES_MAX });
    if (scheduler.isBusy) await scheduler.next(account.caller);
  }
  return parts;
}

/**
 * Joins small texts lazily into chunks. A chunk ends at `CHUNK_CHARS`, after `textsMax` texts, or before a byte array, which is
 * passed on without a copy.
 */
export function* chunksOf(texts: Iterable<Chunk>, textsMax = Number.POSITIVE_INFINITY): Generator<Chunk, void> {
  let chunk = "";
  let count = 0;
  for (const text of texts) {
    if (typeof text === "string") {
      chunk += text;
      if (chunk.length < CHUNK_CHARS && ++count < textsMax) continue;
      yield chunk;
    } else yield* chunk === "" ? [text] : [chunk, text];
    chunk = "";
    count = 0;
  }
  yield chunk;
}

function* fragments(value: unknown): Generator<Chunk, void> {
  if (isSmall(value)) yield JSON.stringify(value) ?? "null";
  else if (value instanceof Shared) yield* value.chunks("json", jsonChunks(value.value));
  else if (typeof value === "string") yield* stringFragments(value);
  else if (isIterable(value)) yield* listFragments(value);
  else yield* objectFragments(value instanceof LazyFields ? value.entries : Object.entries(value as object));
}

function* listFragments(items: Iterable<unknown>): Generator<Chunk, void> {
  let before = "[";
  for (const item of items) {
    yield before;
    yield* fragments(item);
    before = ",";
  }
  yield before === "[" ? "[]" : "]";
}

function* objectFragments(entries: Iterable<readonly [string, unknown]>): Generator<Chunk, void> {
  let before = "{";
  for (const [name, value] of entries) {
    if (value === undefined) continue;
    yield `${before}${JSON.stringify(name)}:`;
    yield* fragments(value);
    before = ",";
  }
  yield before === "{" ? "{}" : "}";
}

function* stringFragments(text: string): Generator<string, void> {
  yield '"';
  for (let from = 0; from < text.length;) {
    // Keeps surrogate pairs together, because single surrogates would be escaped.
    const isCut = /[\uD800-\uDBFF]/.test(text.charAt(from + SMALL_CHARS - 1));
    const to = from + SMALL_CHARS - (isCut ? 1 : 0);
    yield JSON.stringify(text.slice(from, to)).slice(1, -1);
    from = to;
  }
  yield '"';
}

/**
 * Estimates the length of a value in JSON. A `Shared` value is encoded once for several replies. A call without `max` asks for
 * the memory that one reply uses, so such a value then counts only with this reply's fraction of its length.
 * @param max - stops counting beyond this length.
 * @param lazyChars - the length that is assumed for each lazily generated part.
 */
export function charsOf(value: unknown, max = Number.POSITIVE_INFINITY, lazyChars = 0): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return TOKEN_CHARS;
  let chars = TOKEN_CHARS;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length && chars <= max; at++) chars += charsOf(value[at], max - chars, lazyChars);
    return chars;
  }
  if (value instanceof Shared)
    return Number.isFinite(max) ? value.chars : Math.ceil(value.chars / (value.replyCount || 1));
  if (value instanceof LazyFields || isIterable(value)) return lazyChars;
  for (const name in value) {
    chars += name.length + charsOf((value as Record<string, unknown>)[name], max - chars, lazyChars);
    if (chars > max) break;
  }
  return chars;
}

function isIterable(value: unknown): value is Iterable<unknown> {
  return typeof value === "object" && value !== null && Symbol.iterator in value;
}
