import { LIMITS } from "@dister/types";
import { describe, expect, it } from "vitest";
import { nodeId } from "./core-cluster.ts";
import { LoneCore } from "./lone-core.ts";
import { membersAt, set, settle, watch } from "./memory-node.ts";
import { trial } from "./memory-trial.ts";
import { accepted, heartbeatReply, voteReply } from "./messages.ts";

/** Passes election timeouts in which both followers reply to heartbeats. Returns how many have passed with the leadership. */
function lead(node: LoneCore, timeouts: number, also: () => void = () => {}): number {
  const { electionTimeoutMs, heartbeatMs } = node.options;
  const startMs = node.nowMs;
  while (node.status.role === "leader" && node.nowMs - startMs < timeouts * electionTimeoutMs) {
    for (const peer of [2, 3]) node.receive(peer, heartbeatReply(node.status.term));
    also();
    node.pass(heartbeatMs);
  }
  return Math.floor((node.nowMs - startMs) / electionTimeoutMs);
}

function idleLeader(): LoneCore {
  const node = new LoneCore();
  node.toLeader();
  for (const peer of [2, 3]) node.receive(peer, accepted(1, 1));
  node.clear();
  return node;
}

/** Election timeouts until the node requests pre-votes. */
function timeoutsUntilCampaign(node: LoneCore): number {
  const startMs = node.nowMs;
  node.clear();
  node.pass(60_000, () => node.sentOf("vote").length > 0);
  return (node.nowMs - startMs) / node.options.electionTimeoutMs;
}

describe("a leader whose heartbeats get replies", () => {
  it("steps down after three election timeouts without a reply to its entries, and requests an election", () => {
    const node = idleLeader();
    node.propose("x");
    expect(lead(node, 10)).toBe(3);
    expect(node.status).toMatchObject({ role: "follower", reason: "replication stalled" });
    expect(node.sentOf("timeoutNow")).toHaveLength(1);
  });

  it("steps down without entries too, because forwarded writes may not reach it", () => {
    expect(lead(idleLeader(), 10)).toBe(4);
  });

  it("stays while one follower of two replies to appends", () => {
    const node = idleLeader();
    expect(lead(node, 10, () => node.receive(3, accepted(1, 1)))).toBe(10);
  });

  it("stays while the bytes of a large entry are moving", () => {
    const node = idleLeader();
    node.propose("x");
    expect(lead(node, 10, () => node.core.peerProgress(nodeId(2), node.nowMs))).toBe(10);
  });

  it("sends a large entry once, and repeats only empty probes while it is under way", () => {
    const node = idleLeader();
    node.propose("x".repeat(LIMITS.appendBytesMax + 1));
    lead(node, 2);
    const counts = node.sentOf("append", 2).map(({ entries }) => entries.length);
    expect(counts.length).toBeGreaterThan(5);
    expect(counts.filter((count) => count > 0)).toEqual([1]);

    // The entry was lost.
    node.clear();
    node.receive(2, accepted(1, 1));
    expect(node.sentOf("append", 2)).toMatchObject([{ entries: [{ index: 2 }] }]);
  });

  it("steps down if empty probes pass, but its entries never do", () => {
    const node = idleLeader();
    node.propose("x");
    expect(lead(node, 10, () => node.receive(2, accepted(1, 1)))).toBe(3);
  });

  it("leaves the next election to the others, for longer when it stalls again, and then campaigns", () => {
    const node = idleLeader();
    lead(node, 10);
    node.receive(2, { type: "compare", term: 1, round: 1 });
    expect(node.sentOf("compareReply").at(-1)!.last.index).toBe(0);
    const first = timeoutsUntilCampaign(node);
    node.receive(2, voteReply(2, { pre: true }));
    node.receive(2, voteReply(2));
    expect(lead(node, 10)).toBe(3);
    const second = timeoutsUntilCampaign(node);
    expect([first > 3.5 && first < 6.5, second > 7.5 && second < 10.5]).toEqual([true, true]);
  });

  it("votes while it backs off", () => {
    const node = idleLeader();
    lead(node, 10);
    node.receive(2, { type: "vote", pre: false, term: 2, last: { index: 1, term: 1 }, transfer: true });
    expect(node.sentOf("voteReply", 2)).toMatchObject([{ granted: true }]);
  });
});

