import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { LogClock } from "./log-clock.ts";

/** A node with its own monotonic clock, whose state has a log time. */
class Node {
  readonly clock = new ManualClock();
  readonly raft = {
    leader: "other" as string | null,
    term: 1,
    appliedIndex: 5,
    lastIndex: 5,
    status: () => this.status,
  };
  applied = 0;
  #onCommands = (): void => {};
  readonly logClock = new LogClock({
    self: "self",
    raft: this.raft,
    clock: this.clock,
    state: {
      logTimeMs: () => this.applied,
      onCommands: (listener) => {
        this.#onCommands = listener;
        return () => {};
      },
      onReset: () => () => {},
    },
  });

  get status(): { term: number; appliedIndex: number; lastIndex: number } {
    return this.raft;
  }

  apply(timeMs: number): void {
    this.applied = timeMs;
    this.#onCommands();
  }

  elect(unappliedCount = 0): void {
    Object.assign(this.raft, { leader: "self", term: this.raft.term + 1, lastIndex: 6 + unappliedCount });
    this.logClock.update();
  }
}

test("log time starts at 1, and continues with the monotonic clock after the newest command", () => {
  const node = new Node();
  expect(node.logClock.nowMs()).toBe(1);
  node.clock.advance(5_000);
  expect(node.logClock.nowMs()).toBe(5_000);
  node.apply(70_000);
  node.clock.advance(3_600_000);
  node.elect();
  expect(node.logClock.nowMs()).toBe(3_670_000);
});

test("a wrong wall clock does not affect log time, also not that of the next leader", () => {
  const leader = new Node();
  const next = new Node();
  leader.clock.jumpWall(365 * 86_400_000);
  leader.clock.advance(1_000);
  next.apply(leader.logClock.nowMs());
  expect(next.logClock.nowMs()).toBe(1_000);
});

test("a leader loses no time by applying its own commands", () => {
  const node = new Node();
  node.elect();
  node.clock.advance(10_000);
  node.apply(4_000);
  expect(node.logClock.nowMs()).toBe(10_000);
});

test("log time does not jump after a leader that was behind, whether its command is applied or not", () => {
  const applied = new Node();
  const unapplied = new Node();
  for (const node of [applied, unapplied]) {
    node.apply(1_000);
    node.clock.advance(60_000);
  }
  applied.apply(1_000);
  applied.elect();
  unapplied.elect(1);
  expect([applied.logClock.nowMs(), unapplied.logClock.nowMs()]).toEqual([1_000, 1_000]);
});

test("log time stands still without a leader", () => {
  const node = new Node();
  node.clock.advance(1_000);
  node.raft.leader = null;
  node.logClock.update();
  node.clock.advance(60_000);
  node.elect();
  expect(node.logClock.nowMs()).toBe(1_000);
});

test("the time is due to be logged soon after an election, and later every ten seconds", () => {
  const node = new Node();
  node.elect();
  const waitsMs = Array.from({ length: 14 }, () => {
    node.apply(node.logClock.nowMs());
    const waitMs = node.logClock.untilLoggingMs();
    node.clock.advance(waitMs);
    expect(node.logClock.untilLoggingMs()).toBeLessThan(1);
    return waitMs;
  });
  expect([waitsMs[0], waitsMs.at(-1)]).toEqual([250, 10_000]);
});
