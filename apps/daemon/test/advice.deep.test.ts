// Follows the advice of a node that was configured by hand to run a command.

import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";

let cluster: DaemonCluster;
afterEach(() => cluster.close());

/** Starts servers with a key and a password, and returns the flag that names their backup. */
async function bootstrap(count: number): Promise<string> {
  cluster = await DaemonCluster.start(count, [], {}, { Secret: "a secret of this test" });
  await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { key: "precious" });
  await api(cluster.url(0), "POST", "/api/v1/batch/set-services?replace=true", [
    { name: "cache", instances: [{ host: "127.0.0.1", port: 1, checks: [{ type: "redis", pass: "hunter2" }] }] },
  ]);
  for (const i of cluster.running) await expectData(i);
  const backup = join(cluster.directory, "last.backup");
  writeFileSync(backup, Buffer.from(await (await fetch(`${cluster.url(0)}/api/v1/cluster/snapshot`)).arrayBuffer()));
  return `--from=${backup}`;
}

const expectData = (i: number) =>
  expect.poll(() => api(cluster.url(i), "GET", "/api/v1/values/key")).toMatchObject({ data: "precious" });
const stopAll = () => Promise.all(cluster.running.map((i) => cluster.kill(i)));
const refusedStart = async (i: number) => (await cluster.run(i).ended).stderr;
const refusal = async (i: number, command: string, flag = "--yes") => (await cluster.offline(i, command, flag)).stderr;

async function follow(i: number, command: string, ...flags: string[]): Promise<void> {
  const { code, stderr } = await cluster.offline(i, command, ...flags);
  expect(code, stderr).toBe(0);
}

async function expectStart(i: number): Promise<void> {
  cluster.run(i);
  await expectData(i);
}

test("the only server gets from a lost log to its backup, one message at a time", async () => {
  const backup = await bootstrap(1);
  expect(await refusal(0, "reset")).toContain("stop the node first");
  await stopAll();
  rmSync(join(cluster.dataDirectory(0), "log"), { recursive: true });
  expect(await refusedStart(0)).toContain("or `dister snapshot restore`");
  expect((await cluster.offline(0, "restore")).stderr).toContain("Add --from FILE");
  expect(await refusal(0, "restore", backup)).toContain("run dister node reset to move it aside");
  expect((await cluster.offline(0, "reset")).stderr).toContain("or add --yes");
  await follow(0, "reset", "--yes");
  cluster.slots[0]!.config = {};
  expect(await refusal(0, "restore", backup)).toContain("add --without-passwords");
  await follow(0, "restore", backup, "--without-passwords");
  await expectStart(0);
});

test("an interrupted restore or recovery is completed by the command that the node names", async () => {
  const backup = await bootstrap(2);
  await stopAll();
  const directory = cluster.dataDirectory(0);
  await follow(0, "recover", "--yes");
  renameSync(directory, `${directory}.recovering`);
  mkdirSync(directory);
  writeFileSync(join(directory, "lock"), "");
  expect(await refusedStart(0)).toContain("run dister recover again");
  await follow(0, "recover");
  await expectStart(0);
  await stopAll();
  expect(await refusal(0, "recover")).toContain("you can simply start it");
  await expectStart(0);
  await stopAll();
  renameSync(directory, `${directory}.restoring`);
  expect(await refusedStart(0)).toContain("run it again");
  await follow(0, "restore", backup);
  await expectStart(0);
});

test("a survivor with a damaged log is recovered with --accept-damage", async () => {
  await bootstrap(2);
  for (const key of ["victim", "later", "last"])
    await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { [key]: key.repeat(1_000) });
  await stopAll();
  const log = join(cluster.dataDirectory(0), "log");
  const file = join(log, readdirSync(log).find((name) => name.endsWith(".dlog"))!);
  writeFileSync(file, readFileSync(file, "latin1").replace("victim", "damage"), "latin1");
  for (const suffix of ["", "-wal", "-shm"])
    rmSync(join(cluster.dataDirectory(0), `state.db${suffix}`), { force: true });
  expect(await refusal(0, "recover")).toContain("use --accept-damage");
  await follow(0, "recover", "--yes", "--accept-damage");
  await expectStart(0);
});

test("a survivor with a damaged database is recovered after a start has repaired it", async () => {
  await bootstrap(2);
  for (const i of cluster.running) await cluster.kill(i, "SIGTERM");
  writeFileSync(join(cluster.dataDirectory(0), "state.db"), "damage".repeat(2_000));
  expect(await refusal(0, "recover")).toContain("Starting the node repairs this");
  await cluster.run(0).prints(/node started/);
  await stopAll();
  await follow(0, "recover", "--yes");
  await expectStart(0);
});

