/** Cuts the bytes of a connection into heads and bodies. It knows no socket, and its work is in proportion to its input. */
import { BadMessage, type Field, type Framing, type Grammar, parseTrailers } from "./message-head.ts";

/**
 * The most bytes and lines of a head, and of the trailers. nginx allows 32 kB and 1,000 headers by default, and adds some headers
 * of its own.
 */
export const HEAD_LIMITS = { bytes: 64 * 1_024, lineCount: 1_100 } as const;
/** The longest line before a chunk, with its extensions. */
const CHUNK_LINE_BYTES_MAX = 4_096;
/** The most chunks that one call of `readBody` decodes, so that a flood of tiny chunks can be spread over time. */
const CHUNKS_PER_READ = 128;
/** Twelve digits always fit into a safe integer. Extensions are dropped. */
const CHUNK_LINE: Readonly<Record<Grammar, RegExp>> = {
  strict: /^([\da-f]{1,12})(?:[\t ]*;[\t -~\x80-\xff]*)?$/i,
  lenient: /^0*([\da-f]{1,12})(?:$|[\t ;])/i,
};
const LINE_END = /\r?\n/;
const CR = 13;
const LF = 10;

export const NO_BYTES: Buffer = Buffer.alloc(0);

/**
 * Copies bytes into memory of their own. Node.js would cut a small buffer from a large shared block, and a slow caller would keep
 * that whole block alive without being charged for it.
 */
export function joined(parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.allocUnsafeSlow(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) at += part.copy(bytes, at);
  return bytes;
}

/** What the reader expects next in a body. A body without chunks has only `data`. */
type BodyPart = "data" | "chunk-line" | "chunk-end" | "trailers" | "nothing";

/**
 * The unread bytes of one connection. The owner alternates between `readLines` for a head, and `startBody` with `readBody` until
 * `isBodyComplete`. Bytes that were handed out are never overwritten. After a {@link BadMessage} the reader is useless.
 */
export class MessageReader {
  /** True if the last read has stopped for lack of bytes, and none have arrived since. */
  needsBytes = true;
  /** How many bytes of bodies `readBody` has returned. */
  bodyBytes = 0;
  readonly #grammar: Grammar;
  /** The unread bytes lie from `#start` to `#end`. */
  #buffer = NO_BYTES;
  #start = 0;
  #end = 0;
  /** How many of the unread bytes have been searched for the end of a line, and how many lines have ended in them. */
  #scanned = 0;
  #lineCount = 0;
  #expected: BodyPart = "nothing";
  #isChunked = false;
  #trailers: readonly Field[] = [];
  /** The bytes that are still to come of the body, or of its present chunk. */
  #dataBytes = 0;

  constructor(grammar: Grammar) {
    this.#grammar = grammar;
  }

  get unreadBytes(): number {
    return this.#end - this.#start;
  }

  /** The memory that the unread bytes occupy. */
  get heldBytes(): number {
    return this.#buffer.length;
  }

  get isBodyComplete(): boolean {
    return this.#expected === "nothing";
  }

  /** @param bytes - the reader keeps them, so the caller must not change them. */
  push(bytes: Buffer): void {
    this.needsBytes = false;
    if (this.unreadBytes === 0) return this.#hold(bytes, bytes.length);
    if (this.#end + bytes.length > this.#buffer.length) {
      // Double the room, so that a head that arrives byte by byte is not copied for each byte.
      const larger = Buffer.allocUnsafeSlow(this.unreadBytes + Math.max(this.unreadBytes, bytes.length));
      this.#hold(larger, this.#buffer.copy(larger, 0, this.#start, this.#end));
    }
    this.#end += bytes.copy(this.#buffer, this.#end);
  }

