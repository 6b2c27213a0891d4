import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, it } from "vitest";
import { createNode, type RunningNode } from "../src/node/node.ts";

type Token = { readonly id: string; readonly secret: string };

const Ports = { raft: 0, repl: 0, api: 0 };
const directory = mkdtempSync(join(tmpdir(), "dister-client-dns-"));
const nodes: RunningNode[] = [];
let server: RunningNode;
let root: Token | undefined;

async function call(method: string, path: string, body?: unknown): Promise<Token> {
  const headers = { "content-type": "application/json", ...(root && { authorization: `Bearer ${root.secret}` }) };
  const response = await fetch(`${server.url}${path}`, { method, headers, body: JSON.stringify(body) });
  expect(response.status, `${method} ${path}`).toBe(200);
  return (await response.json()) as Token;
}

const register = (name: string, host: string) =>
  call("POST", "/api/v1/batch/set-services?replace=true", [
    { name, instances: [{ id: "a", host, port: 80, checks: [] }] },
  ]);
const reader = () => call("POST", "/api/v1/tokens", { name: "agent", rules: ["service:read"] });

async function startClient(token: Token | undefined) {
  const [port] = (await reservePorts(1)) as [number];
  const place = { SavePath: join(directory, String(nodes.length)), Ports, Peers: [`127.0.0.1:${server.ports.raft}`] };
  const Agent = { token: token?.secret ?? "" };
  const node = await createNode({ ...place, Role: "client", Dns: { port, ttls: ["*=5"] }, Agent, Cache: { bytes: 0 } });
  nodes.push(node);
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  const resolve = (service: string): Promise<string> =>
    resolver.resolve4(`${service}.service.consul`, { ttl: true }).then(
      (records) => records.map(({ address, ttl }) => `${address} for ${ttl} s`).join(),
      ({ code }: NodeJS.ErrnoException) => code!,
    );
  const answers = (service: string, expected: string) => until(async () => (await resolve(service)) === expected);
  return { answers };
}

beforeAll(async () => {
  server = await createNode({ SavePath: join(directory, "server"), Ports });
  nodes.push(server);
  await until(async () => server.node.notReady === undefined);
  root = await call("POST", "/api/v1/tokens/bootstrap");
  await register("web", "127.0.0.9");
});

afterAll(async () => {
  for (const node of nodes.reverse()) await node.stop();
  rmSync(directory, { recursive: true });
});

it("DNS of a client node without a token denies a service until the role anonymous may read the services", async () => {
  const { answers } = await startClient(undefined);
  await answers("web", "ENOTFOUND");
  await call("PUT", "/api/v1/roles/anonymous", { rules: ["service:read"] });
  await answers("web", "127.0.0.9 for 5 s");
  await call("DELETE", "/api/v1/roles/anonymous");
  await answers("web", "ENOTFOUND");
});

it("DNS of a client node follows the services with its token, and answers without a server, marked as stale", async () => {
  const revoked = await reader();
  const { answers } = await startClient(await reader());
  const other = await startClient(revoked);
  await other.answers("web", "127.0.0.9 for 5 s");
  await call("DELETE", `/api/v1/tokens/${revoked.id}`);
  await other.answers("web", "ENOTFOUND");

  await answers("consul", "127.0.0.1 for 5 s");
  await answers("db", "ENOTFOUND");
  await register("db", "127.0.0.7");
  await answers("db", "127.0.0.7 for 5 s");
  await register("db", "127.0.0.8");
  await answers("db", "127.0.0.8 for 5 s");
  await call("DELETE", "/api/v1/services/db");
  await answers("db", "ENOTFOUND");

  await server.stop();
  await answers("web", "127.0.0.9 for 0 s");
  await answers("db", "ESERVFAIL");
  await other.answers("web", "ENOTFOUND");
});
