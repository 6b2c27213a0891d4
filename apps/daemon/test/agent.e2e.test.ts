import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { api, DaemonCluster, itemsOf } from "./daemons.ts";

interface Health {
  readonly Node: { readonly Node: string; readonly Address: string };
  readonly Checks: readonly { readonly CheckID: string; readonly Status: string }[];
}

/** Servers without the Consul API, and two client nodes with it. */
async function start(servers: number) {
  const ports = await reservePorts(2);
  const cluster = await DaemonCluster.start(servers, ["--ChecksDampingMs=0"]);
  onTestFinished(() => cluster.close());
  const consulAt =
    (port: number) =>
    async (line: string, body?: unknown, token = "") => {
      const [method, path] = line.split(" ") as [string, string];
      const init = { method, headers: { "X-Consul-Token": token }, body: JSON.stringify(body) };
      const response = await fetch(`http://127.0.0.1:${port}/v1/${path}`, init);
      const text = await response.text();
      const json = response.headers.get("content-type") === "application/json" ? JSON.parse(text) : undefined;
      return { status: response.status, text, json, index: response.headers.get("x-consul-index") };
    };
  const addAgent = async (at: number, Agent: object = {}) => {
    const Name = `web${at + 1}`;
    const Ip = `127.0.2.${at + 1}`;
    const port = ports[at]!;
    const slot = await cluster.add({ Role: "client", Name, Ip, Consul: { port }, Agent });
    return { slot, call: consulAt(port) };
  };
  return { cluster, addAgent };
}

