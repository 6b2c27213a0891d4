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
  if (typeof cursor === "string") return compareText(cursor, after) > 0;
  if (!/^\d+$/.test(after)) throw invalidArgument("after", after, "the value of next from the previous page");
  return cursor > Number(after);
}
