import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { PAUSE_MS_MAX, Paced } from "./paced.ts";

/** Work that takes `durationMs`, and returns the number of its run. */
function paced(durationMs: number) {
  const clock = new ManualClock();
  let runCount = 0;
  const work = new Paced(clock, () => {
    clock.advance(durationMs);
    return ++runCount;
  });
  return { clock, work };
}

test("work that takes no time runs at once for each caller", async () => {
  const { work } = paced(0);
  expect(await Promise.all([work.next(), work.next()])).toEqual([1, 2]);
});

test.each([
  [10, 90],
  [5_000, PAUSE_MS_MAX],
])("after a run of %i ms, all callers share one new run, which starts %i ms later", async (durationMs, pauseMs) => {
  const { clock, work } = paced(durationMs);
  expect(await work.next()).toBe(1);
  const early = work.next();
  clock.advance(pauseMs - 1);
  await new Promise(setImmediate);
  const late = work.next();
  clock.advance(1);
  expect(await Promise.all([early, late])).toEqual([2, 2]);
});
