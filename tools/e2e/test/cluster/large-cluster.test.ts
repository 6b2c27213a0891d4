// A real client node in a cluster that counts as large, and at a server that is full.
import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { createNode, type RunningNode } from "../../../../apps/daemon/src/index.ts";
import type { MemberNode } from "../../../../packages/server/src/index.ts";
import { SUBSCRIPTION_WAIT_MS } from "../../../../packages/server/src/peers/subscription-messages.ts";
import { plantFleet } from "../../../../packages/server/test/planted-fleet.ts";
import { TcpPeers } from "../../../../packages/wire/src/index.ts";

const Ports = { raft: 0, repl: 0, api: 0 };
const nodes: RunningNode[] = [];
let directory: string;
let root: string | undefined;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-large-"));
  root = undefined;
});
afterEach(async () => {
  for (const node of nodes.splice(0).reverse()) await node.stop();
  rmSync(directory, { recursive: true });
});

async function start(Name: string, options: Parameters<typeof createNode>[0] = {}): Promise<RunningNode> {
  nodes.push(await createNode({ Name, SavePath: join(directory, Name), Ports, ...options }));
  return nodes.at(-1)!;
}

const clientOf = (server: RunningNode) => ({ Role: "client" as const, Peers: [`127.0.0.1:${server.ports.raft}`] });

async function call<T>({ url }: RunningNode, route: string, body?: unknown, secret = root): Promise<T> {
  const [method, path] = route.split(" ") as [string, string];
  const headers = { "content-type": "application/json", ...(secret && { authorization: `Bearer ${secret}` }) };
  const response = await fetch(`${url}/api/v1${path}`, { method, headers, body: JSON.stringify(body) });
  return (await response.json()) as T;
}

function limitClientNodes(clientsMax: number): void {
  const listen = TcpPeers.listen.bind(TcpPeers);
  const limit = vi.spyOn(TcpPeers, "listen").mockImplementation((options) => listen({ ...options, clientsMax }));
  onTestFinished(() => limit.mockRestore());
}

async function largeCluster(): Promise<RunningNode> {
  const server = await start("server");
  await plantFleet(server.node as MemberNode, LIMITS.smallClusterMachinesMax + 1);
  for (const name of ["web", "Mixed", "db"])
    await call(server, `PUT /services/${name}/instances/a`, { host: "127.0.0.9", port: 80, checks: [] });
  return server;
}

it("DNS follows the names that it was asked for, holds up their drains, and answers them in an outage", async () => {
  const server = await largeCluster();
  const [port] = (await reservePorts(1)) as [number];
  const client = await start("client", { ...clientOf(server), Dns: { port } });
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  const ask = (name: string) => resolver.resolve4(`${name}.consul`).then(String, ({ code }: { code: string }) => code);
  const subscribersOf = async (name: string) =>
    (await call<{ subscribers: unknown[] }>(server, `GET /subscribers?service=${name}`)).subscribers.length;
  const asked = { "web.service": "127.0.0.9", "mixed.service": "127.0.0.9", "VM0003.node": "127.1.0.4" };
  await until(() => client.node.notReady === undefined, "a server");
  for (const [name, address] of Object.entries(asked)) await expect.poll(() => ask(name)).toBe(address);
  await expect.poll(() => ask("missing.service")).toBe("ENOTFOUND");
  await (server.node as MemberNode).write({ type: "machineSet", name: "a.test", address: "127.0.0.8", meta: {} });
  await expect.poll(() => ask("test.node")).toBe("ENODATA");
  await expect.poll(() => Promise.all(["web", "Mixed", "db"].map(subscribersOf))).toEqual([1, 1, 0]);

  const drain = (mode: string) =>
    call(server, "PUT /services/Mixed/instances/a/mode?waitMs=60000&minWaitMs=0", { mode });
  expect(await drain("draining")).toMatchObject({ propagation: { acknowledged: 2, pending: [] } });
  expect(await ask("mixed.service")).not.toBe("127.0.0.9");
  await drain("active");
  await expect.poll(() => ask("mixed.service")).toBe("127.0.0.9");

  await server.stop();
  await until(() => client.node.notReady !== undefined, "the outage");
  for (const [name, address] of Object.entries(asked)) expect(await ask(name)).toBe(address);
  expect(await ask("db.service")).toBe("ESERVFAIL");
});

it("the cache of a client node ends with its token, although its subscription would wait for minutes", {
  tags: "slow",
}, async () => {
  const server = await largeCluster();
  root = (await call<{ secret: string }>(server, "POST /tokens/bootstrap")).secret;
  const client = await start("client", clientOf(server));
  await until(() => client.node.notReady === undefined, "a server");
  const startMs = performance.now();
  const token = { name: "short", rules: ["service:read"], ttlMs: 5_000 };
  const { secret } = await call<{ secret: string }>(server, "POST /tokens", token);
  const read = () => call<{ code?: string }>(client, "GET /services/web", undefined, secret);
  await until(async () => (await read()).code === "DISTER_ERR_TOKEN", "the refusal");
  expect(performance.now() - startMs).toBeLessThan(SUBSCRIPTION_WAIT_MS);
});

it("a new machine is refused when the fleet fills a server, and a known machine can return", async () => {
  limitClientNodes(3);
  const server = await start("server");
  /** Returns the agent that checks an instance that is registered at a node. */
  const agentAt = async (node: RunningNode) => {
    await call(node, "PUT /services/web/instances/a", { host: "127.0.0.1", port: 80, checks: [] });
    return (await call<{ instances?: { agent?: string }[] }>(server, "GET /services/web")).instances?.[0]?.agent;
  };
  const known = await start("known", clientOf(server));
  await expect.poll(() => agentAt(known)).toBeDefined();
  await nodes.pop()!.stop();
  await call(server, "DELETE /services/web");
  await plantFleet(server.node as MemberNode, 3);

  const added = await start("added", clientOf(server));
  const problems = async () => JSON.stringify(await call(added, "GET /cluster/status"));
  await expect.poll(problems).toContain("the cluster has reached its limit of 3 machines");
  expect(await call(server, "GET /machines?name=added")).toMatchObject({ items: [] });
  const returned = await start("known", clientOf(server));
  await expect.poll(() => agentAt(returned)).toBeDefined();
});

it("a machine beyond the limit of its server is told so, and the server warns", async () => {
  limitClientNodes(1);
  const server = await start("server");
  const first = await start("first", clientOf(server));
  await until(() => first.node.notReady === undefined, "the first machine is served");
  const second = await start("second", clientOf(server));
  const reason = /refuses this node, because it has reached its limit of 1 client nodes\. Give the servers more memory/;
  await expect.poll(() => second.node.notReady).toMatch(reason);
  expect(await call(server, "GET /cluster/status")).toMatchObject({ nodeProblems: [{ type: "clientLimit" }] });
  expect(await (await fetch(`${server.url}/metrics`)).text()).toContain("\ndister_client_nodes_max 1\n");
  expect(first.node.notReady).toBeUndefined();
});
