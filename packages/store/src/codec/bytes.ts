import { isUtf8 } from "node:buffer";
import { asBuffer } from "@dister/types/internal/platform";

/** Thrown when bytes cannot be decoded. Callers convert it to the error of their own format. */
export class BytesError extends Error {}

/** Thrown for a value that a binary format does not allow, both when encoding and when decoding. */
export class InvalidValue extends BytesError {
  readonly got: string;
  readonly allowed: string;
  /** Path from the outermost codec, such as `.pairs[0].key`. */
  #path = "";

  constructor(got: string, allowed: string) {
    super();
    this.got = got;
    this.allowed = allowed;
    this.within("");
  }

  get field(): string {
    return this.#path.replace(/^\./, "") || "value";
  }

  /** Prepends a step, such as `.key` or `[0]`, to the path of the invalid field. */
  within(step: string): this {
    this.#path = step + this.#path;
    this.message = `invalid ${this.field}: got ${this.got}, expected ${this.allowed}`;
    return this;
  }
}

/** Length of the largest varint: 2^53 - 1 has eight groups of seven bits. */
const VARINT_BYTES_MAX = 8;
const FIRST_CAPACITY = 256;

/** Writes the primitives of all formats, see packages/store/docs/command.md, "Primitives". The codecs check the values. */
export class ByteWriter {
  #bytes: Buffer = Buffer.allocUnsafe(FIRST_CAPACITY);
  #length = 0;

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  /** Writes an integer from 0 to 2^53 - 1, with seven bits per byte, lowest bits first. */
  varint(value: number): void {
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

  /** Writes an integer in a fixed number of bytes, big-endian. */
  fixed(value: number, bytes: number): void {
    this.#reserve(bytes);
    this.#length = this.#bytes.writeUIntBE(value, this.#length, bytes);
  }

  /** @param bytes - length of the well-formed text in UTF-8. */
  utf8(value: string, bytes: number): void {
    this.#reserve(bytes);
    this.#length += this.#bytes.write(value, this.#length);
  }

  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  /** Returns the written bytes. If the buffer has grown, they are copied, so that the unused part of the buffer can be freed. */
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
    this.#bytes = bytes instanceof Buffer ? bytes : asBuffer(bytes);
  }

  byte(): number {
    if (this.#at >= this.#bytes.length) throw new BytesError("incomplete data");
    return this.#bytes[this.#at++]!;
  }

  varint(): number {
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
    return value;
  }

  fixed(bytes: number): number {
    this.#need(bytes);
    this.#at += bytes;
    return this.#bytes.readUIntBE(this.#at - bytes, bytes);
  }

  utf8(bytes: number): string {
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
