import {
  type ChunksFrom,
  type ClusterId,
  isDisterError,
  LIMITS,
  type LogEntry,
  type NodeId,
  type PeerAddress,
  type RaftMessage,
  type SnapshotOffer,
  type SnapshotReply,
  type Transport,
  type TransportReceiver,
} from "@dister/types";
import { messagePort } from "@dister/types/internal";
import { checkNoSurplus } from "@dister/types/internal/arguments";
import { expect, expectEqual, openSuite, type Suite } from "./suite.ts";

/** A node in a test. */
export interface TransportNode {
  readonly id: NodeId;
  readonly address: PeerAddress;
  readonly transport: Transport;
  /** Stops the node. To its peers, this looks as if the node's process had ended. */
  stop(): Promise<void>;
}

/** Creates nodes that can connect to each other. */
export interface TransportLab {
  /** Starts a node, by default at any address, in the group "g", without a cluster. */
  start(id: NodeId, options?: { address?: PeerAddress; group?: string; cluster?: ClusterId }): Promise<TransportNode>;
  /** Waits until the condition holds; rejects with `what` after a reasonable time. */
  until(condition: () => boolean, what: string): Promise<void>;
}

const A = "00000000000000AA";
const B = "00000000000000BB";
const C = "00000000000000CC";
const D = "00000000000000DD";
const BIG = Number.MAX_SAFE_INTEGER;

const entry = (index: number, bytes: readonly number[], kind: LogEntry["kind"] = 0): LogEntry => ({
  index,
  term: 3,
  r: 9_999,
  kind,
  payload: Uint8Array.from(bytes),
});

const SMALL: readonly RaftMessage[] = [
  { type: "vote", term: 7, pre: true, last: { index: 5, term: 3 }, transfer: false },
  { type: "voteReply", term: 7, pre: false, granted: true, asked: 8 },
  { type: "heartbeat", term: LIMITS.termMax, commit: LIMITS.indexMax, leaderCommit: 0, round: BIG },
  { type: "heartbeatReply", term: 7, round: 1 },
  { type: "readIndex", term: 7, id: 4_294_967_296 },
  { type: "readIndexReply", term: 7, id: 12, index: -1 },
  { type: "readIndexReply", term: 7, id: 13, index: 0 },
  { type: "timeoutNow", term: 7 },
  { type: "compare", term: 0, round: 1 },
  {
    type: "compareReply",
    term: 0,
    round: 1,
    last: { index: 0, term: 0 },
    scoreCount: 2,
    score: 815,
    leaderAlive: true,
  },
  { type: "stand", term: 7 },
];

const BULK: readonly RaftMessage[] = [
  { type: "append", term: 7, prev: { index: 0, term: 0 }, entries: [], commit: 0 },
  {
    type: "append",
    term: 7,
    prev: { index: 8, term: 3 },
    entries: [entry(9, []), entry(10, [1, 2, 255]), entry(11, [0], 2), entry(12, [], 1)],
    commit: 9,
  },
  { type: "appendReply", term: 7, ok: false, index: 9, hint: { index: 4, term: 2 } },
  { type: "appendReply", term: 7, ok: true, index: 12, hint: { index: 0, term: 0 } },
];

const OFFER: SnapshotOffer = {
  term: 4,
  position: { index: 100, term: 3 },
  membership: {
    members: [
      {
        id: A,
        name: "a",
        role: 0,
        voter: true,
        address: { host: "h", ports: { raft: 1, repl: 2, api: 3 } },
      },
    ],
  },
  content: { digest: "5a".repeat(32), chunkCount: 40, byteCount: 780_000 },
};

/** A receiver that records its input. */
class RecordingReceiver implements TransportReceiver {
  readonly messages: { from: NodeId; message: RaftMessage }[] = [];
  readonly events: string[] = [];
  readonly chunks: Uint8Array[] = [];
  snapshotError: unknown;
  offers: { from: NodeId; offer: SnapshotOffer }[] = [];
  /**
   * The number of the first chunk that this test receiver requests of an offered snapshot. Null makes it reject the snapshot
   * unread.
   */
  first: number | null = 0;
  /**
   * After it has read a snapshot, this test receiver waits for this promise before it replies. A test replaces it to delay the
   * reply.
   */
  answer: Promise<void> = Promise.resolve();
  read = false;
  /** This test receiver waits for this promise before it reads a snapshot. A test replaces it to delay the reading. */
  gate: Promise<void> = Promise.resolve();

  message(from: NodeId, message: RaftMessage): void {
    this.messages.push({ from, message });
  }

  peerUp(peer: NodeId): void {
    this.events.push(`up ${peer}`);
  }

  peerProgress(): void {}

