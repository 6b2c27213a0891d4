import { MemoryLogStore, SeededRng } from "@dister/testing";
import type { RaftMessage } from "@dister/types";
import { membershipOf, NO_MEMBERSHIP, voterIds } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { RaftCore, raftOptions } from "../src/internal.ts";
import { CoreCluster, member, members, nodeId, TEST_TIMES } from "./core-cluster.ts";
import { LoneCore } from "./lone-core.ts";
import {
  accepted,
  append,
  at,
  entry,
  heartbeat,
  heartbeatReply,
  logOf,
  rejected,
  vote,
  voteReply,
} from "./messages.ts";

/** More than the wait of a restarted voter, less than any election timeout. */
const AFTER_START_MS = 500;

describe("§5.2 leader election", () => {
  it("E1 §5.2: servers start as followers and remain followers while they receive messages from a leader", () => {
    const node = new LoneCore();
    expect(node.status.role).toBe("follower");
    for (let beat = 0; beat < 100; beat++) {
      node.pass(100);
      node.receive(2, heartbeat(1));
    }
    expect(node.status).toMatchObject({ role: "follower", term: 1, leader: nodeId(2) });
    expect(node.sentOf("vote")).toEqual([]);
  });

  it("E1 §5.2: a candidate increments its term, votes for itself, and requests the votes of all other voters with its last entry", () => {
    const node = new LoneCore({ count: 5, entries: logOf(1, 1, 2) });
    node.toCandidate([2, 3]);
    expect(node.status).toMatchObject({ role: "candidate", term: 3, leader: null });
    expect(node.hardState).toMatchObject({ term: 3, vote: nodeId(1) });
    const requests = node.sent.filter(({ message }) => message.type === "vote" && !message.pre);
    expect(requests.map(({ to }) => to).sort()).toEqual([2, 3, 4, 5].map(nodeId));
    for (const { message } of requests) expect(message).toEqual(vote(3, at(3, 2)));
  });

  it.each([
    [2, 0, false],
    [2, 1, true],
    [3, 0, false],
    [3, 1, true],
    [4, 1, false],
    [4, 2, true],
    [5, 1, false],
    [5, 2, true],
    [7, 2, false],
    [7, 3, true],
    [8, 3, false],
    [8, 4, true],
    [9, 3, false],
    [9, 4, true],
  ])("E1 E12 §5.2: a candidate among %i voters with %i other votes wins: %s", (count, others, leads) => {
    const node = new LoneCore({ count });
    const peers = Array.from({ length: count - 1 }, (_, i) => i + 2);
    node.toCandidate(peers);
    for (const peer of peers.slice(0, others)) node.receive(peer, voteReply(1));
    for (const peer of peers.slice(others)) node.receive(peer, voteReply(1, { granted: false }));
    expect(node.status.role === "leader").toBe(leads);
  });

  it("E1 §5.2: a vote counts once in spite of duplicates, and only from a voter", () => {
    const node = new LoneCore({ count: 5 });
    node.toCandidate([2, 3]);
    for (let time = 0; time < 3; time++) node.receive(2, voteReply(1));
    node.receive(9, voteReply(1));
    node.receive(8, voteReply(1));
    expect(node.status.role).toBe("candidate");
    node.receive(3, voteReply(1));
    expect(node.status.role).toBe("leader");
  });

  it("E1 §5.2: a vote of an earlier term does not count", () => {
    const node = new LoneCore();
    node.toCandidate();
    const first = node.status.term;
    node.toCandidate();
    expect(node.status.term).toBe(first + 1);
    node.receive(2, { type: "voteReply", term: first, pre: false, granted: true, asked: first });
    expect(node.status.role).toBe("candidate");
  });

  it("E1 §5.2: the first candidate gets the vote, and the same reply to a duplicate request", () => {
    const node = new LoneCore();
    node.wait(AFTER_START_MS);
    node.receive(2, vote(1, at(0, 0)));
    node.receive(3, vote(1, at(7, 1)));
    node.receive(2, vote(1, at(0, 0)));
    expect(node.sentOf("voteReply", 2)).toEqual([voteReply(1), voteReply(1)]);
    expect(node.sentOf("voteReply", 3)).toEqual([voteReply(1, { granted: false })]);
  });

  it("E1 §5.2: a candidate follows a leader of its own term", () => {
    for (const message of [append(1, at(0, 0)), heartbeat(1)]) {
      const node = new LoneCore();
      node.toCandidate();
      node.receive(3, message);
      expect(node.status).toMatchObject({ role: "follower", term: 1, leader: nodeId(3) });
      expect(node.hardState.vote).toBe(nodeId(1));
    }
  });

  it("E1 §5.2: a new leader sends heartbeats to all members at once", () => {
    const node = new LoneCore({ count: 5 });
    node.toCandidate([2, 3]);
    node.clear();
    node.receive(2, voteReply(1));
    node.receive(3, voteReply(1));
    const recipients = new Set(node.sent.filter(({ message }) => message.term === 1).map(({ to }) => to));
    expect([...recipients].sort()).toEqual([2, 3, 4, 5].map(nodeId));
  });

  it("E1 §5.2: a candidate that was rejected in its own term campaigns again after a short delay", () => {
    const node = new LoneCore();
    node.toCandidate();
    const { term } = node.status;
    node.clear();
    node.receive(2, voteReply(term, { granted: false, term }));
    const refusedAtMs = node.nowMs;
    node.pass(node.options.electionTimeoutMs, () => node.sentOf("vote").length > 0);
    expect(node.sentOf("vote")[0]).toMatchObject({ pre: true, term: term + 1 });
    expect(node.nowMs - refusedAtMs).toBeLessThanOrEqual(4 * node.options.compareMs);
  });

  it("E1 §5.2: a split vote leads to a new election in a higher term", () => {
    const node = new LoneCore();
    node.toCandidate();
    node.receive(2, voteReply(1, { granted: false }));
    node.receive(3, voteReply(1, { granted: false }));
    expect(node.status.role).not.toBe("leader");
    node.toCandidate();
    expect(node.status).toMatchObject({ role: "candidate", term: 2 });
    expect(node.hardState).toMatchObject({ term: 2, vote: nodeId(1) });
  });

  it("E1 §5.2: every election timeout is random in [T, 2T), and nodes have different ones", () => {
    const drawn = new Set<number>();
    for (let seed = 1; seed <= 200; seed++) {
      // The next tick is then the election timeout, not a score measurement.
      const node = new LoneCore({ seed, options: { measureMs: 1e9 } });
      for (const passed of [0, 300]) {
        node.wait(passed);
        node.receive(2, heartbeat(1));
        const timeoutMs = node.core.deadlineMs - node.nowMs;
        expect(timeoutMs).toBeGreaterThanOrEqual(500);
        expect(timeoutMs).toBeLessThan(1000);
        drawn.add(Math.floor(timeoutMs));
      }
    }
    expect(drawn.size).toBeGreaterThan(200);
  });

  it.each([3, 5])(
    "E1 §5.2: %i nodes with simultaneous timeouts elect at most one leader per term, and soon one",
    (size) => {
      for (let seed = 1; seed <= 30; seed++) {
        const cluster = new CoreCluster(size, seed);
        const leaderOf = new Map<number, string>();
        cluster.check = (node) => {
          const { role, term } = node.core.status();
          if (role !== "leader") return;
          expect(leaderOf.get(term) ?? node.id).toBe(node.id);
          leaderOf.set(term, node.id);
        };
        // All timeouts end at the same time, several times.
        for (let round = 0; round < 3; round++) {
          cluster.nowMs += 1_000;
          for (const node of cluster.nodes.values()) node.core.tick(cluster.nowMs);
          for (const node of cluster.nodes.values()) cluster.drain(node);
        }
        cluster.elect(5_000);
      }
    },
  );
});

