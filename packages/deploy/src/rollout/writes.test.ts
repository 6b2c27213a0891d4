import { describe, expect, test } from "vitest";
import { head, stored, version } from "../../test/rollout-samples.ts";
import { type ListedRollout, listKey } from "../records/history.ts";
import type { Rollout } from "../records/rollout.ts";
import { closeRollout, headWith, nextPosition, nextVersionNumber, storeHead, unchanged } from "./writes.ts";

const HEAD = "@deploy/shop/now/head";
const BAKE = "@deploy/shop/now/bake";
const VERDICT = "@deploy/shop/now/verdict";
const TRIAL = "@deploy/shop/now/trial";
const versionKey = (number: number) => listKey("@deploy/shop/versions/", number);
const at = (history: string, revision: number) => ({ history, revision });

function listed(number: number, rollout: Partial<Rollout> = {}, isOpen = false): ListedRollout {
  return { key: `rollout${number}`, modifyIndex: number, isOpen, rollout: rollout as Rollout };
}

test("a change requires the head, the verdict, the trial, and the latest rollout to be as they were read", () => {
  expect(unchanged(stored({ headIndex: 7, verdictIndex: 9, trialIndex: 8, rollouts: [listed(1), listed(2)] }))).toEqual(
    [
      { key: HEAD, modifyIndex: 7 },
      { key: VERDICT, modifyIndex: 9 },
      { key: TRIAL, modifyIndex: 8 },
      { key: "rollout2", modifyIndex: 2 },
    ],
  );
});

test("the number of a new version is above the head's, and above all in the list", () => {
  expect(nextVersionNumber(stored())).toBe(1);
  expect(nextVersionNumber(stored({ head: head(5), keys: [versionKey(3)] }))).toBe(6);
  expect(nextVersionNumber(stored({ head: head(5), keys: [versionKey(8)] }))).toBe(9);
});

describe("the next head", () => {
  const present = head(5, { supersedes: [at("old", 3)] });

  test("starts a history if there is none, and otherwise continues it", () => {
    expect(headWith(stored(), version(1), "new")).toEqual(head(1, { history: "new" }));
    expect(nextPosition(stored(), "new")).toEqual({ ...at("new", 1), supersedes: [] });
    expect(nextPosition(stored({ head: present }), "new")).toEqual({ ...at("main", 6), supersedes: [at("old", 3)] });
  });

  test("starts a history after a restore, which continues all earlier ones", () => {
    expect(nextPosition(stored({ head: present, isRestored: true }), "new")).toEqual({
      ...at("new", 6),
      supersedes: [at("main", 5), at("old", 3)],
    });
  });

  test("supersedes each overruled history up to its highest revision", () => {
    const overruled = [at("main", 9), at("main", 7), at("local", 0), at("old", 1)];
    expect(nextPosition(stored({ head: present }), "new", overruled)).toEqual({
      ...at("new", 6),
      supersedes: [at("main", 9), at("local", 0), at("old", 3)],
    });
  });

  test("forgets the oldest histories beyond 100", () => {
    const supersedes = Array.from({ length: 100 }, (_, index) => at(`old${index}`, 1));
    const next = nextPosition(stored({ head: head(5, { supersedes }) }), "new", [at("local", 0)]);
    expect(next.supersedes).toEqual([at("main", 5), at("local", 0), ...supersedes.slice(0, 98)]);
  });

  const restart = version(6, { release: "v5", kind: "restart" });
  test.for([
    ["a deploy can be rolled back", { isRolledBack: true }, version(6), { previous: version(5) }],
    ["a rollback cannot", { previous: version(4) }, version(6, { kind: "rollback" }), { isRolledBack: true }],
    ["a restart keeps the rollback target", { previous: version(4) }, restart, { previous: version(4) }],
    ["a restart keeps a rollback final", { isRolledBack: true }, restart, { isRolledBack: true }],
  ] as const)("remembers a purge, and says what a rollback does: %s", ([, before, current, expected]) => {
    const next = headWith(stored({ head: head(5, { ...before, purgedBelow: 3 }) }), current, "new");
    expect(next).toEqual(head(6, { current, purgedBelow: 3, ...expected }));
  });
});

test("a head is created anew, its version is listed if it is new, and neither stays in the history of its key", () => {
  const put = (key: string, value: object) => ({ op: "put", key, value: JSON.stringify(value), autoPurge: true });
  const keys = Array.from({ length: 50 }, (_, index) => versionKey(index + 1));
  const next = head(51);
  const pointer = [
    ...[HEAD, BAKE, VERDICT, "@deploy/shop/now/alert"].map((key) => ({ op: "delete", key })),
    put(HEAD, next),
  ];
  expect(storeHead(stored({ head: next, keys }), next)).toEqual(pointer);
  expect(storeHead(stored({ head: head(50), keys }), next)).toEqual([
    { op: "delete", key: versionKey(1) },
    put(versionKey(51), next.current),
    ...pointer,
  ]);
});

describe("closing the latest rollout", () => {
  const close = (trialIndex: number, latest: ListedRollout) =>
    closeRollout(stored({ trialIndex, rollouts: [listed(1, {}, true), latest] }), "why", "now").map((operation) =>
      operation.op === "put" ? { [operation.key]: JSON.parse(operation.value as string) } : operation,
    );

  test("leaves a closed record alone, and still deletes a trial", () => {
    expect(close(0, listed(2))).toEqual([]);
    expect(close(8, listed(2))).toEqual([{ op: "delete", key: TRIAL }]);
  });

  test("aborts one that is running, and drops its outdated counts", () => {
    expect(close(8, listed(2, { number: 3, status: "running", traffic: {} as never }, true))).toEqual([
      { op: "delete", key: TRIAL },
      { rollout2: { number: 3, status: "aborted", failure: { reason: "why" }, updatedAt: "now" } },
    ]);
  });

  test("stores one whose command has died as interrupted", () => {
    expect(close(0, listed(2, { status: "interrupted" }, true))).toEqual([{ rollout2: { status: "interrupted" } }]);
  });
});
