import { ManualClock, MemoryNetwork, SeededRng } from "@dister/testing";
import { DisterError } from "@dister/types";
import { HARD_STATE_START } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { openKeyMap } from "./key-map.ts";
import { MemoryNode, membersAt, settle, watch } from "./memory-node.ts";
import { deliver, type Trial, trial } from "./memory-trial.ts";
import { at, entry, logOf } from "./messages.ts";

const SMALL = { compaction: { checkpointEntries: 10, keepEntries: 5 } };

describe("snapshots", () => {
  async function lagging(): Promise<{ t: Trial; follower: MemoryNode }> {
    const t = await trial(3, SMALL);
    const [follower] = t.followers;
    await follower!.node.stop();
    await follower!.peer.close();
    for (let write = 0; write < 40; write++) await t.propose(t.leader, `k${write}`);
    expect(t.leader.log.firstIndex()).toBeGreaterThan(follower!.log.lastIndex() + 1);
    return { t, follower: follower! };
  }

  it("S1: a follower that needs compacted entries gets a snapshot, and then the rest", async () => {
    const { t, follower } = await lagging();
    const restored: number[] = [];
    await follower.start([1, 2, 3], membersAt(1, 2, 3), { ...SMALL, onRestored: ({ index }) => restored.push(index) });
    await t.until(() => follower.stateMachine.get("k39") !== undefined);
    expect(restored).toHaveLength(1);
    expect(follower.stateMachine.get("k0")).toBeDefined();
    // Without a membership change the bootstrap membership remains in effect, although the snapshot has none.
    expect(follower.node.status().membership).toEqual(membersAt(1, 2, 3));
    expect(follower.log.base().index).toBeGreaterThanOrEqual(restored[0]!);
    const index = await t.propose(t.leader, "after");
    await t.until(() => follower.node.status().appliedIndex >= index);
    expect(follower.stateMachine.get("after")).toBeDefined();
    expect(follower.fatal).toEqual([]);
  });

  it("S7: the log is compacted only up to the durable state, and keeps later entries", async () => {
    const t = await trial(1, SMALL);
    const [only] = t.nodes;
    for (let write = 0; write < 95; write++) {
      await t.propose(only!, `k${write}`);
      expect(only!.log.base().index).toBeLessThanOrEqual(Math.max(0, only!.stateMachine.durable().index - 5));
    }
    expect(only!.log.base().index).toBeGreaterThan(70);
    await only!.crashStateMachine();
    only!.log.crash();
    await only!.peer.close();
    await only!.start([1], membersAt(1), SMALL);
    await t.lead();
    await t.until(() => only!.stateMachine.get("k94") !== undefined);
  });

  it("P1 S2: a crash between the installation of a snapshot and the reset of the log is completed at the next start", async () => {
    const { t, follower } = await lagging();
    const before = follower.log.lastIndex();
    // The disk fails before the reset: the node stops with a state that is ahead of its log.
    const broken = new DisterError("DISTER_ERR_DISK", { operation: "rename", path: "log", reason: "EIO" });
    follower.log.reset = () => Promise.reject(broken);
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => follower.stateMachine.restoredFrom().index > 0);
    expect(follower.log.lastIndex()).toBe(before);
    await settle();
    expect(follower.fatal).toEqual([broken]);
    await follower.node.stop();
    await follower.peer.close();
    const restored = follower.stateMachine.restoredFrom();
    Reflect.deleteProperty(follower.log, "reset");
    follower.log.crash();
    await follower.crashStateMachine();
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    expect(follower.log.base()).toEqual(restored);
    await t.propose(t.leader, "after");
    await t.until(() => follower.stateMachine.get("after") !== undefined);
  });

  it("S2: a stop waits for the installation of a snapshot, so that log and state match", async () => {
    const { t, follower } = await lagging();
    const { stateMachine } = follower;
    const restore = stateMachine.restore.bind(stateMachine);
    let finish = (): void => {};
    const gate = new Promise<void>((resolve) => {
      finish = resolve;
    });
    let committing = false;
    stateMachine.restore = async (position, membership) => {
      const sink = await restore(position, membership);
      const commit = sink.commit.bind(sink);
      sink.commit = async () => {
        committing = true;
        await gate;
        return commit();
      };
      return sink;
    };
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => committing);
    const stopped = watch(follower.node.stop());
    await settle();
    expect(stopped.settled).toBe(false);
    finish();
    await t.until(() => stopped.settled);
    expect(stateMachine.restoredFrom().index).toBeGreaterThan(0);
    expect(follower.log.base()).toEqual(stateMachine.restoredFrom());
  });

  it("a leader that is deposed while it prepares a snapshot does not send it", async () => {
    const { t, follower } = await lagging();
    const { leader } = t;
    const open = leader.stateMachine.outgoing.bind(leader.stateMachine);
    let isOpen = false;
    leader.stateMachine.outgoing = async (from) => {
      const outgoing = await open(from);
      const { term } = leader.node.status();
      // A new leader is elected while the state machine prepares the snapshot.
      const other = t.nodes.find((node) => node !== leader && node !== follower)!;
      deliver(leader, other.id, { type: "heartbeat", term: term + 1, commit: 0, leaderCommit: 0, round: 0 });
      isOpen = true;
      return outgoing;
    };
    const sent: number[] = [];
    leader.peer.sendSnapshot = (_, { term }) => {
      sent.push(term);
      return Promise.reject(new Error("not in this test"));
    };
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => isOpen);
    await settle();
    expect(sent).toEqual([]);
  });
});

