// What a server and its client nodes do so that thousands of them fit.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, Socket } from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { isLocalAddress, until } from "@dister/testing/internal";
import { LIMITS, ROLE } from "@dister/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { PeerLink } from "../src/peers/peer-link.ts";
import { SILENT_MS, SilentClients } from "../src/peers/silent-clients.ts";
import type { TcpPeers } from "../src/peers/tcp-peers.ts";
import { A, at, B, C, infoOf, open, refusal } from "./lab.ts";

const NONE = Buffer.alloc(0);
/** More stalled connections than a server has slots for handshakes. */
const FLOOD = 40;

const started: typeof open = async (...args) => {
  const peers = await open(...args);
  onTestFinished(() => peers.close());
  return peers;
};

const hasManyAddresses = process.platform === "linux" && (await isLocalAddress("127.0.1.1"));
const addressOf = (peers: TcpPeers, host = "127.0.0.1") => ({ host, ports: peers.ports() });

function client(id: string, components: Parameters<typeof open>[2] = {}): Promise<TcpPeers> {
  return started(id, { self: () => infoOf(id, { role: ROLE.client }) }, components);
}

async function connectedClient(id: string, server: TcpPeers, components = {}): Promise<TcpPeers> {
  const peers = await client(id, components);
  peers.setPeer(B, addressOf(server));
  await until(() => peers.isUp(B), "the client node is connected");
  return peers;
}

/** Opens connections that stall after one byte, and resolves when the server, whose clock stands still, has a timer for each and one for its slots. */
async function flood(server: TcpPeers, clock: ManualClock, from: (number: number) => string): Promise<Socket[]> {
  const before = clock.pending;
  const sockets = Array.from({ length: FLOOD }, (_, number) =>
    connect({ host: "127.0.0.1", port: server.ports().raft, localAddress: from(number) }).on("error", () => undefined),
  );
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
  });
  await Promise.all(sockets.map((socket) => once(socket, "connect")));
  for (const socket of sockets) socket.write(Uint8Array.of(0));
  await until(() => clock.pending > before + FLOOD, "all are accepted");
  return sockets;
}

test("a client node keeps one connection to a server, and pings only when an answer is late", async () => {
  const clock = new ManualClock();
  const server = await started(B);
  const answer = Promise.withResolvers<Uint8Array>();
  server.serve("slow", () => answer.promise);
  const peers = await connectedClient(C, server, { clock });
  const ping = vi.spyOn(PeerLink.prototype, "ping");
  onTestFinished(() => ping.mockRestore());
  clock.advance(60_000);
  expect([server.connections(), peers.isUp(B), ping.mock.calls.length]).toEqual([1, true, 0]);
  const call = peers.call(B, "slow", NONE, { timeoutMs: 60_000 });
  clock.advance(2_000);
  expect(ping).not.toHaveBeenCalled();
  clock.advance(1_000);
  expect(ping).toHaveBeenCalledOnce();
  // No reply can arrive while the clock is advanced.
  clock.advance(3_000);
  await expect(call).rejects.toThrow("no reply to pings");
  expect(peers.isUp(B)).toBe(false);
});

test("a client node beyond the limit is told so, and gets in when another has left", async () => {
  const server = await started(B, { clientsMax: 1 });
  const first = await connectedClient(A, server);
  const second = await client(C);
  const hello = () => refusal(second.hello(at(server.ports().raft)));
  expect(await hello()).toMatch(/^it has reached its limit of 1 client nodes\. Give the servers more memory/);
  expect([server.clientNodes(), first.isUp(B)]).toEqual([{ count: 1, max: 1 }, true]);
  await first.close();
  await until(() => server.clientNodes().count === 0, "the first has left");
  expect(await hello()).toBe("none");
});

/** A server that holds each heartbeat for a second, and a client node that does nothing by itself, because its clock stands still. */
async function heldHeartbeats(isClientRunning = false) {
  const clock = new ManualClock();
  const server = await started(B, { clientsMax: 1 }, { clock });
  server.serve("echo", (_from, body) => body);
  server.serve("heartbeat", async (_from, body) => {
    await turn();
    clock.advance(1_000);
    return body;
  });
  const peers = await connectedClient(A, server, { clock: isClientRunning ? clock : new ManualClock() });
  return { clock, server, call: (method: string) => peers.call(B, method, NONE) };
}

test("a machine whose heartbeats stop frees its place for another (S4)", async () => {
  const { clock, server, call } = await heldHeartbeats();
  await call("heartbeat");
  clock.advance(SILENT_MS - 1);
  expect(server.clientNodes().count).toBe(1);
  clock.advance(1);
  expect(server.clientNodes().count).toBe(0);
  await connectedClient(C, server);
});

