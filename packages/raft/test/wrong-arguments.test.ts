// Calls the Raft node of the internal entry with wrong values, as a caller in JavaScript can.
import { MemoryFileSystem, MemoryLogStore } from "@dister/testing";
import { type EdgeCall, faultsOfEdge, publicFunctions, until } from "@dister/testing/internal";
import { DisterError, NO_LOGGER, type Transport, type TransportReceiver } from "@dister/types";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import { expect, onTestFinished, test } from "vitest";
import type { StateFunctions } from "../src/index.ts";
import * as raft from "../src/internal.ts";

const ID = "00000000000000A1";
const OTHER = "00000000000000B2";
const ADDRESS = { host: "127.0.0.1", ports: { raft: 1, repl: 2 } };
const INITIAL_MEMBERS = { members: [{ id: ID, address: ADDRESS }] };
const ONE = Uint8Array.of(1);
const nothing = (): void => {};

/** A cluster of one node that counts its commands. Its disk survives restarts. */
class Counter {
  readonly log = new MemoryLogStore();
  readonly storage = { fileSystem: new MemoryFileSystem(), directory: "/state" };
  readonly fatal: unknown[] = [];
  count = 0;
  node!: raft.RaftNode<number>;
  receiver!: TransportReceiver;

  readonly functions: StateFunctions<number> = {
    appliedIndex: "in-memory",
    apply: () => ++this.count,
    snapshot: () => Buffer.from(String(this.count)),
    restore: (bytes) => {
      this.count = Number(Buffer.from(bytes));
    },
  };

  readonly transport: Transport = {
    bind: (receiver) => {
      this.receiver = receiver;
    },
    setPeer: nothing,
    removePeer: nothing,
    isUp: () => false,
    send: nothing,
    sendSnapshot: () => Promise.reject(new Error("no peers")),
    close: async () => {},
  };

  async start(options: Partial<raft.RaftNodeOptions<number>> = {}): Promise<this> {
    await this.node?.stop();
    this.count = 0;
    const stateMachine = await raft.openStateMachine(this.functions, this.storage);
    const { log, transport } = this;
    const onFatal = (error: unknown) => this.fatal.push(error);
    const node = await raft.RaftNode.start(
      { log, stateMachine, transport },
      { id: ID, bootstrapMembership: INITIAL_MEMBERS, onFatal, ...options },
    );
    this.node = node;
    onTestFinished(() => node.stop());
    await until(() => node.leader === ID, "the election");
    await node.readBarrier();
    return this;
  }
}

async function startCall(): Promise<EdgeCall> {
  const { functions, storage, log, transport } = new Counter();
  const stateMachine = await raft.openStateMachine(functions, storage);
  const member = { id: OTHER, name: "b", role: 0, voter: true, address: ADDRESS };
  const callbacks = {
    acceptsUnknown: () => true,
    checkCommand: nothing,
    onApplied: nothing,
    onStatus: nothing,
    onRestored: nothing,
    onFatal: nothing,
  };
  const tuning = { raft: raft.RAFT_DEFAULTS, compaction: raft.COMPACTION_DEFAULTS, scrub: raft.SCRUB_DEFAULTS };
  return {
    args: [
      { log, stateMachine, transport, clock, rng, logger: NO_LOGGER, defer: setImmediate },
      {
        id: ID,
        bootstrapMembership: { members: [member] },
        connectsToMembers: true,
        observer: raft.NO_OBSERVER,
        ...callbacks,
        ...tuning,
      },
    ],
    call: async (components, options) => (await raft.RaftNode.start(components, options)).stop(),
    // Raft never closes its transport.
    alsoRight: /transport\.close/,
  };
}

const NO_ARGUMENTS = undefined;
const PRIVATE = undefined;