describe("start of a node", () => {
  interface Parts {
    readonly terms: readonly number[];
    readonly term?: number;
    readonly base?: readonly [number, number];
    readonly applied: readonly number[];
  }

  async function start(parts: Parts) {
    const clock = new ManualClock();
    const node = new MemoryNode(1, { clock, network: new MemoryNetwork({ clock, rng: new SeededRng(1) }) });
    if (parts.base !== undefined) await node.log.reset(at(parts.base[0], parts.base[1]));
    const first = node.log.lastIndex() + 1;
    const entries = parts.terms.map((term, i) => ({ ...entry(first + i, term), kind: 1 as const }));
    await node.log.append({ entries, hardState: { ...HARD_STATE_START, term: parts.term ?? 9 } });
    const appliedEntries = parts.applied.map((term, i) => ({ ...entry(1 + i, term), kind: 1 as const }));
    node.stateMachine = await openKeyMap();
    await node.stateMachine.apply(appliedEntries);
    await node.stateMachine.checkpoint();
    const started = watch(node.start([], membersAt(1, 2, 3)));
    await settle();
    return { node, started };
  }

  it.each<[string, Parts]>([
    ["a new node", { terms: [], term: 0, applied: [] }],
    ["a state machine before the end of its log", { terms: [1, 1, 2], applied: [1] }],
    ["a state machine at the end of its log", { terms: [1, 1, 2], applied: [1, 1, 2] }],
    ["a state machine at the start of its log", { terms: [], base: [2, 1], applied: [1, 1] }],
  ])("P4: %s is accepted", async (_, parts) => {
    const { started } = await start(parts);
    expect(started).toMatchObject({ settled: true });
    expect(started.error).toBeUndefined();
  });

  it.each<[string, Parts]>([
    ["a state machine ahead of its log: the log was lost", { terms: [1], applied: [1, 1] }],
    ["a log that starts after the state machine", { terms: [], base: [5, 1], applied: [1] }],
    ["a state machine with a conflicting entry", { terms: [1, 2], applied: [1, 1] }],
    ["a log without its hard state", { terms: [1, 2], term: 0, applied: [1, 2] }],
  ])("P4 R7: %s is refused without changes", async (_, parts) => {
    const { node, started } = await start(parts);
    expect(started.error?.code).toBe("DISTER_ERR_DAMAGED");
    expect(node.log.lastIndex()).toBe((parts.base?.[0] ?? 0) + parts.terms.length);
  });

  it("P4: a lost log with a restored snapshot is not an interrupted installation", async () => {
    const clock = new ManualClock();
    const node = new MemoryNode(1, { clock, network: new MemoryNetwork({ clock, rng: new SeededRng(1) }) });
    const source = await openKeyMap();
    await source.apply(logOf(3, 3).map((each) => ({ ...each, kind: 1 as const })));
    const snapshot = await source.snapshot();
    node.stateMachine = await openKeyMap();
    const sink = await node.stateMachine.restore(snapshot.position, snapshot.membership);
    for await (const chunk of snapshot.chunks) await sink.write(chunk);
    await sink.commit();
    await expect(node.start([], membersAt(1, 2, 3))).rejects.toMatchObject({ code: "DISTER_ERR_DAMAGED" });
    // With the term of the snapshot's sender in the log, it is one.
    await node.peer.close();
    await node.log.append({ entries: [], hardState: { term: 3, vote: null, commit: 0 } });
    await node.start([], membersAt(1, 2, 3));
    expect(node.log.base()).toEqual({ index: 2, term: 3 });
    expect(node.node.status()).toMatchObject({ commitIndex: 2, appliedIndex: 2 });
  });

  it("a node with contradictory options does not start", async () => {
    const clock = new ManualClock();
    const network = new MemoryNetwork({ clock, rng: new SeededRng(1) });
    const node = new MemoryNode(1, { clock, network });
    const raft = { heartbeatMs: 100, electionTimeoutMs: 200 };
    await expect(node.start([], membersAt(1), { raft })).rejects.toMatchObject({ code: "DISTER_ERR_INVALID" });
  });
});
