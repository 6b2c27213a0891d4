import { ManualClock } from "@dister/testing";
import { expect, it } from "vitest";
import { Gathering } from "./gathering.ts";

it("frequent calls continue together once in an interval, and a rare one at once", async () => {
  const clock = new ManualClock();
  const gathering = new Gathering(clock, 50);
  const continuedMs: number[] = [];
  for (const pauseMs of [10, 10, 40, 200, 0]) {
    const record = (): void => void continuedMs.push(clock.nowMs());
    void (gathering.join()?.then(record) ?? record());
    await clock.pass(pauseMs, 10);
  }
  expect(continuedMs.map((ms) => ms - continuedMs[0]!)).toEqual([0, 50, 50, 100, 260]);
});
