import type { RaftMessage } from "@dister/types";
import { describe, expect, it } from "vitest";
import { CoreCluster, nodeId } from "./core-cluster.ts";
import { LoneCore } from "./lone-core.ts";
import { accepted, append, at, entry, heartbeat, heartbeatReply, logOf, vote, voteReply } from "./messages.ts";

describe("dissertation §9.6 pre-vote", () => {
  it("E5 §9.6: an isolated node never raises its term, and changes nothing when it returns", () => {
    const cluster = new CoreCluster(3, 7);
    const leader = cluster.elect();
    cluster.run(1_000);
    const { term } = leader.core.status();
    const [lonely] = [...cluster.nodes.values()].filter((node) => node !== leader);
    cluster.isolate(lonely!.id);
    cluster.run(60_000);
    expect(lonely!.core.status()).toMatchObject({ term, role: expect.not.stringMatching("leader") });
    cluster.propose(leader, "meanwhile");
    cluster.heal();
    cluster.run(5_000);
    expect(cluster.leaders).toEqual([leader]);
    for (const node of cluster.nodes.values()) expect(node.core.status().term).toBe(term);
    expect(cluster.logOf(lonely!)).toBe(cluster.logOf(leader));
  });

  it("E6 §9.6: a pre-vote request changes neither term nor vote of the sender", () => {
    const node = new LoneCore({ term: 4, vote: nodeId(3) });
    node.toPreVote();
    expect(node.sentOf("vote", 2)).toEqual([vote(5, at(0, 0), { pre: true })]);
    expect(node.status.term).toBe(4);
    expect(node.hardState).toMatchObject({ term: 4, vote: nodeId(3) });
  });

  it("E6 §9.6: a granted pre-vote changes neither term nor vote, and several nodes can get one", () => {
    const node = new LoneCore({ term: 4 });
    node.wait(600);
    node.disk = "held";
    node.receive(2, vote(5, at(0, 0), { pre: true }));
    node.receive(3, vote(7, at(0, 0), { pre: true }));
    expect(node.sentOf("voteReply")).toMatchObject([
      { pre: true, granted: true, asked: 5 },
      { pre: true, granted: true, asked: 7 },
    ]);
    expect(node.writes).toEqual([]);
    expect(node.hardState).toMatchObject({ term: 4, vote: null });
  });

  it("E6 §9.6: a pre-vote for a term that is not higher is rejected, and the reply has the current term", () => {
    const node = new LoneCore({ term: 4 });
    node.wait(600);
    node.receive(2, vote(4, at(9, 3), { pre: true }));
    node.receive(3, vote(2, at(9, 1), { pre: true }));
    for (const reply of node.sentOf("voteReply")) expect(reply).toMatchObject({ granted: false, pre: true, term: 4 });
    expect(node.sentOf("voteReply").length).toBeGreaterThan(0);
  });

  it("E6 §9.6: a pre-vote of an earlier round does not count", () => {
    const node = new LoneCore({ count: 5, term: 1 });
    node.toPreVote();
    expect(node.sentOf("vote", 2)).toMatchObject([{ term: 2 }]);
    node.receive(2, heartbeat(3));
    node.toPreVote();
    expect(node.sentOf("vote", 2)).toMatchObject([{ term: 4 }]);
    node.receive(2, voteReply(2, { pre: true, term: 3 }));
    node.receive(3, voteReply(2, { pre: true, term: 3 }));
    expect(node.status.role).toBe("preCandidate");
  });

  it("E6: a vote does not count as a pre-vote, nor a pre-vote as a vote", () => {
    const node = new LoneCore();
    node.toPreVote();
    node.receive(2, { type: "voteReply", term: 0, pre: false, granted: true, asked: 1 });
    expect(node.status.role).not.toBe("candidate");
    node.toCandidate();
    node.receive(2, voteReply(1, { pre: true, term: 0 }));
    node.receive(2, voteReply(1, { pre: true, term: 1 }));
    expect(node.status.role).toBe("candidate");
  });

  it("E6: rejections from a majority end the pre-vote without an election, and the node tries again later", () => {
    const node = new LoneCore();
    node.toPreVote();
    node.receive(2, voteReply(1, { pre: true, granted: false, term: 0 }));
    node.receive(3, voteReply(1, { pre: true, granted: false, term: 0 }));
    expect(node.status.term).toBe(0);
    node.toCandidate();
    expect(node.status.term).toBe(1);
  });
});

