// A real client node without its server, and Consul's requests that act on the daemon.

import { once } from "node:events";
import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dister/client";
import { reservePorts, sampleOf, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";

const SERVER = 0;
const AGENT = 1;

/** A server and the client node `web1`, both with the Consul API, in a cluster with tokens. */
async function start() {
  const ports = await reservePorts(2);
  const cluster = await DaemonCluster.start(1, ["--ChecksDampingMs=0"], {}, { Consul: { port: ports[SERVER]! } });
  onTestFinished(() => cluster.close());
  const { secret: root } = (await api(cluster.url(SERVER), "POST", "/api/v1/tokens/bootstrap")).data as {
    secret: string;
  };
  const asRoot = async (method: string, path: string, body?: unknown) =>
    (await api(cluster.url(SERVER), method, path, body, { authorization: `Bearer ${root}` })).data;
  const tokenWith = async (name: string, rules: string[]) =>
    ((await asRoot("POST", "/api/v1/tokens", { name, rules })) as { secret: string }).secret;
  const token = await tokenWith("web1", ["agent web1", "service:write filed"]);
  const program = await tokenWith("program", ["service:read", "service:write"]);
  const directory = join(cluster.slots[SERVER]!.directory, "services");
  mkdirSync(directory);
  await cluster.add({ Role: "client", Name: "web1", Consul: { port: ports[AGENT]! }, Agent: { token, directory } });
  const call = async (at: number, line: string, body?: unknown, secret = program) => {
    const [method, path] = line.split(" ") as [string, string];
    const init = { method, headers: { "X-Consul-Token": secret }, body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${ports[at]}/v1/${path}`, init);
    return { status: response.status, text: await response.text() };
  };
  const put = async (at: number, path: string, secret?: string) =>
    (await call(at, `PUT agent/${path}`, {}, secret)).status;
  const passes = async (name: string) =>
    (await call(SERVER, `GET health/service/${name}?passing`)).text.includes("web1");
  const isListed = async () => (await call(SERVER, "GET catalog/nodes")).text.includes("web1");
  const register = async (Name: string, more = {}) =>
    (await call(AGENT, "PUT agent/service/register", { Name, ...more })).status;
  expect(await register("old")).toBe(200);
  return { cluster, asRoot, root, token, directory, call, put, passes, isListed, register };
}

test.each(sampleOf(["SIGKILL", "SIGSTOP"] as const, 1))(
  "after a %s of the server, an agent keeps requests through its own crash, and applies them later",
  async (signal) => {
    const { cluster, call, put, passes, register } = await start();
    const file = join(cluster.dataDirectory(AGENT), "agent.json");
    await until(async () => (await readFile(file, "utf8").catch(() => "")).includes('"ID":"old"'));
    const server = cluster.slots[SERVER]!.daemon!;
    server.process.kill(signal);
    expect([await register("new", { Check: { TTL: "1h" } }), await register("")]).toEqual([200, 400]);
    expect([await put(AGENT, "check/pass/service:new"), await put(AGENT, "service/deregister/old")]).toEqual([
      200, 200,
    ]);
    expect(statSync(file).mode & 0o777).toBe(0o600);

    await cluster.kill(AGENT);
    await cluster.run(AGENT).prints(/client node started/);
    expect(Object.keys(JSON.parse((await call(AGENT, "GET agent/services")).text))).toEqual(["new"]);
    expect((await call(AGENT, "GET agent/self")).text).toContain('"NodeName":"web1"');

    if (signal === "SIGSTOP") server.process.kill("SIGCONT");
    else await cluster.run(SERVER).prints(/"node started/);
    await until(async () => (await passes("new")) && !(await passes("old")));
  },
);

test("reload reads the service files, and leave removes a machine until its next start", async () => {
  const { cluster, token, directory, put, passes, isListed } = await start();
  for (const at of [SERVER, AGENT]) {
    for (const path of ["reload", "leave", "force-leave/web1"]) expect(await put(at, path), path).toBe(403);
  }
  writeFileSync(join(directory, "a.json"), JSON.stringify({ service: { name: "filed" } }));
  expect(await put(AGENT, "reload", token)).toBe(200);
  await until(() => passes("filed"));

  const daemon = cluster.slots[AGENT]!.daemon!;
  expect(await put(AGENT, "leave", token)).toBe(200);
  expect([(await daemon.ended).code, await isListed(), await passes("old")]).toEqual([0, false, false]);
  cluster.run(AGENT);
  await until(() => passes("filed"));
});

test("leave keeps the drain of an operator, force-leave removes only an agent that is away, and a member stays one", async () => {
  const { cluster, asRoot, root, call, put, isListed } = await start();
  const forced = ["web1", "node1", "nobody"].map((name) => put(SERVER, `force-leave/${name}`, root));
  expect([await Promise.all(forced), await isListed()]).toEqual([[200, 400, 404], true]);
  await put(AGENT, "maintenance?enable=true", root);
  expect(await put(AGENT, "leave", root)).toBe(200);
  expect((await call(SERVER, "GET health/node/web1")).text).toContain("_node_maintenance");
  expect((await call(SERVER, "GET catalog/service/old")).text).toBe("[]");

  // In place of the time until the lease ends.
  const { items: leases } = (await asRoot("GET", "/api/v1/leases")) as { items: { id: number }[] };
  await asRoot("DELETE", `/api/v1/leases/-?${leases.map(({ id }) => `id=${id}`).join("&")}`);
  expect([await put(SERVER, "force-leave/web1", root), await isListed()]).toEqual([200, false]);

  await call(SERVER, "PUT agent/service/register", { Name: "own" });
  const daemon = cluster.slots[SERVER]!.daemon!;
  expect([await put(SERVER, "leave", root), (await daemon.ended).code]).toEqual([200, 0]);
  await cluster.run(SERVER).prints(/"node started/);
  await cluster.ready([SERVER]);
  expect((await call(SERVER, "GET catalog/service/own")).text).toBe("[]");
});

test("leave waits for a request that is open at one of its instances", async () => {
  const { cluster, asRoot, root, put, register, isListed } = await start();
  const program = createServer().listen(0, "127.0.0.1");
  await once(program, "listening");
  onTestFinished(() => void program.close());
  await register("slow", { Address: "127.0.0.1", Port: (program.address() as AddressInfo).port });
  await using client = connect({ urls: cluster.url(SERVER), token: root });
  const fetched = client.fetch("http://slow/");
  const [, response] = (await once(program, "request")) as [unknown, ServerResponse];
  await until(async () =>
    JSON.stringify(await asRoot("GET", "/api/v1/subscribers?service=slow")).includes('"acknowledges":true'),
  );

  const left = put(AGENT, "leave", root);
  await until(async () => !(await isListed()));
  // Without an open request, it takes one second.
  expect(await Promise.race([left, sleep(2_000, "waiting")])).toBe("waiting");
  response.end("done");
  expect([await (await fetched).text(), await left]).toEqual(["done", 200]);
});
