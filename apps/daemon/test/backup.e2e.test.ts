import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { api, DaemonCluster, itemsOf, startDaemon } from "./daemons.ts";

let cluster: DaemonCluster;
afterEach(() => cluster.close());

/** A service with one instance that is passing while the returned server listens. */
async function liveService(): Promise<{ service: object; server: Server }> {
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  return {
    server,
    service: { name: "web", instances: [{ host: "127.0.0.1", port, checks: [{ type: "tcp", intervalMs: 100 }] }] },
  };
}

async function isInUse(i: number): Promise<unknown> {
  return ((await api(cluster.url(i), "GET", "/api/v1/services/web")).data as { instances: { inUse: boolean }[] })
    .instances[0]?.inUse;
}

interface Status {
  readonly cluster: string;
  readonly keys: number;
  readonly raft: { readonly membership: { readonly members: { name: string; voter: boolean }[] } };
}

async function statusOf(i: number): Promise<Status> {
  return (await api(cluster.url(i), "GET", "/api/v1/cluster/status")).data as Status;
}

/** All keys with their metadata, from a local read; without the modify index, which a new cluster raises. */
async function keysOf(i: number): Promise<unknown> {
  const { data } = await api(cluster.url(i), "GET", "/api/v1/keys?prefix=&consistency=local");
  return JSON.stringify(data, (name, value) => (name === "modifyIndex" ? undefined : value));
}

async function save(i: number, name: string): Promise<string> {
  const response = await fetch(`${cluster.url(i)}/api/v1/cluster/snapshot`);
  expect(response.status).toBe(200);
  const path = join(cluster.directory, name);
  writeFileSync(path, Buffer.from(await response.arrayBuffer()));
  return path;
}

async function allVote(i: number, count: number): Promise<void> {
  await until(
    async () => {
      const { members } = (await statusOf(i)).raft.membership;
      return members.length === count && members.every(({ voter }) => voter);
    },
    () => cluster.slots.map(({ name, daemon }) => `${name}\n${daemon?.output}`).join("\n"),
  );
}