describe("dissertation §6.2 check quorum", () => {
  it("E8 §6.2: a leader without replies from a majority steps down within one election timeout", () => {
    const node = new LoneCore({ count: 5 });
    node.toLeader();
    node.receive(2, accepted(1, 1));
    // Frequent replies from one of four peers are not enough.
    for (let ms = 0; ms < 2_000 && node.status.role === "leader"; ms += 50) {
      node.pass(50);
      node.receive(2, heartbeatReply(1));
    }
    expect(node.status).toMatchObject({ role: "follower", term: 1, leader: null });
    expect(node.nowMs).toBeLessThan(4_000);
  });

  it("E8 §6.2: a leader without a majority steps down within twice the minimum timeout, and its reads fail", () => {
    const node = new LoneCore();
    node.toLeader();
    node.receive(2, accepted(1, 1));
    const since = node.nowMs;
    node.core.readIndex(77, node.nowMs);
    node.drain();
    node.pass(5_000, () => node.status.role !== "leader");
    expect(node.nowMs - since).toBeLessThanOrEqual(1_000);
    expect(node.reads).toEqual([{ id: 77, index: -1 }]);
  });

  it.each([
    ["remains if a majority replies to heartbeats and appends", [heartbeatReply(1), accepted(1, 1)], true],
    ["steps down if a majority replies only to heartbeats", [heartbeatReply(1)], false],
    ["steps down if a majority replies only to appends, because no read is confirmed", [accepted(1, 1)], false],
  ])("E8 §6.2: a leader %s", (_, messages, remains) => {
    const node = new LoneCore({ count: 5 });
    node.toLeader();
    for (let ms = 0; ms < 10_000; ms += 200) {
      node.pass(200);
      for (const peer of [2, 4]) for (const message of messages) node.receive(peer, message);
    }
    expect(node.status.role === "leader").toBe(remains);
  });

  it("E8: a leader that can send but not receive steps down, and the others elect a reachable one", () => {
    const cluster = new CoreCluster(3, 11);
    const leader = cluster.elect();
    for (const other of cluster.nodes.values()) cluster.cut.add(`${other.id}>${leader.id}`);
    cluster.run(6_000);
    const { role } = leader.core.status();
    expect(role).not.toBe("leader");
    expect(cluster.leaders).toHaveLength(1);
  });
});

describe("dissertation §4.2.3 protection of a working leader", () => {
  const asking: [string, RaftMessage][] = [
    ["vote", vote(9, at(9, 8))],
    ["pre-vote", vote(9, at(9, 8), { pre: true })],
  ];
  it.each(asking)(
    "E9 §4.2.3: a node with recent contact to its leader grants no %s and keeps its term",
    (_, message) => {
      const node = new LoneCore();
      node.pass(100);
      node.receive(2, heartbeat(1));
      node.clear();
      node.wait(499);
      node.receive(3, message);
      expect(node.status).toMatchObject({ term: 1, leader: nodeId(2) });
      expect(node.sentOf("voteReply").filter(({ granted }) => granted)).toEqual([]);
      node.wait(2);
      node.receive(3, message);
      expect(node.sentOf("voteReply", 3).at(-1)).toMatchObject({ granted: true, asked: 9 });
    },
  );

  it.each(asking)("E9 §4.2.3: a leader with a majority ignores a %s", (_, message) => {
    const node = new LoneCore();
    node.toLeader();
    node.receive(2, accepted(1, 1));
    node.clear();
    node.receive(3, message);
    expect(node.status).toMatchObject({ role: "leader", term: 1 });
    expect(node.sentOf("voteReply").filter(({ granted }) => granted)).toEqual([]);
  });

  it("E9 §3.10: a vote request of a leadership transfer is accepted in spite of recent contact to the leader", () => {
    const node = new LoneCore();
    node.receive(2, heartbeat(1));
    node.receive(3, vote(2, at(0, 0), { transfer: true }));
    expect(node.sentOf("voteReply", 3)).toEqual([voteReply(2)]);
  });

  it.each(asking)(
    "E9: a restarted voter grants no %s for one minimum timeout, because it may have had contact to its leader",
    (_, message) => {
      const node = new LoneCore({ term: 1 });
      node.restart();
      node.receive(3, message);
      node.wait(499);
      node.receive(3, message);
      expect(node.sentOf("voteReply").filter(({ granted }) => granted)).toEqual([]);
      expect(node.status.term).toBe(1);
      node.wait(2);
      node.receive(3, message);
      expect(node.sentOf("voteReply").filter(({ granted }) => granted)).toHaveLength(1);
    },
  );

  it("E9: an append is a contact to the leader like a heartbeat, even if it is rejected", () => {
    for (const message of [append(1, at(0, 0), [entry(1, 1)]), append(1, at(7, 1))]) {
      const node = new LoneCore();
      node.wait(5_000);
      node.receive(2, message);
      node.wait(400);
      node.receive(3, vote(2, at(9, 1)));
      expect(node.status.term).toBe(1);
    }
  });

  it("E9: a closed connection to the leader ends the wait for it", () => {
    const node = new LoneCore();
    node.receive(2, heartbeat(1));
    node.core.peerDown(nodeId(2), node.nowMs);
    node.drain();
    node.receive(3, vote(2, at(0, 0)));
    expect(node.sentOf("voteReply", 3)).toEqual([voteReply(2)]);
  });

  it("E9: a closed connection to another peer changes nothing", () => {
    const node = new LoneCore();
    node.receive(2, heartbeat(1));
    node.core.peerDown(nodeId(3), node.nowMs);
    node.drain();
    node.receive(3, vote(2, at(0, 0)));
    expect(node.status).toMatchObject({ term: 1, leader: nodeId(2) });
  });
});