test("a connection stays while it has heartbeats", async () => {
  const { clock, server, call } = await heldHeartbeats();
  for (let count = 0; count < 5; count++) {
    await call("heartbeat");
    clock.advance(SILENT_MS / 2);
  }
  expect(server.clientNodes().count).toBe(1);
});

test("a connection stays after a held call, because a client node that runs gives a sign of life", async () => {
  const { clock, server, call } = await heldHeartbeats(true);
  await call("heartbeat");
  const pinged = vi.spyOn(SilentClients.prototype, "heard");
  onTestFinished(() => pinged.mockRestore());
  clock.advance(2_000);
  await until(() => pinged.mock.calls.length > 0, "a ping");
  clock.advance(10 * SILENT_MS);
  expect(server.clientNodes().count).toBe(1);
});

test("a connection that a client node keeps in reserve stays, whether or not it is used now and then", async () => {
  const { clock, server, call } = await heldHeartbeats();
  clock.advance(10 * SILENT_MS);
  await call("echo");
  clock.advance(10 * SILENT_MS);
  expect(server.clientNodes().count).toBe(1);
});

// Connections to any address of loopback come from 127.0.0.1.
test.runIf(hasManyAddresses).each(["127.0.0.1", "127.0.0.2"])(
  "a flood delays neither a member that listens on %s nor a client node that is connected",
  async (host) => {
    const clock = new ManualClock();
    const server = await started(B, {}, { clock });
    server.serve("echo", (_from, body) => body);
    const present = await connectedClient(C, server);
    const member = await started(A, { host });
    server.setPeer(A, addressOf(member, host));
    await until(() => server.isUp(A) && server.connections() === 3, "the server is connected to the member");
    await member.hello(at(server.ports().raft));
    await server.hello({ host, raftPort: member.ports().raft });
    await flood(server, clock, (number) => `127.0.1.${number + 1}`);
    expect((await member.hello(at(server.ports().raft))).id).toBe(B);
    expect(await present.call(B, "echo", NONE)).toEqual(NONE);
  },
);

test.runIf(hasManyAddresses)("a client node waits for a busy server, and passes a flood from one address", async () => {
  const [serverClock, clientClock] = [new ManualClock(), new ManualClock()];
  const server = await started(B, {}, { clock: serverClock });
  await flood(server, serverClock, () => "127.0.1.1");
  const pending = serverClock.pending;
  const hello = (await client(C, { clock: clientClock })).hello(at(server.ports().raft));
  await until(() => serverClock.pending > pending, "the client node waits");
  // It takes a few turns until its first bytes have arrived.
  for (let count = 0; count < 10; count++) await turn();
  clientClock.advance(LIMITS.handshakeWaitMsMax);
  // The stalled connections give up their slots once. That leaves too few for all that came before the client node.
  serverClock.advance(250);
  expect((await hello).id).toBe(B);
});

test("a client node dials the next server only when the last has answered, or has kept it waiting for seconds", async () => {
  const clock = new ManualClock();
  const accepted: Socket[] = [];
  const stalled = createServer((socket) => void accepted.push(socket.resume())).listen(0, "127.0.0.1");
  onTestFinished(() => void stalled.close());
  await once(stalled, "listening");
  const { port } = stalled.address() as AddressInfo;
  const server = await started(B);
  const peers = await client(C, { clock });
  peers.setPeer(A, { host: "127.0.0.1", ports: { raft: port, repl: port } });
  peers.setPeer(B, addressOf(server));
  await until(() => (accepted[0]?.bytesRead ?? 0) > 0, "the first handshake has begun");
  await clock.pass(7_000, 1_000);
  // A connection that is made later has its handshake no sooner.
  await (await started(A)).hello(at(server.ports().raft));
  expect(server.clientNodes().count).toBe(0);
  await clock.pass(1_000, 1_000);
  await until(() => peers.isUp(B), "the second server is connected");
});

test("a client node that has connected leaves its owner time to do without the next server", async () => {
  const clock = new ManualClock();
  const [first, second] = [await started(A), await started(B)];
  const peers = await client(C, { clock });
  first.serve("echo", (_from, body) => body);
  const dials = vi.spyOn(Socket.prototype, "connect");
  onTestFinished(() => dials.mockRestore());
  peers.setPeer(A, addressOf(first));
  peers.setPeer(B, addressOf(second));
  await peers.call(A, "echo", NONE);
  expect(dials).toHaveBeenCalledOnce();
  clock.advance(500);
  await until(() => peers.isUp(B), "the second server is connected");
});
