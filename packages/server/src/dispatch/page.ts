import { compareText } from "@dister/model/collections";
import { LIMITS } from "@dister/types";
import type { PageQuery } from "@dister/types/internal";
import { invalidArgument } from "@dister/types/internal/arguments";

export interface Page<Item> {
  readonly items: readonly Item[];
  readonly next: string | null;
}

/**
 * Returns the page of a list that a query asks for.
 * @param cursorOf - returns a distinct text or number for each item, by which the list is sorted. The default is the position,
 * for rankings, in which an item has no lasting place.
 */
export function pageOf<Item>(
  sorted: readonly Item[],
  { after, limit = LIMITS.pageKeysMax }: PageQuery,
  cursorOf: (item: Item, position: number) => string | number = (_item, position) => position,
): Page<Item> {
  const start = after ? sorted.findIndex((item, position) => isAfter(cursorOf(item, position), after)) : 0;
  if (start < 0) return { items: [], next: null };
  const end = limit === 0 ? sorted.length : start + limit;
  return {
    items: sorted.slice(start, end),
    next: end < sorted.length ? String(cursorOf(sorted[end - 1]!, end - 1)) : null,
  };
}

/**
 * As {@link pageOf}, for a long list. It reads only the page, and one item on each side.
 * @param from - the sorted items, from about the cursor `after` of the query on. It may include the item at that cursor.
 */
export function indexedPageOf<Item>(
  from: Iterable<Item>,
  { after, limit = LIMITS.pageKeysMax }: PageQuery,
  cursorOf: (item: Item) => string | number,
): Page<Item> {
  const items: Item[] = [];
  for (const item of from) {
    if (after && items.length === 0 && !isAfter(cursorOf(item), after)) continue;
    if (limit > 0 && items.length === limit) return { items, next: String(cursorOf(items.at(-1)!)) };
    items.push(item);
  }
  return { items, next: null };
}

/**
 * Iterates over the items whose names have a prefix, from the name `after` on.
 * @param from - iterates over all items in the order of their names, from a name on.
 */
export function* withPrefix<Item extends { readonly name: string }>(
  from: (name: string) => Iterable<Item>,
  { prefix = "", after = "" }: { readonly prefix?: string | undefined; readonly after?: string | undefined },
): Generator<Item> {
  for (const item of from(compareText(after, prefix) > 0 ? after : prefix)) {
    if (!item.name.startsWith(prefix)) return;
    yield item;
  }
}

/** Returns the cursor `after` of a list with numbers as cursors; undefined for the first page. */
export function numericCursor(after: string | undefined): number | undefined {
  if (!after) return undefined;
  if (!/^\d+$/.test(after)) throw invalidArgument("after", after, "the value of next from the previous page");
  return Math.min(Number(after), Number.MAX_SAFE_INTEGER);
}

/** As {@link pageOf}, for a short list that is not sorted yet. */
export function sortedPageOf<Item>(
  items: Iterable<Item>,
  query: PageQuery,
  cursorOf: (item: Item) => string,
): Page<Item> {
  return pageOf(
    [...items].sort((a, b) => compareText(cursorOf(a), cursorOf(b))),
    query,
    cursorOf,
  );
}

/** Whether one of the fields of an item matches the parameter `contains` of a list. */
export function containsText(fields: readonly string[], text: string): boolean {
  return fields.some((field) => field.toLowerCase().includes(text.toLowerCase()));
}

function isAfter(cursor: string | number, after: string): boolean {
  return typeof cursor === "string" ? compareText(cursor, after) > 0 : cursor > numericCursor(after)!;
}