test("a member with a damaged identity joins again after a reset", async () => {
  await bootstrap(3);
  await cluster.kill(2);
  writeFileSync(join(cluster.dataDirectory(2), "identity.json"), "{");
  expect(await refusedStart(2)).toContain("`dister node reset`");
  await follow(2, "reset", "--yes");
  await expectStart(2);
});

test("a member becomes a client node after its removal and a reset", async () => {
  await bootstrap(3);
  await cluster.kill(2, "SIGTERM");
  cluster.slots[2]!.config = { ...cluster.slots[2]!.config, Role: "client" };
  const [, id] = /run dister node rm (\w+) in its cluster, and then dister node reset/.exec(await refusedStart(2))!;
  await expectData(0);
  expect(await api(cluster.url(0), "DELETE", `/api/v1/members/${id}`)).toMatchObject({ status: 204 });
  await follow(2, "reset", "--yes");
  await expectStart(2);
});

test("node add takes a node of another cluster, and a removed node, after a reset", async () => {
  await bootstrap(1);
  const other = await cluster.add({ Secret: "a secret of this test", MinNode: 1, Peers: [] });
  const add = () =>
    api(cluster.url(0), "POST", "/api/v1/batch/add-members", {
      addresses: [`127.0.0.1:${cluster.slots[other]!.ports.raft}`],
    });
  const resetAndAdd = async (): Promise<void> => {
    await cluster.kill(other);
    await follow(other, "reset", "--yes");
    await cluster.run(other).prints(/node started/);
    expect(await add()).toMatchObject({ status: 204 });
    await expectData(other);
  };
  expect((await add()).detail).toMatch(/belongs to cluster .*`dister node reset`.*Peers/);
  cluster.slots[other]!.config = { Secret: "a secret of this test", MinNode: 1 };
  await resetAndAdd();
  await expect.poll(() => api(cluster.url(0), "DELETE", "/api/v1/members/node2")).toMatchObject({ status: 204 });
  expect((await add()).detail).toContain("stop it, run `dister node reset` there, and start it again");
  await resetAndAdd();
});

test("an agent registers a corrected service file, and its copy does so after a reset", async () => {
  await bootstrap(1);
  const directory = join(cluster.directory, "services");
  const write = (port: unknown) =>
    writeFileSync(join(directory, "web.json"), JSON.stringify({ service: { name: "web", port } }));
  const web = async () => JSON.stringify(await api(cluster.url(0), "GET", "/api/v1/services/web"));
  mkdirSync(directory);
  write("eighty");
  const config = { Secret: "a secret of this test", Role: "client" as const, Agent: { directory } };
  const agent = await cluster.add(config);
  await expect
    .poll(async () => JSON.stringify(await api(cluster.url(agent), "GET", "/api/v1/cluster/status")))
    .toContain("send SIGHUP");
  write(80);
  cluster.slots[agent]!.daemon!.process.kill("SIGHUP");
  await expect.poll(web).toContain("web@node2");

  const copy = await cluster.addSlot({ ...config, Name: "node2" });
  cpSync(cluster.dataDirectory(agent), cluster.dataDirectory(copy), { recursive: true });
  await cluster.run(copy).prints(/run dister node reset, and set another Name/);
  await cluster.kill(copy);
  await follow(copy, "reset", "--yes");
  cluster.slots[copy]!.config = config;
  await expectStart(copy);
  await expect.poll(web).toMatch(/web@node2.*web@node3/);
});

test("a node with nothing to recover is reset, or gets a backup", async () => {
  const backup = await bootstrap(2);
  // Only a leader is certain to have its own removal in its log.
  const removed = await cluster.leader();
  expect(await api(cluster.url(removed), "DELETE", `/api/v1/members/${cluster.slots[removed]!.name}`)).toMatchObject({
    status: 204,
  });
  await expect
    .poll(async () => JSON.stringify(await api(cluster.url(removed), "GET", "/health/ready")))
    .toContain("removed");
  await stopAll();
  expect(await refusal(removed, "recover")).toContain("restore a backup instead");
  await follow(removed, "reset", "--yes");
  await cluster.run(removed).prints(/node started/);
  await stopAll();
  expect(await refusal(removed, "recover")).toContain("run dister node reset to start over");
  await follow(removed, "reset", "--yes");
  await follow(removed, "restore", backup);
  await expectStart(removed);
});
