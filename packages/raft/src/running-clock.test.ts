import type { Clock } from "@dister/types";
import { beforeEach, expect, it } from "vitest";
import { RunningClock } from "./running-clock.ts";

/** The clock of a process that stalls: timers fire only when the test allows it. */
class HeldClock implements Clock {
  ms = 1_000;
  dueMs = Number.POSITIVE_INFINITY;
  #fire: () => void = () => undefined;

  nowMs(): number {
    return this.ms;
  }

  wallMs(): number {
    return this.ms;
  }

  setTimer(delayMs: number, fire: () => void): { cancel(): void } {
    this.dueMs = this.ms + delayMs;
    this.#fire = fire;
    return { cancel: () => undefined };
  }

  /** Resumes the process at this time and fires overdue timers. */
  runsAt(ms: number): void {
    this.ms = ms;
    this.#fire();
  }
}

let held: HeldClock;
let clock: RunningClock;
let woken: number[];
const wake = (): void => void woken.push(clock.nowMs());
beforeEach(() => {
  held = new HeldClock();
  clock = new RunningClock(held, 100);
  woken = [];
});

it("the running clock follows the system clock while timers are punctual", () => {
  clock.wakeAt(1_060, wake);
  expect(held.dueMs).toBe(1_060);
  held.runsAt(1_068);
  expect(woken).toEqual([1_068]);
});

it("a stall counts only up to the next timer and its tolerance", () => {
  clock.wakeAt(1_700, wake);
  expect(held.dueMs).toBe(1_100);
  held.runsAt(5_000);
  expect(woken).toEqual([1_110]);
  clock.wakeAt(1_700, wake);
  held.runsAt(5_100);
  expect(woken).toEqual([1_110, 1_210]);
});

it("the running clock does not advance before an overdue timer has fired", () => {
  clock.wakeAt(1_060, wake);
  held.ms = 1_400;
  expect(clock.nowMs()).toBe(1_070);
  held.runsAt(1_500);
  expect(woken).toEqual([1_070]);
});

it("a time just ahead is reached by one timer, also if rounding makes it slightly short", () => {
  const atMs = held.ms + 1e-12;
  clock.wakeAt(atMs, wake);
  expect(held.dueMs - 1e-6).toBeGreaterThan(atMs);
});

it("a new timer is kept while the deadline moves back and forth, and an old one follows the deadline", () => {
  clock.wakeAt(1_050, wake);
  held.ms = 1_001;
  clock.wakeAt(1_700, wake);
  expect(held.dueMs).toBe(1_050);
  held.ms = 1_040;
  clock.wakeAt(1_700, wake);
  expect(held.dueMs).toBe(1_140);
  clock.wakeAt(1_060, wake);
  expect(held.dueMs).toBe(1_060);
});
