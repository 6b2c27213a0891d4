import { invariant } from "@dister/types/internal";
import { InvalidValue } from "./bytes.ts";
import { assertObject, type Codec, flag, nameOf, uint, wrongType } from "./codec.ts";

/** A field of a {@link struct} that can be absent. */
export interface Optional<T> {
  readonly ifPresent: Codec<T>;
}

/** A codec for each field of an object, in the order of the format. */
export type Fields<T> = {
  readonly [Name in keyof T]-?: undefined extends T[Name] ? Optional<Exclude<T[Name], undefined>> : Codec<T[Name]>;
};

/** The fields, other than `type`, of the member of the union `T` whose `type` is `Type`. */
export type Variant<T, Type> = Omit<Extract<T, { readonly type: Type }>, "type">;

/** A struct can have at most this many optional fields, because their presence bits must fit JavaScript's bit operations. */
const OPTIONAL_FIELDS_MAX = 30;

export function optional<T>(codec: Codec<T>): Optional<T> {
  return { ifPresent: codec };
}

/**
 * Encodes an object as its fields in order. If any fields are optional, a bit mask comes first and says which of them are
 * present. Properties that have no codec are ignored.
 */
export function struct<T extends object>(codecs: NoInfer<Fields<T>>): Codec<T> {
  let optionalCount = 0;
  const fields = Object.entries<Codec<unknown> | Optional<unknown>>(codecs).map(([name, codec]) =>
    "ifPresent" in codec ? { name, codec: codec.ifPresent, bit: 1 << optionalCount++ } : { name, codec, bit: 0 },
  );
  invariant(optionalCount <= OPTIONAL_FIELDS_MAX, "a number has a bit for each optional field");
  const presence = uint(2 ** optionalCount - 1);
  return {
    layout: `{${fields.map(({ name, codec, bit }) => `${name}${bit === 0 ? "" : "?"}: ${codec.layout}`).join(", ")}}`,
    write(out, value) {
      assertObject(value);
      const values = value as Record<string, unknown>;
      let present = 0;
      for (const { name, bit } of fields) if (bit !== 0 && values[name] !== undefined) present |= bit;
      if (optionalCount > 0) out.varint(present);
      for (const { name, codec, bit } of fields) {
        try {
          if ((present & bit) === bit) codec.write(out, values[name]);
        } catch (error) {
          throw located(error, `.${name}`);
        }
      }
    },
    read(input) {
      const values: Record<string, unknown> = {};
      const present = optionalCount > 0 ? presence.read(input) : 0;
      for (const { name, codec, bit } of fields) {
        try {
          if ((present & bit) === bit) values[name] = codec.read(input);
        } catch (error) {
          throw located(error, `.${name}`);
        }
      }
      return values as T;
    },
  };
}

/** Encodes a list as the number of elements, followed by the elements. */
export function list<T>(element: Codec<T>, countMax: number): Codec<readonly T[]> {
  const checkCount = (count: number): number => {
    if (count <= countMax) return count;
    throw new InvalidValue(`${count} elements`, `at most ${countMax}`);
  };
  return {
    layout: `list(${element.layout}, ${countMax})`,
    write(out, values) {
      if (!Array.isArray(values)) throw wrongType(values, "an array");
      out.varint(checkCount(values.length));
      let at = 0;
      try {
        for (; at < values.length; at++) element.write(out, values[at]!);
      } catch (error) {
        throw located(error, `[${at}]`);
      }
    },
    read(input) {
      const values = new Array<T>(checkCount(input.varint()));
      let at = 0;
      try {
        for (; at < values.length; at++) values[at] = element.read(input);
      } catch (error) {
        throw located(error, `[${at}]`);
      }
      return values;
    },
  };
}

/** Encodes an entry of a map as the key, followed by the value. */
export function pair<Key, Value>(key: Codec<Key>, value: Codec<Value>): Codec<readonly [Key, Value]> {
  return {
    layout: `pair(${key.layout}, ${value.layout})`,
    write(out, entry) {
      if (!Array.isArray(entry) || entry.length !== 2) throw wrongType(entry, "an array of a key and a value");
      let step = ".key";
      try {
        key.write(out, entry[0]);
        step = ".value";
        value.write(out, entry[1]);
      } catch (error) {
        throw located(error, step);
      }
    },
    read(input) {
      let step = ".key";
      try {
        const first = key.read(input);
        step = ".value";
        return [first, value.read(input)];
      } catch (error) {
        throw located(error, step);
      }
    },
  };
}

/** Encodes a value that can be null as a flag, followed by the value if it is not null. */
export function nullable<T>(codec: Codec<T>): Codec<T | null> {
  return {
    layout: `nullable ${codec.layout}`,
    write(out, value) {
      flag.write(out, value !== null);
      if (value !== null) codec.write(out, value);
    },
    read: (input) => (flag.read(input) ? codec.read(input) : null),
  };
}

/** Encodes a union of objects that differ by `type`, as the tag of the type, followed by the other fields. */
export function union<T extends { readonly type: string }>(
  variants: { readonly [Type in T["type"]]: { readonly tag: number; readonly codec: Codec<Variant<T, Type>> } },
): Codec<T> {
  const byType = new Map(Object.entries<{ readonly tag: number; readonly codec: Codec<object> }>(variants));
  const byTag = new Map([...byType].map(([type, { tag, codec }]) => [tag, { type, codec }]));
  invariant(byTag.size === byType.size, "each type has its own tag");
  const unknownType = (got: string | number) => new InvalidValue(nameOf(got), "a known type").within(".type");
  return {
    layout: `union(${[...byTag].map(([tag, { type, codec }]) => `${tag} ${type} ${codec.layout}`).join(", ")})`,
    write(out, value) {
      assertObject(value);
      const variant = byType.get(value.type);
      if (variant === undefined) throw unknownType(value.type);
      out.varint(variant.tag);
      variant.codec.write(out, value);
    },
    read(input) {
      const tag = input.varint();
      const variant = byTag.get(tag);
      if (variant === undefined) throw unknownType(tag);
      const value = variant.codec.read(input) as { type: string };
      value.type = variant.type;
      return value as T;
    },
  };
}

function located(error: unknown, step: string): unknown {
  return error instanceof InvalidValue ? error.within(step) : error;
}
