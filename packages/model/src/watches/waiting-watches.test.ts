import { expect, it } from "vitest";
import { WaitingWatches } from "./waiting-watches.ts";

it("long waits that start within a second share one timer, which ends with the last of them", async () => {
  const timers = new Map<() => void, number>();
  let nowMs = 0;
  const setTimer = (delayMs: number, run: () => void) => {
    timers.set(run, nowMs + delayMs);
    return { cancel: () => void timers.delete(run) };
  };
  const waiting = new WaitingWatches({ nowMs: () => nowMs, setTimer }, () => 7);
  const waits = ["a", "b", "c"].map((name) => {
    nowMs += 300;
    return waiting.next([{ type: "key", name }], 10_000);
  });
  waiting.changed({ type: "kv", key: "a", logId: 5, record: null, previous: null });
  expect([...timers.values()]).toEqual([10_000]);
  for (const run of timers.keys()) run();
  expect([await Promise.all(waits), timers.size]).toEqual([[4, 7, 7], 0]);
});
