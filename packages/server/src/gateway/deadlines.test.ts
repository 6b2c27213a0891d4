import { ManualClock } from "@dister/testing";
import { expect, test, vi } from "vitest";
import { Deadlines } from "./deadlines.ts";

const NEVER = new Promise<never>(() => undefined);

test("operations that follow each other share one timer, and a later one still ends at its own deadline", async () => {
  const clock = new ManualClock();
  const setTimer = vi.spyOn(clock, "setTimer");
  const deadlines = new Deadlines(clock);
  for (let count = 0; count < 100; count++) await deadlines.within(Promise.resolve(), clock.nowMs() + 4_000);
  expect(setTimer).toHaveBeenCalledOnce();

  clock.advance(3_000);
  const onTimeout = vi.fn();
  const ended = deadlines.within(NEVER, clock.nowMs() + 4_000).catch(onTimeout);
  clock.advance(3_999);
  await deadlines.within(Promise.resolve(), clock.nowMs() + 4_000);
  expect(onTimeout).not.toHaveBeenCalled();
  clock.advance(1);
  await ended;
  expect(onTimeout).toHaveBeenCalledWith(expect.objectContaining({ code: "DISTER_ERR_TIMEOUT" }));
});

test("after a stop, no timer outlasts the open operations", async () => {
  const clock = new ManualClock();
  const deadlines = new Deadlines(clock);
  await deadlines.within(Promise.resolve(), clock.nowMs() + 4_000);
  deadlines.stop();
  expect(clock.pending).toBe(0);
  const open = deadlines.within(Promise.resolve(), clock.nowMs() + 4_000);
  expect(clock.pending).toBe(1);
  await open;
  expect(clock.pending).toBe(0);
});
