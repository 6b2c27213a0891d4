import { membershipOf } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { CoreCluster, member, nodeId, type SimNode } from "./core-cluster.ts";
import { LoneCore } from "./lone-core.ts";
import { accepted, at, entry, heartbeatReply } from "./messages.ts";

/** Damages the log of a node, so that its repair point is `more` entries after the end of the log. */
function damage(cluster: CoreCluster, node: SimNode, more: number): void {
  cluster.crash(node.id);
  const { term } = node.log.hardState();
  const last = node.log.lastIndex();
  const signs = Array.from({ length: more }, (_, at) => entry(last + 1 + at, term));
  void node.log.append({ entries: signs });
  node.log.sync();
  node.log.damageBehind(last);
  expect(node.log.repairPoint()).toEqual(at(last + more, term));
  cluster.boot(node);
}

describe("R13: a damaged log with a repair point of the current term after the end of the leader's log", () => {
  it("is repaired without new writes", () => {
    const cluster = new CoreCluster(3);
    const leader = cluster.elect();
    cluster.propose(leader, "x");
    cluster.run(1_000);
    const follower = [...cluster.nodes.values()].find((node) => node !== leader)!;
    damage(cluster, follower, 2);
    expect(follower.core.status().damaged).toBe(true);
    expect(cluster.run(20_000, () => !follower.core.status().damaged)).toBe(true);
    const next = cluster.elect();
    expect(next).not.toBe(follower);
    expect(cluster.run(1_000, () => cluster.logOf(follower) === cluster.logOf(next))).toBe(true);
    expect(follower.core.status().lastIndex).toBeLessThan(2 + 1 + 2);
  });

  it("makes its node reject votes until it is repaired", () => {
    const cluster = new CoreCluster(3);
    const leader = cluster.elect();
    cluster.run(1_000);
    const follower = [...cluster.nodes.values()].find((node) => node !== leader)!;
    let votes = 0;
    cluster.watch = (from, _, message) => {
      const isVote = (message.type === "voteReply" && message.granted) || message.type === "vote";
      if (from === follower.id && isVote && follower.core.status().damaged) votes++;
    };
    damage(cluster, follower, 1_000);
    expect(cluster.run(20_000, () => !follower.core.status().damaged)).toBe(true);
    expect(votes).toBe(0);
  });

  it("is repaired on a learner of a single voter", () => {
    const cluster = new CoreCluster(1);
    const leader = cluster.elect();
    const learner = cluster.add(nodeId(2));
    leader.core.changeMembership(membershipOf([member(1), member(2, false)]));
    cluster.run(1_000);
    cluster.propose(leader, "x");
    cluster.run(1_000);
    damage(cluster, learner, 3);
    let leaderless = 0;
    cluster.check = (node) => {
      if (node === leader && node.core.status().role !== "leader") leaderless++;
    };
    expect(cluster.run(20_000, () => !learner.core.status().damaged)).toBe(true);
    expect(leader.core.status()).toMatchObject({ role: "leader", term: 2 });
    expect(leaderless).toBe(0);
  });
});

/** Returns the leader of three nodes in term 1 with one entry. Node 2 replies normally, node 3 as given by `third`. */
function runLeader(third: (node: LoneCore) => void, ms: number): LoneCore {
  const node = new LoneCore();
  node.toLeader();
  node.receive(2, accepted(1, 1));
  node.clear();
  for (let passed = 0; passed < ms && node.sentOf("timeoutNow").length === 0; passed += 50) {
    node.receive(2, accepted(1, 1));
    node.pass(50);
    node.receive(2, heartbeatReply(1));
    third(node);
  }
  return node;
}

const damagedReply = (matched: number, hint = at(0, 0)) => ({ type: "damagedReply", term: 1, matched, hint }) as const;

describe("R13: a leader with a damaged peer", () => {
  it("transfers its leadership to an intact voter when the damaged peer has had all entries for a while, which starts a new term", () => {
    const node = runLeader((leader) => leader.receive(3, damagedReply(1)), 10_000);
    expect(node.sentOf("timeoutNow", 2)).toHaveLength(1);
    expect(node.sentOf("timeoutNow", 3)).toEqual([]);
  });

  it("keeps its leadership while the damaged peer lacks entries", () => {
    const node = runLeader((leader) => leader.receive(3, damagedReply(0, at(1, 1))), 10_000);
    expect(node.sentOf("timeoutNow")).toEqual([]);
  });

  it("keeps its leadership when the damaged peer is silent", () => {
    let left = 80;
    const node = runLeader((leader) => {
      if (left-- > 0) leader.receive(3, damagedReply(1));
    }, 10_000);
    expect(node.sentOf("timeoutNow")).toEqual([]);
  });

  it("keeps its leadership when the peer is repaired meanwhile", () => {
    let left = 105; // Until shortly before the last check.
    const node = runLeader((leader) => leader.receive(3, left-- > 0 ? damagedReply(1) : accepted(1, 1)), 10_000);
    expect(node.sentOf("timeoutNow")).toEqual([]);
  });

  it("waits ten election timeouts for writes that may reach the repair point", () => {
    const writes = (leader: LoneCore): void => {
      leader.receive(3, damagedReply(leader.status.lastIndex));
      if (leader.status.transferring) return;
      leader.receive(2, accepted(1, leader.propose("x").index));
    };
    expect(runLeader(writes, 5_000).sentOf("timeoutNow")).toEqual([]);
    expect(runLeader(writes, 10_000).sentOf("timeoutNow", 2)).toHaveLength(1);
  });

  it("sends new entries and commits at once to a damaged peer with all entries", () => {
    const node = runLeader((leader) => leader.receive(3, damagedReply(1)), 500);
    node.receive(3, damagedReply(1));
    node.clear();
    node.receive(3, damagedReply(1));
    expect(node.sentOf("append", 3)).toEqual([]);
    node.propose("x");
    node.propose("y");
    expect(node.take("append", 3)).toMatchObject([{ prev: at(1, 1), entries: [{ index: 2 }], commit: 1 }]);
    node.receive(3, damagedReply(2));
    expect(node.take("append", 3)).toMatchObject([{ prev: at(2, 1), entries: [{ index: 3 }], commit: 1 }]);
    node.receive(3, damagedReply(3));
    expect(node.sentOf("append", 3)).toEqual([]);
    node.receive(2, accepted(1, 3));
    expect(node.sentOf("append", 3)).toMatchObject([{ prev: at(3, 1), entries: [], commit: 3 }]);
  });

  it("probes a damaged peer with all entries about once per heartbeat", () => {
    const node = new LoneCore();
    node.toLeader();
    node.receive(2, accepted(1, 1));
    node.clear();
    let probeCount = 0;
    for (let ms = 0; ms < 750; ms += 5) {
      node.pass(5);
      const newProbes = node.take("append", 3).length + node.take("heartbeat", 3).length;
      probeCount += newProbes;
      for (let left = newProbes; left > 0; left--) node.receive(3, damagedReply(1));
      node.receive(2, heartbeatReply(1));
    }
    expect(probeCount).toBeGreaterThan(10);
    expect(probeCount).toBeLessThan(30);
  });
});
