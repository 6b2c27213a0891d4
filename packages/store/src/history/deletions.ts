import type { ChangeEvent } from "@dister/types";
import type { ChangeGap } from "@dister/types/internal";

/** A deletion that is too large for the history is stored as at most this many ranges of names. */
const RANGES_MAX = 32;

/** Whether an event only removes something. A small command can cause any number of these. */
export function isDeletion(event: ChangeEvent): boolean {
  switch (event.type) {
    case "kv":
      return event.record === null && event.erased !== "record";
    case "lock":
      return event.lock === null;
    case "lease":
      return event.lease === null;
    case "service":
      return event.instances.length === 0
        ? event.service === null
        : event.isExpiry === true || event.instances.every(({ instance }) => instance === null);
    default:
      return false;
  }
}

export function withoutDeletedValue(event: ChangeEvent): ChangeEvent {
  return event.type === "kv" ? { ...event, previous: null, erased: "previous" } : event;
}

/**
 * Summarizes the deletion events of one log entry as `gap` events, which save memory by recording only the affected ranges of
 * names. Deleted leases are left out, because leases cannot be watched.
 */
export function gapsFor(deletions: readonly ChangeEvent[]): ChangeGap[] {
  const named = deletions.filter((event) => "key" in event || "name" in event);
  return [...Map.groupBy(named, ({ type }) => type)].map(([of, events]) => {
    const names = events.map((event) => (event.type === "kv" ? event.key : event.name));
    return { type: "gap", logId: events[0]!.logId, of, ranges: rangesOf(names.sort()) };
  });
}

/**
 * Groups sorted names into ranges. It splits where neighboring names have the shortest common prefix, so that an untouched prefix
 * between two deleted prefixes falls into no range.
 */
function rangesOf(names: readonly string[]): ChangeGap["ranges"] {
  const shared = names.map((name, at) => sharedLength(name, names[at - 1] ?? ""));
  const starts = [...names.keys()]
    .sort((a, b) => shared[a]! - shared[b]!)
    .slice(0, RANGES_MAX)
    .sort((a, b) => a - b);
  return starts.map((start, at) => [names[start]!, names[(starts[at + 1] ?? names.length) - 1]!]);
}

function sharedLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}
