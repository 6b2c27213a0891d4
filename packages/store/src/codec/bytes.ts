import { isUtf8 } from "node:buffer";

/** Invalid bytes; callers convert it to the error of their format. */
export class BytesError extends Error {}

/** Length of the largest varint: 2^53 - 1 has eight groups of seven bits. */
const VARINT_BYTES_MAX = 8;
export const TIME_BYTES = 6;
const FIRST_CAPACITY = 256;

/** Writes the primitives of commands and snapshots, see docs/formats/command.md, "Primitives". */
export class ByteWriter {
  #bytes: Buffer;
  #length = 0;

  constructor(capacityBytes: number = FIRST_CAPACITY) {
    this.#bytes = Buffer.allocUnsafe(capacityBytes);
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  /** An integer from 0 to 2^53 - 1: seven bits per byte, lowest first. */
  varint(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) throw new BytesError(`invalid unsigned integer ${value}`);
    this.#reserve(VARINT_BYTES_MAX);
    let rest = value;
    // Bit operations are limited to 32 bits, so use division for the upper part.
    while (rest > 0x7fff_ffff) {
      this.#bytes[this.#length++] = (rest % 128) | 0x80;
      rest = Math.floor(rest / 128);
    }
    while (rest > 0x7f) {
      this.#bytes[this.#length++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.#bytes[this.#length++] = rest;
  }

  /** Milliseconds, 48 bits. */
  time(valueMs: number): void {
    if (!Number.isSafeInteger(valueMs) || valueMs < 0 || valueMs >= 2 ** (8 * TIME_BYTES)) {
      throw new BytesError(`invalid time ${valueMs}`);
    }
    this.#reserve(TIME_BYTES);
    this.#length = this.#bytes.writeUIntBE(valueMs, this.#length, TIME_BYTES);
  }

  /** Length in bytes, then UTF-8. Rejects text that UTF-8 cannot represent. */
  text(value: string): void {
    if (!value.isWellFormed()) throw new BytesError("text with half of a surrogate pair");
    const bytes = Buffer.byteLength(value);
    this.varint(bytes);
    this.#reserve(bytes);
    this.#length += this.#bytes.write(value, this.#length);
  }

  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  get length(): number {
    return this.#length;
  }

  /** Returns the output. That of a grown buffer is copied, so that it does not retain the unused half. */
  finish(): Buffer {
    const output = this.#bytes.subarray(0, this.#length);
    return this.#bytes.length > FIRST_CAPACITY ? Buffer.from(output) : output;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2));
    this.#bytes.copy(larger, 0, 0, this.#length);
    this.#bytes = larger;
  }
}

/** Reads the output of {@link ByteWriter} and rejects any other encoding of the same values. */
export class ByteReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes instanceof Buffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  byte(): number {
    if (this.#at >= this.#bytes.length) throw new BytesError("incomplete data");
    return this.#bytes[this.#at++]!;
  }

  varint(max = Number.MAX_SAFE_INTEGER): number {
    let value = 0;
    let scale = 1;
    for (let count = 1; ; count++) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0 && count > 1) throw new BytesError("number with leading zeros");
        break;
      }
      if (count === VARINT_BYTES_MAX) throw new BytesError("number with too many bytes");
      scale *= 128;
    }
    if (value > max) throw new BytesError(`invalid number: got ${value}, expected at most ${max}`);
    return value;
  }

  time(): number {
    this.#need(TIME_BYTES);
    const value = this.#bytes.readUIntBE(this.#at, TIME_BYTES);
    this.#at += TIME_BYTES;
    return value;
  }

  text(bytesMax: number): string {
    const bytes = this.varint(bytesMax);
    this.#need(bytes);
    const start = this.#at;
    this.#at += bytes;
    const value = this.#bytes.toString(undefined, start, this.#at);
    // Invalid UTF-8 decodes to U+FFFD; verify the bytes only if it occurs.
    if (value.includes("\uFFFD") && !isUtf8(this.#bytes.subarray(start, this.#at))) {
      throw new BytesError("invalid UTF-8");
    }
    return value;
  }

  raw(bytes: number): Uint8Array {
    this.#need(bytes);
    this.#at += bytes;
    return this.#bytes.subarray(this.#at - bytes, this.#at);
  }

  /** Rejects bytes after the last field. */
  end(): void {
    if (this.#at !== this.#bytes.length) throw new BytesError(`${this.#bytes.length - this.#at} unexpected bytes`);
  }

  #need(bytes: number): void {
    if (this.#at + bytes > this.#bytes.length) throw new BytesError("incomplete data");
  }
}
