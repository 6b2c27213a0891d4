import { describe, expect, test } from "vitest";
import { head, stored, version } from "../../test/rollout-samples.ts";
import { type Head, purged, type Version } from "../records/version.ts";
import {
  afterFollowing,
  afterOrder,
  afterWorking,
  type LocalState,
  NO_LOCAL_STATE,
  relationTo,
} from "./local-state.ts";
import { parseRunState } from "./state-keeper.ts";

const at = (history: string, revision: number) => ({ history, revision });
const worked = (one: Version) => ({ version: one, cwd: "/srv", directory: "/srv/real" });
const localState = (fields: Partial<LocalState>): LocalState => ({ ...NO_LOCAL_STATE, head: head(5), ...fields });
const other = (number: number, supersedes: Head["supersedes"] = []) => head(number, { history: "other", supersedes });
const LOCAL = { head: head(4, { ...at("local", 0), supersedes: [at("old", 1), at("main", 5)] }) };
const ATTEMPT = { runId: "run6", number: 6 };

test.for<[string, string, Partial<LocalState>, Head | undefined, boolean?]>([
  ["no head, and has none", "follow", { head: undefined }, undefined],
  ["no head, but has one", "drift", {}, undefined],
  ["its first head", "follow", { head: undefined }, head(5), true],
  ["a first head that it has rejected", "drift", { head: undefined, rolledBack: "run5" }, head(5)],
  ["its own head", "follow", {}, head(5)],
  ["a later head", "follow", {}, head(6)],
  ["an earlier head", "stale", {}, head(4)],
  ["a later head that it has rejected", "drift", { rolledBack: "run6" }, head(6)],
  ["its version from a backup", "follow", {}, head(5, { revision: 1 }), true],
  ["another version from a backup", "drift", {}, head(6), true],
  ["another history", "drift", {}, other(2)],
  ["another history with its version", "follow", {}, other(5)],
  ["a history that continues its own", "follow", { rolledBack: "run6" }, other(6, [at("old", 1), at("main", 5)])],
  ["a history that branched off before its head", "drift", {}, other(6, [at("main", 4), at("old", 9)])],
  ["the head that it has left", "drift", LOCAL, head(5)],
  ["a head before the one that it has left", "stale", LOCAL, head(4)],
])("a machine that sees %s: %s", ([, relation, fields, seen, isRestored = false]) => {
  expect(relationTo(localState(fields), { head: seen, isRestored })).toBe(relation);
});

describe("a machine that follows", () => {
  const trial = (kind: Version["kind"]) => ({ version: version(7, { kind }), headIndex: 0, steps: {} });
  const before = localState({ attempt: ATTEMPT, rolledBack: "run6" });

  test("remembers an attempt and a rejection until the head has moved on", () => {
    expect(afterFollowing(before, stored({ head: head(5), counts: { web: 3 } }))).toEqual({
      ...before,
      counts: { web: 3 },
    });
    expect(afterFollowing(before, stored({ head: head(8) }))).toEqual(localState({ head: head(8) }));
  });

  test("takes a trial for the latest attempt, unless it is a restart", () => {
    const attemptAfter = (kind: Version["kind"]) =>
      afterFollowing(before, stored({ head: head(5), trial: trial(kind) })).attempt;
    expect([attemptAfter("env"), attemptAfter("restart")]).toEqual([{ runId: "run7", number: 7 }, ATTEMPT]);
  });

  test("erases the variables of purged versions, except those of the version that is current again", () => {
    const current = version(2, { number: 6, kind: "rollback" });
    const saved = localState({ worked: [4, 3, 2].map((number) => worked(version(number))) });
    const after = afterFollowing(saved, stored({ head: head(6, { current, purgedBelow: 4 }) }));
    expect(after.worked).toEqual([version(4), purged(version(3)), current].map(worked));
  });
});

test("the last five versions that have worked are saved, newest first, and each once", () => {
  const proven = [1, 2, 3, 4, 5, 6, 4].map((number) => worked(version(number)));
  const after = proven.reduce(afterWorking, localState({ rolledBack: "run9" }));
  expect(after).toEqual(
    localState({ rolledBack: "run9", worked: [4, 6, 5, 3, 2].map((number) => worked(version(number))) }),
  );
});

test("a version that proves to work after it was purged is saved without its variables", () => {
  const before = localState({ head: head(5, { purgedBelow: 5 }) });
  expect(afterWorking(before, worked(version(4))).worked).toEqual([worked(purged(version(4)))]);
  expect(afterWorking(before, worked(version(5))).worked).toEqual([worked(version(5))]);
});

describe("a local rollback", () => {
  const order = { id: "local", version: version(4) };

  test("starts a history of its own, and rejects the last attempt", () => {
    const supersedes = Array.from({ length: 100 }, (_, index) => at(`old${index}`, 1));
    const present = head(5, { supersedes, purgedBelow: 2, previous: version(4) });
    const after = afterOrder(
      localState({ head: present, counts: { web: 3 }, attempt: ATTEMPT, rolledBack: "run0" }),
      order,
    );
    const left = [at("main", 5), ...supersedes.slice(0, 99)];
    const own = head(4, { ...at("local", 0), supersedes: left, isRolledBack: true, purgedBelow: 2 });
    expect(after).toEqual(localState({ head: own, counts: { web: 3 }, rolledBack: "run6" }));
    expect(afterOrder(after, order)).toEqual(after);
  });

  test.for([head(4), undefined])("with no version to leave only rejects the last attempt (%#)", (present) => {
    const before = localState({ head: present, attempt: ATTEMPT });
    expect(afterOrder(before, order)).toEqual({ ...before, rolledBack: "run6" });
  });
});

test("all that a machine remembers outlasts its restart", () => {
  const all = localState({ counts: { web: 3 }, worked: [worked(version(4))], attempt: ATTEMPT, rolledBack: "run6" });
  const state = { host: "10.0.0.1", port: 65_535, localState: all, outcome: { runId: "run5", result: "done" } };
  expect(parseRunState(JSON.stringify(state))).toEqual(state);
  const least = {
    localState: { ...NO_LOCAL_STATE, worked: [{ version: version(4), cwd: "." }] },
    outcome: { runId: "run5" },
  };
  expect(parseRunState(JSON.stringify(least))).toEqual(least);
  expect([0, 65_536].map((port) => parseRunState(JSON.stringify({ port })))).toEqual([undefined, undefined]);
});
