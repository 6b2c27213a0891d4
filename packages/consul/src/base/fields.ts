import { isUtf8 } from "node:buffer";
import { DisterError } from "@dister/types";
import { assertJsonShape } from "@dister/types/internal/schemas";
import { durationMs, NS_PER_MS } from "./duration.ts";
import { ConsulError } from "./errors.ts";

/** More JSON values than the largest registration or transaction has. */
const VALUES_MAX = 10_000;
/** The part of a field name that an error message shows. */
const NAME_CHARS_MAX = 200;

/** @throws ConsulError for other bytes than UTF-8, which would be stored damaged. */
export function bodyText(body: Uint8Array): string {
  if (!isUtf8(body)) throw new ConsulError(400, "Request decode failed: the body is not UTF-8");
  return new TextDecoder().decode(body);
}

/** Parses a request body; an empty one is an empty object. */
export function parseJson(text: string, what = "the body"): unknown {
  assertJsonShape(text, VALUES_MAX);
  try {
    return JSON.parse(text.trim() || "{}");
  } catch {
    throw new ConsulError(400, `Request decode failed: ${what} is not JSON`);
  }
}

/** Consul reads a configuration file by other rules than the body of a request. */
export type Dialect = "request" | "file";

/** Reads a JSON object as Consul does: field names ignore case and `_`, and null counts as the zero value. */
export class Fields {
  /** The path of this object in the input, for error messages. */
  readonly path: string;
  readonly dialect: Dialect;
  readonly #values = new Map<string, { name: string; value: unknown; isRead: boolean }>();
  readonly #children = new Map<string, readonly Fields[]>();
  readonly #emptyLists = new Set<string>();

  constructor(object: unknown, path = "", dialect: Dialect = "request") {
    this.path = path;
    this.dialect = dialect;
    if (typeof (object ?? {}) !== "object" || Array.isArray(object)) throw invalid(path || "body", object, "an object");
    for (const [name, value] of Object.entries(object ?? {})) {
      if (dialect === "file" && this.#values.has(normalized(name)))
        throw new ConsulError(400, `${this.pathOf(name)} is set twice, in two spellings. Remove one`);
      if (!isZero(value)) this.#values.set(normalized(name), { name, value, isRead: false });
      else if (Array.isArray(value)) this.#emptyLists.add(normalized(name));
    }
  }

  /** Returns the value of a field. Undefined if it is missing, null, false, or an empty string, list, or object. */
  value(name: string): unknown {
    const field = this.#values.get(normalized(name));
    if (field !== undefined) field.isRead = true;
    return field?.value;
  }

  /** True if the field is an explicitly empty list. This matters for lists whose default is not empty. */
  isEmptyList(name: string): boolean {
    return this.#emptyLists.has(normalized(name));
  }

  text(name: string): string | undefined {
    const value = this.value(name);
    if (value === undefined || typeof value === "string") return value;
    throw this.invalid(name, "a text");
  }

  number(name: string): number | undefined {
    const value = this.value(name);
    if (value === undefined || (Number.isSafeInteger(value) && (value as number) >= 0))
      return value as number | undefined;
    throw this.invalid(name, "an integer from 0");
  }

  flag(name: string): boolean {
    const value = this.value(name) ?? false;
    if (typeof value === "boolean") return value;
    throw this.invalid(name, "true or false");
  }

  /** Reads a duration, given as a string or as a number of nanoseconds. Returns whole milliseconds, rounded up. */
  durationMs(name: string): number | undefined {
    const value = this.value(name);
    if (value === undefined) return undefined;
    const ms = typeof value === "string" ? durationMs(value) : this.number(name)! / NS_PER_MS;
    if (ms === undefined) throw this.invalid(name, "a duration such as 10s");
    return Math.ceil(ms);
  }

  texts(name: string): string[] {
    const value = this.value(name) ?? [];
    if (Array.isArray(value) && value.every((one) => typeof one === "string")) return value;
    throw this.invalid(name, "an array of strings");
  }

  /** Reads a field that is a map with arbitrary keys, such as `Meta`, and returns its entries. */
  entries(name: string): [string, unknown][] {
    const given = this.value(name) ?? {};
    // A block of HCL is a list of objects, also in the JSON that is made from it.
    const blocks = this.dialect === "file" && Array.isArray(given) ? given : [given];
    if (!blocks.every(isObject)) throw this.invalid(name, "an object");
    const entries = blocks.flatMap((block) => Object.entries(block));
    if (blocks.length > 1 && new Map(entries).size < entries.length) throw this.invalid(name, "each name once");
    return entries;
  }

  /** Reads a field that maps arbitrary keys to objects, such as `TaggedAddresses`. */
  namedObjects(name: string): [string, Fields][] {
    return this.entries(name).map(([key, value]) => {
      const isBlock = this.dialect === "file" && Array.isArray(value) && value.length === 1;
      return [key, new Fields(isBlock ? value[0] : value, this.pathOf(name), this.dialect)];
    });
  }

  /** Reads a field that is a list of objects or a single object. Empty objects are left out. */
  objects(name: string): readonly Fields[] {
    return this.#children.getOrInsertComputed(normalized(name), () => {
      const value = this.value(name);
      const path = this.pathOf(name);
      const all = Array.isArray(value) ? value : [value];
      // A single block of HCL is a list too, but its author has written none.
      const isNumbered = Array.isArray(value) && (this.dialect === "request" || value.length > 1);
      return all
        .map((one, at) => new Fields(one, isNumbered ? `${path}.${at}` : path, this.dialect))
        .filter((one) => one.#values.size > 0);
    });
  }

  /** Returns the paths of the fields, including nested ones, that no method of this reader has been asked for so far. */
  unread(): string[] {
    const own = [...this.#values.values()].filter(({ isRead }) => !isRead).map(({ name }) => this.pathOf(name));
    return [...own, ...[...this.#children.values()].flat().flatMap((child) => child.unread())];
  }

  /** Returns the name of the first field that has a value and is not in `names`. */
  otherThan(names: readonly string[]): string | undefined {
    const known = new Set(names.map(normalized));
    return [...this.#values].find(([name, { value }]) => !known.has(name) && value !== 0)?.[1].name;
  }

  pathOf(name: string): string {
    const given = (this.#values.get(normalized(name))?.name ?? name).slice(0, NAME_CHARS_MAX);
    return this.path === "" ? given : `${this.path}.${given}`;
  }

  invalid(name: string, allowed: string): DisterError {
    return invalid(this.pathOf(name), this.value(name), allowed);
  }
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function normalized(name: string): string {
  return name.replaceAll("_", "").toLowerCase();
}

function isZero(value: unknown): boolean {
  return (
    value === null || value === false || value === "" || (typeof value === "object" && Object.keys(value).length === 0)
  );
}

function invalid(field: string, value: unknown, allowed: string): DisterError {
  const kind = Array.isArray(value) ? "a list" : "an object";
  const got = typeof value === "object" ? kind : (JSON.stringify(value)?.slice(0, 80) ?? "nothing");
  return new DisterError("DISTER_ERR_INVALID", { field, got: /\bvalue$/i.test(field) ? "[redacted]" : got, allowed });
}