it("an only voter with a hanging disk keeps its leadership", () => {
  const node = new LoneCore({ count: 1 });
  node.disk = "held";
  node.propose("x");
  node.pass(20 * node.options.electionTimeoutMs);
  expect(node.status).toMatchObject({
    role: "leader",
    writingMs: expect.closeTo(20 * node.options.electionTimeoutMs, -3),
  });
});

describe("the stored commit index", () => {
  it("is part of the next write, and gets one of its own after a heartbeat interval without one", () => {
    const node = idleLeader();
    node.propose("x");
    expect(node.hardState.commit).toBe(1);
    node.receive(2, accepted(1, 2));
    expect(node.hardState.commit).toBe(1);
    node.pass(node.options.heartbeatMs);
    node.restart();
    expect(node.committed.map(({ index }) => index)).toEqual([1, 2]);
  });

  it("is written by a node that stops", async () => {
    const t = await trial(3);
    const { leader } = t;
    const index = await t.propose(leader, "k");
    await leader.node.stop();
    expect(leader.log.hardState().commit).toBe(index);
  });
});

describe("the age of the state", () => {
  it("stays below one election timeout on idle nodes", async () => {
    const t = await trial(3);
    await t.until(() => t.nodes.every(({ node }) => !node.freshness().isStale));
    const endMs = t.clock.nowMs() + 3_000;
    await t.until(() => {
      for (const { node } of t.nodes) expect(node.freshness().ageMs).toBeLessThan(node.staleMs / 2);
      return t.clock.nowMs() >= endMs;
    });
  });

  it("grows on a follower whose disk hangs, although it has a leader", async () => {
    const t = await trial(3);
    const follower = t.followers[0]!;
    await t.until(() => !follower.node.freshness().isStale);
    follower.log.hold();
    await t.propose(t.leader, "k");
    await t.until(() => follower.node.freshness().isBehind);
    expect(follower.node.leader).toBe(t.leader.id);
    await t.until(() => {
      follower.log.sync();
      return !follower.node.freshness().isStale;
    });
  });

  it("is infinite after a start, until a leader confirms the state", async () => {
    const t = await trial(3);
    const follower = t.followers[0]!;
    await t.until(() => !follower.node.freshness().isStale);
    await follower.node.stop();
    await follower.peer.close();
    await follower.start([1, 2, 3], membersAt(1, 2, 3));
    expect(follower.node.freshness()).toMatchObject({ ageMs: Number.POSITIVE_INFINITY, isStale: true });
    await t.until(() => !follower.node.freshness().isStale);
  });

  it("includes a suspension of the machine, in which only the wall clock runs", async () => {
    const t = await trial(1);
    await t.until(() => !t.leader.node.freshness().isStale);
    const wallMs = t.clock.wallMs();
    t.clock.wallMs = () => wallMs + 60_000;
    expect(t.leader.node.freshness().isStale).toBe(true);
  });
});

it("on a slow network, a read that arrives during another one takes no longer than a write", async () => {
  const t = await trial(3);
  const { leader } = t;
  for (const { id } of t.followers) t.network.setLink(leader.id, id, { delayMsMin: 150, delayMsMax: 150 });
  void leader.node.readBarrier();
  await settle();
  t.clock.advance(20);
  const startMs = t.clock.nowMs();
  const read = watch(leader.node.readBarrier());
  const write = watch(leader.node.propose(set("k", "v")));
  await t.until(() => write.settled);
  const writeMs = t.clock.nowMs() - startMs;
  await t.until(() => read.settled);
  expect(t.clock.nowMs() - startMs).toBeLessThan(1.2 * writeMs);
});
