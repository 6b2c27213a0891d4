import { describe, expect, it } from "vitest";
import { type Majority, medianViolations, Progress, type Stall, soundMajorities, stallViolations } from "./progress.ts";

/** Seconds with the same sound majorities, in which the same nodes acknowledge writes. */
type Period = readonly [seconds: number, majorities: readonly Majority[], acknowledging: readonly number[]];

function play(...periods: readonly Period[]): Progress {
  const progress = new Progress();
  let nowMs = 0;
  for (const [seconds, majorities, acknowledging] of periods) {
    for (const endMs = nowMs + seconds * 1_000; nowMs < endMs; nowMs += 100) {
      progress.observe(nowMs, majorities);
      for (const node of acknowledging) progress.acknowledge(nowMs, node);
    }
  }
  return progress;
}

const seconds = (progress: Progress): number[] =>
  progress.end().map(({ durationMs }) => Math.round(durationMs / 1_000));
const stalls = (...all: number[]): Stall[] => all.map((one) => ({ majority: [0, 1], durationMs: one * 1_000 }));

const A = [0, 1];
const B = [0, 2];
const C = [1, 2];
const HEALTHY: Period = [2, [A, B, C], [0, 1, 2]];

describe("the rule of progress", () => {
  it("a sound majority that does not commit for more than twenty election timeouts is a violation", () => {
    expect(stallViolations(play(HEALTHY, [21, [C], []], HEALTHY).end())).toEqual([
      "the sound nodes 2, 3 acknowledged no write for 21100 ms, expected at most 20000",
    ]);
    expect(stallViolations(play(HEALTHY, [19, [C], []], HEALTHY).end())).toEqual([]);
  });

  it("time in which the nodes waited for a CPU is no part of a stall", () => {
    const progress = new Progress();
    for (let nowMs = 0; nowMs <= 30_000; nowMs += 100) {
      progress.observe(nowMs, [C]);
      progress.excuse(50);
    }
    expect(seconds(progress)).toEqual([15]);
  });

  it("a stall counts even if it never ends", () => {
    expect(stallViolations(play(HEALTHY, [21, [C], []]).end())).toHaveLength(1);
  });

  it("writes at the faulty node do not end the stall of the others", () => {
    expect(seconds(play(HEALTHY, [21, [C], [0]], HEALTHY))).toEqual([21]);
  });

  it("one node of a majority that acknowledges writes is enough", () => {
    expect(seconds(play(HEALTHY, [30, [B, C], [2]], HEALTHY))).toEqual([]);
  });

  it("the time without a sound majority does not count", () => {
    expect(seconds(play(HEALTHY, [30, [], []], [3, [C], []], HEALTHY))).toEqual([3]);
  });

  it("a stall continues while the faults of other nodes come and go", () => {
    expect(seconds(play(HEALTHY, [8, [C], []], [8, [A, B, C], []], [8, [C], []], HEALTHY))).toEqual([24]);
  });

  it("a majority that has just become sound gets the full time", () => {
    expect(stallViolations(play(HEALTHY, [15, [C], []], [15, [A], []], HEALTHY).end())).toEqual([]);
  });

  it("a stall of several majorities counts once, and two stalls count twice", () => {
    const all = [A, B, C];
    expect(seconds(play(HEALTHY, [3, all, []], [1, all, [0]], HEALTHY, [2, [A], []], HEALTHY))).toEqual([4, 2]);
  });

  it("a stall is undecided from the end of an ordinary election until it is a violation", () => {
    const undecided = [1, 3, 19, 21].map((time) => play(HEALTHY, [time, [C], []]).isUndecided);
    expect(undecided).toEqual([false, true, true, false]);
    expect(play(HEALTHY, [5, [C], []], [0.1, [C], [1]]).isUndecided).toBe(false);
  });

  it("a median above five election timeouts is a violation, from five stalls on", () => {
    expect(medianViolations(stalls(1, 2, 6, 6, 7))).toEqual([
      "the median of 5 stalls of a sound majority is 6000 ms, expected at most 5000",
    ]);
    expect(medianViolations(stalls(1, 2, 5, 19, 19))).toEqual([]);
    expect(medianViolations(stalls(6, 6, 6, 6))).toEqual([]);
  });
});

describe("soundMajorities", () => {
  const always = (): boolean => true;

  it("a majority has no faulty node", () => {
    expect(soundMajorities(3, { node: (node) => node !== 0, link: always })).toEqual([C]);
    expect(soundMajorities(5, { node: (node) => node > 2, link: always })).toEqual([]);
    expect(soundMajorities(5, { node: always, link: always })).toHaveLength(10);
  });

  it("a majority has no link with a fault in either direction", () => {
    expect(soundMajorities(3, { node: always, link: (from, to) => from !== 0 || to !== 1 })).toEqual([B, C]);
    expect(soundMajorities(3, { node: always, link: (from, to) => from !== 1 || to !== 0 })).toEqual([B, C]);
  });
});
