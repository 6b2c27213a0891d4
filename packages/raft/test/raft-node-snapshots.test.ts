import { DisterError, LIMITS, type OutgoingSnapshot } from "@dister/types";
import { describe, expect, it } from "vitest";
import { type MemoryNode, membersAt, set, settle, watch } from "./memory-node.ts";
import { type Trial, trial } from "./memory-trial.ts";

const SMALL = { compaction: { checkpointEntries: 10, keepEntries: 5, holdEntries: 60 } };
const CHUNKS = 6;

/** Starts a cluster with one stopped node and a state that is large enough for many chunks. */
async function lagging(): Promise<{ t: Trial; follower: MemoryNode }> {
  const t = await trial(3, SMALL);
  const [follower] = t.followers;
  await follower!.node.stop();
  await follower!.peer.close();
  const large = "x".repeat(LIMITS.snapshotChunkBytes);
  for (let write = 0; write < 40; write++) {
    const outcome = watch(t.leader.node.propose(set(`k${write}`, write < CHUNKS ? large : "v")));
    await t.until(() => outcome.settled);
  }
  expect(t.leader.log.firstIndex()).toBeGreaterThan(follower!.log.lastIndex() + 1);
  return { t, follower: follower! };
}

/** Records the chunks that each node sends in each attempt, and calls a function at one of them. */
function watchChunks(nodes: readonly MemoryNode[]): {
  attempts: { from: number; chunks: number[] }[];
  at: (attempt: number, chunk: number, run: () => void) => void;
} {
  const attempts: { from: number; chunks: number[] }[] = [];
  const traps = new Map<string, () => void>();
  for (const { stateMachine } of nodes) {
    const real = stateMachine.outgoing.bind(stateMachine);
    stateMachine.outgoing = async (from) => {
      const outgoing = await real(from);
      const watched: OutgoingSnapshot = {
        ...outgoing,
        async *chunksFrom(first) {
          const attempt = { from: first, chunks: [] as number[] };
          attempts.push(attempt);
          let chunk = first;
          for await (const bytes of outgoing.chunksFrom(first)) {
            traps.get(`${attempts.length} ${chunk}`)?.();
            attempt.chunks.push(chunk++);
            yield bytes;
          }
        },
      };
      return watched;
    };
  }
  return { attempts, at: (attempt, chunk, run) => traps.set(`${attempt} ${chunk}`, run) };
}

/** Disconnects a receiver at the third chunk, while the leader continues to write. */
async function interruptTransfer(writes: number) {
  const { t, follower } = await lagging();
  const { leader } = t;
  const transfers = watchChunks(t.nodes);
  transfers.at(1, 3, () => t.isolate(follower));
  await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
  await t.until(() => transfers.attempts[0]?.chunks.includes(3) === true);
  for (let write = 0; write < writes; write++) await t.propose(leader, `m${write}`);
  return { t, follower, leader, transfers };
}

