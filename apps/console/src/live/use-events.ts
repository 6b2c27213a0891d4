import type { Watched } from "@dister/client";
import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { type InstanceEvent, instanceEvents } from "../model/events.ts";
import { client } from "./session.ts";
import { batched, useWatches } from "./use-watches.ts";

/** The maximum number of events that are kept for each watched target. */
const EVENTS_MAX = 3_000;

/** Watches the changes of instances, starting with the recent changes that the node still remembers. Returns them oldest first. */
export function useEvents(targets: readonly Watched[]): readonly InstanceEvent[] {
  const { events, follow } = useMemo(eventLog, []);
  useWatches(targets, follow);
  return events.value;
}

function eventLog() {
  const lists = new Map<string, InstanceEvent[]>();
  const events = signal<readonly InstanceEvent[]>([]);
  const publish = batched(() => {
    for (const list of lists.values()) list.splice(0, list.length - EVENTS_MAX);
    events.value = [...lists.values()].flat().sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
  });
  const follow = async (target: Watched, signal: AbortSignal): Promise<void> => {
    const list: InstanceEvent[] = [];
    lists.set(JSON.stringify(target), list);
    for await (const event of client.watch(target, { signal, from: 0, recent: true, previous: true })) {
      if (list.length < list.push(...instanceEvents(event))) publish();
    }
  };
  return { events, follow };
}
