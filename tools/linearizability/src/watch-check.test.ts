import { describe, expect, test } from "vitest";
import { checkWatches, type KeyChange, type WatchedEvent, type WatchStream } from "./watch-check.ts";

const change = (logId: number, key: string, value: string | null): KeyChange => ({ logId, key, value });
const a1 = change(10, "a", "1");
const b2 = change(20, "b", "2");
const a3 = change(30, "a", "3");
const c3 = change(30, "c", "3");
const a4 = change(40, "a", null);
const b5 = change(50, "b", "5");
const CHANGES = [a1, b2, a3, c3, a4, b5];

const event = (one: KeyChange): WatchedEvent => ({ type: "change", ...one });
const progress = (logId: number): WatchedEvent => ({ type: "progress", logId });
const compacted = (logId: number): WatchedEvent => ({ type: "compacted", logId });
const stream = (events: WatchedEvent[], more: Partial<WatchStream> = {}): WatchStream => ({
  name: "w",
  from: 0,
  startedAfter: 0,
  events,
  until: 50,
  ...more,
});
const kindsOf = (...streams: WatchStream[]) => checkWatches(CHANGES, streams).map(({ kind }) => kind);

describe("a watch passes", () => {
  test("with every change once and in order, in any order within a log id", () => {
    expect(kindsOf(stream(CHANGES.map(event)), stream([a1, b2, c3, a3, a4, b5].map(event)))).toEqual([]);
  });

  test("with the changes after its start", () => {
    expect(kindsOf(stream([a4, b5].map(event), { from: 30 }))).toEqual([]);
  });

  test("with the current state and the changes after it", () => {
    const state = [event(b2), event(c3), event(a3), event(a4), progress(40)];
    expect(kindsOf(stream([...state, event(b5), progress(60)], { from: undefined, startedAfter: 30 }))).toEqual([]);
  });

  test("with a gap that is marked and followed by the current state", () => {
    const state = [compacted(45), event(b2), event(c3), progress(45)];
    expect(kindsOf(stream([event(a1), ...state, event(b5)]))).toEqual([]);
  });

  test("when it was ended within a log id", () => {
    expect(kindsOf(stream([a1, b2, c3].map(event), { until: undefined }))).toEqual([]);
  });

  test("with the changes of its only key", () => {
    expect(kindsOf(stream([b2, b5].map(event), { key: "b" }))).toEqual([]);
  });
});

describe("a watch fails", () => {
  test.each([
    ["a change is missing", [a1, a3, c3, a4, b5]],
    ["a change of a log id is missing", [a1, b2, a3, a4, b5]],
    ["two changes are in the wrong order", [b2, a1, a3, c3, a4, b5]],
    ["the last change is missing", [a1, b2, a3, c3, a4]],
  ])("when %s", (_, received) => {
    expect(kindsOf(stream(received.map(event)))).toEqual(["missing"]);
  });

  test.each([
    ["a change arrives twice", [a1, a1, b2, a3, c3, a4, b5]],
    ["a change arrives twice within a log id", [a1, b2, a3, a3, c3, a4, b5]],
    ["an earlier change is repeated", [a1, b2, a1, a3, c3, a4, b5]],
    ["a value is wrong", [change(10, "a", "x"), b2]],
    ["a change was never made", [a1, change(15, "a", "x"), b2]],
    ["a change was made before its start", [a1, b2, a3, c3, a4, b5], 10],
  ])("when %s", (_, received, from = 0) => {
    expect(kindsOf(stream(received.map(event), { from }))).toEqual(["unexpected"]);
  });

  test("when the state after a gap is wrong", () => {
    expect(kindsOf(stream([compacted(45), event(b2), progress(45), event(b5)]))).toEqual(["wrong-state"]);
    expect(kindsOf(stream([compacted(45), event(b2), event(c3), event(a3), progress(45)]))).toEqual(["wrong-state"]);
  });

  test("when the state after a gap never ends", () => {
    expect(kindsOf(stream([compacted(45), event(b2)]))).toEqual(["missing"]);
  });

  test("when its first state lacks an acknowledged change", () => {
    expect(kindsOf(stream([event(a1), progress(10)], { from: undefined, startedAfter: 20 }))).toEqual(["stale-state"]);
  });

  test("when its progress skips a change, or goes back", () => {
    expect(kindsOf(stream([event(a1), progress(20)]))).toEqual(["missing"]);
    expect(kindsOf(stream([event(a1), event(b2), progress(25), progress(20)]))).toEqual(["backwards"]);
  });

  test("with a message that contains the watch and the change", () => {
    const [problem] = checkWatches(CHANGES, [stream([event(a1), event(a3)])]);
    expect(problem?.message).toBe("w: no put of 2 for b at 20 before the change of a at 30");
  });
});
