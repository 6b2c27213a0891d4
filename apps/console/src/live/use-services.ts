import type { Service, WatchEvent, Watched } from "@dister/client";
import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { ALL, mergeServices } from "../model/merge-services.ts";
import { client, denied, health, prefixes, wholeNames } from "./session.ts";
import { type Reading, useRead } from "./use-read.ts";
import { batched, useWatches } from "./use-watches.ts";

/**
 * Returns the services that the user's token can read, and keeps them up to date. Watches deliver the instances. A periodic
 * listing adds the settings of the services, and finds new services if the token can read only some name prefixes.
 */
export function useServices(): Reading<Service[]> {
  const readable = prefixes("service:read");
  const hasAll = readable.includes("");
  const list = async () => {
    const lists = await Promise.all([
      ...wholeNames("service:read").map(async (name) => (await client.services.get(name)) ?? []),
      ...readable.map((prefix) => client.services.list({ prefix })),
    ]);
    return lists.flat();
  };
  const { data: listed, error } = useRead(list, [], hasAll && health.value?.ready ? 60_000 : 10_000);
  const { mirrors, version, follow } = useMemo(mirrorSet, []);
  useWatches(serviceTargets(listed), follow);
  const isWatched = mirrors.has(ALL);
  const data = useMemo(
    () => (listed || isWatched ? mergeServices(listed ?? [], mirrors) : undefined),
    [listed, version.value],
  );
  return { data, error: isWatched ? undefined : error };
}

/**
 * Returns what to watch in order to see all services that the user can read: a single watch of all services if the user's token
 * allows that, and otherwise one watch for each service in `known`.
 */
export function serviceTargets(known: readonly Service[] = []): Watched[] {
  return denied("service:read", "") ? known.map(({ name }) => ({ service: name })) : [{ services: true }];
}

function mirrorSet() {
  const mirrors = new Map<string, ReadonlyMap<string, WatchEvent>>();
  const version = signal(0);
  const publish = batched(() => version.value++);
  const follow = async (target: Watched, signal: AbortSignal): Promise<void> => {
    const name = "service" in target ? target.service : ALL;
    try {
      for await (const { entries } of client.watchState(target, { signal })) {
        mirrors.set(name, entries);
        publish(entries.size);
      }
    } finally {
      mirrors.delete(name);
    }
  };
  return { mirrors, version, follow };
}