const TABLE: Record<string, ((counter: Counter) => EdgeCall | Promise<EdgeCall>) | undefined> = {
  raftOptions: () => ({ args: [raft.RAFT_DEFAULTS], call: raft.raftOptions }),
  openStateMachine: ({ functions, storage }) => ({
    args: [functions, storage],
    call: raft.openStateMachine,
    alsoRight: /appliedIndex = [03] \(number\)/,
  }),
  "new RaftNode": PRIVATE,
  "RaftNode.start": startCall,
  "RaftNode#propose": ({ node }) => ({ args: [ONE], call: (payload) => node.propose(payload) }),
  "RaftNode#proposeAll": ({ node }) => ({
    args: [[ONE, ONE], (bytes: Uint8Array) => bytes],
    call: (payloads, prepare) => node.proposeAll(payloads, prepare),
  }),
  "RaftNode#changeMembership": ({ node }) => ({
    args: [{ members: [{ id: ID, name: "a", role: 0, voter: true, address: ADDRESS }], stateVersion: 1 }],
    call: (membership) => node.changeMembership(membership),
  }),
  // An index that is not applied yet is right, and waits.
  "RaftNode#whenApplied": ({ node }) => ({
    args: [1],
    call: (index) => Promise.race([node.whenApplied(index), node.propose(ONE)]),
  }),
  "RaftNode#transferLeadership": ({ node }) => ({
    args: [OTHER],
    // This cluster has no other voter, so the right call is refused too.
    call: (to) =>
      to === OTHER ? expect(() => node.transferLeadership(to)).toThrow("a voter") : node.transferLeadership(to),
  }),
  "RaftNode#status": NO_ARGUMENTS,
  "RaftNode#freshness": NO_ARGUMENTS,
  "RaftNode#readBarrier": NO_ARGUMENTS,
  "RaftNode#checkpoint": NO_ARGUMENTS,
  "RaftNode#stop": NO_ARGUMENTS,
};

test("the table has a row for every public function", () => {
  const { RaftNode, openStateMachine, raftOptions } = raft;
  expect(Object.keys(TABLE).sort()).toEqual(publicFunctions({ RaftNode, openStateMachine, raftOptions }));
});

test.each(Object.keys(TABLE).filter((name) => TABLE[name]))(
  "%s works or refuses a wrong value, and the node still works, also after a restart",
  async (name) => {
    const counter = await new Counter().start();
    expect(await faultsOfEdge(await TABLE[name]!(counter))).toEqual([]);
    const { result } = await counter.node.propose(ONE);
    await counter.start();
    expect((await counter.node.propose(ONE)).result).toBe(result! + 1);
    expect(counter.fatal).toEqual([]);
  },
);

const invalid = (field: string) =>
  expect.objectContaining({ code: "DISTER_ERR_INVALID", details: expect.objectContaining({ field }) });

test("a snapshot that is not bytes is refused, and the log keeps the state", async () => {
  const counter = await new Counter().start({ compaction: { keepEntries: 0 } });
  await counter.node.propose(ONE);
  counter.functions.snapshot = () => [counter.count] as never;
  await expect(counter.node.checkpoint()).rejects.toEqual(invalid("result of snapshot"));
  expect((await counter.start()).count).toBe(1);
});

test("a command that checkCommand refuses does not get into the leader's log", async () => {
  const checkCommand = (): void => {
    throw new Error("not a number");
  };
  const { node } = await new Counter().start({ checkCommand });
  const { lastIndex } = node.status();
  await expect(node.propose(ONE)).rejects.toEqual(invalid("payload"));
  expect(node.status().lastIndex).toBe(lastIndex);
});

test("proposeAll appends nothing if prepare fails unexpectedly, and skips a payload that prepare rejects", async () => {
  const { node } = await new Counter().start();
  const { lastIndex } = node.status();
  const failingWith = (error: Error) => (number: number) => {
    if (number === 2) throw error;
    return ONE;
  };
  await expect(node.proposeAll([1, 2], failingWith(new TypeError("a bug")))).rejects.toThrow("a bug");
  const rejection = new DisterError("DISTER_ERR_CONFLICT");
  expect(await node.proposeAll([1, 2], failingWith(rejection))).toEqual([lastIndex + 1, rejection]);
});

test("an asynchronous acceptsUnknown stops the node, and lets nobody in", async () => {
  const counter = await new Counter().start({ acceptsUnknown: (async () => false) as never });
  counter.receiver.message(OTHER, { type: "heartbeat", term: 9, commit: 0, leaderCommit: 0, round: 0 });
  expect(counter.fatal).toEqual([invalid("result of acceptsUnknown")]);
  expect(counter.node.status().term).toBe(1);
});

test("a state machine that returns no results stops the node with an error that says so", async () => {
  const { functions, storage, log, transport } = new Counter();
  const stateMachine = await raft.openStateMachine(functions, storage);
  stateMachine.apply = async () => [];
  const fatal = Promise.withResolvers<unknown>();
  const node = await raft.RaftNode.start(
    { log, stateMachine, transport },
    { id: ID, bootstrapMembership: INITIAL_MEMBERS, onFatal: fatal.resolve },
  );
  onTestFinished(() => node.stop());
  expect(await fatal.promise).toEqual(invalid("result of stateMachine.apply"));
});
