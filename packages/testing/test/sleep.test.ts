// `sleep` belongs to `@dister/types`, whose own tests cannot import the manual clock.

import { sleep } from "@dister/types/internal/timers";
import { expect, test } from "vitest";
import { ManualClock } from "../src/index.ts";

test("sleep ends after its time or when the signal aborts", async () => {
  const clock = new ManualClock();
  const aborting = new AbortController();
  const ended: string[] = [];
  const sleeps = [
    sleep(clock, 100).then(() => ended.push("time")),
    sleep(clock, 1_000, aborting.signal).then(() => ended.push("aborted")),
  ];
  clock.advance(99);
  await Promise.resolve();
  expect(ended).toEqual([]);
  clock.advance(1);
  await sleeps[0];
  aborting.abort();
  await sleeps[1];
  expect(ended).toEqual(["time", "aborted"]);
  const late = sleep(clock, 1_000, aborting.signal);
  clock.advance(0);
  await late;
});
