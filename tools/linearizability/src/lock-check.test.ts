import { describe, expect, test } from "vitest";
import { checkLocks, type GuardedWrite, type LockHold } from "./lock-check.ts";

const hold = (token: number, [acquiredAt, heldUntil]: readonly [number, number], more: Partial<LockHold> = {}) => ({
  lock: "l",
  token,
  requestedAt: acquiredAt - 1,
  acquiredAt,
  heldUntil,
  releasedAt: heldUntil + 1,
  ...more,
});
const write = (token: number, invokedAt: number, more: Partial<GuardedWrite> = {}): GuardedWrite => ({
  lock: "l",
  token,
  invokedAt,
  completedAt: invokedAt + 1,
  outcome: "ok",
  logId: invokedAt,
  ...more,
});
const first = hold(5, [10, 20]);
const second = hold(7, [30, 40]);
const kindsOf = (holds: LockHold[], writes: GuardedWrite[] = []) => checkLocks(holds, writes).map(({ kind }) => kind);

describe("a lock passes", () => {
  test("with one holder after the other, and their writes in order", () => {
    expect(kindsOf([second, first], [write(7, 35), write(5, 12), write(5, 15)])).toEqual([]);
  });

  test("when a stale write is refused", () => {
    expect(kindsOf([first, second], [write(5, 35, { outcome: "refused" })])).toEqual([]);
  });

  test("when a write that was sent earlier is acknowledged after the next holder", () => {
    expect(kindsOf([first, second], [write(5, 19, { completedAt: 35 })])).toEqual([]);
  });

  test("when a client that has lost it already gets a late reply", () => {
    expect(kindsOf([hold(5, [35, 0], { requestedAt: 5 }), second])).toEqual([]);
  });

  test("when another lock has the same tokens", () => {
    expect(kindsOf([first, { ...first, lock: "m" }])).toEqual([]);
  });
});

describe("a lock fails", () => {
  test("when two holders have one token", () => {
    expect(kindsOf([first, hold(5, [30, 40])])).toEqual(["duplicate-token"]);
  });

  test("when a later holder has a lower token", () => {
    expect(kindsOf([first, hold(4, [30, 40])])).toEqual(["decreasing-token"]);
  });

  test("when two clients hold it at the same time", () => {
    expect(kindsOf([first, hold(7, [19, 25])])).toEqual(["two-holders"]);
  });

  test("when a stale write is applied after the next holder", () => {
    expect(kindsOf([{ ...first, releasedAt: Number.POSITIVE_INFINITY }, second], [write(5, 35)])).toEqual([
      "stale-write",
    ]);
  });

  test("when a write is applied after the release", () => {
    expect(kindsOf([first], [write(5, 25)])).toEqual(["write-after-release"]);
  });

  test("when a write of the holder is refused", () => {
    expect(kindsOf([first], [write(5, 15, { outcome: "refused" })])).toEqual(["refused-holder"]);
  });

  test("when writes are applied in another order than their tokens", () => {
    const late = write(5, 19, { logId: 50 });
    expect(kindsOf([first, second], [write(7, 35), late])).toEqual(["out-of-order"]);
  });
});
