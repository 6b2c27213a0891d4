// Reads JSON from a writer that is not trusted. The console and every command of `dister` load the validators of the records of
// deploys. Neither may load zod, and even `zod/mini` would put the console over its size limit.

/** Returns a bounded copy of a value, without unknown fields. Throws if the value has another shape. */
export type Shape<T> = (value: unknown) => T;

/** Longer texts are truncated to this length. Every key and every id is shorter. */
const TEXT_CHARS_MAX = 4_096;

/** Returns undefined if the text is not JSON of this shape. */
export function parse<T>(shape: Shape<T>, json: unknown): T | undefined {
  return orNothing(() => shape(JSON.parse(json as string)))(json);
}

export function when<T>(isValid: (value: T) => boolean): Shape<T> {
  return (value) => {
    if (isValid(value as T)) return value as T;
    throw new TypeError("the value has another shape");
  };
}

export function integer(min = 0, max = Number.MAX_SAFE_INTEGER): Shape<number> {
  return when((value) => Number.isInteger(value) && value >= min && value <= max);
}

export function matching(pattern: RegExp): Shape<string> {
  return when((value) => pattern.test(uncutText(value)));
}

export const boolean = when<boolean>((value) => typeof value === "boolean");

export const uncutText = when<string>((value) => typeof value === "string");

export function text(value: unknown): string {
  return uncutText(value).slice(0, TEXT_CHARS_MAX);
}

/** Accepts a time in ISO 8601 and UTC. The pattern is needed because `Date.parse` ignores any text in parentheses. */
export function time(value: unknown): string {
  return when<string>((iso) => !Number.isNaN(Date.parse(iso)))(matching(/^[\dT:.-]{10,30}Z$/)(value));
}

export function oneOf<const T>(...choices: readonly T[]): Shape<T> {
  return when((value) => choices.includes(value));
}

export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value) => (value === undefined ? undefined : shape(value));
}

/** Like {@link optional}, but a malformed value counts as missing. */
export function orNothing<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value) => {
    try {
      return optional(shape)(value);
    } catch {
      return undefined;
    }
  };
}

/** Accepts an array of items, and drops the items beyond `countMax`. */
export function list<T>(item: Shape<T>, countMax: number): Shape<T[]> {
  return (value) => when<unknown[]>(Array.isArray)(value).slice(0, countMax).map(item);
}

/**
 * Returns a validator for an object, which checks each field and drops unknown fields. The compiler demands a validator for every
 * field of `T`, so a new field cannot stay unchecked.
 */
export function object<T>(fields: { readonly [Name in keyof Required<T>]: Shape<T[Name]> }): Shape<T> {
  const shapes = Object.entries<Shape<unknown>>(fields);
  return (value) => {
    const checked: Record<string, unknown> = {};
    for (const [name, shape] of shapes) {
      const field = shape(Reflect.get(value as object, name));
      if (field !== undefined) checked[name] = field;
    }
    return checked as T;
  };
}
