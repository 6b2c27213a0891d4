// Checks of the arguments of public functions, for callers whose types no compiler has checked. A package calls them once, at
// its edge, before it changes anything. Each check throws `DISTER_ERR_INVALID`, and allocates nothing while the value is right.
import { DisterError } from "./errors.ts";
import { nearest } from "./nearest.ts";

/** The error for a wrong argument. It shows numbers, but of a text only its length, because a text can be a secret. */
export function invalidArgument(field: string, value: unknown, allowed: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got: describeValue(value), allowed });
}

/** Describes a wrong value for an error message, without the contents of a text. */
export function describeValue(value: unknown): string {
  if (typeof value === "string") return value === "" ? "an empty string" : `a string of length ${value.length}`;
  if (typeof value === "bigint") return `the bigint ${value}`;
  if (typeof value === "function" || typeof value === "symbol") return `a ${typeof value}`;
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  if (Array.isArray(value)) return `an array of length ${value.length}`;
  if (value instanceof Promise) return "a promise (is an await missing?)";
  return typeof value === "object" && value !== null ? "an object" : String(value);
}

/** Accepts an object that is not an array, bytes, or a promise. */
export function checkObject(field: string, value: unknown): void {
  if (!isObject(value)) throw invalidArgument(field, value, "an object");
}

function isObject(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  return !(Array.isArray(value) || ArrayBuffer.isView(value) || value instanceof Promise);
}

/** Accepts an object whose fields are all among `names`, so that a misspelled option is not ignored. */
export function checkFields(field: string, value: unknown, names: readonly string[]): void {
  if (!isObject(value)) throw invalidArgument(field, value, `an object with the fields ${names.join(", ")}`);
  const unknown = Object.keys(value).find((name) => !names.includes(name));
  if (unknown === undefined) return;
  const meant = nearest(unknown, names);
  const allowed = `only the fields ${names.join(", ")}${meant === undefined ? "" : `. Did you mean ${meant}?`}`;
  throw new DisterError("DISTER_ERR_INVALID", { field, got: `the field "${unknown}"`, allowed });
}

/** Accepts the rest parameter of a factory if it is empty, so that a second object of options is not ignored. */
export function checkNoSurplus(surplus: readonly unknown[]): void {
  const given = surplus.find((argument) => argument !== undefined);
  if (given !== undefined)
    throw invalidArgument("argument after the options", given, "none. Put all options into one object");
}

/** Accepts an object with the given methods, such as an implementation of a contract. */
export function checkMethods(field: string, value: unknown, names: readonly string[]): void {
  checkObject(field, value);
  for (const name of names) checkFunction(`${field}.${name}`, (value as Record<string, unknown>)[name]);
}

/** Accepts an integer from `min` to `max`, inclusive. */
export function checkInteger(field: string, value: unknown, min = 0, max = Number.MAX_SAFE_INTEGER): void {
  if (!Number.isInteger(value) || (value as number) < min || (value as number) > max)
    throw invalidArgument(field, value, `an integer ${range(min, max)}`);
}

/** Accepts a number from `min` to `max`, inclusive, which may have a fraction. */
export function checkNumber(field: string, value: unknown, min = 0, max = Number.MAX_SAFE_INTEGER): void {
  if (typeof value !== "number" || !(value >= min && value <= max))
    throw invalidArgument(field, value, `a number ${range(min, max)}`);
}

function range(min: number, max: number): string {
  return max >= Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
}

/** Accepts a string with at least `lengthMin` characters. */
export function checkString(field: string, value: unknown, lengthMin = 1): void {
  if (typeof value !== "string" || value.length < lengthMin)
    throw invalidArgument(field, value, lengthMin === 0 ? "a string" : `a string of at least length ${lengthMin}`);
}

/** Accepts a `Uint8Array`, which includes a `Buffer`. With `length`, it must have exactly that many bytes. */
export function checkBytes(field: string, value: unknown, length?: number): void {
  if (!(value instanceof Uint8Array)) throw invalidArgument(field, value, "a Uint8Array or a Buffer");
  if (length !== undefined && value.length !== length) throw invalidArgument(field, value, `${length} bytes`);
}

export function checkBoolean(field: string, value: unknown): void {
  if (typeof value !== "boolean") throw invalidArgument(field, value, "true or false");
}

export function checkFunction(field: string, value: unknown): void {
  if (typeof value !== "function") throw invalidArgument(field, value, "a function");
}

export function checkArray(field: string, value: unknown): void {
  if (!Array.isArray(value)) throw invalidArgument(field, value, "an array");
}

/** Accepts one of a few values. A wrong string is shown, because it is a name and no secret. */
export function checkOneOf(field: string, value: unknown, allowed: readonly (string | number)[]): void {
  if (allowed.includes(value as string | number)) return;
  const got = typeof value === "string" ? JSON.stringify(value.slice(0, 64)) : describeValue(value);
  throw new DisterError("DISTER_ERR_INVALID", { field, got, allowed: `one of ${allowed.join(", ")}` });
}
