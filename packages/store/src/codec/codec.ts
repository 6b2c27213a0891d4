import { DisterError } from "@dister/types";
import { describeValue } from "@dister/types/internal/arguments";
import { ByteReader, ByteWriter, InvalidValue } from "./bytes.ts";

/**
 * Writes and reads the values of one type. Both directions apply the same limits: what is written can be read, and each
 * value has exactly one encoding.
 * @see packages/store/docs/command.md, "Primitives"
 */
export interface Codec<T> {
  /** A description of the encoding and its limits. A test compares it to detect any change of a format. */
  readonly layout: string;
  /** @throws InvalidValue */
  write(out: ByteWriter, value: T): void;
  /** @throws BytesError */
  read(input: ByteReader): T;
}

export const TIME_BYTES = 6;

/** @throws InvalidValue */
export function encode<T>(codec: Codec<T>, value: T): Buffer {
  const out = new ByteWriter();
  codec.write(out, value);
  return out.finish();
}

/** Writes a value that a caller of the package has given. @throws DisterError `DISTER_ERR_INVALID` with the field. */
export function checkedEncode<T>(out: ByteWriter, codec: Codec<T>, value: T): void {
  try {
    codec.write(out, value);
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    throw new DisterError("DISTER_ERR_INVALID", { field: error.field, got: error.got, allowed: error.allowed });
  }
}

/** The error for a value of another type than the codec's, which a caller in JavaScript can pass. */
export function wrongType(value: unknown, allowed: string): InvalidValue {
  return new InvalidValue(describeValue(value), allowed);
}

/** Accepts a plain object. A `Map` is refused, because its entries are not fields. @throws InvalidValue */
export function assertObject(value: unknown): void {
  const isObject =
    typeof value === "object" && value !== null && !(Symbol.iterator in value || value instanceof Promise);
  if (!isObject) throw wrongType(value, "an object");
}

/** Describes a value that should be one of a few names. */
export function nameOf(value: unknown): string {
  return typeof value === "string" ? value.slice(0, 64) : describeValue(value);
}

/** Decodes exactly one value. @throws BytesError if the bytes are invalid, or if any are left after the value. */
export function decode<T>(codec: Codec<T>, bytes: Uint8Array): T {
  const input = new ByteReader(bytes);
  const value = codec.read(input);
  input.end();
  return value;
}

/** An integer from 0 to `max`. */
export function uint(max: number = Number.MAX_SAFE_INTEGER): Codec<number> {
  return {
    layout: max === Number.MAX_SAFE_INTEGER ? "uint" : `uint(${max})`,
    write: (out, value) => out.varint(checkInteger(value, max)),
    read: (input) => checkInteger(input.varint(), max),
  };
}

/** A time in milliseconds. Its encoding has a fixed size, so that it can be overwritten in place. */
export const time: Codec<number> = {
  layout: `fixed(${TIME_BYTES})`,
  write: (out, value) => out.fixed(checkInteger(value, 2 ** (8 * TIME_BYTES) - 1), TIME_BYTES),
  read: (input) => input.fixed(TIME_BYTES),
};

/** Well-formed text, limited by its length in UTF-8. */
export function text(bytesMin: number, bytesMax: number): Codec<string> {
  const checkLength = (bytes: number): number => {
    if (bytes >= bytesMin && bytes <= bytesMax) return bytes;
    throw new InvalidValue(`${bytes} bytes`, `${bytesMin} to ${bytesMax} bytes`);
  };
  return {
    layout: `text(${bytesMin}, ${bytesMax})`,
    write(out, value) {
      if (typeof value !== "string") throw wrongType(value, "a string");
      if (!value.isWellFormed()) throw new InvalidValue("half of a surrogate pair", "well-formed text");
      const bytes = checkLength(Buffer.byteLength(value));
      out.varint(bytes);
      out.utf8(value, bytes);
    },
    read: (input) => input.utf8(checkLength(input.varint())),
  };
}

/** Non-empty text of at most `charsMax` UTF-16 units. Each unit takes at most three bytes in UTF-8. */
export function chars(charsMax: number): Codec<string> {
  return refine(text(1, 3 * charsMax), ({ length }) => {
    if (length > charsMax) throw new InvalidValue(`${length} characters`, `1 to ${charsMax} characters`);
  });
}

/** One value out of a fixed list, encoded as its position in the list. New values must therefore be added at the end. */
export function choice<const T>(values: readonly T[]): Codec<T> {
  const position = uint(values.length - 1);
  return {
    layout: `choice(${values.join(", ")})`,
    write(out, value) {
      const at = values.indexOf(value);
      if (at < 0) throw new InvalidValue(nameOf(value), `one of ${values.join(", ")}`);
      out.varint(at);
    },
    read: (input) => values[position.read(input)]!,
  };
}

export const flag: Codec<boolean> = choice([false, true]);

/** A codec for a type with a single value. It writes no bytes, so for an optional field only the presence is encoded. */
export function constant<const T>(only: T): Codec<T> {
  return {
    layout: `constant(${String(only)})`,
    write(_out, value) {
      if (value !== only) throw new InvalidValue(nameOf(value), String(only));
    },
    read: () => only,
  };
}

/**
 * Adds a check that runs whenever the codec writes or reads a value.
 * @param check - throws `InvalidValue`.
 */
export function refine<T>(codec: Codec<T>, check: (value: NoInfer<T>) => void): Codec<T> {
  return {
    layout: `refined ${codec.layout}`,
    write(out, value) {
      codec.write(out, value);
      check(value);
    },
    read(input) {
      const value = codec.read(input);
      check(value);
      return value;
    },
  };
}

/**
 * Returns a codec that converts each value with `pack` before writing it, and with `unpack` after reading it.
 * @param conversion - `pack` must throw `InvalidValue` for every value that `unpack` could not reproduce.
 */
export function convert<T, Packed>(
  codec: Codec<Packed>,
  conversion: { pack(value: T): Packed; unpack(packed: Packed): T },
): Codec<T> {
  return {
    layout: `converted ${codec.layout}`,
    write: (out, value) => codec.write(out, conversion.pack(value)),
    read: (input) => conversion.unpack(codec.read(input)),
  };
}

function checkInteger(value: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= 0 && value <= max) return value;
  throw wrongType(value, `an integer from 0 to ${max}`);
}
