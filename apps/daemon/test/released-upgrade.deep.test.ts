// Upgrades from the real 0.6.0, which has state version 5.

import { Resolver } from "node:dns/promises";
import { rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dister/client";
import { STATE_VERSION } from "@dister/store/internal";
import { Child, reservePorts } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { relayedCluster } from "./relayed-cluster.ts";
import { lastRelease } from "./upgrade/last-release.ts";
import {
  ask,
  bootstrap,
  finish,
  lead,
  PRESENT,
  roll,
  SERVERS,
  start,
  stateHashes,
  underLoad,
} from "./upgrade/rolling.ts";

const released = await lastRelease();
const DISTER = join(import.meta.dirname, "../../cli/bin/dister.js");
const connectOld: typeof connect = createRequire(import.meta.url)(released.library).connect;
const service = (name: string) => ({ name, instances: [{ id: "a", host: "127.0.0.1", port: 1, checks: [] }] });

test("a mixed cluster takes writes under either leader, and its nodes can go back before the finish", async () => {
  const cluster = await bootstrap(3, released.daemon);
  const client = await cluster.add({ Role: "client" });
  expect((await ask(cluster, client, "POST /api/v1/batch/set-services", [service("web")])).status).toBe(200);
  for (const [program, first, rest] of [
    [PRESENT, [0], [1, 2, client]],
    [released.daemon, [2], [1, 0, client]],
    [PRESENT, [client, 0], [1, 2]],
  ] as const) {
    await underLoad(
      cluster,
      () => roll(cluster, first, program),
      () => lead(cluster, 0),
      () => lead(cluster, 2),
    );
    await underLoad(cluster, () => roll(cluster, rest, program));
    expect((await ask(cluster, client, "GET /api/v1/services/web")).status).toBe(200);
  }
  await underLoad(cluster, async () => expect((await finish(cluster)).data).toEqual({ stateVersion: STATE_VERSION }));

  await cluster.kill(2, "SIGTERM");
  cluster.program = released.daemon;
  expect((await cluster.run(2).ended).code).toBe(65);
  cluster.program = PRESENT;
  await start(cluster, 2);
  expect((await stateHashes(cluster, SERVERS)).size).toBe(1);
});

test("a client node keeps answering, while its servers go back to 0.6.0 and forward again", async () => {
  const [consulPort, dnsPort] = (await reservePorts(2)) as [number, number];
  const cluster = await bootstrap(3, released.daemon);
  await roll(cluster, SERVERS, PRESENT);
  const client = await cluster.add({ Role: "client", Consul: { port: consulPort }, Dns: { port: dnsPort } });
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${dnsPort}`]);
  const put = async (path: string, body: object): Promise<void> => {
    const reply = await fetch(`http://127.0.0.1:${consulPort}/v1/${path}`, {
      method: "PUT",
      body: JSON.stringify(body),
    });
    expect(reply.status, await reply.text()).toBe(200);
  };
  const portsInDns = async () => (await resolver.resolveSrv("web.service.consul")).map(({ port }) => port);
  await put("catalog/register", { Node: "Far", Address: "127.0.0.9" });
  await put("agent/service/register", { Name: "web", ID: "first", Address: "127.0.0.1", Port: 1 });
  for (const [round, program] of [PRESENT, released.daemon, PRESENT].entries()) {
    if (round > 0) await roll(cluster, SERVERS, program);
    const port = round + 2;
    await put("agent/service/register", { Name: "web", ID: `next${port}`, Address: "127.0.0.1", Port: port });
    expect(await portsInDns()).toEqual([1, port]);
    expect(await resolver.resolve4("far.node.consul")).toEqual(["127.0.0.9"]);
    expect(await resolver.resolvePtr("9.0.0.127.in-addr.arpa")).toEqual(["Far.node.dc1.consul"]);
    await put(`agent/service/maintenance/next${port}?enable=true`, {});
    expect(await portsInDns()).toEqual([1]);
    expect((await ask(cluster, client, "GET /api/v1/services/web/balance")).data).toMatchObject({ port: 1 });
    await put("kv/key", [round]);
    expect((await ask(cluster, client, "GET /api/v1/keys/key?consistency=local")).data).toMatchObject({
      value: `[${round}]`,
    });
  }
});

test("a mixed cluster with secrets takes writes, and its traffic is encrypted when all nodes are upgraded", async () => {
  const secrets = { Secret: "a-long-and-random-secret", ClientSecret: "another-long-and-random-secret" };
  const { cluster, takeTraffic } = await relayedCluster(3, secrets, released.daemon);
  const client = await cluster.add({ Role: "client", ClientSecret: secrets.ClientSecret });
  const isReadable = async (): Promise<boolean> => {
    takeTraffic();
    const value = "the password of the database";
    expect((await ask(cluster, client, "PUT /api/v1/keys/key", { value })).status).toBeLessThan(300);
    return takeTraffic().includes(value);
  };
  expect(await isReadable()).toBe(true);
  await underLoad(
    cluster,
    () => roll(cluster, [0], PRESENT),
    () => lead(cluster, 0),
    () => lead(cluster, 2),
    () => roll(cluster, [1, 2], PRESENT),
    isReadable,
    () => roll(cluster, [client], PRESENT),
  );
  expect(await isReadable()).toBe(false);
});

