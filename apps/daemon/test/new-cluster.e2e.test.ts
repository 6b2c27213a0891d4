import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";

/** Blocking queries of Consul, whose results all change after the backup. */
const QUERIES = [
  "kv/price",
  "kv/?recurse",
  "kv/later",
  "catalog/services",
  "catalog/nodes",
  "catalog/service/web",
  "health/service/web",
  "health/state/any",
  "session/list",
];

async function start(count: number) {
  const ports = await reservePorts(count);
  const cluster = await DaemonCluster.start(count, (name) => [`--ConsulPort=${ports[Number(name.at(-1)) - 1]}`]);
  onTestFinished(() => cluster.close());
  const call = async <T>(method: string, path: string, body?: unknown): Promise<T> => {
    const reply = await api(cluster.url(0), method, path, body);
    expect(reply, `${method} ${path}`).toMatchObject({ status: 200 });
    return reply.data as T;
  };
  const consul = (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${ports[0]}/v1/${path}`, init);
  /** The port of Consul opens after that of the API. */
  const ready = async (): Promise<void> => {
    await cluster.ready();
    await until(() =>
      consul("status/leader").then(
        ({ ok }) => ok,
        () => false,
      ),
    );
  };
  await ready();
  return { cluster, call, consul, ready };
}
type Setup = Awaited<ReturnType<typeof start>>;

/** Changes everything once, and returns every number that programs can keep, by its name. */
async function changeAll({ call, consul }: Setup, price: number): Promise<Map<string, number>> {
  await call("POST", "/api/v1/batch/set-services?replace=true", [
    { name: "web", instances: [{ host: "127.0.0.1", port: price }] },
  ]);
  const { lease, token } = await call<{ lease: number; token: number }>("POST", "/api/v1/locks/free", {
    ttlMs: 60_000,
  });
  await call("DELETE", `/api/v1/leases/${lease}`);
  const { logId } = await call<{ logId: number }>("POST", "/api/v1/batch/set-keys", { price: String(price) });
  const { modifyIndex } = await call<{ modifyIndex: number }>("GET", "/api/v1/keys/price");
  const numbers = new Map(Object.entries({ lease, token, logId, modifyIndex }));
  for (const query of QUERIES) numbers.set(query, Number((await consul(query)).headers.get("x-consul-index")));
  return numbers;
}

/** Checks a new cluster, before its first write, against the numbers of the one before. */
async function expectAbove(setup: Setup, old: ReadonlyMap<string, number>): Promise<Map<string, number>> {
  const { call, consul } = setup;
  // Each of these would wait for a minute or more at a position that looks current.
  for (const query of QUERIES) {
    const reply = await consul(`${query}${query.includes("?") ? "&" : "?"}index=${old.get(query)}`);
    expect(Number(reply.headers.get("x-consul-index")), query).toBeGreaterThan(old.get(query)!);
  }
  expect(await call("GET", `/api/v1/watch/changes?key=price&waitMs=60000&from=${old.get("logId")}`)).toMatchObject({
    compacted: true,
  });
  const record = await call<{ modifyIndex: number }>("GET", `/api/v1/keys/price?from=${old.get("logId")}`);
  expect(record.modifyIndex).toBeGreaterThan(old.get("modifyIndex")!);
  const numbers = await changeAll(setup, 9);
  for (const [name, number] of numbers) expect(number, name).toBeGreaterThan(old.get(name)!);
  return numbers;
}

async function save({ cluster }: Pick<Setup, "cluster">, name: string): Promise<string> {
  const path = join(cluster.directory, name);
  writeFileSync(path, Buffer.from(await (await fetch(`${cluster.url(0)}/api/v1/cluster/snapshot`)).arrayBuffer()));
  return path;
}

/** Kills all nodes, runs a command on the first, and starts that one. */
async function replace({ cluster, ready }: Setup, command: "restore" | "recover", ...flags: string[]): Promise<void> {
  await Promise.all(cluster.running.map((i) => cluster.kill(i)));
  if (command === "restore") rmSync(cluster.dataDirectory(0), { recursive: true });
  expect(await cluster.offline(0, command, ...flags)).toMatchObject({ code: 0 });
  cluster.run(0);
  await ready();
}

test("no number goes back in a recovery and in restores of several backups, in any order", async () => {
  const setup = await start(2);
  await changeAll(setup, 1);
  const older = await save(setup, "older");
  await changeAll(setup, 2);
  const newer = await save(setup, "newer");
  await setup.call("POST", "/api/v1/batch/set-keys", { later: "1" });
  let numbers = await changeAll(setup, 3);
  const procedures: ["restore" | "recover", ...string[]][] = [
    ["recover", "--yes"],
    ["restore", "--from", older],
    ["restore", "--from", newer],
    ["restore", "--from", newer],
  ];
  for (const procedure of procedures) {
    await replace(setup, ...procedure);
    numbers = await expectAbove(setup, numbers);
  }
  await replace(setup, "restore", "--from", older, "--above", String(7e15));
  await expectAbove(setup, new Map([...numbers, ["token", 7e15]]));
});

test("the leases of a backup cannot be renewed, fence nothing, and end", async () => {
  const setup = await start(1);
  const { cluster, call, consul } = setup;
  const held = await call<{ lease: number; token: number }>("POST", "/api/v1/locks/held", { ttlMs: 600_000 });
  const session = (await (await consul("session/create", { method: "PUT" })).json()) as { ID: string };
  const short = await call<{ lease: number }>("POST", "/api/v1/locks/short", { ttlMs: 3_000 });
  await replace(setup, "restore", "--from", await save(setup, "backup"));
  const refusal = async (method: string, path: string, body?: unknown) =>
    (await api(cluster.url(0), method, path, body)).code;
  expect(await refusal("POST", `/api/v1/leases/${held.lease}/renew`)).toBe("DISTER_ERR_LEASE_NOT_FOUND");
  expect((await consul(`session/renew/${session.ID}`, { method: "PUT" })).status).toBe(404);
  expect(await refusal("POST", `/api/v1/batch/set-keys?fence=held:${held.token}`, { a: "1" })).toBe(
    "DISTER_ERR_CONFLICT",
  );
  // The server's agent has joined again, with a new lease.
  const leases = async () => (await call<{ items: { id: number }[] }>("GET", "/api/v1/leases")).items;
  await until(async () => (await leases()).filter(({ id }) => id <= short.lease).length === 1);
  expect(await refusal("POST", "/api/v1/locks/held", { ttlMs: 1_000 })).toBe("DISTER_ERR_LOCK_HELD");
  expect(await refusal("POST", "/api/v1/locks/short", { ttlMs: 1_000 })).toBeUndefined();
});

test("a restored server checks the instances of its former agent again, and keeps them", async () => {
  const setup = await start(1);
  const register = async (Name: string): Promise<void> => {
    const Check = { TCP: new URL(setup.cluster.url(0)).host, Interval: "1s" };
    const body = JSON.stringify({ Name, Port: 1, Check });
    expect((await setup.consul("agent/service/register", { method: "PUT", body })).status).toBe(200);
  };
  const passingCount = async () => ((await (await setup.consul("health/service/web?passing")).json()) as []).length;
  await register("web");
  await expect.poll(passingCount).toBe(1);
  await setup.consul("session/create", { method: "PUT", body: '{"TTL":"1h"}' });
  await replace(setup, "restore", "--from", await save(setup, "backup"));
  await expect.poll(passingCount).toBe(1);
  // Its holder may still rely on the TTL.
  expect(await (await setup.consul("session/list")).json()).toHaveLength(1);
  await register("other");
  expect(Object.keys((await (await setup.consul("agent/services")).json()) as object).sort()).toEqual(["other", "web"]);
});

test("a client node repeats what the backup lacks, and undoes no removal or drain that the backup has", async () => {
  const ports = await reservePorts(2);
  const cluster = await DaemonCluster.start(1, (name) => [`--ConsulPort=${ports[Number(name.at(-1)) - 1]}`]);
  onTestFinished(() => cluster.close());
  await cluster.add({ Role: "client" });
  const atClient = (path: string, body?: object): Promise<boolean> =>
    fetch(`http://127.0.0.1:${ports[1]}/v1/agent/${path}`, { method: "PUT", body: JSON.stringify(body ?? {}) }).then(
      ({ ok }) => ok,
      () => false,
    );
  const atServer = (method: string, path: string, body?: object) =>
    api(cluster.url(0), method, `/api/v1/${path}`, body);
  await until(() => atClient("service/register", { Name: "removed" }));
  expect(await atClient("service/register", { Name: "drained" })).toBe(true);
  expect(await atClient("service/maintenance/drained?enable=false")).toBe(true);
  await atServer("DELETE", "services/removed");
  await atServer("PUT", "services/drained/instances/drained@node2/mode", { mode: "draining" });
  const backup = await save({ cluster }, "backup");
  expect(await atClient("service/register", { Name: "later" })).toBe(true);

  await cluster.kill(0);
  rmSync(cluster.dataDirectory(0), { recursive: true });
  expect(await cluster.offline(0, "restore", "--from", backup)).toMatchObject({ code: 0 });
  cluster.run(0);
  await cluster.ready([0]);
  await until(async () => (await atServer("GET", "services/later")).status === 200);
  expect((await atServer("GET", "services/removed")).status).toBe(404);
  expect((await atServer("GET", "services/drained")).data).toMatchObject({ instances: [{ inUse: false }] });
});
