import { ByteReader, ByteWriter, InvalidValue } from "./bytes.ts";

/**
 * Writes and reads the values of one type. Both directions apply the same limits: what is written can be read, and each
 * value has exactly one encoding.
 * @see docs/formats/command.md, "Primitives"
 */
export interface Codec<T> {
  /** Describes the bytes and their limits, so that a test finds every change of a format. */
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

/** @throws BytesError, also for bytes after the value. */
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

/** Milliseconds with a fixed size, so that they can be replaced in place. */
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
      if (!value.isWellFormed()) throw new InvalidValue("half of a surrogate pair", "well-formed text");
      const bytes = checkLength(Buffer.byteLength(value));
      out.varint(bytes);
      out.utf8(value, bytes);
    },
    read: (input) => input.utf8(checkLength(input.varint())),
  };
}

/** Text that is not empty and has a limit in UTF-16 units, each of which has at most three bytes in UTF-8. */
export function chars(charsMax: number): Codec<string> {
  return refine(text(1, 3 * charsMax), ({ length }) => {
    if (length > charsMax) throw new InvalidValue(`${length} characters`, `1 to ${charsMax} characters`);
  });
}

/** One of a few values, encoded as its position: new ones must be appended. */
export function choice<const T>(values: readonly T[]): Codec<T> {
  const position = uint(values.length - 1);
  return {
    layout: `choice(${values.join(", ")})`,
    write(out, value) {
      const at = values.indexOf(value);
      if (at < 0) throw new InvalidValue(String(value), `one of ${values.join(", ")}`);
      out.varint(at);
    },
    read: (input) => values[position.read(input)]!,
  };
}

export const flag: Codec<boolean> = choice([false, true]);

/** The only value of a type. It has no bytes: as an optional field, its presence is all that is encoded. */
export function constant<const T>(only: T): Codec<T> {
  return {
    layout: `constant(${String(only)})`,
    write(_out, value) {
      if (value !== only) throw new InvalidValue(String(value), String(only));
    },
    read: () => only,
  };
}

/**
 * Adds a rule to both directions of a codec.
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
 * Encodes values in another form.
 * @param conversion - `pack` must throw `InvalidValue` for everything that `unpack` would not return.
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
  throw new InvalidValue(String(value), `an integer from 0 to ${max}`);
}
