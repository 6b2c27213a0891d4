// Whatever a node answers is counted, on a server and on a client node.

import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CreateNodeOptions, createNode, type RunningNode } from "../../../../apps/daemon/src/index.ts";

interface Started extends RunningNode {
  readonly consul: string;
  readonly dns: Resolver;
}

const nodes = {} as Record<"server" | "client", Started>;
let directory: string;

async function start(Role: keyof typeof nodes, options: CreateNodeOptions = {}): Promise<void> {
  const [consulPort, dnsPort] = await reservePorts(2);
  const ports = { Ports: { raft: 0, repl: 0, api: 0 }, Consul: { port: consulPort! }, Dns: { port: dnsPort! } };
  const node = await createNode({ Name: Role, Role, SavePath: join(directory, Role), ...ports, ...options });
  const dns = new Resolver({ tries: 1, timeout: 60_000 });
  dns.setServers([`127.0.0.1:${dnsPort}`]);
  nodes[Role] = { ...node, consul: `http://127.0.0.1:${consulPort}`, dns };
  await until(() => node.node.notReady === undefined, `the ${Role} is ready`);
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-request-metrics-"));
  await start("server");
  await start("client", { Peers: [`127.0.0.1:${nodes.server.ports.raft}`] });
  await fetch(`${nodes.server.consul}/v1/kv/color`, { method: "PUT", body: "blue" });
});
afterAll(async () => {
  await nodes.client.stop();
  await nodes.server.stop();
  rmSync(directory, { recursive: true });
});

async function countOf({ node }: Started, series: string): Promise<number> {
  const line = (await node.metrics.text()).split("\n").find((one) => one.startsWith(series));
  return Number(line?.split(" ")[1] ?? 0);
}

/** Each request with its port, its path, and its labels. The last field says whether a client node passes it to a server. */
const REQUESTS = [
  ["api", "/api/v1/keys/missing", "/api/v1/keys/{key}", 404, false, true],
  ["api", "/api/v1/keys/color?from=1&waitMs=1", "/api/v1/keys/{key}", 200, true, true],
  ["api", "/kv?k=color", "/kv", 200, false, false],
  ["api", "/secret-name", "unknown", 404, false, false],
  ["consul", "/v1/kv/missing", "/v1/kv", 404, false, true],
  ["consul", "/v1/kv/color?index=1&wait=1ms", "/v1/kv", 200, true, true],
  ["consul", "/v1/secret-name", "unknown", 404, false, true],
] as const;

describe.each(["server", "client"] as const)("a %s", (role) => {
  it.each(REQUESTS)("counts %s %s", async (via, path, route, status, isBlocking, isPassedOn) => {
    const node = nodes[role];
    const seriesOf = (way: string): string =>
      `dister_http_request_seconds_count{method="GET",route="${route}",status="${status}",via="${way}",blocking="${isBlocking}"}`;
    const counts = () => Promise.all([countOf(node, seriesOf(via)), countOf(nodes.server, seriesOf("client_node"))]);
    const [here, atServer] = await counts();
    expect((await fetch((via === "api" ? node.url : node.consul) + path)).status).toBe(status);
    await expect.poll(async () => (await counts())[0]).toBe(here + 1);
    if (role === "client" && isPassedOn) expect((await counts())[1]).toBe(atServer + 1);
  });

  it("counts DNS queries by their response code", async () => {
    const node = nodes[role];
    const ask = () => node.dns.resolve4("missing.service.consul").catch(({ code }: NodeJS.ErrnoException) => code);
    await expect.poll(ask).toBe("ENOTFOUND");
    expect(await countOf(node, 'dister_dns_query_seconds_count{transport="udp",rcode="NXDOMAIN"}')).toBe(1);
  });
});
