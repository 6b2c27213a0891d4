import type { CatalogNode, WaitTarget } from "@dister/model";
import type { AdapterReply, Backend, BackendCall, Permission, Right } from "@dister/types";
import type { Fields } from "../base/fields.ts";
import type { Catalog } from "./catalog.ts";
import type { ChangeIndexes } from "./change-indexes.ts";
import type { VisibleNames } from "./visible-names.ts";

/** A request of a known caller. */
export interface Call {
  /** The decoded path after the prefix of the route, with its slashes. */
  readonly name: string;
  readonly query: URLSearchParams;
  readonly address: string;
  /** The token as it was sent. */
  readonly secret: string | undefined;
  readonly access: BackendCall;
  /** The node at which the request has arrived, as it is now. */
  readonly node: () => CatalogNode;
  /** The id of the agent of that node, after it has joined; undefined for a caller on another machine than a member. */
  readonly joinAgent: () => Promise<string | undefined>;
  body(bytesMax: number): Promise<Buffer>;
  /** The body as a JSON object. */
  fields(): Promise<Fields>;
}

/** A read that can wait for a change of its result. */
export interface Query {
  /** Without these, the read is refused. Absent for a list, which is shortened instead. */
  readonly needs?: readonly Permission[];
  /** The right that makes a name visible. */
  readonly right: Right;
  /** Everything that can raise the index. */
  readonly targets: readonly WaitTarget[];
  /** A log index from the last change of the result up to the current one. */
  index(visible: VisibleNames): number;
  /** True if index and reply take so little time that they need not wait for those of other queries. */
  isSmall?(): boolean;
  /** It must not depend on anything else of the caller: queries with the same URL and visible names share its bytes. */
  reply(visible: VisibleNames): AdapterReply;
}

/**
 * Handlers by method and path after `/v1/`; a path that ends with `/` is a prefix. A handler returns a query, or requires the
 * rights of the caller itself.
 */
export type Routes = Record<`${"GET" | "PUT" | "DELETE"} ${string}`, (call: Call) => Query | Promise<AdapterReply>>;

export interface RouteParts {
  readonly backend: Backend;
  readonly catalog: Catalog;
  readonly indexes: ChangeIndexes;
}

export const EMPTY: AdapterReply = Object.freeze({ status: 200, headers: {}, body: [] });
export const NOT_FOUND: AdapterReply = Object.freeze({ ...EMPTY, status: 404 });

export function json(value: unknown, status = 200): AdapterReply {
  return jsonText([JSON.stringify(value)], status);
}

export function jsonText(body: Iterable<string>, status = 200): AdapterReply {
  return { status, headers: { "Content-Type": "application/json" }, body };
}

/** A list that is encoded while it is sent, with any number of elements for each item. */
export function jsonList<T>(items: Iterable<T>, elementsOf: (item: T) => readonly unknown[]): AdapterReply {
  return jsonText(enclosed(["[", "]"], items, (item) => elementsOf(item).map((one) => JSON.stringify(one))));
}

/** One list with the elements of all lists. */
export function jsonJoined(lists: Iterable<readonly unknown[]>): AdapterReply {
  return jsonList(lists, (list) => list);
}

/** As {@link jsonList}, for the text of an object. Only the first field with a name counts. */
export function jsonFields<T>(
  items: Iterable<T>,
  fieldsOf: (item: T) => readonly (readonly [name: string, value: unknown])[],
  brackets: [string, string] = ["{", "}"],
): AdapterReply {
  const names = new Set<string>();
  const textsOf = (item: T): string[] =>
    fieldsOf(item)
      .filter(([name]) => !names.has(name) && names.add(name))
      .map(([name, value]) => `${JSON.stringify(name)}:${JSON.stringify(value)}`);
  return jsonText(enclosed(brackets, items, textsOf));
}

/** Texts with commas between them. */
export function* enclosed<T>(
  [start, end]: [string, string],
  items: Iterable<T>,
  textsOf: (item: T) => readonly string[],
): Generator<string> {
  let comma = "";
  yield start;
  for (const item of items) {
    const texts = textsOf(item);
    // The server can pause only between two texts.
    if (texts.length === 0) yield "";
    for (const text of texts) {
      yield comma + text;
      comma = ",";
    }
  }
  yield end;
}

/** A boolean of Go; undefined for other text. */
export function booleanOf(text: string): boolean | undefined {
  if (/^(?:1|t|true)$/i.test(text)) return true;
  return /^(?:0|f|false)$/i.test(text) ? false : undefined;
}
