import type { RaftMessage } from "@dister/types";
import { LOG_START } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { members, nodeId } from "./core-cluster.ts";
import { LoneCore } from "./lone-core.ts";
import { append, at, entry, heartbeat, logOf } from "./messages.ts";

/** Returns node 1 of three in term 3, which has two of its five entries of term 1 left. */
function damaged(commit = 0): LoneCore {
  const node = new LoneCore({ entries: logOf(1, 1, 1, 1, 1), term: 3, commit });
  node.log.damageBehind(2);
  node.restart();
  expect(node.log.repairPoint()).toEqual(at(5, 3));
  expect(node.status).toMatchObject({ damaged: true, lastIndex: 2, term: 3 });
  return node;
}

/** Returns true if the core requests to mark the log as repaired. */
function isRepaired(node: LoneCore): boolean {
  return node.repairs > 0;
}

describe("R13: a damaged log is repaired", () => {
  it("when it matches the leader's up to the repair point", () => {
    const node = damaged();
    node.receive(2, append(3, at(2, 1), [entry(3, 1), entry(4, 1)]));
    expect(isRepaired(node)).toBe(false);
    expect(node.sentOf("damagedReply", 2).at(-1)).toMatchObject({ matched: 4, hint: LOG_START });
    node.receive(2, append(3, at(4, 1), [entry(5, 1)]));
    expect(isRepaired(node)).toBe(true);
  });

  it("when it has an entry of a later term than the repair point", () => {
    const node = damaged();
    node.receive(2, append(4, at(2, 1), [entry(3, 4)]));
    expect(isRepaired(node)).toBe(true);
  });

  it("but not by an entry of the term of the damage, which may have had more entries", () => {
    const node = damaged();
    node.receive(2, append(3, at(2, 1), [entry(3, 3)]));
    expect(isRepaired(node)).toBe(false);
  });

  it("but not before it reaches the commit index of the leader", () => {
    const node = damaged();
    node.receive(2, append(4, at(2, 1), [entry(3, 4)], 9));
    expect(isRepaired(node)).toBe(false);
    node.receive(
      2,
      append(
        4,
        at(3, 4),
        [4, 5, 6, 7, 8, 9].map((index) => entry(index, 4)),
        9,
      ),
    );
    expect(isRepaired(node)).toBe(true);
  });

  it("only when its entries are durable, and in the same term", () => {
    const node = damaged();
    node.disk = "held";
    node.receive(2, append(4, at(2, 1), [entry(3, 4)]));
    expect(isRepaired(node)).toBe(false);
    node.receive(3, heartbeat(5));
    node.store();
    expect(isRepaired(node)).toBe(false);
    // The leader of term 5 sends the same entries; now they count.
    node.receive(3, append(5, at(3, 4), []));
    node.store();
    expect(isRepaired(node)).toBe(true);
  });

  it("but not by entries that matched an earlier leader", () => {
    const node = damaged();
    node.receive(2, append(3, at(2, 1), [entry(3, 1)]));
    expect(node.sentOf("damagedReply", 2).at(-1)).toMatchObject({ matched: 3 });
    node.receive(3, heartbeat(4));
    expect(node.sentOf("damagedReply", 3).at(-1)).toMatchObject({ matched: 0, hint: at(3, 1) });
    node.receive(3, append(4, at(1, 1), []));
    expect(node.sentOf("damagedReply", 3).at(-1)).toMatchObject({ matched: 1 });
  });

  it.each([
    ["up to the repair point", at(5, 1), true],
    ["of a later term", at(4, 4), true],
    ["before the repair point", at(4, 3), false],
  ])("by a snapshot %s: %#", (_, position, repaired) => {
    const node = damaged();
    const header = { term: 4, position, membership: members(3) };
    expect(node.core.offerSnapshot(nodeId(2), header, node.nowMs)).toBeNull();
    node.drain();
    void node.log.reset(position);
    node.core.snapshotInstalled(header, node.nowMs);
    node.drain();
    expect(isRepaired(node)).toBe(repaired);
  });

  it("and votes only then", () => {
    const node = damaged();
    const campaignRequest = (term: number): RaftMessage => {
      return { type: "vote", pre: false, transfer: true, term, last: at(9, term) };
    };
    node.receive(2, campaignRequest(4));
    expect(node.sentOf("voteReply", 2).at(-1)).toMatchObject({ granted: false, term: 4 });
    node.receive(3, append(5, at(2, 1), [entry(3, 5)]));
    expect(node.status.damaged).toBe(false);
    node.receive(2, campaignRequest(6));
    expect(node.sentOf("voteReply", 2).at(-1)).toMatchObject({ granted: true, term: 6 });
  });
});

describe("R13: a node with a damaged log", () => {
  it("reports an empty log in a comparison, so that it is not selected as a candidate", () => {
    const node = damaged();
    node.receive(2, { type: "compare", term: 3, round: 1 });
    expect(node.sentOf("compareReply", 2)).toMatchObject([{ last: LOG_START }]);
  });

  it("starts although its commit hint is in the lost part", () => {
    const node = damaged(5);
    expect(node.status).toMatchObject({ commitIndex: 0, lastIndex: 2 });
  });

  it("does not apply entries up to its own commit hint, because they may have been overwritten", () => {
    const node = damaged(2);
    expect(node.committed).toEqual([]);
    node.restart(at(1, 1));
    expect(node.status).toMatchObject({ damaged: true, commitIndex: 1 });
    expect(node.committed).toEqual([]);
  });

  it("applies on a heartbeat only entries that match the log of that leader", () => {
    const node = damaged();
    // The leader may have received an acknowledgement from before the damage.
    node.receive(2, heartbeat(3, 5));
    expect(node.committed).toEqual([]);
    node.receive(2, append(3, at(1, 1), []));
    node.receive(2, heartbeat(3, 5));
    expect(node.committed.map(({ index }) => index)).toEqual([1]);
    // A match with one leader proves nothing for the next.
    node.receive(3, heartbeat(4, 5));
    expect(node.committed.map(({ index }) => index)).toEqual([1]);
  });

  it("replaces overwritten entries with those of the leader", () => {
    const node = new LoneCore({ entries: logOf(1, 1, 1), term: 1 });
    node.receive(2, append(2, at(2, 1), [entry(3, 2)]));
    expect(node.sentOf("appendReply", 2)).toMatchObject([{ ok: true, index: 3 }]);
    // The record of index 3 in term 2 is unreadable, the one that it replaced is not.
    node.log.damageBehind(2);
    void node.log.append({ entries: [entry(3, 1)] });
    node.log.sync();
    node.restart();
    expect(node.terms).toEqual([1, 1, 1]);
    node.receive(2, heartbeat(2, 3));
    expect(node.committed).toEqual([]);
    node.receive(2, append(2, at(2, 1), [entry(3, 2)], 3));
    expect(node.committed.map(({ index, term }) => [index, term])).toEqual([
      [1, 1],
      [2, 1],
      [3, 2],
    ]);
  });

  it("does not count for the leader's quorum", () => {
    const node = new LoneCore();
    node.toLeader();
    const { term } = node.status;
    for (let ms = 0; ms < 2_500 && node.status.role === "leader"; ms += 50) {
      node.pass(50);
      for (const peer of [2, 3]) node.receive(peer, { type: "damagedReply", term, matched: 0, hint: at(0, 0) });
    }
    expect(node.status).toMatchObject({ role: "follower", reason: "lost touch with a majority" });
  });
});
