// Calls everything that the package exports with wrong values, as a caller in JavaScript can.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, Socket } from "node:net";
import { type EdgeCall, faultsOfEdge, publicFunctions, until } from "@dister/testing/internal";
import { NO_LOGGER, type RaftMessage, type TransportReceiver } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import { afterAll, beforeAll, expect, test } from "vitest";
import * as entry from "../src/index.ts";
import * as internal from "../src/internal.ts";
import { authority, nodePem } from "./certificates.ts";
import { A, B, C, infoOf, open, tlsOf } from "./lab.ts";

const wire = { ...entry, ...internal };

const host = "127.0.0.1";
const BYTES = Buffer.of(1, 2, 3);
const PEM = nodePem(authority());
const MSG = { head: 7, body: BYTES, info: infoOf(A) };
const POSITION = { index: 1, term: 1 };
const ENTRY = { index: 2, term: 1, r: 0, kind: 0, payload: BYTES } as const;
const APPEND: RaftMessage = { type: "append", term: 1, prev: POSITION, entries: [ENTRY], commit: 0 };
const VOTE: RaftMessage = { type: "vote", term: 1, pre: true, last: POSITION, transfer: false };
const MEMBER = {
  id: A,
  name: "a",
  role: 0,
  voter: true,
  address: { host, ports: { raft: 1, repl: 2, api: 3 } },
} as const;
const OFFER = {
  term: 1,
  position: POSITION,
  membership: membershipOf([MEMBER]),
  content: { digest: "0".repeat(64), chunkCount: 1, byteCount: 3 },
};
const REPLY = { term: 1, ok: false, index: 0 };
const END = { bytes: 3, crc: 4 };
const FRAME = wire.encodeFrame({ kind: wire.FRAME_KIND.msg }, wire.encodeMsg(MSG));
const nothing = (): void => {};
const RECEIVER: TransportReceiver = {
  message: nothing,
  peerUp: nothing,
  peerDown: nothing,
  peerProgress: nothing,
  snapshot: async () => REPLY,
};

let a: entry.TcpPeers;
let b: entry.TcpPeers;
/** Sends one message to everyone who connects, and discards what they send. */
const greeter = createServer((socket) => socket.on("error", nothing).resume().end(FRAME));
const greeterPort = (): number => (greeter.address() as AddressInfo).port;

async function openA(): Promise<void> {
  a = await open(A);
  a.setPeer(B, { host, ports: b.ports() });
  await until(() => a.isUp(B), "the connection");
}

beforeAll(async () => {
  await once(greeter.listen(0, host), "listening");
  b = await open(B);
  b.bind(RECEIVER);
  b.serve("echo", async (_from, body) => body);
  await openA();
});

afterAll(async () => {
  greeter.close();
  await Promise.all([a.close(), b.close()]);
});

/** Runs `call` on a new connection to the greeter, unless the socket is the argument that was replaced. */
async function withSocket(given: unknown, placeholder: Socket, call: (socket: Socket) => Promise<unknown>) {
  const socket = given === placeholder ? connect(greeterPort(), host) : undefined;
  await call(socket ?? (given as Socket)).finally(() => socket?.destroy());
}

async function* oneChunk(): AsyncGenerator<Uint8Array> {
  yield BYTES;
}

const NO_ARGUMENTS = undefined;
const PRIVATE = undefined;

