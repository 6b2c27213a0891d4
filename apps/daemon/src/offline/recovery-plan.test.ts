import type { Member } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { planRecovery, type RecoverableData, type RecoveryPlan } from "./recovery-plan.ts";

const A = "00000000000000A1";
const B = "00000000000000B2";
const C = "00000000000000C3";

function member(id: string, voter = true): Member {
  return { id, name: id, role: 0, voter, address: { host: "h", ports: { raft: 1, repl: 2, api: 3 } } };
}

/** One of three voters, with 30 entries, of which 22 are committed and 20 applied. */
function survivor(change: Partial<RecoverableData> = {}): RecoverableData {
  return {
    nodeId: A!,
    hardState: { term: 7, vote: B!, commit: 22 },
    base: { index: 10, term: 2 },
    last: { index: 30, term: 5 },
    poison: undefined,
    repairPoint: { index: 0, term: 0 },
    applied: { index: 20, term: 4 },
    restoredFrom: { index: 0, term: 0 },
    termAtApplied: 4,
    membership: membershipOf([member(A!), member(B!), member(C!)]),
    ...change,
  };
}

function planned(change: Partial<RecoverableData> = {}): RecoveryPlan {
  const plan = planRecovery(survivor(change));
  if (typeof plan === "string") throw new Error(plan);
  return plan;
}

describe("a recovery plan", () => {
  test("retains the state and all entries after it, and uses a higher term", () => {
    expect(planned()).toMatchObject({
      last: { index: 30, term: 5 },
      tailCount: 10,
      unsureCount: 8,
      term: 6,
      lostUpTo: 0,
    });
    expect(planned({ hardState: { term: 5, vote: null, commit: 30 } })).toMatchObject({ unsureCount: 0, term: 6 });
    expect(planned({ hardState: { term: 5, vote: null, commit: 3 } })).toMatchObject({ unsureCount: 10 });
  });

  test("drops all entries from the first one that cannot be applied, also on the only voter", () => {
    const alone = membershipOf([member(A!)]);
    const droppedEntry = { index: 31, reason: "odd" };
    expect(planned({ membership: alone, poison: "odd" })).toMatchObject({ last: { index: 30 }, droppedEntry });
    expect(planRecovery(survivor({ membership: alone }))).toContain("the only voter");
  });

  test("removes all other members, voters and learners", () => {
    const membership = membershipOf([member(A!), member(B!), member(C!, false)]);
    expect(planned({ membership }).removedMembers.map(({ id }) => id)).toEqual([B, C]);
    // A learner can survive too.
    expect(planned({ membership: membershipOf([member(A!, false), member(B!)]) }).self.id).toBe(A);
  });

  test("retains only the state if it is ahead of the log after a snapshot or damage", () => {
    const ahead = { applied: { index: 40, term: 6 }, termAtApplied: undefined };
    const retained = { last: { index: 40, term: 6 }, tailCount: 0, unsureCount: 0 };
    expect(planned({ ...ahead, restoredFrom: { index: 40, term: 6 } })).toMatchObject(retained);
    expect(planned({ ...ahead, repairPoint: { index: 40, term: 7 } })).toMatchObject({ ...retained, lostUpTo: 0 });
    expect(planned({ ...ahead, repairPoint: { index: 50, term: 7 } })).toMatchObject({ ...retained, lostUpTo: 50 });
    // The log has a conflicting entry from before the snapshot.
    const conflict = { restoredFrom: { index: 20, term: 4 }, termAtApplied: 3 };
    expect(planned(conflict)).toMatchObject({ last: { index: 20, term: 4 }, tailCount: 0 });
  });

  test.each([3, 6])(
    "retains only the state if a damaged log has an overwritten entry of term %i at its position",
    (term) => {
      const plan = planned({ repairPoint: { index: 30, term: 7 }, termAtApplied: term });
      expect(plan).toMatchObject({ last: { index: 20, term: 4 }, tailCount: 0, unsureCount: 0, lostUpTo: 30 });
    },
  );

  test("reports the last index that damage can have affected", () => {
    expect(planned({ repairPoint: { index: 35, term: 7 } }).lostUpTo).toBe(35);
    // The last entries can be overwritten ones, so only the state is reliable.
    expect(planned({ repairPoint: { index: 30, term: 7 } })).toMatchObject({ lostUpTo: 30, unsureCount: 10 });
    expect(planned({ repairPoint: { index: 20, term: 7 } })).toMatchObject({ lostUpTo: 0, unsureCount: 8 });
    const alone = membershipOf([member(A!)]);
    expect(planned({ membership: alone, repairPoint: { index: 35, term: 7 } }).removedMembers).toEqual([]);
  });

  test.each<[string, Partial<RecoverableData>, RegExp]>([
    ["it has no members", { membership: membershipOf([]) }, /has no members/],
    ["it was removed", { membership: membershipOf([member(B!), member(C!)]) }, /was removed from its cluster/],
    [
      "it is the only voter",
      { membership: membershipOf([member(A!), member(B!, false)]) },
      /only voter, so you can simply start it/,
    ],
    [
      "its log was lost",
      { hardState: { term: 3, vote: null, commit: 0 } },
      /the state has term 4, the log only term 3/,
    ],
    [
      "its log is too short",
      { applied: { index: 40, term: 5 }, termAtApplied: undefined },
      /ends at index 40, the log at 30/,
    ],
    [
      "its log starts too late",
      { applied: { index: 9, term: 1 }, termAtApplied: undefined },
      /the log starts after 10/,
    ],
    [
      "its log starts after its snapshot",
      { applied: { index: 9, term: 1 }, restoredFrom: { index: 9, term: 1 }, termAtApplied: undefined },
      /the log starts after 10/,
    ],
    ["log and state conflict", { termAtApplied: 3 }, /index 20 has term 3 instead of 4/],
  ])("is impossible if %s", (_why, change, reason) => {
    expect(planRecovery(survivor(change))).toMatch(reason);
  });
});