describe("§5.1 terms", () => {
  const higher: [string, RaftMessage][] = [
    ["vote", vote(9, at(0, 0), { transfer: true })],
    ["voteReply", { type: "voteReply", term: 9, pre: false, granted: false, asked: 2 }],
    ["pre-vote rejection", { type: "voteReply", term: 9, pre: true, granted: false, asked: 2 }],
    ["append", append(9, at(0, 0))],
    ["appendReply", rejected(9, 0, at(0, 0))],
    ["heartbeat", heartbeat(9)],
    ["heartbeatReply", heartbeatReply(9)],
  ];
  const roles: [string, (node: LoneCore) => void][] = [
    ["follower", (node) => node.receive(2, heartbeat(1))],
    ["candidate", (node) => node.toCandidate()],
    ["leader", (node) => node.toLeader()],
  ];
  for (const [role, become] of roles) {
    it.each(higher)(
      `E4 §5.1: a ${role} that receives a higher term in a %s stores it and becomes a follower`,
      (_, message) => {
        const node = new LoneCore({ entries: logOf(1) });
        become(node);
        node.receive(3, message);
        expect(node.status).toMatchObject({ role: "follower", term: 9 });
        expect(node.hardState).toMatchObject({ term: 9, vote: null });
        node.restart();
        expect(node.status.term).toBe(9);
      },
    );
  }

  it.each(roles.slice(1))(
    "E4 §5.1: a %s ignores the higher term of a pre-vote, a comparison, or a campaign request",
    (_, become) => {
      const node = new LoneCore();
      become(node);
      const before = node.status;
      for (const message of [
        vote(9, at(0, 0), { pre: true }),
        { type: "compare", term: 9, round: 4 },
        { type: "compareReply", term: 9, round: 4, last: at(0, 0), scoreCount: 1, score: 1, leaderAlive: false },
        { type: "stand", term: 9 },
      ] satisfies RaftMessage[]) {
        node.receive(3, message);
      }
      expect(node.status).toMatchObject({ role: before.role, term: before.term });
    },
  );

  it("E4 §5.1: requests with a lower term change nothing, and the reply has the current term", () => {
    const node = new LoneCore({ entries: logOf(1, 3), term: 5 });
    node.wait(AFTER_START_MS);
    const deadline = node.core.deadlineMs;
    node.receive(2, append(4, at(1, 1), [entry(2, 4)], 2));
    node.receive(2, heartbeat(4, 2));
    node.receive(2, vote(4, at(9, 4)));
    expect(node.sentOf("appendReply")).toMatchObject([{ term: 5, ok: false }]);
    expect(node.sentOf("heartbeatReply")).toMatchObject([{ term: 5 }]);
    expect(node.sentOf("voteReply")).toMatchObject([{ term: 5, granted: false }]);
    expect(node.status).toMatchObject({ role: "follower", term: 5, leader: null, commitIndex: 0 });
    expect(node.terms).toEqual([1, 3]);
    expect(node.core.deadlineMs).toBe(deadline);
  });

  it("E4 §5.1: replies with a lower term are ignored", () => {
    const node = new LoneCore({ entries: logOf(1, 1), term: 4 });
    node.toLeader();
    const before = node.status.progress;
    node.receive(2, accepted(4, 3));
    node.receive(2, rejected(4, 2, at(1, 1)));
    expect(node.status).toMatchObject({ role: "leader", term: 5, commitIndex: 0 });
    expect(node.status.progress.map(({ match, next }) => [match, next])).toEqual(
      before.map(({ match, next }) => [match, next]),
    );
  });

  it.each([["append"], ["heartbeat"]])("E16 §5.2: a leader rejects an %s from another leader of its term", (type) => {
    const node = new LoneCore();
    node.toLeader();
    const message = type === "append" ? append(1, at(0, 0)) : heartbeat(1);
    expect(() => node.core.step(nodeId(3), message, node.nowMs)).toThrow("term 1 has two leaders");
  });

  it("E16 §5.2: a follower rejects a second leader of the term", () => {
    const node = new LoneCore();
    node.receive(2, heartbeat(1));
    expect(() => node.core.step(nodeId(3), heartbeat(1), node.nowMs)).toThrow("term 1 has two leaders");
  });
});

