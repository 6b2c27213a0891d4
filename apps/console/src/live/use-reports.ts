import type { WatchEvent, Watched } from "@dister/client";
import { reportsPrefix } from "@dister/model";
import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { client, denied } from "./session.ts";
import { useWatches } from "./use-watches.ts";

/**
 * Watches the keys in which each `dister run` of these services reports the state of its processes, as far as the user's token
 * can read them. Returns the values by key, or undefined until the first values have arrived.
 */
export function useReports(services: readonly string[]): ReadonlyMap<string, unknown> | undefined {
  const { states, follow } = useMemo(() => {
    const states = signal(new Map<unknown, ReadonlyMap<string, WatchEvent>>());
    const follow = async (target: Watched, signal: AbortSignal): Promise<void> => {
      for await (const { entries } of client.watchState(target, { signal })) {
        states.value = new Map(states.value).set(Object.values(target)[0], entries);
      }
    };
    return { states, follow };
  }, []);
  const prefixes = services.map(reportsPrefix).filter((prefix) => !denied("kv:read", prefix));
  const targets = prefixes.map((prefix) => ({ prefix }));
  useWatches(targets, follow);
  if (states.value.size === 0) return undefined;
  const events = prefixes.flatMap((prefix) => [...(states.value.get(prefix) ?? [])]);
  return new Map(events.map(([key, event]) => [key, event.type === "put" ? event.value : undefined]));
}