describe("a backup of three nodes", () => {
  it("is restored on one node, and two empty nodes join the new cluster", async () => {
    cluster = await DaemonCluster.start(3);
    for (let i = 0; i < 30; i++)
      await api(cluster.url(i % 3), "POST", "/api/v1/batch/set-keys", { [`key${i}`]: `value${i}` });
    await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { key0: "again" });
    await api(cluster.url(0), "POST", "/api/v1/batch/delete-keys", ["key1"]);
    const { service, server } = await liveService();
    expect(await api(cluster.url(1), "POST", "/api/v1/batch/set-services?replace=true", [service])).toMatchObject({
      status: 200,
    });
    await until(async () => (await isInUse(1)) === true);
    await api(cluster.url(1), "POST", "/api/v1/batch/set-keys", { once: "1" }, { "idempotency-key": "only-once" });
    const file = await save(1, "cluster.backup");
    const keys = await keysOf(1);
    const old = (await statusOf(0)).cluster;
    expect(await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { late: "not in the file" })).toMatchObject({
      status: 200,
    });
    const inspected = await cluster.offline(0, "inspect", "--from", file).catch(() => undefined);
    expect(inspected).toMatchObject({ code: 78 }); // `inspect` accepts no configuration flags.

    // A running node, then a stopped one with data.
    expect((await cluster.offline(0, "restore", "--from", file)).stderr).toContain("already contains data");
    await Promise.all([0, 1, 2].map((i) => cluster.kill(i, "SIGTERM")));
    expect(await cluster.offline(0, "restore", "--from", file)).toMatchObject({ code: 1 });
    for (const i of [0, 1, 2]) rmSync(cluster.dataDirectory(i), { recursive: true });

    await new Promise((resolve) => server.close(resolve));
    const restored = await cluster.offline(0, "restore", "--from", file, "--json");
    expect(restored).toMatchObject({ code: 0, stderr: "" });
    const { data } = JSON.parse(restored.stdout) as { data: { cluster: string; keys: number; services: number } };
    expect(data).toMatchObject({ keys: 30, services: 1 });
    for (const i of [0, 1, 2]) cluster.run(i);
    await cluster.ready();
    await allVote(0, 3);
    for (const i of [0, 1, 2]) {
      expect((await statusOf(i)).cluster).toBe(data.cluster);
      await until(async () => (await keysOf(i)) === keys);
    }
    expect(data.cluster).not.toBe(old);
    expect(await isInUse(2)).toBe(false);
    expect(await api(cluster.url(2), "GET", "/api/v1/values/late")).toMatchObject({ status: 404 });
    // Request ids of the old cluster still prevent repeated writes.
    const again = await api(
      cluster.url(2),
      "POST",
      "/api/v1/batch/set-keys",
      { once: "2" },
      { "idempotency-key": "only-once" },
    );
    expect(again.status).toBe(422);
    expect((await api(cluster.url(2), "GET", "/api/v1/values/once")).data).toBe("1");
    // The new cluster survives the loss of one node.
    await cluster.kill(0);
    expect(await api(cluster.url(1), "POST", "/api/v1/batch/set-keys", { after: "all" })).toMatchObject({
      status: 200,
    });
  });

  it("is saved on a schedule, gives its keys back, and is restored beside its cluster only with --force", async () => {
    const directory = mkdtempSync(join(tmpdir(), "dister-backups-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    cluster = await DaemonCluster.start(1, ["--Secret=s3cret-of-this-cluster"]);
    await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { "shop/a": "1", "shop/b": "2", other: "3" });
    await api(cluster.url(0), "POST", "/api/v1/batch/set-keys?ttlMs=3600000", { "shop/leased": "4" });
    await cluster.kill(0, "SIGTERM");
    cluster.slots[0]!.config = { MinNode: 1, Backups: { directory } };
    cluster.run(0);
    await until(async () => readdirSync(directory).some((name) => name.endsWith(".backup")));
    const from = `--from=${join(directory, readdirSync(directory)[0]!)}`;
    expect(await (await fetch(`${cluster.url(0)}/metrics`)).text()).toMatch(/^dister_backup_interval_seconds 86400$/m);

    const run = (...args: string[]) => startDaemon(args, cluster.directory).ended;
    expect((await run("keys", from, "--prefix=shop/")).stdout).toBe(
      '{"key":"shop/a","value":"1"}\n{"key":"shop/b","value":"2"}\n',
    );

    const restore = ["restore", from, "--SavePath=copy", "--Secret=s3cret-of-this-cluster"];
    expect(await run(...restore)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("still answers (node1 at 127.0.0.1:"),
    });
    for (const other of [
      ["--Secret=former"],
      ["--Secret=s3cret-of-this-cluster", "--Group=other", "--other-group"],
      [],
    ]) {
      expect(await run("restore", from, "--SavePath=copy", ...other)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(
          "still answers (a node with other credentials or of another release at 127.0.0.1:",
        ),
      });
    }
    expect(existsSync(join(cluster.directory, "copy"))).toBe(false);
    expect(await run(...restore, "--force")).toMatchObject({ code: 0 });
    expect(itemsOf(await api(cluster.url(0), "GET", "/api/v1/members"))).toHaveLength(1);
  });

  it("is restored to another group only with --other-group", async () => {
    cluster = await DaemonCluster.start(1, ["--Group=one", "--Secret=s3cret-of-this-cluster"]);
    await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { a: "1" });
    const cache = {
      name: "cache",
      instances: [{ host: "127.0.0.1", port: 1, checks: [{ type: "redis", pass: "hunter2" }] }],
    };
    expect(await api(cluster.url(0), "POST", "/api/v1/batch/set-services?replace=true", [cache])).toMatchObject({
      status: 200,
    });
    const file = await save(0, "one.backup");
    const text = readFileSync(file, "latin1");
    expect(text).not.toContain("hunter2");
    expect(text).toContain('"secrets":"encrypted"');
    await cluster.kill(0, "SIGTERM");
    rmSync(cluster.dataDirectory(0), { recursive: true });
    cluster.extraArgs = ["--Group=two", "--Secret=s3cret-of-this-cluster"];
    const refused = await cluster.offline(0, "restore", "--from", file);
    expect(refused).toMatchObject({ code: 1 });
    expect(refused.stderr).toContain("the backup is of the group one, but the configured Group is two");
    expect(existsSync(cluster.slots[0]!.directory) && readdirSync(cluster.slots[0]!.directory)).toEqual([]);
    // A start that fails early leaves only a lock.
    mkdirSync(cluster.dataDirectory(0));
    writeFileSync(join(cluster.dataDirectory(0), "lock"), "");
    const restored = await cluster.offline(0, "restore", "--from", file, "--other-group", "--json");
    expect(restored.code).toBe(0);
    expect(JSON.parse(restored.stdout).data).toMatchObject({ passwords: "restored" });
    cluster.run(0);
    await cluster.ready();
    expect((await api(cluster.url(0), "GET", "/api/v1/values/a")).data).toBe("1");
  });
});

