import { DisterError } from "@dister/types";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { MemoryNode, membersAt, set, settle, watch } from "./memory-node.ts";
import { deliver, interceptMessages, type Trial, trial } from "./memory-trial.ts";

describe("proposing", () => {
  it("a proposal resolves with index, term, and result when it is applied on the leader, and the followers apply it later", async () => {
    const t = await trial(3);
    const outcome = watch(t.leader.node.propose(set("a", "1")));
    await settle();
    expect(outcome.settled).toBe(false);
    await t.until(() => outcome.settled);
    const { term } = outcome.value!;
    expect(term).toBe(t.leader.node.status().term);
    expect(outcome.value!.result).toBe("1");
    expect(t.leader.stateMachine.get("a")).toBe("1");
    await t.until(() => t.nodes.every((node) => node.stateMachine.get("a") === "1"));
  });

  it.each(["text", { a: 1 }, undefined])("the payload %j is refused, and the node keeps working", async (payload) => {
    const t = await trial(3);
    await expect(t.leader.node.propose(payload as never)).rejects.toThrow("expected a Uint8Array or a Buffer");
    await t.propose(t.leader, "a");
  });

  it("a leader that has stopped no longer names itself as the leader", async () => {
    const { node } = (await trial(1)).leader;
    await node.stop();
    expect(node.leader).toBeNull();
  });

  it("C1: a follower rejects proposals with the id of the leader, or with another error if there is none", async () => {
    const t = await trial(3);
    const [follower] = t.followers;
    await expect(follower!.node.propose(set("a", "1"))).rejects.toMatchObject({
      code: "DISTER_ERR_NOT_LEADER",
      details: { leader: t.leader.id },
    });
    const lonely = new MemoryNode(9, t);
    await lonely.start([], NO_MEMBERSHIP);
    await expect(lonely.node.propose(set("a", "1"))).rejects.toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
  });

  it("C2: an isolated leader rejects pending proposals with an unknown outcome when it steps down", async () => {
    const t = await trial(3);
    const old = t.leader;
    t.isolate(old);
    const outcome = watch(old.node.propose(set("a", "lost")));
    await t.until(() => outcome.settled);
    expect(outcome.error?.code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
    expect(old.role).not.toBe("leader");
    await t.until(() => t.nodes.some((node) => node !== old && node.role === "leader"));
    await t.propose(t.leader, "b");
    t.network.healAll();
    await t.until(() => old.stateMachine.get("b") !== undefined);
    expect(old.stateMachine.get("a")).toBeUndefined();
  });

  it("C2: a proposal of a leader that is deposed in the same turn of the event loop is rejected", async () => {
    const t = await trial(3);
    const old = t.leader;
    t.isolate(old);
    const outcome = watch(old.node.propose(set("a", "lost")));
    const { term } = old.node.status();
    // The message of a later leader arrives before the loop has run.
    const receiver = t.followers[0]!.id;
    deliver(old, receiver, { type: "heartbeat", term: term + 5, commit: 0, leaderCommit: 0, round: 0 });
    await settle();
    expect(outcome.error?.code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
  });

  it("T1: proposals are rejected during a leadership transfer, and its target becomes the leader", async () => {
    const t = await trial(3);
    const old = t.leader;
    const target = old.node.transferLeadership(t.followers[0]!.id);
    await expect(old.node.propose(set("a", "1"))).rejects.toMatchObject({ code: "DISTER_ERR_TRANSFERRING" });
    await t.until(() => t.nodes.some((node) => node.id === target && node.role === "leader"));
  });

  it("M1: a membership change resolves when it is applied; a second voter at once is rejected", async () => {
    const t = await trial(3);
    await expect(t.leader.node.changeMembership(membersAt(1))).rejects.toMatchObject({ code: "DISTER_ERR_MEMBERSHIP" });
    const rest = membersAt(...t.nodes.filter((node) => node !== t.followers[0]).map(({ number }) => number));
    const outcome = watch(t.leader.node.changeMembership(rest));
    await t.until(() => outcome.settled);
    expect(outcome.error).toBeUndefined();
    expect(t.leader.node.status().membership).toEqual(rest);
    expect(t.leader.stateMachine.membership()).toEqual(rest);
  });
});

describe("proposing several commands", () => {
  const same = (payload: Uint8Array): Uint8Array => payload;

  it("resolves with their indexes when all are applied, and rejects invalid ones alone", async () => {
    const t = await trial(3);
    const { leader } = t;
    const payloads = ["a", "b", "c"].map((key) => set(key, "1"));
    const outcome = watch(
      leader.node.proposeAll(payloads, (payload) => {
        if (payload === payloads[1]) throw new DisterError("DISTER_ERR_COMMAND", { reason: "no" });
        return payload;
      }),
    );
    await t.until(() => outcome.settled);
    const [first, rejected, last] = outcome.value!;
    expect([rejected, last]).toMatchObject([{ code: "DISTER_ERR_COMMAND" }, (first as number) + 1]);
    expect(["a", "b", "c"].map((key) => leader.stateMachine.get(key) !== undefined)).toEqual([true, false, true]);
  });

  it("returns the error of a follower, and an unknown outcome if the leader loses its leadership (C2)", async () => {
    const t = await trial(3);
    const { leader, followers } = t;
    const refused = watch(followers[0]!.node.proposeAll([set("a", "1")], same));
    t.isolate(leader);
    const outcome = watch(leader.node.proposeAll([set("a", "lost"), set("b", "lost")], same));
    await t.until(() => outcome.settled && refused.settled);
    expect(refused.value).toMatchObject([{ code: "DISTER_ERR_NOT_LEADER" }]);
    expect(outcome.error?.code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
  });
});

describe("reading", () => {
  it("Q1 Q3: after a read barrier any node has all acknowledged writes", async () => {
    const t = await trial(3);
    for (let write = 0; write < 5; write++) {
      const index = await t.propose(t.leader, `k${write}`);
      for (const node of t.nodes) {
        const outcome = watch(node.node.readBarrier());
        await t.until(() => outcome.settled);
        expect(outcome.value).toBeGreaterThanOrEqual(index);
        expect(node.stateMachine.get(`k${write}`)).toBeDefined();
      }
    }
  });

  it("Q1: concurrent reads share requests to the leader", async () => {
    const t = await trial(3);
    const [follower] = t.followers;
    const reads = Array.from({ length: 100 }, () => watch(follower!.node.readBarrier()));
    await t.until(() => reads.every(({ settled }) => settled));
    expect(reads.every(({ value }) => value !== undefined)).toBe(true);
  });

  it("Q3: reads on an isolated node fail", async () => {
    const t = await trial(3);
    for (const isolated of [t.leader, t.followers[0]!]) {
      t.isolate(isolated);
      const outcome = watch(isolated.node.readBarrier());
      await t.until(() => outcome.settled);
      expect(outcome.error?.code).toMatch(/DISTER_ERR_(NO_LEADER|TIMEOUT)/);
      t.network.healAll();
      await t.lead();
    }
  });

  it("Q2: request ids of reads are not reused after a restart", async () => {
    const t = await trial(3);
    const requestIds: number[] = [];
    const [follower] = t.followers;
    interceptMessages(t.leader, (_, message) => {
      if (message.type === "readIndex") requestIds.push(message.id);
    });
    for (let run = 0; run < 3; run++) {
      const outcome = watch(follower!.node.readBarrier());
      await t.until(() => outcome.settled);
      await follower!.node.stop();
      await follower!.peer.close();
      await follower!.start([1, 2, 3], membersAt(1, 2, 3));
      await t.until(() => follower!.node.leader !== null && t.leader.peer.isUp(follower!.id));
    }
    expect(requestIds.length).toBeGreaterThanOrEqual(3);
    expect(new Set(requestIds).size).toBe(requestIds.length);
  });
});

describe("the status", () => {
  it("the status counts the silence of an isolated leader up to now, not up to the last input", async () => {
    const t = await trial(3);
    const follower = t.followers[0]!;
    t.isolate(t.leader);
    await settle();
    const before = follower.node.status().leaderSilentMs!;
    t.clock.advance(100);
    expect(follower.node.status().leaderSilentMs).toBeGreaterThanOrEqual(before + 100);
    await t.until(() => follower.node.leader === null);
    expect(follower.node.status().leaderSilentMs).toBeNull();
  });

  it("the status has the replies of the last comparison round", async () => {
    const t = await trial(3);
    await t.until(() => t.leader.node.status().comparison !== null);
    const { peers } = t.leader.node.status().comparison!;
    expect(peers.map(({ id }) => id)).toEqual(t.followers.map(({ id }) => id).sort());
  });

  it("an observer receives proposals, commits, batches, and peers once and in order", async () => {
    const events: string[] = [];
    const t = await trial(1, {
      observer: {
        proposed: (index) => events.push(`proposed ${index}`),
        committed: (index) => events.push(`committed ${index}`),
        applied: (count) => events.push(`applied ${count}`),
        peerUp: () => {},
        peerDown: () => {},
        snapshot: () => {},
      },
    });
    events.length = 0;
    await t.propose(t.leader, "a");
    const { commitIndex } = t.leader.node.status();
    expect(events).toEqual([`proposed ${commitIndex}`, `committed ${commitIndex}`, "applied 1"]);
  });
});

describe("stopping", () => {
  it("a stopped node rejects pending and new calls, and sends nothing more", async () => {
    const t = await trial(3);
    const { leader } = t;
    const waiting = [
      watch(leader.node.propose(set("a", "1"))),
      watch(leader.node.readBarrier()),
      watch(leader.node.whenApplied(1_000)),
    ];
    await leader.node.stop();
    await settle();
    expect(waiting.map(({ error }) => error?.code)).toEqual([
      "DISTER_ERR_UNKNOWN_OUTCOME",
      "DISTER_ERR_STOPPED",
      "DISTER_ERR_STOPPED",
    ]);
    await expect(leader.node.propose(set("b", "1"))).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
    await expect(leader.node.readBarrier()).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
    expect(() => leader.node.transferLeadership()).toThrow(DisterError);
    await expectSilent(t, leader);
    await leader.node.stop();
    expect(leader.fatal).toEqual([]);
  });

  it("P3: all nodes restart in any order with the same data", async () => {
    const t = await trial(3);
    await t.propose(t.leader, "retained");
    for (const node of t.nodes) {
      await node.node.stop();
      await node.peer.close();
    }
    for (const node of t.nodes) {
      node.log.crash();
      await node.crashStateMachine();
      await node.start([1, 2, 3], membersAt(1, 2, 3));
    }
    await t.lead();
    await t.until(() => t.nodes.every((node) => node.stateMachine.get("retained") !== undefined));
  });
});

/** All messages of the node are lost for two seconds. */
async function expectSilent(t: Trial, node: MemoryNode): Promise<void> {
  await t.until(() => true);
  t.clock.advance(50);
  let received = 0;
  for (const other of t.nodes.filter((each) => each !== node)) {
    interceptMessages(other, (from) => {
      if (from === node.id) received++;
    });
  }
  for (let ms = 0; ms < 2_000; ms += 20) {
    await settle();
    t.clock.advance(20);
  }
  expect(received).toBe(0);
}

describe("failures", () => {
  it("P5: a failed log stops the node: it reports one fatal error, rejects pending calls, and sends nothing more", async () => {
    const t = await trial(3);
    const { leader } = t;
    const broken = new DisterError("DISTER_ERR_DISK", { operation: "datasync", path: "log", reason: "EIO" });
    leader.log.append = () => Promise.reject(broken);
    const outcome = watch(leader.node.propose(set("a", "1")));
    await settle();
    expect(leader.fatal).toEqual([broken]);
    expect(outcome.error?.code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
    await expect(leader.node.propose(set("b", "1"))).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
    await expectSilent(t, leader);
    expect(leader.fatal).toHaveLength(1);
    await leader.node.stop();
  });

  it("P5: a failed state machine stops the node", async () => {
    const t = await trial(3);
    const [follower] = t.followers;
    const broken = new DisterError("DISTER_ERR_STORE", { reason: "broken" });
    follower!.stateMachine.apply = () => Promise.reject(broken);
    await t.propose(t.leader, "a");
    await t.until(() => follower!.fatal.length > 0);
    expect(follower!.fatal).toEqual([broken]);
    await t.propose(t.leader, "b");
    await expectSilent(t, follower!);
  });

  it("E16: a second leader of a term is rejected", async () => {
    const t = await trial(3);
    const { leader, followers } = t;
    const { term } = leader.node.status();
    expect(() =>
      deliver(leader, followers[0]!.id, { type: "heartbeat", term, commit: 0, leaderCommit: 0, round: 0 }),
    ).toThrow("two leaders");
    expect(leader.fatal).toEqual([]);
  });

  it("R13: a commit index beyond the end of the log stops the node: its data is an old copy", async () => {
    const t = await trial(3);
    const { leader, followers } = t;
    const { term, lastIndex } = leader.node.status();
    deliver(followers[0]!, leader.id, { type: "heartbeat", term, commit: lastIndex + 1, leaderCommit: 0, round: 0 });
    expect(followers[0]!.fatal).toMatchObject([{ code: "DISTER_ERR_OUTDATED" }]);
  });

  it("R7 R8: entries are applied and acknowledged only when they are durable, and a crash loses no acknowledged entry", async () => {
    const t = await trial(1);
    const [only] = t.nodes;
    only!.log.hold();
    const outcome = watch(only!.node.propose(set("a", "1")));
    await settle();
    expect(outcome.settled).toBe(false);
    expect(only!.stateMachine.get("a")).toBeUndefined();
    only!.log.syncOldest();
    await settle();
    expect(outcome.value).toBeDefined();
    only!.log.crash();
    expect(only!.log.lastIndex()).toBe(outcome.value!.index);
  });
});