  peerDown(peer: NodeId): void {
    this.events.push(`down ${peer}`);
  }

  async snapshot(from: NodeId, offer: SnapshotOffer, chunksFrom: ChunksFrom): Promise<SnapshotReply> {
    this.offers.push({ from, offer });
    if (this.first === null) return { term: 9, ok: false, index: 0 };
    await this.gate;
    try {
      for await (const chunk of chunksFrom(this.first)) this.chunks.push(chunk.slice());
    } catch (error) {
      this.snapshotError = error;
      throw error;
    }
    this.read = true;
    await this.answer;
    return { term: offer.term, ok: true, index: offer.position.index };
  }

  types(): string[] {
    return this.messages.map(({ message }) => message.type);
  }
}

interface Pair {
  readonly a: TransportNode;
  readonly b: TransportNode;
  readonly atA: RecordingReceiver;
  readonly atB: RecordingReceiver;
}

function join(one: TransportNode, other: TransportNode): void {
  one.transport.setPeer(other.id, other.address);
  other.transport.setPeer(one.id, one.address);
}

async function pair(lab: TransportLab): Promise<Pair> {
  const a = await lab.start(A);
  const b = await lab.start(B);
  const atA = new RecordingReceiver();
  const atB = new RecordingReceiver();
  a.transport.bind(atA);
  b.transport.bind(atB);
  join(a, b);
  await lab.until(() => a.transport.isUp(B) && b.transport.isUp(A), "both are connected");
  return { a, b, atA, atB };
}

/** Plain data of a message, with payloads as lists of numbers, to compare any view of bytes. */
function plain(message: RaftMessage): unknown {
  if (message.type !== "append") return message;
  return { ...message, entries: message.entries.map((item) => ({ ...item, payload: [...item.payload] })) };
}

async function ended<T>(lab: TransportLab, promise: Promise<T>, what: string): Promise<{ value?: T; error?: unknown }> {
  let result: { value?: T; error?: unknown } | undefined;
  promise.then(
    (value) => {
      result = { value };
    },
    (error: unknown) => {
      result = { error };
    },
  );
  await lab.until(() => result !== undefined, what);
  return result!;
}

/** Tests for every {@link Transport}. */
export function transportConformance(suite: Suite<TransportLab>, ...surplus: undefined[]): void {
  checkNoSurplus(surplus);
  const check = openSuite("Transport", suite);
  messageChecks(check);
  connectionChecks(check);
  snapshotChecks(check);
}

type LabCheck = (name: string, run: (lab: TransportLab) => Promise<void>) => void;

function messageChecks(check: LabCheck): void {
  check("every kind of message arrives unchanged, in order per port, with the id of its sender", async (lab) => {
    const { a, atB } = await pair(lab);
    a.transport.send(B, [...SMALL, ...BULK]);
    await lab.until(() => atB.messages.length === SMALL.length + BULK.length, "all messages arrive");
    const got = atB.messages.map(({ message }) => message);
    for (const port of ["raft", "repl"]) {
      const at = (messages: readonly RaftMessage[]) => messages.filter((one) => messagePort(one) === port).map(plain);
      expectEqual(at(got), at([...SMALL, ...BULK]), `messages of the ${port} port`);
    }
    expect(
      atB.messages.every(({ from }) => from === A),
      "the sender's id",
    );
  });

  check("messages of one port keep their order across many sends", async (lab) => {
    const { a, atB } = await pair(lab);
    for (let round = 1; round <= 500; round++)
      a.transport.send(B, [{ type: "heartbeat", term: 1, commit: 0, leaderCommit: 0, round }]);
    await lab.until(() => atB.messages.length === 500, "all heartbeats arrive");
    const rounds = atB.messages.map(({ message }) => (message.type === "heartbeat" ? message.round : -1));
    expect(
      rounds.every((round, at) => round === at + 1),
      "in order",
    );
  });

  check("send delivers nothing synchronously", async (lab) => {
    const { a, atB } = await pair(lab);
    a.transport.send(B, SMALL);
    expectEqual(atB.messages.length, 0, "messages delivered inside send");
    await lab.until(() => atB.messages.length === SMALL.length, "all messages arrive later");
  });

  check("send to an unknown, stopped, or removed peer has no effect and does not throw", async (lab) => {
    const { a, b, atA, atB } = await pair(lab);
    a.transport.send(C, SMALL);
    a.transport.removePeer(B);
    a.transport.send(B, SMALL);
    a.transport.setPeer(B, b.address);
    await lab.until(() => a.transport.isUp(B), "up again");
    a.transport.send(B, [{ type: "stand", term: 1 }]);
    await lab.until(() => atB.messages.length > 0, "a message arrives");
    expectEqual(atB.types(), ["stand"], "messages sent to the current peer");
    await b.stop();
    await lab.until(() => !a.transport.isUp(B), "the disconnect is detected");
    a.transport.send(B, SMALL);
    expectEqual(atA.messages.length, 0, "answers");
  });
}

