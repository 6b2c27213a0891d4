import type { WaitTarget } from "@dister/model/watches";
import type { AdapterReply, Backend, BodyKey, Permission } from "@dister/types/internal";
import type { ConsulCall } from "./call.ts";
import type { Catalog } from "./catalog.ts";
import type { ChangeIndexes } from "./change-indexes.ts";
import type { OwnResults } from "./own-results.ts";
import type { Sessions } from "./sessions.ts";
import { type Topic, topicKey } from "./topics.ts";
import type { ListRights, VisibleNames } from "./visible-names.ts";

/** A read that can wait for a change of its result. */
export interface Query extends ListRights {
  /** The permissions without which the read is refused. Absent for a list, which is filtered by the visible names instead. */
  readonly needs?: readonly Permission[];
  /** What a blocking query waits for: a key, a prefix, or a topic. */
  readonly target: WaitTarget & { readonly type: "key" | "prefix" | "topic" };
  /**
   * Returns the value for the header `X-Consul-Index`: any log index from the last change of the query's result up to the index
   * that this node has applied.
   */
  index(visible: VisibleNames): number;
  /**
   * True if the query is so cheap to answer that it need not queue behind other work when the node is busy.
   * @param isCached - tells whether a short reply has already been encoded from the present {@link sources}.
   */
  isSmall?(isCached: () => boolean): boolean;
  /** Returns all that the reply is made from, so that its bytes serve further requests until one of these changes. */
  sources?(): BodyKey["sources"];
  /**
   * Builds the reply, directly after {@link index} and on the same state. It must depend only on the URL and the visible names,
   * because queries that agree in both share its bytes.
   */
  reply(visible: VisibleNames): AdapterReply;
}

/**
 * Handlers by method and path after `/v1/`; a path that ends with `/` is a prefix. A handler either returns a query, or checks
 * the caller's rights itself.
 */
export type Routes = Record<
  `${"GET" | "PUT" | "DELETE"} ${string}`,
  (call: ConsulCall) => Query | Promise<AdapterReply>
>;

export interface RouteParts {
  readonly backend: Backend;
  readonly catalog: Catalog;
  readonly indexes: ChangeIndexes;
  readonly sessions: Sessions;
  readonly ownResults: OwnResults;
}

/** Returns the fields of a query that waits for a topic. */
export function waitsFor(topic: Topic, { indexes }: Pick<RouteParts, "indexes">): Pick<Query, "target" | "index"> {
  return { target: { type: "topic", name: topicKey(topic) }, index: () => indexes.topic(topic) };
}

export const EMPTY: AdapterReply = Object.freeze({ status: 200, headers: {}, body: [] });
export const NOT_FOUND: AdapterReply = Object.freeze({ ...EMPTY, status: 404 });

export function json(value: unknown, status = 200): AdapterReply {
  return jsonText([JSON.stringify(value)], status);
}

export function jsonText(body: Iterable<string>, status = 200): AdapterReply {
  return { status, headers: { "Content-Type": "application/json" }, body };
}

/** Returns a JSON list that is encoded while it is sent. Each item can produce any number of elements. */
export function jsonList<T>(items: Iterable<T>, elementsOf: (item: T) => readonly unknown[]): AdapterReply {
  return jsonText(enclosed(["[", "]"], items, (item) => elementsOf(item).map((one) => JSON.stringify(one))));
}

/** Returns one JSON list with the elements of all the given lists. */
export function jsonJoined(lists: Iterable<readonly unknown[]>): AdapterReply {
  return jsonList(lists, (list) => list);
}

/** As {@link jsonList}, but for a JSON object. If a name occurs twice, only its first field is sent. */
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

/** Yields `start`, the texts of all items separated by commas, and `end`. */
export function* enclosed<T>(
  [start, end]: [string, string],
  items: Iterable<T>,
  textsOf: (item: T) => readonly string[],
): Generator<string> {
  let comma = "";
  yield start;
  for (const item of items) {
    const texts = textsOf(item);
    // Yield an empty text for an item without output, because the server can pause only between two texts.
    if (texts.length === 0) yield "";
    for (const text of texts) {
      yield comma + text;
      comma = ",";
    }
  }
  yield end;
}

/** Parses a boolean as Go does. Returns undefined for any other text. */
export function booleanOf(text: string): boolean | undefined {
  if (/^(?:1|t|true)$/i.test(text)) return true;
  return /^(?:0|f|false)$/i.test(text) ? false : undefined;
}
