import type { Watched } from "@dister/client";
import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { client } from "./session.ts";
import { batched, useWatches } from "./use-watches.ts";

const KEYS_MAX = 10_000;

/** Returns the deleted keys among the changes that the node still remembers, newest first, and keeps them up to date. */
export function useDeletedKeys(targets: readonly Watched[]): readonly string[] {
  const { keys, follow } = useMemo(deletionLog, [JSON.stringify(targets)]);
  useWatches(targets, follow);
  return keys.value;
}

function deletionLog() {
  const deleted = new Set<string>();
  const keys = signal<readonly string[]>([]);
  const publish = batched(() => {
    keys.value = [...deleted].reverse();
    for (const key of keys.value.slice(KEYS_MAX)) deleted.delete(key);
  });
  const follow = async (target: Watched, signal: AbortSignal): Promise<void> => {
    for await (const event of client.watch(target, { signal, from: 0, recent: true })) {
      if (!("key" in event)) continue;
      const wasDeleted = deleted.delete(event.key);
      if (event.type !== "put") deleted.add(event.key);
      if (wasDeleted || event.type !== "put") publish();
    }
  };
  return { keys, follow };
}