function connectionChecks(check: LabCheck): void {
  check("peerUp is called once on each side, and never inside bind for an existing connection", async (lab) => {
    const a = await lab.start(A);
    const b = await lab.start(B);
    const atA = new RecordingReceiver();
    const atB = new RecordingReceiver();
    join(a, b);
    await lab.until(() => a.transport.isUp(B) && b.transport.isUp(A), "both connected");
    a.transport.bind(atA);
    b.transport.bind(atB);
    expectEqual([atA.events, atB.events], [[], []], "events inside bind");
    await lab.until(() => atA.events.length > 0 && atB.events.length > 0, "peerUp on both sides");
    expectEqual([atA.events, atB.events], [[`up ${B}`], [`up ${A}`]], "events");
  });

  check(
    "peerDown is called at once when a peer stops, and the transport reconnects to the same address",
    async (lab) => {
      const { a, b, atA } = await pair(lab);
      await b.stop();
      await lab.until(() => atA.events.includes(`down ${B}`), "peerDown");
      expect(!a.transport.isUp(B), "the peer is down");
      const again = await lab.start(B, { address: b.address });
      const atAgain = new RecordingReceiver();
      again.transport.bind(atAgain);
      await lab.until(() => a.transport.isUp(B), "connected again");
      a.transport.send(B, [{ type: "stand", term: 2 }]);
      await lab.until(() => atAgain.messages.length === 1, "messages arrive again");
      expectEqual(atA.events, [`up ${B}`, `down ${B}`, `up ${B}`], "events");
    },
  );

  check("a peer is reached at its new address after a move", async (lab) => {
    const { a, b } = await pair(lab);
    await b.stop();
    await lab.until(() => !a.transport.isUp(B), "the disconnect is detected");
    const moved = await lab.start(B);
    const receivers = new RecordingReceiver();
    moved.transport.bind(receivers);
    a.transport.setPeer(B, moved.address);
    await lab.until(() => a.transport.isUp(B), "connected at the new address");
    a.transport.send(B, [{ type: "stand", term: 2 }]);
    await lab.until(() => receivers.messages.length === 1, "a message arrives");
  });

  check("removePeer does not call peerDown", async (lab) => {
    const { a, atA } = await pair(lab);
    a.transport.removePeer(B);
    expect(!a.transport.isUp(B), "not up");
    const c = await lab.start(C);
    c.transport.bind(new RecordingReceiver());
    join(a, c);
    await lab.until(() => a.transport.isUp(C), "another peer connects");
    expectEqual(atA.events, [`up ${B}`, `up ${C}`], "events");
  });

  check("X5, M9: nodes of another group, of another cluster, or with another id never connect", async (lab) => {
    const a = await lab.start(A, { cluster: "0000000000000001" });
    const b = await lab.start(B);
    const group = await lab.start(C, { group: "other" });
    const cluster = await lab.start(D, { cluster: "0000000000000002" });
    const nodes = [a, b, group, cluster];
    const receivers = nodes.map(({ transport }) => {
      const taken = new RecordingReceiver();
      transport.bind(taken);
      return taken;
    });
    join(a, group);
    join(a, cluster);
    a.transport.setPeer("00000000000000EE", b.address);
    join(a, b);
    await lab.until(() => a.transport.isUp(B) && b.transport.isUp(A), "the right pair connects");
    for (const { transport } of [group, cluster]) transport.send(A, SMALL);
    for (const id of [B, C, D, "00000000000000EE"]) a.transport.send(id, [{ type: "stand", term: 1 }]);
    await lab.until(() => receivers[1]!.messages.length > 0, "the right peer gets its message");
    expectEqual(
      receivers.map(({ messages }) => messages.length),
      [0, 1, 0, 0],
      "messages per node",
    );
    expect(![C, D, "00000000000000EE"].some((id) => a.transport.isUp(id)), "no other peer is up");
    expectEqual(receivers[0]!.events, [`up ${B}`], "events");
  });
}

