import { crc32 } from "node:zlib";
import { ManualClock, SeededRng } from "@dister/testing";
import { SteadyClock, until } from "@dister/testing/internal";
import {
  type ChunksFrom,
  LIMITS,
  NO_LOGGER,
  type NodeId,
  type RaftMessage,
  type TransportReceiver,
} from "@dister/types";
import { systemClock, systemRng } from "@dister/types/system";
import { afterEach, describe, expect, test } from "vitest";
import { A, B, infoOf, Lines, open } from "../../test/lab.ts";
import { decodeFailure, encodeCall } from "../codec/call-codec.ts";
import { encodeFrame, FRAME_KIND, type Frame } from "../codec/frame.ts";
import type { Purpose } from "../codec/preface.ts";
import { encodeRaftFrame } from "../codec/raft-codec.ts";
import { encodeSnapshotEnd, encodeSnapshotHeader } from "../codec/snapshot-codec.ts";
import type { Connection } from "../connection/connection.ts";
import { type DialTarget, dial } from "../connection/dial.ts";
import type { HandshakeSide } from "../connection/handshake.ts";
import { PeerServer } from "./peer-server.ts";
import type { TcpPeers } from "./tcp-peers.ts";

const C = "00000000000000CC";
const NONE = new Uint8Array(0);
const HEADER = { term: 1, position: { index: 5, term: 1 }, membership: { members: [] } };
const OFFER = { ...HEADER, content: { digest: "5a".repeat(32), chunkCount: 4, byteCount: 1_000 } };
const STAND: RaftMessage = { type: "stand", term: 1 };
const PROBE: RaftMessage = { type: "append", term: 1, prev: { index: 0, term: 0 }, entries: [], commit: 0 };

const cleanups: (() => unknown)[] = [];
const idOf = new WeakMap<TcpPeers, NodeId>();
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function started(...args: Parameters<typeof open>): Promise<TcpPeers> {
  const peers = (await open(...args)) as TcpPeers;
  cleanups.push(() => peers.close());
  idOf.set(peers, args[0]);
  return peers;
}

/** Reads until the peer closes the connection; only requests for chunks may arrive before. */
async function readToTheEnd(connection: Connection): Promise<void> {
  for (;;) {
    const frame = await connection.read().catch(() => undefined);
    if (frame === undefined) return;
    expect(frame.kind).toBe(FRAME_KIND.snapshotFrom);
  }
}

class Recorder implements TransportReceiver {
  readonly messages: string[] = [];
  readonly events: string[] = [];
  snapshotError: Error | undefined;
  refuse = false;
  first = 0;

  message(from: NodeId, message: RaftMessage): void {
    this.messages.push(`${from} ${message.type}`);
  }

  peerUp(peer: NodeId): void {
    this.events.push(`up ${peer}`);
  }

  peerProgress(): void {}

  peerDown(peer: NodeId): void {
    this.events.push(`down ${peer}`);
  }

  async snapshot(_from: NodeId, _offer: unknown, chunksFrom: ChunksFrom) {
    try {
      for await (const _chunk of chunksFrom(this.first)) {
        if (this.refuse) return { term: 9, ok: false, index: 0 };
      }
    } catch (error) {
      this.snapshotError = error as Error;
      throw error;
    }
    return { term: 1, ok: true, index: 5 };
  }
}

function sideOf(id: NodeId): HandshakeSide {
  const self = () => infoOf(id);
  return {
    clock: new SteadyClock(),
    rng: systemRng,
    logger: NO_LOGGER,
    group: "g",
    secrets: { server: [], client: [] },
    tls: undefined,
    self,
  };
}

/** Opens a connection in the name of a node, which performs only the handshake. */
async function connectAs(id: NodeId, peers: TcpPeers, purpose: Purpose): Promise<Connection> {
  const port = purpose === "raft" || purpose === "hello" ? peers.ports().raft : peers.ports().repl;
  const target: DialTarget = { host: "127.0.0.1", port, purpose, expected: idOf.get(peers)! };
  const { connection, done } = dial(target, sideOf(id));
  cleanups.push(() => connection.close("the test is over"));
  await done;
  return connection;
}

const addressOf = (peers: TcpPeers) => ({ host: "127.0.0.1", ports: { ...peers.ports(), api: 0 } });

