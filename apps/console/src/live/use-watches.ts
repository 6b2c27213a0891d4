import type { Watched } from "@dister/client";
import { useEffect, useMemo } from "preact/hooks";
import { client, watchErrorCount } from "./session.ts";

const BATCH_MS = 100;
/** With 20,000 instances, the page is updated twice per second. */
const ITEMS_PER_MS = 40;
const PAUSE_MS = 500;
const RETRY_MS = 5_000;

/**
 * Keeps one watch running for each of the `targets`, such as keys or services. The function `follow` runs the watch of one
 * target, and is called again whenever it ends. Passing a different `follow` restarts all watches.
 */
export function useWatches(
  targets: readonly Watched[],
  follow: (target: Watched, signal: AbortSignal) => Promise<void>,
): void {
  const running = useMemo(() => new Map<string, AbortController>(), [follow]);
  const update = (wanted: ReadonlyMap<string, Watched>): void => {
    for (const [id, controller] of running) {
      if (wanted.has(id)) continue;
      controller.abort();
      running.delete(id);
    }
    for (const [id, target] of wanted) {
      if (running.has(id)) continue;
      const controller = new AbortController();
      running.set(id, controller);
      void repeat(() => follow(target, controller.signal), controller.signal);
    }
  };
  useEffect(() => update(new Map(targets.map((target) => [JSON.stringify(target), target]))));
  useEffect(() => () => update(new Map()), [running]);
}

/**
 * Narrows a prefix to a single name, for a watch that only needs the current log id. The initial state of a whole prefix can be
 * huge.
 */
function smallestPart(target: Watched): Watched {
  if ("locks" in target) return { lock: target.locks || "/" };
  return "prefix" in target ? { key: target.prefix || "/" } : target;
}

/**
 * Calls `onChange` after a target has changed, at most twice per second for each target. Any number of changes in between cause a
 * single call.
 */
export function useChanges(targets: readonly Watched[], onChange: () => void): void {
  const follow = async (target: Watched, signal: AbortSignal): Promise<void> => {
    const start = await client.watch(smallestPart(target), { signal }).next();
    if (start.done) return;
    onChange();
    for await (const { type } of client.watch(target, { signal, from: start.value.logId })) {
      if (type !== "progress") return;
    }
  };
  useWatches(
    targets,
    useMemo(() => follow, [onChange]),
  );
}

/**
 * Returns a function that schedules a call of `publish`. Further calls before then share that one call. The delay grows with the
 * number of items that the page must then process, so that changes in a large cluster leave time for the user's input.
 */
export function batched(publish: () => void): (itemCount?: number) => void {
  let isScheduled = false;
  const run = (): void => {
    isScheduled = false;
    publish();
  };
  return (itemCount = 0) => {
    if (!isScheduled) setTimeout(run, Math.max(BATCH_MS, itemCount / ITEMS_PER_MS));
    isScheduled = true;
  };
}

/**
 * Runs a watch again and again until the signal aborts. The client library already retries through outages, so an error is a
 * denial, which the session reports.
 */
async function repeat(task: () => Promise<void>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const pauseMs = await task().then(
      () => PAUSE_MS,
      () => {
        watchErrorCount.value++;
        return RETRY_MS;
      },
    );
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