describe("E10 partial partitions", () => {
  /** Returns the number of new terms after the partition, and whether writes continued. */
  function runPartitioned(seed: number, size: number, partition: (cluster: CoreCluster) => void) {
    const cluster = new CoreCluster(size, seed);
    cluster.elect();
    cluster.run(1_000);
    const before = Math.max(...[...cluster.nodes.values()].map((node) => node.core.status().term));
    partition(cluster);
    let written = 0;
    for (let round = 0; round < 60; round++) {
      cluster.run(500);
      for (const leader of cluster.leaders) {
        const from = leader.core.status().commitIndex;
        cluster.propose(leader, `w${round}`);
        cluster.run(50);
        if (leader.core.status().commitIndex > from) written++;
      }
    }
    const terms = Math.max(...[...cluster.nodes.values()].map((node) => node.core.status().term)) - before;
    return { terms, written };
  }

  const both = (cluster: CoreCluster, a: number, b: number): void => {
    cluster.cut.add(`${nodeId(a)}>${nodeId(b)}`);
    cluster.cut.add(`${nodeId(b)}>${nodeId(a)}`);
  };

  it.each([1, 2, 3, 4, 5, 6])("E10: a chain A-B-C has few elections and continues to write, seed %i", (seed) => {
    const { terms, written } = runPartitioned(seed, 3, (cluster) => both(cluster, 1, 3));
    expect(terms).toBeLessThanOrEqual(2);
    expect(written).toBeGreaterThan(50);
  });

  it.each([1, 2, 3, 4, 5, 6])(
    "E10: a cluster with a one-way link has few elections and continues to write, seed %i",
    (seed) => {
      const { terms, written } = runPartitioned(seed, 3, (cluster) => cluster.cut.add(`${nodeId(1)}>${nodeId(2)}`));
      expect(terms).toBeLessThanOrEqual(2);
      expect(written).toBeGreaterThan(50);
    },
  );

  it.each([1, 2, 3])("E10: in a ring of five, a leader with a majority keeps working, seed %i", (seed) => {
    const { terms, written } = runPartitioned(seed, 5, (cluster) => {
      for (const [a, b] of [
        [1, 3],
        [1, 4],
        [2, 4],
        [2, 5],
        [3, 5],
      ] as const)
        both(cluster, a, b);
    });
    expect(terms).toBeLessThanOrEqual(3);
    expect(written).toBeGreaterThan(40);
  });
});