function snapshotChecks(check: LabCheck): void {
  check("S2: a snapshot arrives complete and in order, and the reply is returned", async (lab) => {
    const { a, atB } = await pair(lab);
    const sent = Array.from({ length: 40 }, (_, at) => new Uint8Array(at * 1_000).fill(at));
    const { value } = await ended(lab, a.transport.sendSnapshot(B, OFFER, from(sent)), "the reply");
    expectEqual(value, { term: 4, ok: true, index: 100 }, "reply");
    expectEqual(atB.offers, [{ from: A, offer: OFFER }], "offer");
    expectEqual(total(atB.chunks), total(sent), "length and sum of the bytes");
  });

  check("S2: the sender sends only the requested chunks", async (lab) => {
    const { a, atB } = await pair(lab);
    const sent = Array.from({ length: 40 }, (_, at) => new Uint8Array(1_000).fill(at));
    for (const first of [39, 17, 40]) {
      atB.first = first;
      atB.chunks.length = 0;
      const { value } = await ended(lab, a.transport.sendSnapshot(B, OFFER, from(sent)), "the reply");
      expectEqual(value, { term: 4, ok: true, index: 100 }, "reply");
      expectEqual(
        atB.chunks.map(([byte]) => byte),
        sent.slice(first).map(([byte]) => byte),
        `chunks from ${first} on`,
      );
    }
  });

  check("S3: a rejected snapshot is answered without reading any of its chunks", async (lab) => {
    const { a, atB } = await pair(lab);
    atB.first = null;
    let read = 0;
    const counted: ChunksFrom = async function* () {
      for (;;) {
        read++;
        yield new Uint8Array(1_000);
      }
    };
    const { value } = await ended(lab, a.transport.sendSnapshot(B, OFFER, counted), "the reply");
    expectEqual(value, { term: 9, ok: false, index: 0 }, "reply");
    expectEqual(read, 0, "chunks read");
  });

  check("S2: a receiver that stops after the last chunk and before its reply causes an error", async (lab) => {
    const { a, b, atB } = await pair(lab);
    atB.answer = new Promise(() => {});
    const result = ended(lab, a.transport.sendSnapshot(B, OFFER, from([new Uint8Array(10)])), "the sender's error");
    await lab.until(() => atB.read, "all chunks are read");
    await b.stop();
    const { error } = await result;
    expect(isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE"), `error of the sender: ${String(error)}`);
  });

  check("S6: a heartbeat arrives while a snapshot is blocked", async (lab) => {
    const { a, atB } = await pair(lab);
    const { promise: gate, resolve: open } = Promise.withResolvers<void>();
    atB.gate = gate;
    const chunks = Array.from({ length: 24 }, () => new Uint8Array(256 * 1024));
    const snapshot = ended(lab, a.transport.sendSnapshot(B, OFFER, from(chunks)), "the reply");
    await lab.until(() => atB.offers.length === 1, "the snapshot begins");
    a.transport.send(B, [{ type: "heartbeat", term: 1, commit: 0, leaderCommit: 0, round: 1 }]);
    await lab.until(() => atB.messages.length === 1, "the heartbeat arrives");
    expectEqual(atB.chunks.length, 0, "chunks read");
    open();
    expectEqual((await snapshot).value, { term: 4, ok: true, index: 100 }, "reply");
  });

  check("S2: a broken stream causes an error on both sides, never a short snapshot", async (lab) => {
    const { a, b, atB } = await pair(lab);
    const broken = ended(lab, a.transport.sendSnapshot(B, OFFER, endless), "the sender's error");
    await lab.until(() => atB.chunks.length > 3, "the stream runs");
    await b.stop();
    const { error } = await broken;
    expect(isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE"), `error of the sender: ${String(error)}`);
    await lab.until(() => atB.snapshotError !== undefined, "the receiver's error");
  });

  check("S2: a failing source causes an error on both sides", async (lab) => {
    const { a, atB } = await pair(lab);
    const result = ended(lab, a.transport.sendSnapshot(B, OFFER, failing), "the sender's error");
    expect((await result).error !== undefined, "the sender gets an error");
    await lab.until(() => atB.snapshotError !== undefined, "the receiver gets an error");
  });

  check("a snapshot to a missing peer is rejected", async (lab) => {
    const { a } = await pair(lab);
    const { error } = await ended(lab, a.transport.sendSnapshot(C, OFFER, from([])), "the error");
    expect(isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE"), `error: ${String(error)}`);
  });
}

function from(chunks: readonly Uint8Array[]): ChunksFrom {
  return async function* (first) {
    yield* chunks.slice(first);
  };
}

async function* endless(): AsyncGenerator<Uint8Array> {
  for (;;) yield new Uint8Array(64 * 1024);
}

async function* failing(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(10);
  throw new Error("the source failed");
}

function total(chunks: readonly Uint8Array[]): { bytes: number; sum: number } {
  let bytes = 0;
  let sum = 0;
  for (const chunk of chunks) {
    bytes += chunk.length;
    for (const byte of chunk) sum = (sum * 31 + byte) % 1_000_003;
  }
  return { bytes, sum };
}
