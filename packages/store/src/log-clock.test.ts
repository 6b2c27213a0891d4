import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { LogClock } from "./log-clock.ts";

/** A node with its own monotonic clock, whose state has a log time. */
class Node {
  readonly clock = new ManualClock();
  applied = 0;
  #changed = (): void => {};
  readonly logClock = new LogClock({
    clock: this.clock,
    state: {
      logTimeMs: () => this.applied,
      onChange: (listener) => {
        this.#changed = () => listener({} as never);
        return () => {};
      },
    },
  });

  apply(timeMs: number): void {
    this.applied = timeMs;
    this.#changed();
  }
}

test("log time starts at 1, and continues with the monotonic clock after the newest command", () => {
  const node = new Node();
  expect(node.logClock.nowMs()).toBe(1);
  node.clock.advance(5_000);
  expect(node.logClock.nowMs()).toBe(5_000);
  node.apply(70_000);
  node.clock.advance(3_600_000);
  expect(node.logClock.nowMs()).toBe(3_670_000);
});

test("a wrong wall clock does not affect log time, also not that of the next leader", () => {
  const [leader, next] = [new Node(), new Node()];
  leader.clock.jumpWall(365 * 86_400_000);
  leader.clock.advance(1_000);
  next.apply(leader.logClock.nowMs());
  expect(next.logClock.nowMs()).toBe(1_000);
});

test("log time never goes back if an older state is observed", () => {
  const node = new Node();
  node.apply(10_000);
  node.apply(4_000);
  expect(node.logClock.nowMs()).toBe(10_000);
});