describe("X1: invalid input closes only its own connection", () => {
  const bad: [string, Purpose, Uint8Array][] = [
    ["random text", "raft", Buffer.from("this is no frame at all")],
    ["a damaged frame", "raft", encodeRaftFrame(STAND).map((byte, at) => (at === 25 ? byte ^ 1 : byte))],
    [
      "an unknown message",
      "raft",
      encodeFrame({ kind: FRAME_KIND.raft }, Uint8Array.of(99, 0, 0, 0, 0, 0, 0, 0, 0, 0)),
    ],
    ["log entries on the raft port", "raft", encodeRaftFrame(PROBE)],
    ["a vote on the repl port", "repl", encodeRaftFrame(STAND)],
    ["a call on the raft port", "raft", encodeFrame({ kind: FRAME_KIND.call, correlation: 1 }, Uint8Array.of(1, 65))],
    ["a call without a method", "repl", encodeFrame({ kind: FRAME_KIND.call, correlation: 1 }, NONE)],
    ["a second hello", "repl", encodeFrame({ kind: FRAME_KIND.hello }, NONE)],
    ["a frame after a hello", "hello", encodeFrame({ kind: FRAME_KIND.ping }, NONE)],
  ];
  test.each(bad)("%s", async (_name, purpose, bytes) => {
    const recorder = new Recorder();
    const lines = new Lines();
    const peers = await started(A, {}, { logger: lines });
    peers.bind(recorder);
    const good = await connectAs(B, peers, "raft");
    const evil = await connectAs(C, peers, purpose);
    evil.listen(() => {});
    evil.send(bytes);
    await until(() => evil.closed !== undefined, "the invalid connection is closed");
    good.send(encodeRaftFrame(STAND));
    await until(() => recorder.messages.length > 0, "the valid connection still works");
    expect(recorder.messages).toEqual([`${B} stand`]);
    expect(good.closed).toBe(undefined);
    if (purpose !== "hello") expect(lines.lines.join()).toContain("closed after invalid input");
  });
});

test("a call that times out before the connection is open is not sent", async () => {
  let lateMs = 0;
  const steady = new SteadyClock();
  const clock = { ...systemClock, nowMs: () => steady.nowMs() + lateMs, setTimer: steady.setTimer.bind(steady) };
  const a = await started(A, {}, { clock });
  const b = await started(B);
  let calls = 0;
  b.serve("count", async () => {
    calls++;
    return NONE;
  });
  a.setPeer(B, addressOf(b));
  const late = a.call(B, "count", NONE, { timeoutMs: 1_000 });
  lateMs = 2_000;
  await expect(late).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE", details: { sent: false } });
  await a.call(B, "count", NONE, { timeoutMs: 60_000 });
  expect(calls).toBe(1);
});

test("X13: a peer cannot run more simultaneous calls than the limit", async () => {
  const peers = await started(A);
  let running = 0;
  peers.serve("never", () => {
    running++;
    return new Promise(() => {});
  });
  const caller = await connectAs(B, peers, "repl");
  const refusals: Frame[] = [];
  caller.listen((frame) => refusals.push(frame));
  for (let call = 1; call <= LIMITS.peerCallsMax + 1; call++) caller.send(encodeCall(call, "never", NONE));
  await until(() => refusals.length === 1, "one is refused");
  expect(decodeFailure(refusals[0]!.body).code).toBe("DISTER_ERR_BUSY");
  expect([refusals[0]!.correlation, running]).toEqual([LIMITS.peerCallsMax + 1, LIMITS.peerCallsMax]);
});

test("messages sent during the connection setup arrive", async () => {
  const recorder = new Recorder();
  const a = await started(A);
  const b = await started(B);
  b.bind(recorder);
  a.setPeer(B, addressOf(b));
  a.send(B, [STAND, PROBE]);
  await until(() => recorder.messages.length === 2, "both arrive");
  expect(new Set(recorder.messages)).toEqual(new Set([`${A} stand`, `${A} append`]));
});

