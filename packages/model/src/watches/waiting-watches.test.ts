import { ManualClock } from "@dister/testing";
import { expect, it } from "vitest";
import { serviceChange } from "../../test/samples.ts";
import { WaitingWatches, type WaitTarget } from "./waiting-watches.ts";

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

it("a change wakes only the watches that include it, and a reserved key only those that name its prefix", async () => {
  const waiting = new WaitingWatches(new ManualClock(), () => 0);
  const targets: WaitTarget[] = [
    ...["@deploy/", "", "a/", "a/", "b/"].map((name) => ({ type: "prefix", name }) as const),
    { type: "services" },
    { type: "service", name: "we" },
  ];
  const waits = targets.map((target) => waiting.next([target], 1_000));
  waiting.changed({ type: "kv", key: "@deploy/a", logId: 11, record: null, previous: null });
  waiting.changed({ type: "kv", key: "a/1", logId: 21, record: null, previous: null });
  waiting.changed({ type: "kv", key: "b/1", logId: 31, record: null, previous: null });
  waiting.changed(serviceChange(41));
  waiting.wakeAll(51);
  expect(await Promise.all(waits)).toEqual([10, 20, 20, 20, 30, 40, 50]);
});

it("a signal ends its own wait, and a stop ends all present and later waits", async () => {
  const clock = new ManualClock();
  const waiting = new WaitingWatches(clock, () => 0);
  const next = (signal?: AbortSignal) => waiting.next([{ type: "members" }], 1_000, signal).catch(({ code }) => code);
  const aborting = new AbortController();
  const [aborted, other] = [next(aborting.signal), next()];
  aborting.abort();
  expect([await aborted, clock.pending]).toEqual(["DISTER_ERR_STOPPED", 1]);
  waiting.stop();
  expect([await other, await next(), clock.pending]).toEqual(["DISTER_ERR_STOPPED", "DISTER_ERR_STOPPED", 0]);
});
