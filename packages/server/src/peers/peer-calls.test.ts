import type { MemoryPeer } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { type ErrorCode, isDisterError, type NodeInfo, type PeerRpc, ROLE, type Role } from "@dister/types";
import { afterEach, beforeEach, expect, it } from "vitest";
import { MemoryCluster, request, type TestNode } from "../../test/memory-cluster.ts";
import { encodeForwarded } from "../transport/forwarded.ts";
import { PEER_CALLS, type PeerCall } from "./peer-calls.ts";

let cluster: MemoryCluster;
beforeEach(() => {
  cluster = new MemoryCluster();
});
afterEach(() => cluster.close());

/** A node of the group that is not a member and can send any call. */
async function stranger(role: Role, server: TestNode): Promise<MemoryPeer> {
  const own: NodeInfo = { ...server.node.components.self.info(), id: `00000000000000F${role}`, name: "stranger", role };
  const info = { ...own, ports: { raft: 30_000 + role, repl: 30_100 + role, api: 0 } };
  const peer = cluster.network.join(() => info);
  peer.setPeer(server.id, { host: "127.0.0.1", ports: server.node.components.self.info().ports });
  await until(() => peer.isUp(server.id), "the connection");
  return peer;
}

const METHODS = Object.keys(PEER_CALLS) as PeerCall[];
const argumentOf: Partial<Record<PeerCall, unknown>> = {
  "client.heartbeat": { waits: false },
};

const jsonOf = (method: PeerCall): Uint8Array => Buffer.from(JSON.stringify(argumentOf[method] ?? null));

/** Result of a call: the reply as text or the error code. */
async function outcomeOf(peer: PeerRpc, to: TestNode, method: PeerCall, body = jsonOf(method)): Promise<string> {
  try {
    return new TextDecoder().decode(await peer.call(to.id, method, body, { timeoutMs: 3_000 }));
  } catch (error) {
    if (!isDisterError(error)) throw error;
    return error.code;
  }
}

const FORBIDDEN: ErrorCode = "DISTER_ERR_PEER_FORBIDDEN";

it("A1: each call between nodes is restricted to its allowed callers", async () => {
  const [server] = await cluster.bootstrap(3);
  const client = await stranger(ROLE.client, server!);
  const other = await stranger(ROLE.server, server!);
  for (const method of METHODS) {
    const { from } = PEER_CALLS[method];
    const refused = [await outcomeOf(client, server!, method), await outcomeOf(other, server!, method)].map(
      (outcome) => outcome === FORBIDDEN,
    );
    expect([method, ...refused]).toEqual([method, from !== "node", from === "member"]);
  }
  const members = server!.node.status!.membership.members.map(({ name }) => name);
  expect(members).toEqual(["node1", "node2", "node3"]);
});

it("each call between nodes rejects malformed requests of an allowed caller", async () => {
  const [server, member] = await cluster.bootstrap(3);
  const { rpc } = member!.node.components;
  const wrongTypes = ["-7", '"text"', "{}", "[{}]", '{"name":7,"to":7,"after":[],"lowest":7,"votes":[7]}'];
  for (const method of METHODS) {
    const isJson = PEER_CALLS[method].request !== "bytes" || method === "client.subscribe";
    for (const body of ["{", "\xff", ...wrongTypes]) {
      const code = isJson && wrongTypes.includes(body) ? "DISTER_ERR_INVALID" : "DISTER_ERR_MESSAGE";
      const outcome = await outcomeOf(rpc, server!, method, Buffer.from(body, "latin1"));
      expect([method, body, outcome]).toEqual([method, body, code]);
    }
  }
});

it("B15: replies to client nodes never include passwords of checks", async () => {
  const [server] = await cluster.bootstrap(1);
  const checks = [{ type: "mysql", user: "u", pass: "hunter2", database: "d", intervalMs: 100 }];
  const node = { id: "db1", host: "127.0.0.1", port: 9, checks };
  await request(server!, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "db", instances: [node] }]);
  await request(server!, "DELETE", "/api/v1/services/db");
  await request(server!, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "db", instances: [node] }]);
  const client = await stranger(ROLE.client, server!);
  const answers = await Promise.all(METHODS.map((method) => outcomeOf(client, server!, method)));
  for (const [operation, query] of [
    ["service.list", {}],
    ["service.get", { name: "db" }],
    ["check.list", { name: "db" }],
    ["watch.state", { service: "*", records: "1" }],
    ["watch.changes", { service: "db", records: "1", previous: "1", from: "0", waitMs: "0" }],
    ["cluster.status", {}],
    ["cluster.snapshot", {}],
  ] as const) {
    const head = { id: 1, operation, query, minLogId: 0 };
    const request = encodeForwarded(head, new Uint8Array(0));
    answers.push(await outcomeOf(client, server!, "client.request", request));
  }
  expect(answers.at(-1)).toContain("a client node cannot create a backup");
  const open = { name: "n", subscriber: "s", held: [], items: [] };
  const subscription = { id: 1, logId: 0, open, ask: { remove: [], add: ["all"], minLogId: 0 } };
  answers.push(await outcomeOf(client, server!, "client.subscribe", Buffer.from(JSON.stringify(subscription))));
  expect(answers.at(-1)).toContain('"db1"');
  expect(answers.join("\n")).toContain('"db1"');
  expect(answers.join("\n")).not.toContain("hunter2");
});