  /**
   * Returns the lines before the next empty line, or undefined if that has not arrived yet.
   * @throws BadMessage if a strict line ends without CR, or the lines exceed {@link HEAD_LIMITS}.
   */
  readLines(): string[] | undefined {
    for (;;) {
      const bytes = this.#scanLine(HEAD_LIMITS.bytes, 431);
      if (bytes === undefined) return undefined;
      const endBytes = bytes > 1 && this.#buffer[this.#start + bytes - 2] === CR ? 2 : 1;
      const isEmpty = bytes === endBytes || this.#buffer[this.#start + bytes - endBytes - 1] === LF;
      if (isEmpty) return this.#takeText(bytes).split(LINE_END).slice(0, -2);
      if (++this.#lineCount > HEAD_LIMITS.lineCount) throw new BadMessage("there are too many headers", 431);
    }
  }

  startBody(framing: Framing): void {
    this.#isChunked = framing === "chunked";
    this.#dataBytes = typeof framing === "number" ? framing : Number.POSITIVE_INFINITY;
    this.#expected = this.#isChunked ? "chunk-line" : framing === 0 ? "nothing" : "data";
  }

  /**
   * Returns the next bytes of the body without their framing, which may be none. Call it again unless the body is complete or the
   * reader {@link needsBytes}.
   * @throws BadMessage
   */
  readBody(): Buffer {
    const parts: Buffer[] = [];
    while (!this.isBodyComplete && !this.needsBytes && parts.length < CHUNKS_PER_READ) {
      if (this.#expected === "data") parts.push(this.#readData());
      else this.#readFraming();
    }
    const bytes = parts.length > 1 ? joined(parts) : (parts[0] ?? NO_BYTES);
    this.bodyBytes += bytes.length;
    return bytes;
  }

  /** Returns the trailers of a complete body, and forgets them. */
  takeTrailers(): readonly Field[] {
    const trailers = this.#trailers;
    this.#trailers = [];
    return trailers;
  }

  /** Returns all unread bytes, for example those that follow an upgrade. */
  readRest(): Buffer {
    return this.#take(this.unreadBytes);
  }

  #readData(): Buffer {
    const bytes = this.#take(Math.min(this.#dataBytes, this.unreadBytes));
    this.#dataBytes -= bytes.length;
    if (this.#dataBytes === 0) this.#expected = this.#isChunked ? "chunk-end" : "nothing";
    return bytes;
  }

  #readFraming(): void {
    if (this.#expected === "trailers") {
      const lines = this.readLines();
      if (lines === undefined) return;
      this.#trailers = parseTrailers(lines, this.#grammar);
      this.#expected = "nothing";
      return;
    }
    const bytes = this.#scanLine(CHUNK_LINE_BYTES_MAX, 400);
    if (bytes === undefined) return;
    const line = this.#takeText(bytes).replace(LINE_END, "");
    if (this.#expected === "chunk-end") {
      if (line !== "") throw new BadMessage("a chunk is longer than its size");
      this.#expected = "chunk-line";
      return;
    }
    const size = CHUNK_LINE[this.#grammar].exec(line)?.[1];
    if (size === undefined) throw new BadMessage("the size of a chunk is not valid");
    this.#dataBytes = Number.parseInt(size, 16);
    this.#expected = this.#dataBytes === 0 ? "trailers" : "data";
  }

  /** Finds the end of one more line. Returns how many of the unread bytes reach up to there. */
  #scanLine(bytesMax: number, status: number): number | undefined {
    const buffer = this.#buffer;
    const end = Math.min(this.#end, this.#start + bytesMax);
    let at = this.#start + this.#scanned;
    while (at < end && buffer[at] !== LF) at++;
    if (at === end) {
      this.#scanned = at - this.#start;
      if (this.#scanned === bytesMax) throw new BadMessage("the headers or a chunk's line are too large", status);
      this.needsBytes = true;
      return undefined;
    }
    const isBare = at === this.#start || buffer[at - 1] !== CR;
    if (isBare && this.#grammar === "strict") throw new BadMessage("a line ends without CR");
    this.#scanned = at + 1 - this.#start;
    return this.#scanned;
  }

  #takeText(count: number): string {
    const text = this.#buffer.toString("latin1", this.#start, this.#start + count);
    this.#skip(count);
    return text;
  }

  #take(count: number): Buffer {
    const bytes = this.#buffer.subarray(this.#start, this.#start + count);
    this.#skip(count);
    return bytes;
  }

  #skip(count: number): void {
    this.#start += count;
    this.#scanned = 0;
    this.#lineCount = 0;
    if (this.unreadBytes > 0) return;
    this.#hold(NO_BYTES, 0);
    this.needsBytes = true;
  }

  #hold(buffer: Buffer, end: number): void {
    this.#buffer = buffer;
    this.#start = 0;
    this.#end = end;
  }
}
