import type { Service, Watched } from "@dister/client";
import { type Rollout, rolloutKey } from "@dister/model";
import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { rolloutCandidates } from "../model/rollouts.ts";
import { route } from "./route.ts";
import { client, denied } from "./session.ts";
import { useWatches } from "./use-watches.ts";

/** The maximum number of services whose rollouts are tracked, because each needs its own watch. */
const SERVICES_MAX = 100;

/** Watches the latest rollout of the service whose page is open, and of each service whose instances read a key. */
export function useRollouts(services: readonly Service[] | undefined): Rollout[] {
  const { rollouts, follow } = useMemo(rolloutSet, []);
  const { page, name } = route.value;
  const candidates = useMemo(() => rolloutCandidates(services ?? []), [services]);
  const keys = [...new Set(page === "services" && name ? [name, ...candidates] : candidates)]
    .map(rolloutKey)
    .filter((key) => !denied("kv:read", key))
    .slice(0, SERVICES_MAX);
  // Also watch the lock of each running rollout. If the process that runs a rollout dies, only the end of its lock shows that.
  const running = keys.filter((key) => rollouts.value.get(key)?.status === "running");
  useWatches([...keys.map((key) => ({ key })), ...running.map((lock) => ({ lock }))], follow);
  return keys.flatMap((key) => rollouts.value.get(key) ?? []);
}

function rolloutSet() {
  const rollouts = signal<ReadonlyMap<string, Rollout | undefined>>(new Map());
  const lastReads = new Map<string, unknown>();
  const read = async (key: string): Promise<void> => {
    const service = key.slice(0, -rolloutKey("").length);
    const reading = client.rollouts.get(service);
    lastReads.set(key, reading);
    const rollout = await reading;
    if (lastReads.get(key) === reading) rollouts.value = new Map(rollouts.value).set(key, rollout);
  };
  const follow = async (target: Watched, signal: AbortSignal): Promise<void> => {
    const key = Object.values(target)[0] as string;
    for await (const { changes } of client.watchState(target, { signal })) {
      if (changes === undefined || changes.length > 0) await read(key);
    }
  };
  return { rollouts, follow };
}
