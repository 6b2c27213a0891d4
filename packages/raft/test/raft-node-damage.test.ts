import { ENTRY_KIND } from "@dister/types";
import { describe, expect, it, vi } from "vitest";
import { type MemoryNode, membersAt, settle } from "./memory-node.ts";
import { deliver, type Trial, trial } from "./memory-trial.ts";

/** Content of an entry that no test reads. */
const NOTHING = { kind: ENTRY_KIND.empty, payload: new Uint8Array(0) } as const;

/** Starts a cluster of three with ten writes, and stops one follower, whose log is damaged next. */
async function withOneDown(): Promise<{ t: Trial; down: MemoryNode }> {
  const t = await trial(3);
  for (let write = 0; write < 10; write++) await t.propose(t.leader, `k${write}`);
  const down = t.followers[0]!;
  await t.until(() => down.node.status().appliedIndex === t.leader.node.status().appliedIndex);
  await down.node.stop();
  await down.peer.close();
  return { t, down };
}

describe("a node with a damaged log", () => {
  it("does not vote until the leader has repaired its log", async () => {
    const { t, down } = await withOneDown();
    await down.crashStateMachine();
    down.log.damageBehind(4);
    t.isolate(down);
    await down.start([1, 2, 3], membersAt(1, 2, 3));
    expect(down.node.status()).toMatchObject({ damaged: true, lastIndex: 4 });

    const send = vi.spyOn(down.peer, "send");
    t.network.healAll();
    const { term } = down.node.status();
    deliver(down, t.leader.id, { type: "vote", term: term + 1, pre: false, last: { index: 99, term }, transfer: true });
    await t.until(() => !down.node.status().damaged);
    const votes = send.mock.calls.flatMap(([, messages]) => messages).filter((message) => message.type === "voteReply");
    expect(votes.some(({ pre }) => !pre)).toBe(true);
    expect(votes.some(({ granted }) => granted)).toBe(false);
    expect(down.log.repairPoint()).toEqual({ index: 0, term: 0 });
    expect(down.log.lastIndex()).toBe(t.leader.log.lastIndex());

    const old = t.leader;
    const other = t.nodes.find((node) => node !== old && node !== down)!;
    await old.node.stop();
    await old.peer.close();
    await t.until(() => other.role === "leader" || down.role === "leader");
    await t.propose(other.role === "leader" ? other : down, "after");
  });

  it("does not count until its log is repaired: with it alone the leader commits nothing", async () => {
    const { t, down } = await withOneDown();
    const other = t.followers.find((node) => node !== down)!;
    await down.crashStateMachine();
    down.log.damageBehind(4);
    // Its writes do not complete, so its log remains damaged.
    down.log.hold();
    await down.start([1, 2, 3], membersAt(1, 2, 3));
    const leader = t.leader;
    await t.until(() => leader.node.status().progress.some(({ damaged }) => damaged));
    const commit = leader.node.status().commitIndex;
    t.isolate(other);
    const proposed = leader.node.propose(
      Buffer.from('{"timeMs":0,"requestId":"x","command":{"type":"kvDelete","keys":[]}}'),
    );
    proposed.catch(() => undefined);
    await t.until(() => leader.role !== "leader");
    expect(leader.node.status().commitIndex).toBe(commit);
    down.log.sync();
  });

  it("resets its log to the applied state if that is ahead of the log", async () => {
    const { t, down } = await withOneDown();
    const applied = down.stateMachine.applied();
    down.log.damageBehind(4);
    await down.start([1, 2, 3], membersAt(1, 2, 3));
    expect(down.log.base()).toEqual(applied);
    // All entries of the log are applied and durable, so none is missing.
    expect(down.node.status().damaged).toBe(false);
    const index = await t.propose(t.leader, "after");
    await t.until(() => down.node.status().appliedIndex >= index);
    expect(down.fatal).toEqual([]);
  });

  it("resets its log to the applied state if the log ends with overwritten entries", async () => {
    const t = await trial(3);
    for (let write = 0; write < 3; write++) await t.propose(t.leader, `a${write}`);
    const old = t.leader.node.status().term;
    const shared = t.leader.log.lastIndex();
    t.leader.node.transferLeadership();
    await t.until(() => t.nodes.some(({ role, node }) => role === "leader" && node.status().term > old));
    const leader = await t.lead();
    for (let write = 0; write < 3; write++) await t.propose(leader, `b${write}`);
    const down = t.followers[0]!;
    await t.until(() => down.node.status().appliedIndex === leader.node.status().appliedIndex);
    await down.node.stop();
    await down.peer.close();
    const applied = down.stateMachine.applied();
    expect(applied.term).toBeGreaterThan(old);

    // The records of the later term are unreadable, those that they replaced are not.
    down.log.damageBehind(shared);
    const count = applied.index - shared + 1;
    const stale = Array.from({ length: count }, (_, at) => ({ index: shared + 1 + at, term: old, r: 0, ...NOTHING }));
    await down.log.append({ entries: stale });
    await down.start([1, 2, 3], membersAt(1, 2, 3));
    expect(down.log.base()).toEqual(applied);
    expect(down.log.lastIndex()).toBe(applied.index);
    const index = await t.propose(t.leader, "after");
    await t.until(() => down.node.status().appliedIndex >= index);
    expect(down.fatal).toEqual([]);
  });

  it("does not start if the log is not marked as damaged and the state has another term at its index (R7)", async () => {
    const { down } = await withOneDown();
    const applied = down.stateMachine.applied();
    down.log.damageBehind(applied.index - 1);
    await down.log.append({ entries: [{ index: applied.index, term: applied.term + 1, r: 0, ...NOTHING }] });
    await down.log.markRepaired();
    await expect(down.start([1, 2, 3], membersAt(1, 2, 3))).rejects.toMatchObject({ code: "DISTER_ERR_DAMAGED" });
    expect(down.log.lastIndex()).toBe(applied.index);
  });

  it("does not start if no other node can repair its log", async () => {
    const t = await trial(1);
    const [only] = t.nodes;
    for (let write = 0; write < 10; write++) await t.propose(only!, `k${write}`);
    await only!.node.stop();
    await only!.peer.close();
    await only!.crashStateMachine();
    only!.log.damageBehind(4);
    await expect(only!.start([1], membersAt(1))).rejects.toMatchObject({ code: "DISTER_ERR_LOG_CORRUPT" });
    await settle();
    expect(only!.log.repairPoint().index).toBeGreaterThan(4);
  });

  it("continues alone if the state has all entries of the log", async () => {
    const t = await trial(1);
    const [only] = t.nodes;
    for (let write = 0; write < 10; write++) await t.propose(only!, `k${write}`);
    await only!.node.stop();
    await only!.peer.close();
    only!.log.damageBehind(only!.log.lastIndex());
    expect(only!.log.repairPoint().index).toBeGreaterThan(10);
    await only!.start([1], membersAt(1));
    await t.until(() => only!.role === "leader");
    await t.propose(only!, "after");
    expect(only!.node.status().damaged).toBe(false);
  });
});
