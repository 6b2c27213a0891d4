import { until } from "@dister/testing/internal";
import { ROLE } from "@dister/types";
import { groupUri } from "@dister/types/internal";
import { afterEach, describe, expect, test } from "vitest";
import type { TcpPeers, TcpPeersOptions } from "../src/index.ts";
import { authority, nodePem } from "./certificates.ts";
import { A, at, B, infoOf, Lines, open, refusal, tlsOf } from "./lab.ts";

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** A node that records what it receives. */
interface Node {
  readonly peers: TcpPeers;
  readonly received: string[];
  readonly lines: string[];
}

async function node(id: string, options: Partial<TcpPeersOptions>): Promise<Node> {
  const logger = new Lines();
  const peers = await open(id, options, { logger });
  cleanups.push(() => peers.close());
  const received: string[] = [];
  peers.bind({
    message: (_from, { type }) => received.push(type),
    peerUp: () => {},
    peerDown: () => {},
    peerProgress: () => {},
    snapshot: () => {
      received.push("snapshot");
      return Promise.resolve({ term: 1, ok: false, index: 0 });
    },
  });
  peers.serve("call", async ({ role }) => Uint8Array.of(role));
  return { peers, received, lines: logger.lines };
}

const ca = authority();
const clientTls = () => tlsOf(nodePem(ca, { names: [[6, groupUri("g", "client")]] }), { client: true });
const asClient = { self: () => infoOf(A, { role: ROLE.client }) };

const kinds: [string, { server: Partial<TcpPeersOptions>; client: () => Partial<TcpPeersOptions> }][] = [
  ["secret", { server: { secret: "s", clientSecret: "c" }, client: () => ({ clientSecret: "c" }) }],
  ["certificate", { server: { tls: tlsOf(nodePem(ca)) }, client: () => ({ tls: clientTls() }) }],
];
test("a removed client node gets the answers of its running calls, and nothing else", async () => {
  const server = await node(B, { tls: tlsOf(nodePem(ca)) });
  const { peers } = await node(A, { tls: clientTls(), ...asClient });
  const call = (method: string) => peers.call(B, method, new Uint8Array(0), { timeoutMs: 60_000 });
  const started = Promise.withResolvers<AbortSignal>();
  const written = Promise.withResolvers<Uint8Array>();
  server.peers.serve("write", (_from, _body, closed) => {
    started.resolve(closed);
    return written.promise;
  });
  peers.setPeer(B, { host: "127.0.0.1", ports: server.peers.ports() });
  const writing = call("write");
  const closed = await started.promise;

  server.peers.refuseClients(() => false);
  expect(closed.aborted).toBe(false);
  server.peers.refuseClients((subject) => subject.startsWith("CN="));
  expect(closed.aborted).toBe(true);
  await expect(call("call")).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE", details: { sent: false } });
  written.resolve(Uint8Array.of(7));
  expect(await writing).toEqual(Buffer.of(7));
  await until(() => server.peers.clientNodes().count === 0, "the connection is closed");
  await expect(peers.hello(at(server.peers.ports().raft))).rejects.toMatchObject({ details: { refusal: "removed" } });
});

describe.each(kinds)("X5: a client node with its own kind of %s", (_name, { server, client }) => {
  const connected = async (own: Partial<TcpPeersOptions>): Promise<{ one: Node; other: Node }> => {
    const other = await node(B, server);
    const one = await node(A, { ...client(), ...own });
    one.peers.setPeer(B, { host: "127.0.0.1", ports: { ...other.peers.ports(), api: 0 } });
    return { one, other };
  };

  test("can make calls, and the handler gets its role", async () => {
    const { one } = await connected(asClient);
    expect(await one.peers.call(B, "call", new Uint8Array(0), { timeoutMs: 4_000 })).toEqual(Buffer.of(ROLE.client));
  });

  test("is refused with any other role", async () => {
    for (const role of [ROLE.server, ROLE.monitor]) {
      const { one, other } = await connected({ self: () => infoOf(A, { role }) });
      expect(await refusal(one.peers.hello(at(other.peers.ports().raft)))).toContain("closed the connection");
      await until(() => other.lines.join().includes("credentials of a client node"), "the reason is logged");
      await one.peers.close();
    }
  });

  test("cannot send Raft messages or snapshots", async () => {
    const { one, other } = await connected(asClient);
    await until(() => one.peers.isUp(B), "connected");
    one.peers.send(B, [{ type: "append", term: 2 ** 52, prev: { index: 0, term: 0 }, entries: [], commit: 0 }]);
    await until(() => other.lines.join().includes("a client node cannot send Raft messages"), "the reason is logged");
    const offer = {
      term: 9,
      position: { index: 9, term: 9 },
      membership: { members: [] },
      content: { digest: "0".repeat(64), chunkCount: 1, byteCount: 1 },
    };
    const chunks = async function* () {
      yield Uint8Array.of(1);
    };
    await expect(one.peers.sendSnapshot(B, offer, chunks)).rejects.toMatchObject({
      code: "DISTER_ERR_PEER_UNREACHABLE",
    });
    expect(other.received).toEqual([]);
  });
});

test("X5: a client certificate is refused as the certificate of a server", async () => {
  const impostor = await node(B, { tls: clientTls() });
  const one = await node(A, { tls: tlsOf(nodePem(ca)) });
  expect(await refusal(one.peers.hello(at(impostor.peers.ports().raft)))).toContain("is for a client node");
});

test("X5: without a ClientSecret on the server, servers and client nodes refuse each other", async () => {
  const server = await node(B, { secret: "s" });
  const client = await node(A, { clientSecret: "c", ...asClient });
  expect(await refusal(client.peers.hello(at(server.peers.ports().raft)))).toContain("closed the connection");
  expect(await refusal(server.peers.hello(at(client.peers.ports().raft)))).toContain("closed the connection");
  expect(server.lines.join()).toContain("it has a ClientSecret and this node has none");
});