describe("snapshots", () => {
  test("S2: a snapshot whose chunks do not match the checksum is refused", async () => {
    const recorder = new Recorder();
    const peers = await started(A);
    peers.bind(recorder);
    const sender = await connectAs(B, peers, "snapshot");
    const chunk = Uint8Array.of(1, 2, 3);
    sender.send(encodeFrame({ kind: FRAME_KIND.snapshotHeader }, encodeSnapshotHeader(OFFER)));
    sender.send(encodeFrame({ kind: FRAME_KIND.snapshotChunk }, chunk));
    const end = encodeSnapshotEnd({ bytes: 3, crc: crc32(chunk) ^ 1 });
    sender.send(encodeFrame({ kind: FRAME_KIND.snapshotEnd }, end));
    await readToTheEnd(sender);
    expect(recorder.snapshotError).toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
  });

  const wrong: [string, Uint8Array][] = [
    ["a chunk above the limit", encodeFrame({ kind: FRAME_KIND.snapshotChunk }, new Uint8Array(256 * 1024 + 1))],
    ["another kind of frame", encodeFrame({ kind: FRAME_KIND.ping }, NONE)],
    ["another header", encodeFrame({ kind: FRAME_KIND.snapshotHeader }, encodeSnapshotHeader(OFFER))],
  ];
  test.each(wrong)("X1: a snapshot transfer fails after %s", async (_name, bytes) => {
    const recorder = new Recorder();
    const peers = await started(A);
    peers.bind(recorder);
    const sender = await connectAs(B, peers, "snapshot");
    sender.send(encodeFrame({ kind: FRAME_KIND.snapshotHeader }, encodeSnapshotHeader(OFFER)));
    sender.send(bytes);
    await readToTheEnd(sender);
    expect(recorder.snapshotError).toMatchObject({ code: "DISTER_ERR_MESSAGE" });
  });

  test("a sender gets the refusal of a receiver while it still streams a snapshot", async () => {
    const recorder = new Recorder();
    recorder.refuse = true;
    const a = await started(A);
    const b = await started(B);
    b.bind(recorder);
    a.setPeer(B, addressOf(b));
    let ended = false;
    const endless = async function* () {
      try {
        for (;;) yield new Uint8Array(100_000);
      } finally {
        ended = true;
      }
    };
    expect(await a.sendSnapshot(B, OFFER, endless)).toEqual({ term: 9, ok: false, index: 0 });
    expect(ended).toBe(true);
  });

  test("a snapshot chunk above the limit is not sent", async () => {
    const recorder = new Recorder();
    const a = await started(A);
    const b = await started(B);
    b.bind(recorder);
    a.setPeer(B, addressOf(b));
    const once = async function* () {
      yield new Uint8Array(256 * 1024 + 1);
    };
    await expect(a.sendSnapshot(B, OFFER, once)).rejects.toThrow("invalid length of a chunk of chunksFrom: got 262145");
    await until(() => recorder.snapshotError !== undefined, "the receiver gets an error");
  });

  test("X1: a request for a chunk after the last one ends a snapshot transfer", async () => {
    const recorder = new Recorder();
    recorder.first = OFFER.content.chunkCount + 1;
    const a = await started(A);
    const b = await started(B);
    b.bind(recorder);
    a.setPeer(B, addressOf(b));
    let read = 0;
    const counted = async function* () {
      read++;
      yield new Uint8Array(10);
    };
    await expect(a.sendSnapshot(B, OFFER, counted)).rejects.toThrow(/chunk 5 of 4 was requested/);
    await until(() => recorder.snapshotError !== undefined, "the receiver gets an error");
    expect(read).toBe(0);
  });
});

