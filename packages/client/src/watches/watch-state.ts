// Turns the events of a watch into complete states, so that no consumer has to handle `compacted` or a half-received state.

import type { LogId } from "@dister/types";
import type * as api from "@dister/types/internal";
import type { Core } from "../connection/core.ts";
import { assertOptions } from "../connection/settings.ts";
import { isRetryable } from "../connection/tasks.ts";
import { type BackgroundWatchOptions, openWatch, type WatchOptions, watchTarget } from "./watch.ts";
import { decodeEvent, type WatchChange, type Watched } from "./watch-events.ts";

/** The complete state of a watched target at one log id. */
export interface WatchedState<Event> {
  /**
   * The newest event for each thing that exists: by key, by the name of a lock, by the name of a service for its settings, by
   * `service/id` for an instance, and under `members`. The watch updates this map in place when the loop asks for the next state.
   */
  readonly entries: ReadonlyMap<string, Event>;
  /**
   * The events since the previous state, in order; empty if only `logId` has advanced. Undefined for the first state, and if
   * changes were missed: `entries` is then a new map.
   */
  readonly changes: readonly Event[] | undefined;
  /** The state includes all changes up to this log id. */
  readonly logId: LogId;
}

/**
 * Keeps a copy of a watched target, and yields it whenever it is complete: at the start, after changes, and about every ten
 * seconds without changes. The cost of a change does not depend on the size of the state. It ends when the signal aborts, the
 * loop ends, or the client closes, and does not keep the process alive.
 * @param convert - returns an event in the form that the consumer needs.
 */
export async function* followState<Event>(
  core: Core,
  watched: Watched,
  options: Pick<BackgroundWatchOptions, "signal" | "isRepeated"> & { readonly keepsLastResorts?: boolean },
  convert: (event: api.WatchEvent) => Event,
): AsyncGenerator<WatchedState<Event>, void> {
  const { signal, end } = core.tasks.scope(options.signal);
  let entries = new Map<string, Event>();
  let changes: Event[] | undefined;
  try {
    for await (const { events, logId } of openWatch(core, watchTarget(watched, ""), { ...options, signal })) {
      signal.throwIfAborted();
      for (const event of events) {
        if (event.type === "compacted") {
          // The consumer keeps using the old map until the new one is complete.
          entries = new Map();
          changes = undefined;
        } else if (event.type !== "progress") {
          const converted = convert(event);
          const isKept = options.keepsLastResorts && "lastResort" in event;
          if (isRemoval(event) && !isKept) entries.delete(entryName(event));
          else entries.set(entryName(event), converted);
          changes?.push(converted);
        }
      }
      // A batch without a log id is only a part of the state, so wait for the rest.
      if (logId === undefined) continue;
      yield { entries, changes, logId };
      changes = [];
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    end();
  }
}

/** {@link followState} for applications. Like `watch`, it keeps the process alive while the loop waits, and throws final errors. */
export async function* watchState<Target extends Watched>(
  core: Core,
  watched: Target,
  options: Pick<WatchOptions, "signal"> = {},
): AsyncGenerator<WatchedState<WatchChange<Target>>, void> {
  assertOptions(options, ["signal"]);
  const decode = (event: api.WatchEvent) => decodeEvent(event, "") as WatchChange<Target>;
  const states = followState(core, watched, { ...options, isRepeated: isRetryable }, decode);
  try {
    for (;;) {
      const { done, value } = await states.next().finally(core.tasks.hold());
      if (done) return;
      yield value;
    }
  } finally {
    await states.return();
  }
}

function entryName(event: api.WatchEvent): string {
  if (event.type === "instance") return `${event.name}/${event.id}`;
  if ("key" in event) return event.key;
  return "name" in event ? event.name : event.type;
}

function isRemoval(event: api.WatchEvent): boolean {
  switch (event.type) {
    case "instance":
      return event.instance === null;
    case "settings":
      return event.settings === null;
    case "lock":
      return event.lock === null;
    default:
      return event.type === "delete" || event.type === "expire";
  }
}