async function startProgram(): Promise<{ port: number; passwords: Set<unknown> }> {
  const passwords = new Set<unknown>();
  const server = createServer((request, response) => {
    passwords.add(request.headers["x-password"]);
    response.end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return { port: (server.address() as AddressInfo).port, passwords };
}

test("each machine has its own instances and sessions, which outlast a restart of its agent and end with its lease", async () => {
  const { cluster, addAgent } = await start(1);
  const one = await addAgent(0, { leaseMs: 120_000 });
  const two = await addAgent(1);
  const { port, passwords } = await startProgram();
  const Check = { HTTP: `http://localhost:${port}/`, Interval: "1s", Header: { "X-Password": ["open"] } };
  for (const { call } of [one, two]) await call("PUT agent/service/register", { Name: "web", Port: 80, Check });
  await one.call("PUT agent/service/register", { Name: "plain", Port: 81 });
  const own = [{ name: "own", instances: [{ host: "127.0.2.1", port: 82, checks: [] }] }];
  expect((await api(cluster.url(one.slot), "POST", "/api/v1/batch/set-services", own)).status).toBe(200);
  const passing = async (name: string): Promise<string[]> =>
    (await two.call(`GET health/service/${name}?passing`)).json.map(({ Node }: Health) => Node.Address).sort();
  await until(async () => (await passing("web")).length === 2);
  expect([await passing("web"), [...passwords]]).toEqual([["127.0.2.1", "127.0.2.2"], ["open"]]);
  expect(Object.keys((await two.call("GET agent/services")).json)).toEqual(["web"]);

  const session = async (fields: object) => (await one.call("PUT session/create", fields)).json.ID;
  const linked = await session({ LockDelay: "0s" });
  const unlinked = await session({ Checks: [] });
  expect((await one.call(`PUT kv/leader?acquire=${linked}`)).json).toBe(true);
  const { index } = await two.call("GET health/service/web");
  await cluster.kill(one.slot);
  cluster.run(one.slot);
  await cluster.ready([one.slot]);
  expect((await one.call("GET session/list")).json).toMatchObject([{ Node: "web1" }, { Node: "web1" }]);
  expect((await one.call("GET health/service/web")).index).toBe(index);

  // In place of two minutes without a renewal.
  await cluster.kill(one.slot);
  const leases = itemsOf<{ id: number; ttlMs: number }>(await api(cluster.url(0), "GET", "/api/v1/leases"));
  await api(cluster.url(0), "DELETE", `/api/v1/leases/${leases.find(({ ttlMs }) => ttlMs === 120_000)!.id}`);
  await until(async () => (await two.call("GET kv/leader")).json[0].Session === undefined);
  expect([await passing("web"), await passing("plain"), await passing("own")]).toEqual([["127.0.2.2"], [], []]);
  expect((await two.call("GET health/service/plain")).json[0].Checks).toMatchObject([
    { CheckID: "serfHealth", Status: "critical" },
  ]);
  expect((await two.call("GET session/list")).json).toMatchObject([{ ID: unlinked }]);

  // It returns with another address.
  cluster.slots[one.slot]!.config.Ip = "127.0.2.9";
  cluster.run(one.slot);
  await until(async () => (await passing("web")).length + (await passing("plain")).length === 3);
  expect((await api(cluster.url(0), "GET", "/api/v1/services/plain")).data).toMatchObject({
    instances: [{ host: "127.0.2.9" }],
  });

  // It is given the name of the other machine. It is refused until it has joined again, under the name of its own record.
  await cluster.kill(one.slot);
  cluster.slots[one.slot]!.config.Name = "web2";
  cluster.run(one.slot);
  await cluster.ready([one.slot]);
  await until(async () => (await one.call("GET agent/services")).status === 200);
  expect((await one.call("PUT agent/service/deregister/web")).status).toBe(200);
  const left: Health[] = (await two.call("GET health/service/web")).json;
  expect(left.map(({ Node }) => Node.Address)).toEqual(["127.0.2.2"]);
});

test("requests and waiting queries at an agent outlast each server, and its token only serves its lease", async () => {
  const { cluster, addAgent } = await start(3);
  const tokenOf = async (path: string, body?: object, secret?: string): Promise<string> => {
    const headers = secret === undefined ? {} : { authorization: `Bearer ${secret}` };
    return ((await api(cluster.url(0), "POST", path, body, headers)).data as { secret: string }).secret;
  };
  const root = await tokenOf("/api/v1/tokens/bootstrap");
  const token = await tokenOf("/api/v1/tokens", { name: "web1", rules: ["agent web1"] }, root);
  const { call } = await addAgent(0, { token });
  const other = await addAgent(1, { token });
  const service = { Name: "web", Port: 80 };
  expect((await call("PUT agent/service/register", service)).status).toBe(403);
  expect((await call(`PUT agent/service/register?token=${root}`, service)).status).toBe(200);
  expect(await other.call("PUT agent/service/register", service, root)).toMatchObject({
    status: 403,
    text: expect.stringContaining("needs an Agent.token with the rule 'agent web2'"),
  });
  expect((await other.call("PUT kv/a", 0, root)).json).toBe(true);

  for (const server of [0, 1, 2]) {
    const { index } = await call("GET kv/a", undefined, root);
    const waiting = call(`GET kv/a?index=${index}`, undefined, root);
    await cluster.kill(server);
    await cluster.leader();
    await until(async () => (await call("PUT kv/a", server + 1, root)).status === 200);
    expect((await waiting).status).toBe(200);
    cluster.run(server);
    await cluster.ready([server]);
  }
  expect((await call("GET health/service/web?passing", undefined, root)).json).toHaveLength(1);
});

// The leader checks no port at loopback. tools/release/test has a shutdown between machines.
test("a node that stops says so, and leaves its instances as they are, even if their checks depend on it", async () => {
  const { cluster, addAgent } = await start(1);
  const { slot } = await addAgent(0, { leaseMs: 3_600_000 });
  const url = `${cluster.url(slot)}/health/ready`;
  const checks = [{ type: "http", url, fall: 1, intervalMs: 100, timeoutMs: 60_000 }];
  await api(cluster.url(slot), "PUT", "/api/v1/services/web/instances/a", { host: "127.0.0.1", port: 1, checks });
  const read = async (path: string) => (await api(cluster.url(0), "GET", `/api/v1/${path}`)).data;
  const passing = { instances: [{ state: "passing" }] };
  await expect.poll(() => read("services/web")).toMatchObject(passing);

  expect(await cluster.slots[slot]!.daemon!.signal("SIGTERM")).toMatchObject({ code: 0 });
  await expect
    .poll(() => read("cluster/status"))
    .toMatchObject({ nodeProblems: expect.arrayContaining([expect.objectContaining({ type: "machineStopped" })]) });
  expect(await read("services/web")).toMatchObject(passing);
});
