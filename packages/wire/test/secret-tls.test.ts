// The TLS that nodes start if they have a secret and no certificates.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { until } from "@dister/testing/internal";
import { ROLE } from "@dister/types";
import { systemRng } from "@dister/types/system";
import type { TcpPeers, TcpPeersOptions } from "@dister/wire";
import { expect, onTestFinished, test } from "vitest";
import { encodeFrame, FRAME_KIND } from "../src/codec/frame.ts";
import { decodeMsg, encodeMsg } from "../src/codec/msg-codec.ts";
import { MSG_HEAD } from "../src/codec/msg-head.ts";
import { encodePreface, type ProofRole, Secret } from "../src/codec/preface.ts";
import { Connection } from "../src/connection/connection.ts";
import { connectWithKey, KeyAcceptor } from "../src/tls/shared-key-tls.ts";
import { authority, nodePem } from "./certificates.ts";
import { A, at, B, infoOf, Lines, open, refusal } from "./lab.ts";

const SECRET = "a long and random secret";
const VALUE = "the password of the database";
const NONE = new Uint8Array(0);
const asClient = { self: () => infoOf(A, { role: ROLE.client }) };

async function started(...args: Parameters<typeof open>): Promise<TcpPeers> {
  const peers = await open(...args);
  onTestFinished(() => peers.close());
  return peers;
}

function owned(socket: Socket): Socket {
  onTestFinished(() => void socket.destroy());
  return socket.on("error", () => {});
}

async function portOf(server: Server): Promise<number> {
  await once(server.on("connection", owned).listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

const dialed = (port: number): Socket => owned(connect(port, "127.0.0.1"));

/** Passes connections on to a port. `change` sees the bytes of both directions. */
function relay(port: number, change: (chunk: Buffer) => void): Promise<number> {
  const server = createServer((socket) => {
    const onward = dialed(port);
    socket.on("data", change).pipe(onward);
    onward.on("data", change).pipe(socket);
  });
  return portOf(server);
}

/** Connects A to B through a relay, and returns a function with which A calls B. B replies with what it gets. */
async function echoThrough(a: TcpPeers, b: TcpPeers, change: (chunk: Buffer) => void) {
  b.serve("read", async (_from, body) => body);
  const ports = { raft: await relay(b.ports().raft, change), repl: await relay(b.ports().repl, change) };
  a.setPeer(B, { host: "127.0.0.1", ports });
  await until(() => a.isUp(B));
  return async (text: string) =>
    Buffer.from(await a.call(B, "read", Buffer.from(text), { timeoutMs: 60_000 })).toString();
}

test.for<[string, Partial<TcpPeersOptions>, Partial<TcpPeersOptions>, boolean]>([
  ["no secret", {}, {}, true],
  ["a secret", { secret: SECRET }, { secret: SECRET }, false],
  ["a secret that is being rotated", { secret: ["old", "new"] }, { secret: ["new", "old"] }, false],
  ["a client secret", { clientSecret: "c", ...asClient }, { secret: SECRET, clientSecret: ["d", "c"] }, false],
])("a relay can read names and calls only without a secret: %s", async ([, dialer, listener, isReadable]) => {
  const chunks: Buffer[] = [];
  const echo = await echoThrough(await started(A, dialer), await started(B, listener), (chunk) => chunks.push(chunk));
  const large = VALUE.repeat(10_000);
  expect(await echo(large)).toBe(large);
  const traffic = Buffer.concat(chunks);
  expect(traffic.length).toBeGreaterThan(2 * large.length);
  for (const text of [VALUE, `node ${A}`, `node ${B}`]) expect(traffic.includes(text), text).toBe(isReadable);
});

test("a changed byte after the handshake closes the connection", async () => {
  const [a, b] = await Promise.all([started(A, { secret: SECRET }), started(B, { secret: SECRET })]);
  const echo = await echoThrough(a, b, (chunk) => {
    if (chunk.length > 2_000) chunk[1_000]! ^= 1;
  });
  expect(await echo(VALUE)).toBe(VALUE);
  await expect(echo(VALUE.repeat(100))).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
});

/** One side of a handshake in protocol version 5, as 0.6.0 speaks it. Returns the id in the hello of the other side. */
async function oldHandshake(
  socket: Socket,
  role: ProofRole,
  changeHello = (hello: Uint8Array) => hello,
): Promise<string> {
  const connection = new Connection(socket);
  const isDialer = role === "dialer";
  const other = isDialer ? "listener" : "dialer";
  const swap = async (kind: "preface" | "proof" | "hello", body: Uint8Array): Promise<Uint8Array> => {
    connection.send(encodeFrame({ kind: FRAME_KIND[kind] }, body));
    return (await connection.read()).body;
  };
  const nonce = systemRng.bytes(32);
  const own = encodePreface({ versionMin: 5, versionMax: 5, purpose: "hello", credential: "server", nonce });
  const theirs = await swap("preface", own);
  const [dialer, listener] = isDialer ? [own, theirs] : [theirs, own];
  const transcript = { dialer, listener, group: "g", channel: NONE };
  const secret = new Secret(SECRET);
  expect(secret.accepts(await swap("proof", secret.prove(role, transcript)), other, transcript)).toBe(true);
  const hello = encodeMsg({ head: isDialer ? MSG_HEAD.raftHi : MSG_HEAD.raftHi2, info: infoOf(A), body: NONE });
  const sealed = await swap("hello", changeHello(secret.seal(hello, role, transcript)));
  return decodeMsg(secret.unseal(sealed, other, transcript)!).info.id;
}

test("a node of protocol version 5 connects in both directions, without TLS", async () => {
  const b = await started(B, { secret: SECRET });
  expect(await oldHandshake(dialed(b.ports().raft), "dialer")).toBe(B);
  const { promise, resolve } = Promise.withResolvers<string>();
  const port = await portOf(createServer((socket) => resolve(oldHandshake(socket, "listener"))));
  expect((await b.hello(at(port))).id).toBe(A);
  expect(await promise).toBe(B);
});

test("X5: in protocol version 5, a changed hello is refused in both directions", async () => {
  const lines = new Lines();
  const b = await started(B, { secret: SECRET }, { logger: lines });
  const flip = (hello: Uint8Array) => hello.map((byte, position) => (position === 5 ? byte ^ 1 : byte));
  await expect(oldHandshake(dialed(b.ports().raft), "dialer", flip)).rejects.toThrow();
  await until(() => lines.lines.join().includes("hello is not authenticated"));
  const port = await portOf(createServer((socket) => void oldHandshake(socket, "listener", flip).catch(() => {})));
  expect(await refusal(b.hello(at(port)))).toContain("hello is not authenticated");
});

test("TLS starts only with the same key, and adds an ephemeral key exchange", async () => {
  const acceptor = new KeyAcceptor();
  const key = systemRng.bytes(32);
  const port = await portOf(createServer((socket) => void acceptor.accept(socket, key).catch(() => {})));
  const encrypted = await connectWithKey(dialed(port), key);
  expect(encrypted.getProtocol()).toBe("TLSv1.3");
  expect(encrypted.getEphemeralKeyInfo()).toMatchObject({ name: expect.stringContaining("25519") });
  await expect(connectWithKey(dialed(port), systemRng.bytes(32))).rejects.toThrow();
});

test("X5: a dialer refuses a listener that shows a certificate instead of using the key", async () => {
  const { cert, key } = nodePem(authority());
  const port = await portOf(createTlsServer({ cert, key }));
  await expect(connectWithKey(dialed(port), systemRng.bytes(32))).rejects.toThrow(/certificate/);
});