describe("§5.4.1 election restriction", () => {
  // The log of the voter ends at index 3 in term 2.
  it.each([
    ["lower term, longer log", at(9, 1), false],
    ["same term, shorter log", at(2, 2), false],
    ["same term, same length", at(3, 2), true],
    ["same term, longer log", at(4, 2), true],
    ["higher term, shorter log", at(1, 3), true],
    ["an empty log", at(0, 0), false],
  ])("E2 §5.4.1: a vote needs a log that is at least as up to date, by term first: %s", (_, last, granted) => {
    for (const pre of [false, true]) {
      const node = new LoneCore({ entries: logOf(1, 1, 2), term: 3 });
      node.wait(AFTER_START_MS);
      node.receive(2, vote(5, last, { pre }));
      const term = pre ? 3 : 5;
      const replies = node.sentOf("voteReply", 2);
      expect(replies).toHaveLength(1);
      expect(replies[0]).toMatchObject({ granted, pre, asked: 5 });
      expect(node.status.term).toBe(term);
      expect(node.hardState.vote).toBe(granted && !pre ? nodeId(2) : null);
    }
  });

  it("E2 §5.4.1: entries that are not durable yet count in the comparison, because they may be acknowledged soon", () => {
    const node = new LoneCore();
    node.disk = "held";
    node.receive(2, append(1, at(0, 0), [entry(1, 1), entry(2, 1)]));
    node.store();
    node.receive(2, append(1, at(2, 1), [entry(3, 1)]));
    node.wait(600);
    node.receive(3, vote(2, at(2, 1)));
    node.store();
    expect(node.sentOf("voteReply", 3)).toEqual([voteReply(2, { granted: false })]);
  });
});

