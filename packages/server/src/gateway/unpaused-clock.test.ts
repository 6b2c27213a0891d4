import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { UnpausedClock } from "./unpaused-clock.ts";

function timerOf(delayMs: number) {
  const real = new ManualClock();
  const clock = new UnpausedClock(real);
  const firedMs: number[] = [];
  return { real, clock, firedMs, timer: clock.setTimer(delayMs, () => firedMs.push(real.nowMs())) };
}

test("a short stall counts as time", () => {
  const { real, firedMs } = timerOf(5_000);
  real.pause(900);
  real.advance(10_000);
  expect(firedMs).toEqual([5_000]);
});

test("every pause delays a timer by its length", () => {
  const { real, firedMs } = timerOf(5_000);
  for (const pauseMs of [2_000, 60_000]) {
    real.advance(2_000);
    real.pause(pauseMs);
  }
  real.advance(10_000);
  expect(firedMs).toEqual([67_000]);
});

test("a pause is detected before any timer has fired", () => {
  const { real, clock } = timerOf(5_000);
  real.advance(3_000);
  real.pause(60_000);
  expect(clock.nowMs()).toBe(3_000);
});

test("nothing is left of a timer that has fired, or was cancelled after a pause", () => {
  const fired = timerOf(1_000);
  const cancelled = timerOf(5_000);
  for (const { real } of [fired, cancelled]) {
    real.pause(60_000);
    real.advance(2_000);
  }
  cancelled.timer.cancel();
  expect([fired.real.pending, cancelled.real.pending]).toEqual([0, 0]);
  expect([fired.firedMs, cancelled.firedMs]).toEqual([[61_000], []]);
});