describe("connections of a peer", () => {
  /** A simulated peer that accepts connections and replies to pings while `answering` is true. */
  async function fake(id: NodeId): Promise<{ port: number; connections: Connection[]; answering: boolean }> {
    const state = { port: 0, connections: [] as Connection[], answering: true };
    const server = await PeerServer.listen(sideOf(id), {
      name: "raft",
      host: "127.0.0.1",
      port: 0,
      purposes: ["raft", "repl"],
      connectionsMax: 10,
      queue: { add: (_socket, _address, begin) => void begin() },
      deadlines: { watch: () => () => {} },
      clients: { refusalOf: () => undefined },
      isPeer: () => false,
      accepted: (connection) => {
        state.connections.push(connection);
        connection.listen((frame) => {
          if (state.answering && frame.kind === FRAME_KIND.ping) {
            connection.send(encodeFrame({ kind: FRAME_KIND.pong }, NONE));
          }
        });
      },
    });
    cleanups.push(() => server.close());
    state.port = server.port;
    return state;
  }

  const fakeAddress = (port: number) => ({ host: "127.0.0.1", ports: { raft: port, repl: port, api: 0 } });

  test("a connection without replies to pings is closed and opened again", async () => {
    const clock = new ManualClock();
    const recorder = new Recorder();
    const peer = await fake(B);
    const a = await started(A, {}, { clock });
    a.bind(recorder);
    a.setPeer(B, fakeAddress(peer.port));
    await until(() => a.isUp(B), "connected");
    for (let second = 0; second < 20; second++) {
      clock.advance(1_000);
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    expect(recorder.events).toEqual([`up ${B}`]);
    peer.answering = false;
    await until(() => {
      clock.advance(1_000);
      return recorder.events.length === 2;
    }, "closed");
    await until(() => {
      clock.advance(10);
      return recorder.events.length === 3;
    }, "opened again");
    expect(recorder.events).toEqual([`up ${B}`, `down ${B}`, `up ${B}`]);
  });

  test("a silent repl connection is replaced when the raft connection is open again after an outage", async () => {
    const clock = new ManualClock();
    const recorder = new Recorder();
    const peer = await fake(B);
    const a = await started(A, {}, { clock });
    a.bind(recorder);
    a.setPeer(B, fakeAddress(peer.port));
    await until(() => peer.connections.length === 2, "raft and repl");
    await until(() => a.isUp(B), "connected");
    peer.answering = false;
    await until(() => {
      clock.advance(1_000);
      return recorder.events.length === 2;
    }, "closed");
    const brokenMs = clock.nowMs();
    await until(() => {
      // Less than one ping interval in total, so only the new raft connection can be the cause.
      if (clock.nowMs() < brokenMs + 900) clock.advance(5);
      return peer.connections.length === 4;
    }, "both are open again");
    expect(recorder.events).toEqual([`up ${B}`, `down ${B}`, `up ${B}`]);
  });

  test("a peer whose own connection closes is down until it replies on the other one", async () => {
    const recorder = new Recorder();
    const peer = await fake(B);
    const a = await started(A);
    a.bind(recorder);
    a.setPeer(B, fakeAddress(peer.port));
    const incoming = await connectAs(B, a, "raft");
    await until(() => a.isUp(B), "connected");
    incoming.send(encodeRaftFrame(STAND));
    await until(() => recorder.messages.length === 1, "the incoming connection is in use");
    incoming.close("the test closes it");
    await until(() => recorder.events.length === 3, "down, then up after a reply");
    expect(recorder.events).toEqual([`up ${B}`, `down ${B}`, `up ${B}`]);
    expect(peer.connections.length).toBe(2);
  });

  test("a newer connection of a peer replaces the older one without a down event", async () => {
    const recorder = new Recorder();
    const peer = await fake(B);
    const a = await started(A);
    a.bind(recorder);
    a.setPeer(B, fakeAddress(peer.port));
    await until(() => a.isUp(B), "connected");
    const older = await connectAs(B, a, "raft");
    older.listen(() => {});
    const newer = await connectAs(B, a, "raft");
    await until(() => older.closed !== undefined, "the older one is closed");
    newer.send(encodeRaftFrame(STAND));
    await until(() => recorder.messages.length === 1, "the newer one is in use");
    expect(recorder.events).toEqual([`up ${B}`]);
  });

  test("a node dials a peer that has just connected without waiting for the back-off", async () => {
    const clock = new ManualClock();
    const a = await started(A, {}, { clock, rng: new SeededRng(1) });
    a.bind(new Recorder());
    const b = await started(B);
    const address = addressOf(b);
    await b.close();
    a.setPeer(B, address);
    // Both links have failed and wait, and the manual clock does not advance.
    await until(() => clock.pending === 2, "both links wait");
    const again = await started(B, { ports: { raft: address.ports.raft, repl: address.ports.repl } });
    again.setPeer(A, addressOf(a));
    await until(() => a.isUp(B), "connected without an advance of the clock");
    expect(clock.nowMs()).toBe(0);
  });

  test("a node that is configured as its own peer is never dialed", async () => {
    const lines = new Lines();
    const a = await started(A, {}, { logger: lines });
    a.setPeer(A, addressOf(a));
    expect(a.isUp(A)).toBe(false);
    expect(lines.lines.join()).toContain("its own peer");
  });

  test("an invalid message is refused with all others of its call, and the next one arrives", async () => {
    const recorder = new Recorder();
    const a = await started(A);
    const b = await started(B);
    b.bind(recorder);
    a.setPeer(B, addressOf(b));
    await until(() => a.isUp(B), "connected");
    expect(() =>
      a.send(B, [
        { type: "stand", term: 77 },
        { type: "stand", term: -1 },
      ]),
    ).toThrow("invalid term");
    a.send(B, [STAND]);
    await until(() => recorder.messages.length > 0, "the valid message arrives");
    expect(recorder.messages).toHaveLength(1);
    expect(JSON.stringify(recorder.messages)).not.toContain("77");
  });

  test("closing a node rejects its open calls and all later ones", async () => {
    const a = await started(A);
    const b = await started(B);
    let called = false;
    b.serve("never", () => {
      called = true;
      return new Promise(() => {});
    });
    a.setPeer(B, addressOf(b));
    const open = a.call(B, "never", NONE, { timeoutMs: 60_000 });
    const ended = expect(open).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE", details: { sent: true } });
    await until(() => called, "the call is running");
    await a.close();
    await ended;
    await expect(a.call(B, "never", NONE, { timeoutMs: 60_000 })).rejects.toMatchObject({ details: { sent: false } });
    a.setPeer(B, addressOf(b));
    a.send(B, [STAND]);
    expect(a.isUp(B)).toBe(false);
    await a.close();
  });
});