describe("§5 persistent state", () => {
  it("E3 §5.2: a vote is sent only when term and vote are durable", () => {
    const node = new LoneCore();
    node.wait(AFTER_START_MS);
    node.disk = "held";
    node.receive(2, vote(4, at(0, 0)));
    expect(node.sentOf("voteReply")).toEqual([]);
    expect(node.hardState).toMatchObject({ term: 4, vote: nodeId(2) });
    node.store();
    expect(node.sentOf("voteReply")).toEqual([voteReply(4)]);
  });

  it("E3 §5.2: after a crash following the write, only the same candidate gets the vote again", () => {
    const node = new LoneCore();
    node.wait(AFTER_START_MS);
    node.receive(2, vote(4, at(0, 0)));
    node.restart();
    node.wait(AFTER_START_MS);
    node.clear();
    node.receive(3, vote(4, at(9, 3)));
    node.receive(2, vote(4, at(0, 0)));
    expect(node.sentOf("voteReply")).toEqual([voteReply(4, { granted: false }), voteReply(4)]);
  });

  it("E3 §5.2: a vote in a known term is written before it is sent", () => {
    const node = new LoneCore({ term: 4 });
    node.wait(AFTER_START_MS);
    node.disk = "held";
    node.receive(2, vote(4, at(0, 0)));
    expect(node.sentOf("voteReply")).toEqual([]);
    node.store();
    expect(node.sentOf("voteReply")).toEqual([voteReply(4)]);
    node.restart();
    node.wait(AFTER_START_MS);
    node.clear();
    node.receive(3, vote(4, at(0, 0)));
    expect(node.sentOf("voteReply")).toEqual([voteReply(4, { granted: false })]);
  });

  it("E3 §5.2: after a crash before the write, another candidate can get the vote", () => {
    const node = new LoneCore();
    node.wait(AFTER_START_MS);
    node.disk = "held";
    node.receive(2, vote(4, at(0, 0)));
    expect(node.sent).toEqual([]);
    node.restart();
    node.wait(AFTER_START_MS);
    node.receive(3, vote(4, at(0, 0)));
    expect(node.sentOf("voteReply")).toEqual([voteReply(4)]);
  });

  it("E3 §5.2: a candidate's own vote counts only when it is durable", () => {
    const node = new LoneCore();
    node.toPreVote();
    node.disk = "held";
    node.receive(2, voteReply(1, { pre: true }));
    expect(node.sentOf("vote").filter(({ pre }) => !pre)).toEqual([]);
    node.receive(2, voteReply(1));
    expect(node.status.role).toBe("candidate");
    node.store();
    expect(node.sentOf("vote", 2).filter(({ pre }) => !pre)).toHaveLength(1);
    expect(node.status.role).toBe("leader");
  });

  it("E3 §5.2: a restarted candidate votes for no other candidate in the same term", () => {
    const node = new LoneCore();
    node.toCandidate();
    node.restart();
    node.wait(AFTER_START_MS);
    node.clear();
    node.receive(2, vote(1, at(9, 1)));
    expect(node.sentOf("voteReply")).toEqual([voteReply(1, { granted: false })]);
  });
});