describe("E15 the comparison before an election", () => {
  function compared(
    node: LoneCore,
    answers: [peer: number, scoreCount: number, score: number, last?: readonly [number, number]][],
  ) {
    node.clear();
    node.pass(2_000, () => node.sentOf("compare").length > 0);
    const round = node.sentOf("compare").at(-1)!.round;
    for (const [peer, scoreCount, score, last = [0, 0]] of answers) {
      const position = at(last[0], last[1]);
      node.receive(peer, {
        type: "compareReply",
        term: 0,
        round,
        last: position,
        scoreCount,
        score,
        leaderAlive: false,
      });
    }
    node.pass(node.options.compareMs);
  }
  const UNMEASURED = { measureMs: 1e9 };

  it("E15: among equal logs, the node with the best connections is requested to campaign", () => {
    const node = new LoneCore({ options: UNMEASURED });
    compared(node, [
      [2, 9, 1],
      [3, 1, 1],
    ]);
    expect(node.sentOf("stand").length).toBe(1);
    expect(node.sent.filter(({ message }) => message.type === "stand")[0]?.to).toBe(nodeId(2));
    expect(node.sentOf("vote")).toEqual([]);
  });

  it("E15: a node that has just voted neither finishes its comparison nor follows the result of an earlier one", () => {
    const node = new LoneCore({ options: UNMEASURED });
    node.pass(2_000, () => node.sentOf("compare").length > 0);
    node.receive(2, vote(1, at(0, 0)));
    node.pass(node.options.compareMs);
    expect(node.sentOf("vote")).toEqual([]);
    node.receive(3, { type: "stand", term: 0 });
    expect(node.status).toMatchObject({ role: "follower", term: 1 });
  });

  it("E15: a longer log takes precedence over any score", () => {
    const node = new LoneCore({ entries: logOf(1, 1), options: UNMEASURED });
    compared(node, [
      [2, 9, 1, [1, 1]],
      [3, 9, 1, [0, 0]],
    ]);
    expect(node.sentOf("stand")).toEqual([]);
    expect(node.sentOf("vote", 2)).toHaveLength(1);
  });

  it("E15: if the selected candidate does not win, this node campaigns after the next timeout", () => {
    const node = new LoneCore({ options: UNMEASURED });
    compared(node, [
      [2, 9, 1],
      [3, 1, 1],
    ]);
    node.clear();
    node.pass(1_000, () => node.sentOf("vote").length > 0);
    expect(node.sentOf("vote", 3)).toHaveLength(1);
  });

  it("E15: a vote does not depend on the score: the worst connected node gets it if its log is up to date", () => {
    const node = new LoneCore({ entries: logOf(1), options: UNMEASURED });
    compared(node, [
      [2, 0, 0, [1, 1]],
      [3, 9, 1, [1, 1]],
    ]);
    node.clear();
    node.receive(2, vote(2, at(1, 1)));
    node.receive(3, vote(2, at(1, 1)));
    expect(node.sentOf("voteReply", 2)).toEqual([voteReply(2)]);
    expect(node.sentOf("voteReply", 3)).toEqual([voteReply(2, { granted: false })]);
  });

  it("E15: late or unexpected comparison replies are ignored", () => {
    const node = new LoneCore({ options: UNMEASURED });
    compared(node, []);
    const { role } = node.status;
    node.clear();
    for (const round of [0, 1, 2, 99]) {
      node.receive(2, {
        type: "compareReply",
        term: 0,
        round,
        last: at(9, 9),
        scoreCount: 9,
        score: 1,
        leaderAlive: false,
      });
    }
    expect(node.status.role).toBe(role);
    expect(node.sentOf("stand")).toEqual([]);
  });

  it("E15: a node that is requested to campaign starts with a pre-vote; a leader or learner ignores the request", () => {
    const node = new LoneCore({ options: UNMEASURED });
    node.receive(2, { type: "stand", term: 0 });
    expect(node.sentOf("vote", 2)).toMatchObject([{ pre: true }]);
    expect(node.status.term).toBe(0);
    const leader = new LoneCore({ options: UNMEASURED });
    leader.toLeader();
    leader.receive(2, { type: "stand", term: 1 });
    expect(leader.status).toMatchObject({ role: "leader", term: 1 });
  });

  it.each(["crashes", "falls silent"])(
    "E15: the voter with the fastest connections takes over from a leader that %s",
    (end) => {
      const fast = nodeId(3);
      let wins = 0;
      let elections = 0;
      for (let seed = 1; seed <= 25; seed++) {
        const cluster = new CoreCluster(5, seed);
        // The delay of a message is drawn right after the message has been watched.
        cluster.watch = (from, to) => {
          cluster.delayMs = () => (from === fast || to === fast ? 5 : 10);
        };
        const leader = cluster.elect();
        if (leader.id === fast) continue;
        for (const node of cluster.nodes.values()) node.core.peerUp(cluster.nowMs);
        cluster.run(1_000);
        if (end === "falls silent") cluster.isolate(leader.id);
        cluster.crash(leader.id);
        const next = cluster.elect();
        elections++;
        if (next.id === fast) wins++;
      }
      expect(elections).toBeGreaterThanOrEqual(10);
      expect(wins / elections).toBeGreaterThanOrEqual(0.9);
    },
  );

  it("E15: a leader is elected within a few timeouts although the best scored node lags behind or has failed", () => {
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = new CoreCluster(5, seed);
      const leader = cluster.elect();
      cluster.run(1_000);
      const [best] = [...cluster.nodes.values()].filter((node) => node !== leader);
      cluster.isolate(best!.id);
      cluster.crash(leader.id);
      const found = cluster.run(5_000, () => cluster.leaders.some((node) => node.core.status().term > 1));
      expect(found).toBe(true);
    }
  });
});
