import { describe, expect, test } from "vitest";
import { EARLIER, head, PREFIX, record, rollout, version } from "../../test/written-shop.ts";
import { historyOf, listKey, listsOf, makeRoom, nextNumber, wasRolledBack } from "./history.ts";
import type { Rollout, Trial } from "./rollout.ts";
import { purged, type Version } from "./version.ts";

const [VERSIONS, ROLLOUTS] = [`${PREFIX}versions/`, `${PREFIX}rollouts/`];
const trialOf = (number: number): Trial => ({ version: version(number), headIndex: 0, steps: {} });

function lists(versions: Version[], rollouts: Rollout[] = [], trial?: Trial) {
  return listsOf("shop", { trial, head: undefined }, [
    ...versions.map((one) => record(listKey("versions/", one.number), one, { author: "ci" })),
    ...rollouts.map((one, at) => record(listKey("rollouts/", at + 1), one, { modifyIndex: 7 })),
  ]);
}

describe("the lists", () => {
  test("are sorted by number, and name the token that stored a version unless it was purged", () => {
    expect(lists([version(10), purged(version(2)), version(9)]).versions).toEqual([
      purged(version(2)),
      { ...version(9), token: "ci" },
      { ...version(10), token: "ci" },
    ]);
  });

  test("leave out malformed and misplaced records, whose numbers are still not used again", () => {
    const listed = ["versions/000000002", "versions/000000003", "rollouts/000000007"];
    const ignored = ["versions/000000000", "versions/1", "versions/0000000011", "versions/000000001x", "x/000000001"];
    const found = listsOf(
      "shop",
      { trial: undefined, head: undefined },
      [...listed, ...ignored].map((name) => record(name, version(1))),
    );
    expect(found).toEqual({ versions: [], rollouts: [], keys: listed.map((name) => PREFIX + name) });
    expect([nextNumber(found, VERSIONS), nextNumber(found, ROLLOUTS), nextNumber(lists([]), VERSIONS)]).toEqual([
      4, 8, 1,
    ]);
  });

  test.for([
    { stored: "running", trial: trialOf(2), status: "running", isOpen: true },
    { stored: "running", trial: trialOf(3), status: "interrupted", isOpen: true },
    { stored: "running", trial: undefined, status: "interrupted", isOpen: true },
    { stored: "failed", trial: undefined, status: "failed", isOpen: false },
  ] as const)("show a rollout as running only while its own trial exists (%#)", ({ stored, trial, status, isOpen }) => {
    expect(lists([], [rollout(2, { status: stored })], trial).rollouts).toMatchObject([
      { key: `${ROLLOUTS}000000001`, modifyIndex: 7, isOpen, rollout: { number: 2, status } },
    ]);
  });

  test.for([
    [49, 0],
    [50, 1],
    [52, 3],
    [200, 50],
  ] as const)("make room among %d records by deleting the oldest %d of that list", ([count, deleted]) => {
    const keys = Array.from({ length: count }, (_, at) => listKey(ROLLOUTS, at + 1));
    const deletions = makeRoom({ versions: [], rollouts: [], keys: [listKey(VERSIONS, 1), ...keys] }, ROLLOUTS);
    expect(deletions).toEqual(keys.slice(0, deleted).map((key) => ({ op: "delete", key })));
  });
});

test.for([
  { restores: { 4: 2 }, rolledBack: [3] },
  { restores: { 4: 1 }, rolledBack: [2, 3] },
  { restores: { 4: 1, 5: 3 }, rolledBack: [2, 4] },
  { restores: { 4: 2, 5: 1 }, rolledBack: [2, 3, 4] },
])("the rollbacks $restores leave the versions $rolledBack rolled back", ({ restores, rolledBack }) => {
  const versions = [1, 2, 3, 4, 5].map((number) => version(number, { restores: Reflect.get(restores, number) }));
  expect(versions.filter((one) => wasRolledBack(one, versions)).map(({ number }) => number)).toEqual(rolledBack);
});

describe("the history", () => {
  const historyWith = (versions: Version[], rollouts: Rollout[] = []) =>
    historyOf({ head: head(versions.at(-1)!), ...lists(versions, rollouts) });
  const NO_VARIABLES = { added: [], changed: [], removed: [] };

  test("describes a version and an attempt, without the values of variables", () => {
    const failure = { reason: "crashed" };
    const attempt = rollout(4, { kind: "env", status: "failed", message: "try", failure });
    const undoing = version(3, { kind: "rollback", restores: 1, message: "rollback" });
    const shared = { author: "bob", at: EARLIER };
    const changes = { release: { before: "v2", after: "v3" }, variables: attempt.changes.variables, settings: [] };
    const stored = { number: 3, kind: "rollback", release: "v3", restores: 1, message: "rollback", token: "ci" };
    expect(historyWith([version(2), undoing], [attempt]).slice(0, 2)).toEqual([
      { ...shared, status: "failed", kind: "env", release: "v4", message: "try", failure, changes: attempt.changes },
      { ...shared, ...stored, status: "current", changes },
    ]);
  });

  test("is newest first, with each attempt before the version that got its number", () => {
    const versions = [version(1), version(2), version(3, { restores: 1 })];
    const attempts = (["failed", "aborted", "done"] as const).map((status) => rollout(2, { status, runId: status }));
    const statuses = historyWith(versions, [...attempts, rollout(4)]).map(({ status }) => status);
    expect(statuses).toEqual(["interrupted", "current", "rolled back", "aborted", "failed", "replaced"]);
  });

  test("has no current version without a head", () => {
    expect(historyOf({ head: undefined, ...lists([version(1)]) })).toMatchObject([{ status: "replaced" }]);
  });

  test("compares the first version with nothing, and has no changes where the version before is gone", () => {
    expect(historyWith([version(1)])[0]!.changes?.variables.added).toEqual(["A"]);
    expect(historyWith([version(2)])[0]!.changes).toBeUndefined();
  });

  test("leaves out the changes of variables on both sides of a purged version", () => {
    expect(historyWith([version(1), purged(version(2)), version(3)]).slice(0, 2)).toMatchObject([
      { isPurged: undefined, changes: { variables: NO_VARIABLES, release: { before: "v2" }, settings: [] } },
      { isPurged: true, changes: { variables: NO_VARIABLES, release: { before: "v1" }, settings: [] } },
    ]);
  });
});