describe("the only survivor of three nodes", () => {
  it("is recovered with all its data; an old member is rejected until its reset", async () => {
    cluster = await DaemonCluster.start(3);
    for (let i = 0; i < 30; i++)
      await api(cluster.url(i % 3), "POST", "/api/v1/batch/set-keys", { [`key${i}`]: `value${i}` });
    await until(async () => (await statusOf(2)).keys === 30);
    const old = (await statusOf(2)).cluster;
    const keys = await keysOf(2);
    expect((await cluster.offline(2, "recover", "--yes")).stderr).toContain("is in use by process");
    await Promise.all([0, 1, 2].map((i) => cluster.kill(i)));
    const log = join(cluster.dataDirectory(1), "log");
    for (const name of readdirSync(log)) rmSync(join(log, name));
    expect((await cluster.offline(1, "recover", "--yes")).stderr).toContain("missing or empty: recover another node");
    expect(readdirSync(log)).toEqual([]);
    rmSync(cluster.dataDirectory(1), { recursive: true });

    const unconfirmed = await cluster.offline(2, "recover");
    expect(unconfirmed).toMatchObject({ code: 78 });
    expect(unconfirmed.stderr).toContain("node1");
    expect(unconfirmed.stderr).toContain("no changes made");
    const done = await cluster.offline(2, "recover", "--yes", "--json");
    expect(done).toMatchObject({ code: 0 });
    const { data } = JSON.parse(done.stdout) as { data: { cluster: string; before: string } };
    expect(existsSync(join(data.before, "identity.json"))).toBe(true);
    cluster.run(2);
    await cluster.ready([2]);
    expect((await statusOf(2)).cluster).toBe(data.cluster);
    expect(data.cluster).not.toBe(old);
    expect(await keysOf(2)).toEqual(keys);
    expect(await api(cluster.url(2), "POST", "/api/v1/batch/set-keys", { alone: "1" })).toMatchObject({ status: 200 });

    // A removed member that restarts with its data does not join the new cluster.
    const back = cluster.run(0);
    await until(
      async () => back.output.includes("found another cluster of this group"),
      () => back.output,
    );
    expect((await api(cluster.url(0), "GET", "/health/ready")).status).toBe(503);
    expect((await statusOf(2)).raft.membership.members.map(({ name }) => name)).toEqual(["node3"]);

    await cluster.kill(0, "SIGTERM");
    expect(await cluster.offline(0, "reset", "--yes")).toMatchObject({ code: 0 });
    expect(existsSync(cluster.dataDirectory(0))).toBe(false);
    cluster.run(0);
    cluster.run(1);
    await cluster.ready();
    await allVote(2, 3);
    for (const i of [0, 1]) {
      expect((await api(cluster.url(i), "GET", "/api/v1/values/alone")).data).toBe("1");
      expect((await api(cluster.url(i), "GET", "/api/v1/values/key29")).data).toBe("value29");
    }
  });
});