const TABLE: Record<string, (() => EdgeCall) | undefined> = {
  tcpNetwork: () => ({ args: [{ host: "127.0.0.1", group: "g", insecure: false }], call: wire.tcpNetwork }),
  encodeFrame: () => ({
    args: [{ kind: 6, flags: 0, correlation: 1 }, BYTES],
    call: (head, body) => new wire.FrameDecoder().push(wire.encodeFrame(head, body)),
  }),
  "new FrameDecoder": () => ({ args: [{ bodyBytesMax: 9 }], call: (options) => new wire.FrameDecoder(options) }),
  "FrameDecoder#push": () => ({ args: [FRAME], call: (chunk) => new wire.FrameDecoder().push(chunk) }),
  "FrameDecoder#feed": () => ({ args: [FRAME], call: (chunk) => new wire.FrameDecoder().feed(chunk) }),
  "FrameDecoder#next": NO_ARGUMENTS,
  encodeMsg: () => ({ args: [MSG], call: (msg) => wire.decodeMsg(wire.encodeMsg(msg)) }),
  decodeMsg: () => ({ args: [wire.encodeMsg(MSG)], call: wire.decodeMsg }),
  encodeRaftMessage: () => ({ args: [APPEND], call: wire.encodeRaftMessage }),
  encodeRaftFrame: () => ({ args: [VOTE], call: wire.encodeRaftFrame }),
  decodeRaftMessage: () => ({ args: [wire.encodeRaftMessage(VOTE)], call: wire.decodeRaftMessage }),
  encodeSnapshotHeader: () => ({ args: [OFFER], call: wire.encodeSnapshotHeader }),
  decodeSnapshotHeader: () => ({ args: [wire.encodeSnapshotHeader(OFFER)], call: wire.decodeSnapshotHeader }),
  encodeSnapshotFrom: () => ({ args: [1], call: wire.encodeSnapshotFrom }),
  decodeSnapshotFrom: () => ({ args: [wire.encodeSnapshotFrom(1)], call: wire.decodeSnapshotFrom }),
  encodeSnapshotEnd: () => ({ args: [END], call: wire.encodeSnapshotEnd }),
  decodeSnapshotEnd: () => ({ args: [wire.encodeSnapshotEnd(END)], call: wire.decodeSnapshotEnd }),
  encodeSnapshotReply: () => ({ args: [REPLY], call: wire.encodeSnapshotReply }),
  decodeSnapshotReply: () => ({ args: [wire.encodeSnapshotReply(REPLY)], call: wire.decodeSnapshotReply }),
  send: () => ({
    args: [{ host, port: greeterPort() }, { head: 7, body: BYTES }, { compress: true }],
    call: (target: { host: unknown }, msg: never, options: never) => wire.send(onLoopback(target), msg, options),
  }),
  receive: () => {
    const placeholder = new Socket();
    return {
      args: [placeholder, { timeoutMs: 60_000, frameBytesMax: 999, clock }],
      call: (given, options) => withSocket(given, placeholder, (socket) => wire.receive(socket, options)),
    };
  },
  "new TlsCredentials": PRIVATE,
  "TlsCredentials.of": () => ({
    args: [PEM, { group: "g", wallMs: Date.now(), client: false }],
    call: (pem, use) => wire.TlsCredentials.of(pem, use),
  }),
  "new TcpPeers": PRIVATE,
  "TcpPeers.listen": () => {
    const guards = {
      secret: "one",
      clientSecret: "two",
      tls: tlsOf(PEM),
      insecure: false,
      connectionsMax: 9,
      clientsMax: 9,
    };
    const options = {
      host,
      ports: { raft: 0, repl: 0 },
      group: "g",
      self: { id: C, name: "c" },
      onInfo: nothing,
      ...guards,
    };
    return {
      args: [{ ...options, clock, rng, logger: NO_LOGGER }],
      call: async (wrong: { host: unknown }) => {
        const given = typeof wrong?.host === "string" ? onLoopback(wrong) : wrong;
        await (await wire.TcpPeers.listen(given as never)).close();
      },
      alsoRight: /ecret = (1,)?[0,]* \(object\)/,
    };
  },
  "TcpPeers#bind": () => ({ args: [RECEIVER], call: (receiver) => a.bind(receiver) }),
  "TcpPeers#setPeer": () => ({
    args: [C, { host, ports: b.ports() }],
    call: (id, address) => {
      a.setPeer(id, onLoopback(address));
      a.removePeer(C);
    },
  }),
  "TcpPeers#removePeer": () => ({ args: [C], call: (id) => a.removePeer(id) }),
  "TcpPeers#isUp": () => ({ args: [B], call: (id) => a.isUp(id) }),
  "TcpPeers#send": () => ({ args: [B, [VOTE]], call: (to, messages) => a.send(to, messages) }),
  "TcpPeers#sendSnapshot": () => ({
    args: [B, OFFER, oneChunk],
    call: (to, offer, chunks) => a.sendSnapshot(to, offer, chunks),
  }),
  "TcpPeers#serve": () => ({ args: ["m", async () => BYTES], call: (method, handler) => a.serve(method, handler) }),
  "TcpPeers#call": () => ({
    args: [B, "echo", BYTES, { timeoutMs: 60_000 }],
    call: (to, method, body, options) => a.call(to, method, body, options),
  }),
  "TcpPeers#hello": () => ({
    args: [{ host, raftPort: b.ports().raft }, { timeoutMs: 60_000 }],
    call: (address, options) => a.hello(onLoopback(address), options),
  }),
  "TcpPeers#ports": NO_ARGUMENTS,
  "TcpPeers#connections": NO_ARGUMENTS,
  "TcpPeers#blockedPorts": NO_ARGUMENTS,
  "TcpPeers#clientNodes": NO_ARGUMENTS,
  "TcpPeers#fullestAddress": NO_ARGUMENTS,
  "TcpPeers#refuseClients": () => ({ args: [() => false], call: (isRemoved) => a.refuseClients(isRemoved) }),
  "TcpPeers#close": NO_ARGUMENTS,
};

/** Puts back a host that was replaced by another name, so that the test looks up no name and stays on this machine. */
function onLoopback(address: { host: unknown }): never {
  return (typeof address?.host === "string" && address.host !== "" ? { ...address, host } : address) as never;
}

test("the table has a row for every public function", () => {
  expect(Object.keys(TABLE).sort()).toEqual(publicFunctions(wire));
});

test.each(Object.keys(TABLE).filter((name) => TABLE[name]))(
  "%s works or refuses a wrong value, and the peers still work, also after a restart",
  async (name) => {
    expect(await faultsOfEdge(TABLE[name]!())).toEqual([]);
    expect(await a.call(B, "echo", BYTES)).toEqual(BYTES);
    await a.close();
    await openA();
    expect(await a.call(B, "echo", BYTES)).toEqual(BYTES);
  },
);
