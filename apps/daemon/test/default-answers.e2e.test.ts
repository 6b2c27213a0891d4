// What callers get from a real node with the default settings, through each interface.

import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@dister/client";
import { reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";

const files = mkdtempSync(join(tmpdir(), "dister-answers-"));
const resolver = new Resolver();
let cluster: DaemonCluster;
let consulUrl: string;

beforeAll(async () => {
  const [consulPort, dnsPort] = await reservePorts(2);
  consulUrl = `http://127.0.0.1:${consulPort}/v1`;
  resolver.setServers([`127.0.0.1:${dnsPort}`]);
  const own = { name: "web", instances: [{ host: "127.0.0.1", port: 3, checks: [], start: "passing" }] };
  writeFileSync(join(files, "own.json"), JSON.stringify(own));
  writeFileSync(
    join(files, "consul.json"),
    JSON.stringify({ service: { name: "web", address: "127.0.0.1", port: 4 } }),
  );
  const flags = [`--ConsulPort=${consulPort}`, `--DnsPort=${dnsPort}`, `--AgentDirectory=${files}`];
  cluster = await DaemonCluster.start(1, () => flags);
  await cluster.ready();
  await using client = connect({ urls: cluster.url(0) });
  await until(async () => (await client.services.get("web"))?.instances.length === 2);
});
afterAll(async () => {
  await cluster.close();
  rmSync(files, { recursive: true });
});

function consulPut(path: string, body: object = {}): Promise<Response> {
  return fetch(`${consulUrl}/${path}`, { method: "PUT", body: JSON.stringify(body) });
}

async function portsInDns(name: string): Promise<number[]> {
  const records = await resolver.resolveSrv(`${name}.service.consul`).catch(() => []);
  return records.map(({ port }) => port);
}

test("instances without a weight get equal shares, however they were registered", async () => {
  await consulPut("agent/service/register", { ID: "api", Name: "web", Address: "127.0.0.1", Port: 1 });
  await consulPut("catalog/register", { Node: "far", Address: "127.0.0.2", Service: { Service: "web", Port: 2 } });
  await using client = connect({ urls: cluster.url(0) });
  await client.services.register({ name: "web", instances: [{ host: "127.0.0.1", port: 5, checks: [] }] });
  using balancer = await client.balancer("web", { policy: "round-robin" });
  const entries = (await (await fetch(`${consulUrl}/health/service/web`)).json()) as {
    Service: { Weights: { Passing: number } };
  }[];
  expect({
    library: Array.from({ length: 5 }, () => balancer.pick().port!).sort((a, b) => a - b),
    balance: (await client.explainBalance("web")).candidates.map(({ weight }) => weight),
    dns: (await resolver.resolveSrv("web.service.consul")).map(({ weight }) => weight),
    consul: entries.map(({ Service }) => Service.Weights.Passing),
  }).toEqual({
    library: [1, 2, 3, 4, 5],
    balance: Array(5).fill(100),
    dns: Array(5).fill(65_535),
    consul: Array(5).fill(1),
  });
});

test("programs that stop renewing beside a running node leave the answers long before the time limit of a last resort", async () => {
  const call = async <T>(method: string, path: string, body?: object) =>
    (await api(cluster.url(0), method, `/api/v1/${path}`, body)).data as T;
  // The leader has heard this node's agent since the start, when that has registered the files.
  await consulPut("agent/service/register", { Name: "db", Port: 6, Check: { TTL: "2s", Status: "passing" } });
  const { id: lease } = await call<{ id: number }>("POST", "leases", { ttlMs: 2_000 });
  const instances = [{ host: "127.0.0.1", port: 7, checks: [], lease }];
  await call("POST", "batch/set-services", [{ name: "orders", instances }]);
  const answers = async () => [...(await portsInDns("db")), ...(await portsInDns("orders"))];
  expect(await answers()).toEqual([6, 7]);
  await expect.poll(answers).toEqual([]);
  expect(cluster.logs.match(/its node was heard while it was silent/g)).toHaveLength(2);
});

test("a client node gives the revisions that the servers take, for instances from every interface", async () => {
  cluster.extraArgs = [];
  const at = await cluster.add({ Role: "client" });
  await cluster.ready();
  await using client = connect({ urls: cluster.url(at) });
  const copy = (await client.services.get("web", { revisions: true }))!;
  const { instances } = copy;
  await client.services.register({ ...copy, instances: [], slowStartMs: 1 });
  const outdated = client.services.register({ ...copy, instances: [], slowStartMs: 2 });
  await expect(outdated).rejects.toMatchObject({ details: { condition: "revision" } });
  const changed = (weight: number) => ({ name: "web", instances: instances.map((one) => ({ ...one, weight })) });
  await client.services.register(changed(2));
  await expect(client.services.register(changed(3))).rejects.toMatchObject({ details: { condition: "revision" } });
});
