import { membershipOf } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { member, members, nodeId } from "./core-cluster.ts";
import { LoneCore } from "./lone-core.ts";
import { append, at, entry, heartbeat, logOf, membershipEntry } from "./messages.ts";

/**
 * Returns node 1 of three in term 5. Its log had the entries `now`; after the damage it ends with the overwritten
 * entries `left`.
 */
function damaged(now: ReturnType<typeof logOf>, left: ReturnType<typeof logOf>, applied = at(0, 0)): LoneCore {
  const node = new LoneCore({ entries: now, term: 5, commit: now.length });
  node.log.damageBehind(0);
  void node.log.append({ entries: left });
  node.log.sync();
  node.restart(applied);
  expect(node.status).toMatchObject({ damaged: true, lastIndex: left.length, commitIndex: applied.index });
  return node;
}

describe("R13: an overwritten entry at the end of a damaged log", () => {
  it("is in effect as a membership until it is compared, but never makes the node campaign", () => {
    const alone = membershipEntry(2, 4, membershipOf([member(1)]));
    const node = damaged(logOf(1, 5), [entry(1, 1), alone]);
    expect(node.status.membership).toEqual(membershipOf([member(1)]));
    node.pass(20_000);
    node.receive(2, { type: "timeoutNow", term: 5 });
    node.receive(2, { type: "stand", term: 5 });
    expect(node.status).toMatchObject({ role: "follower", term: 5, commitIndex: 0 });
    expect(node.sentOf("vote")).toEqual([]);
    node.receive(2, append(5, at(1, 1), [entry(2, 5)], 2));
    expect(node.status).toMatchObject({ damaged: false, commitIndex: 2, membership: members(3) });
  });

  it("does not remove this node: the membership was not committed before the damage", () => {
    const without = membershipEntry(2, 4, membershipOf([member(2), member(3)]));
    const node = damaged(logOf(1, 5), [entry(1, 1), without]);
    node.receive(2, heartbeat(5, 2));
    expect(node.status).toMatchObject({ commitIndex: 0, membershipIndex: 2 });
    node.receive(2, append(5, at(1, 1), [entry(2, 5)], 2));
    expect(node.status).toMatchObject({ membershipIndex: 0, membership: members(3) });
  });

  it("is replaced even if its term is higher than that of the entry that had overwritten it (Figure 8)", () => {
    // Index 2 had term 3 here, and term 2 on a leader of term 4, which committed it.
    const node = damaged(logOf(1, 2, 4), logOf(1, 3, 3, 3));
    node.receive(2, append(5, at(3, 4), [], 3));
    expect(node.sentOf("damagedReply", 2).at(-1)).toMatchObject({ matched: 0, hint: at(3, 3) });
    node.receive(2, append(5, at(2, 2), [], 3));
    expect(node.sentOf("damagedReply", 2).at(-1)).toMatchObject({ matched: 0, hint: at(1, 1) });
    node.receive(2, append(5, at(1, 1), [entry(2, 2), entry(3, 4), entry(4, 5)], 4));
    expect(node.committed.map(({ term }) => term)).toEqual([1, 2, 4, 5]);
    expect(node.status.damaged).toBe(false);
  });

  it("is replaced by a conflicting snapshot, which keeps the repair point if it does not reach it", () => {
    const node = damaged(logOf(1, 1, 5, 5, 5), logOf(1, 1, 3, 3, 3));
    const header = { term: 5, position: at(4, 5), membership: members(3) };
    expect(node.core.offerSnapshot(nodeId(2), header, node.nowMs)).toBeNull();
    node.drain();
    void node.log.reset(header.position);
    node.core.snapshotInstalled(header, node.nowMs);
    node.drain();
    expect(node.status).toMatchObject({ damaged: true, lastIndex: 4, commitIndex: 4, appliedIndex: 4 });
    node.receive(2, append(5, at(4, 5), [entry(5, 5)], 5));
    expect(node.status).toMatchObject({ damaged: false, commitIndex: 5 });
  });

  it("is applied up to the index of a matching snapshot, and no further", () => {
    const node = damaged(logOf(1, 1, 5, 5, 5), logOf(1, 1, 3, 3, 3));
    const header = { term: 5, position: at(2, 1), membership: members(3) };
    expect(node.core.offerSnapshot(nodeId(2), header, node.nowMs)).toEqual({ term: 5, ok: true, index: 2 });
    node.drain();
    node.receive(2, heartbeat(5, 5));
    expect(node.committed.map(({ index, term }) => [index, term])).toEqual([
      [1, 1],
      [2, 1],
    ]);
  });

  it("is not visible to reads, which wait for the entry of the leader", () => {
    const node = damaged(logOf(1, 5), logOf(1, 3));
    node.receive(2, heartbeat(5, 2));
    node.core.readIndex(7, node.nowMs);
    node.drain();
    node.receive(2, { type: "readIndexReply", term: 5, id: 7, index: 2 });
    expect(node.reads).toEqual([{ id: 7, index: 2 }]);
    expect(node.status.appliedIndex).toBe(0);
    node.receive(2, append(5, at(1, 1), [entry(2, 5)], 2));
    expect(node.committed.map(({ term }) => term)).toEqual([1, 5]);
  });

  it("can return after a second damage: the repair point keeps the higher index and the later term", () => {
    const node = damaged(logOf(1, 1, 5, 5, 5), logOf(1, 1, 3, 3, 3));
    node.receive(3, append(6, at(2, 1), [entry(3, 5)]));
    expect(node.status).toMatchObject({ damaged: true, lastIndex: 3, term: 6 });
    node.log.damageBehind(2);
    void node.log.append({ entries: [entry(3, 3)] });
    node.log.sync();
    node.restart();
    expect(node.log.repairPoint()).toEqual(at(5, 6));
    // An entry of term 6 is no longer sufficient: this node followed a leader of term 6 when it was damaged again.
    node.receive(3, append(6, at(2, 1), [entry(3, 5), entry(4, 6)]));
    expect(node.status.damaged).toBe(true);
    node.receive(3, append(6, at(4, 6), [entry(5, 6)]));
    expect(node.status.damaged).toBe(false);
  });
});