describe("eligibility of candidates", () => {
  it("E11 §5.2: a single voter becomes the leader alone, and commits after its own write", () => {
    const node = new LoneCore({ count: 1 });
    node.pass(1_000, () => node.status.role === "leader");
    expect(node.status).toMatchObject({ role: "leader", term: 1, commitIndex: 1 });
    node.disk = "held";
    node.propose("a");
    expect(node.status.commitIndex).toBe(1);
    node.store();
    expect(node.status).toMatchObject({ commitIndex: 2, appliedIndex: 2 });
    expect(node.sent).toEqual([]);
  });

  it("E11 §5.2: a single voter does not lead before its own vote is durable", () => {
    const node = new LoneCore({ count: 1, disk: "held" });
    node.pass(1_000);
    expect(node.status).toMatchObject({ role: "candidate", term: 1 });
    node.store();
    node.store();
    expect(node.status.role).toBe("leader");
  });

  it("E11: a single voter with a hanging disk waits for it through many timeouts, and then leads", () => {
    const log = new MemoryLogStore();
    const id = nodeId(1);
    const applied = { index: 0, term: 0 };
    const membership = members(1);
    const hardState = log.hardState();
    const options = raftOptions(TEST_TIMES);
    const core = new RaftCore({ id, options, rng: new SeededRng(1), log, hardState, applied, membership, nowMs: 0 });
    const { write } = core.takeReady();
    void log.append({ entries: write!.entries, hardState: write!.hardState! });
    for (let timeouts = 0; timeouts < 5; timeouts++) {
      const nowMs = core.deadlineMs;
      core.tick(nowMs);
      expect(core.deadlineMs).toBeGreaterThan(nowMs);
      expect(core.status().role).toBe("candidate");
    }
    core.stored(write!.seq, core.deadlineMs);
    expect(core.status().role).toBe("leader");
  });

  it("E11: a node without a membership, or outside of it, never campaigns", () => {
    for (const membership of [NO_MEMBERSHIP, membershipOf([member(2), member(3)])]) {
      const node = new LoneCore({ membership });
      node.pass(60_000);
      expect(node.status).toMatchObject({ role: "follower", term: 0 });
      expect(node.sentOf("vote")).toEqual([]);
    }
  });

  it("E11: a node without a membership follows and votes, because other nodes may count it as a member", () => {
    const node = new LoneCore({ membership: NO_MEMBERSHIP });
    node.wait(AFTER_START_MS);
    node.receive(2, vote(3, at(4, 2)));
    expect(node.sentOf("voteReply")).toEqual([voteReply(3)]);
    node.receive(2, append(3, at(0, 0), [entry(1, 3)], 1));
    expect(node.status).toMatchObject({ leader: nodeId(2), commitIndex: 1 });
  });

  it("E12: neither one of two voters nor two of four are a majority", () => {
    for (const [size, alive] of [
      [2, [1]],
      [4, [1, 2]],
    ] as const) {
      const cluster = new CoreCluster(size, 3);
      const leader = cluster.elect();
      cluster.run(500);
      const group = [leader, ...[...cluster.nodes.values()].filter((node) => node !== leader)].slice(0, alive.length);
      for (const node of cluster.nodes.values()) if (!group.includes(node)) cluster.crash(node.id);
      const { index } = cluster.propose(leader, "lost");
      cluster.run(10_000);
      expect(cluster.leaders).toEqual([]);
      for (const node of group) expect(node.core.status().commitIndex).toBeLessThan(index);
    }
  });

  it("E13: a learner never campaigns, but replies to vote requests", () => {
    const node = new LoneCore({ membership: membershipOf([member(1, false), member(2), member(3)]) });
    node.pass(30_000);
    node.receive(2, { type: "timeoutNow", term: 1 });
    node.receive(2, { type: "stand", term: 1 });
    node.pass(30_000);
    expect(node.status.role).toBe("follower");
    expect(node.sentOf("vote")).toEqual([]);
    node.receive(2, vote(7, at(0, 0)));
    expect(node.sentOf("voteReply")).toEqual([voteReply(7)]);
  });

  it("E13: the votes and pre-votes of learners do not count", () => {
    const membership = membershipOf([member(1), member(2), member(3), member(4, false), member(5, false)]);
    const node = new LoneCore({ membership });
    node.toPreVote();
    for (const peer of [4, 5]) node.receive(peer, voteReply(1, { pre: true }));
    expect(node.status.role).not.toBe("candidate");
    node.toCandidate([3]);
    for (const peer of [4, 5]) node.receive(peer, voteReply(1));
    expect(node.status.role).toBe("candidate");
    expect(voterIds(node.status.membership)).toHaveLength(3);
  });

  it("E14: a node does not campaign while it installs a snapshot", () => {
    const node = new LoneCore();
    const header = { term: 1, position: at(9, 1), membership: members(3) };
    expect(node.core.offerSnapshot(nodeId(2), header, node.nowMs)).toBeNull();
    node.drain();
    node.pass(30_000);
    expect(node.sentOf("vote")).toEqual([]);
    node.core.snapshotFailed();
    node.toPreVote();
  });
});