describe("an interrupted snapshot", () => {
  it("S2: resumes after the last received chunk when the connection returns", async () => {
    const { t, follower, transfers } = await interruptTransfer(1);
    t.network.healAll();
    await t.until(() => follower.stateMachine.get("m0") !== undefined);
    expect(transfers.attempts.length).toBeGreaterThan(1);
    expect(transfers.attempts[1]!.from).toBe(3);
    expect(follower.stateMachine.get("k0")).toHaveLength(LIMITS.snapshotChunkBytes);
    expect(follower.fatal).toEqual([]);
  });

  it("S2: resumes after a restart of the receiver", async () => {
    const { t, follower } = await lagging();
    const transfers = watchChunks(t.nodes);
    let stopping: Promise<void> | undefined;
    transfers.at(1, 4, () => {
      stopping = follower.peer.close().then(() => follower.node.stop());
    });
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => stopping !== undefined);
    const stopped = watch(stopping!);
    await t.until(() => stopped.settled);
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => follower.stateMachine.get("k39") !== undefined);
    expect(transfers.attempts[1]!.from).toBe(4);
  });

  it.each([
    ["starts again if a new leader sends a snapshot of another index", 3, 0],
    ["resumes if a new leader sends a snapshot of the same index, which has the same content", 0, 3],
  ])("S2: %s", async (_what, writes, first) => {
    const { t, follower } = await lagging();
    const old = t.leader;
    const other = t.nodes.find((node) => node !== old && node !== follower)!;
    const transfers = watchChunks(t.nodes);
    transfers.at(1, 3, () => t.isolate(follower));
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => transfers.attempts[0]?.chunks.includes(3) === true);
    for (let write = 0; write < writes; write++) await t.propose(old, `m${write}`);
    await t.until(() => other.stateMachine.applied().index === old.stateMachine.applied().index);
    t.network.healAll();
    t.isolate(old);
    await t.until(() => other.role === "leader" && follower.stateMachine.restoredFrom().index > 0);
    expect(transfers.attempts[1]!.from).toBe(first);
    expect(follower.stateMachine.get("k39")).toBeDefined();
    t.network.healAll();
    await t.until(() => old.node.status().commitIndex === other.node.status().commitIndex);
    expect([...old.fatal, ...follower.fatal]).toEqual([]);
  });

  it("S6: retains the log after its index meanwhile", async () => {
    const { t, follower, transfers } = await interruptTransfer(40);
    t.network.healAll();
    await t.until(() => follower.stateMachine.get("m39") !== undefined);
    expect(transfers.attempts.map(({ from }) => from)).toEqual([0, 3]);
  });

  it("S6: is created again when the retained log exceeds its limit", { tags: "slow" }, async () => {
    const { t, follower, leader, transfers } = await interruptTransfer(100);
    expect(leader.log.lastIndex() - leader.log.firstIndex()).toBeLessThan(80);
    t.network.healAll();
    await t.until(() => follower.stateMachine.get("m99") !== undefined);
    expect(transfers.attempts.map(({ from }) => from)).toEqual([0, 0]);
  });

  it("a stop of the sender does not wait for the reply of the receiver", async () => {
    const { t, follower } = await lagging();
    const { leader } = t;
    const { stateMachine } = follower;
    const restore = stateMachine.restore.bind(stateMachine);
    let isReached = false;
    stateMachine.restore = async (...announced) => {
      const sink = await restore(...announced);
      sink.commit = () => {
        isReached = true;
        return new Promise<never>(() => {});
      };
      return sink;
    };
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => isReached);
    const stopped = watch(leader.node.stop());
    await settle();
    expect(stopped.settled).toBe(true);
  });
});

describe("a state machine that refuses a snapshot", () => {
  it("stops the node if it has stopped for good", async () => {
    const { t, follower } = await lagging();
    const stopped = new DisterError("DISTER_ERR_STOPPED", { what: "the store" });
    follower.stateMachine.restore = () => Promise.reject(stopped);
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => follower.fatal.length > 0);
    expect([follower.fatal, t.leader.fatal]).toEqual([[stopped], []]);
  });

  it("gets it again after any other error", async () => {
    const { t, follower } = await lagging();
    const { stateMachine } = follower;
    const restore = stateMachine.restore.bind(stateMachine);
    stateMachine.restore = () => {
      stateMachine.restore = restore;
      return Promise.reject(new Error("no space"));
    };
    await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
    await t.until(() => stateMachine.get("k39") !== undefined);
    expect(follower.fatal).toEqual([]);
  });
});

it("a prepared snapshot is deleted after it was sent", async () => {
  const { t, follower } = await lagging();
  const { leader } = t;
  const { stateMachine } = leader;
  let discarded = 0;
  const discard = stateMachine.discardOutgoing.bind(stateMachine);
  stateMachine.discardOutgoing = () => {
    discarded++;
    discard();
  };
  await follower.start([1, 2, 3], membersAt(1, 2, 3), SMALL);
  await t.until(() => follower.stateMachine.get("k39") !== undefined && discarded > 0);
});