test.for([0, 3, 10])("a crash of all servers %i ms into the finish loses no write", async (delayMs) => {
  const cluster = await bootstrap(3, released.daemon);
  await roll(cluster, SERVERS, PRESENT);
  const crashWhileFinishing = async (): Promise<void> => {
    const finishing = finish(cluster);
    await sleep(delayMs);
    await Promise.all(SERVERS.map((node) => cluster.kill(node)));
    for (const node of SERVERS) cluster.run(node);
    await cluster.ready();
    expect((await finishing).data).toEqual({ stateVersion: STATE_VERSION });
  };
  await underLoad(cluster, async () => {}, crashWhileFinishing);
});

test("a rule of 0.6.0 stays a prefix in its data directory and its backup, and a new one is exact after the finish", async () => {
  const cluster = await bootstrap(1, released.daemon);
  const urls = cluster.url(0);
  await using anonymous = connectOld({ urls });
  await anonymous.services.register([service("orders"), service("orders-db"), service("web")]);
  const { secret } = await anonymous.tokens.bootstrap();
  await using root = connect({ urls, token: secret });
  const create = () => root.tokens.create({ name: "orders", rules: ["service:read orders"] });
  const readable = async (library: typeof connect, token: { secret: string }): Promise<string[]> => {
    await using client = library({ urls, token: token.secret });
    return (await client.services.listReadable()).map(({ name }) => name);
  };
  const expectPrefix = async (token: { secret: string }): Promise<void> => {
    for (const library of [connectOld, connect])
      expect(await readable(library, token)).toEqual(["orders", "orders-db"]);
  };
  const old = await create();
  await expectPrefix(old);
  const backup = join(cluster.directory, "backup");
  const headers = { authorization: `Bearer ${secret}` };
  writeFileSync(backup, await (await fetch(`${urls}/api/v1/cluster/snapshot`, { headers })).bytes());

  await roll(cluster, [0], PRESENT);
  const early = await create();
  expect(early.rules).toEqual(["service:read orders*"]);
  await roll(cluster, [0], released.daemon);
  await expectPrefix(early);

  await roll(cluster, [0], PRESENT);
  await root.finishUpgrade();
  for (const token of [old, early]) await expectPrefix(token);
  expect((await root.tokens.list()).find(({ id }) => id === old.id)!.rules).toEqual(["service:read orders*"]);
  const exact = await create();
  expect(await readable(connect, exact)).toEqual(["orders"]);
  await expect(readable(connectOld, exact)).rejects.toThrow("write 'service:read orders*'");

  await cluster.kill(0, "SIGTERM");
  rmSync(cluster.dataDirectory(0), { recursive: true });
  expect(await cluster.offline(0, "restore", "--from", backup)).toMatchObject({ code: 0 });
  await start(cluster, 0);
  await expectPrefix(old);
});

test("kv put works with 0.6.0 and before the finish, and keeps a lease afterward", async () => {
  const cluster = await bootstrap(1, released.daemon);
  await using client = connect({ urls: cluster.url(0) });
  const keepsLease = async (): Promise<boolean> => {
    await client.kv.set("key", "old", { ttlMs: 600_000 });
    const put = [process.execPath, DISTER, "kv", "put", "key", "new", "--api", cluster.url(0)];
    expect(await new Child(put).ended).toMatchObject({ code: 0 });
    return (await client.kv.record("key"))!.lease !== undefined;
  };
  expect(await keepsLease()).toBe(false);
  await roll(cluster, [0], PRESENT);
  expect(await keepsLease()).toBe(false);
  await client.finishUpgrade();
  expect(await keepsLease()).toBe(true);
});

test("no command is refused for a field of state version 6, by 0.6.0 or before the finish, and a node can go back", async () => {
  const [consulPort] = await reservePorts(1);
  const cluster = await bootstrap(1, released.daemon);
  cluster.extraArgs = [`--ConsulPort=${consulPort}`];
  const dister = async (...argv: string[]): Promise<string> => {
    const ended = await new Child([process.execPath, DISTER, ...argv, "--api", cluster.url(0)]).ended;
    expect(ended, `${argv.join(" ")}: ${ended.stderr}`).toMatchObject({ code: 0 });
    return ended.stdout;
  };
  const file = (name: string, text: string): string => {
    writeFileSync(join(cluster.directory, name), text);
    return join(cluster.directory, name);
  };
  for (const [round, program] of [released.daemon, PRESENT, released.daemon].entries()) {
    await roll(cluster, [0], program);
    await dister("service", "add", "web", `127.0.0.1:${round + 1}`, "--check", "none");
    await dister("service", "add", file("web.json", await dister("service", "get", "web")));
    await dister("role", "set", "readers", "kv:read");
    await dister("role", "add", "readers", "observe");
    await dister("kv", "put", "key", "old", "--ttl", "10m");
    await dister("kv", "import", file("keys.jsonl", '{"key":"key","value":"new"}\n'), "--yes", "--force");
    await dister("kv", "rollback", "key");
    const put = () => fetch(`http://127.0.0.1:${consulPort}/v1/kv/consul`, { method: "PUT", body: String(round) });
    await expect.poll(async () => (await put()).status).toBe(200);
  }
});
