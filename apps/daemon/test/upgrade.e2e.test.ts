import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { STATE_VERSION } from "@dister/store/internal";
import { until } from "@dister/testing/internal";
import { BACKUP, type MemberStatus } from "@dister/types/internal";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { TestDirectory } from "../src/testing/test-directory.ts";
import { type ApiAnswer, api, DaemonCluster } from "./daemons.ts";
import { buildPlantedRelease, NEXT_VERSION } from "./upgrade/planted-release.ts";
import { WriteLoad } from "./write-load.ts";

const SERVERS = [0, 1, 2];
/** The program of all other tests. */
const PRESENT = undefined;

const builds = new TestDirectory();
let planted: string;
beforeAll(async () => {
  planted = await buildPlantedRelease(builds.path);
});
afterAll(() => builds.remove());

async function bootstrap(count: number, program: string | undefined): Promise<DaemonCluster> {
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  cluster.program = program;
  await cluster.bootstrap(count, () => ({}));
  return cluster;
}

/** Restarts nodes with a program, one after the other. */
async function roll(cluster: DaemonCluster, nodes: readonly number[], program: string | undefined): Promise<void> {
  cluster.program = program;
  for (const node of nodes) {
    const { stdout, stderr } = await cluster.kill(node, "SIGTERM");
    expect(stdout + stderr).not.toContain("the states of members differ");
    await start(cluster, node);
  }
}

/** Starts a node, and waits for all nodes; longer than `ready` does, because a start under load can be slow. */
async function start(cluster: DaemonCluster, node: number): Promise<void> {
  const daemon = cluster.run(node);
  const isReady = async () => (await api(cluster.url(node), "GET", "/health/ready")).status === 200;
  await until(
    async () => daemon.hasEnded || isReady(),
    () => daemon.output,
  );
  await cluster.ready();
}

/** Runs steps under load, then verifies that every server has each acknowledged write once, and the same state. */
async function underLoad(cluster: DaemonCluster, ...steps: (() => Promise<unknown>)[]): Promise<void> {
  const load = new WriteLoad(cluster, `${performance.now()}/`);
  onTestFinished(async () => void (await load.stop()));
  load.start({ perSecond: 50, pendingMax: 4 });
  for (const step of steps) {
    await step();
    await load.acknowledge(30);
  }
  const { acknowledged, refused } = await load.stop();
  expect(refused).toEqual([]);
  expect((await stateHashes(cluster, SERVERS)).size).toBe(1);
  const versions = await load.found(await cluster.leader());
  expect(acknowledged.filter((key) => versions.get(key) !== 1)).toEqual([]);
}

/** The reply to a request, which is repeated while the cluster changes its leader. */
async function ask(cluster: DaemonCluster, node: number, request: string, body?: unknown) {
  const [method, path] = request.split(" ") as [string, string];
  let answer = await api(cluster.url(node), method, path, body);
  await until(async () => {
    if (![0, 503, 504].includes(answer.status)) return true;
    answer = await api(cluster.url(node), method, path, body);
    return false;
  });
  return answer;
}

async function statusOf(cluster: DaemonCluster, node: number): Promise<MemberStatus> {
  return (await ask(cluster, node, "GET /api/v1/cluster/status")).data as MemberStatus;
}

function lead(cluster: DaemonCluster, node: number): Promise<unknown> {
  return until(async () => {
    if ((await cluster.leader()) === node) return true;
    await api(cluster.url(node), "POST", "/api/v1/cluster/transfer", { to: (await statusOf(cluster, node)).node.id });
    return false;
  });
}

async function backupOf(cluster: DaemonCluster, node: number): Promise<Buffer> {
  let backup: Buffer | undefined;
  await until(async () => {
    const response = await fetch(`${cluster.url(node)}/api/v1/cluster/snapshot`);
    backup = Buffer.from(await response.arrayBuffer());
    return response.ok;
  });
  return backup!;
}

/** The distinct hashes of the snapshots of nodes, taken at one index. It reads no state: the present may be too old for that. */
async function stateHashes(cluster: DaemonCluster, nodes: readonly number[]): Promise<Set<string>> {
  let backups: { index: number; hash: string }[] = [];
  await until(async () => {
    backups = await Promise.all(nodes.map(async (node) => snapshotIn(await backupOf(cluster, node))));
    return new Set(backups.map(({ index }) => index)).size === 1;
  });
  return new Set(backups.map(({ hash }) => hash));
}

/** The index in the head of a backup, and the SHA-256 with which its snapshot ends. */
function snapshotIn(backup: Buffer): { index: number; hash: string } {
  const head = backup.subarray(BACKUP.fixedBytes).subarray(0, backup.readUInt32BE(12));
  return {
    index: JSON.parse(head.toString()).index,
    hash: backup.subarray(0, -BACKUP.endBytes).subarray(-32).toString("hex"),
  };
}

/** Writes "value" through a node, and returns what the state machine has stored. */
async function stored(cluster: DaemonCluster, node: number, key: string): Promise<unknown> {
  expect((await ask(cluster, node, "POST /api/v1/batch/set-keys", { [key]: "value" })).status).toBe(200);
  return (await ask(cluster, node, `GET /api/v1/values/${key}`)).data;
}

/** The reply to "POST /api/v1/cluster/upgrade" when the leader is connected to all members. */
async function finish(cluster: DaemonCluster) {
  let answer = await ask(cluster, 0, "POST /api/v1/cluster/upgrade");
  await until(async () => {
    answer = await ask(cluster, 0, "POST /api/v1/cluster/upgrade");
    return !answer.detail?.includes("not connected");
  });
  return answer;
}

test("a cluster with a client node rolls under load to the next release and back", async () => {
  const cluster = await bootstrap(3, PRESENT);
  const client = await cluster.add({ Role: "client" });
  const service = { name: "web", instances: [{ host: "127.0.0.1", port: 1 }] };
  // A registration at the client node makes that node an agent.
  expect((await ask(cluster, client, "POST /api/v1/batch/set-services?replace=true", [service])).status).toBe(200);
  for (const [program, first, rest] of [
    [planted, [0], [1, 2, client]],
    [PRESENT, [client, 2], [1, 0]],
  ] as const) {
    // Each release leads the other one.
    await underLoad(
      cluster,
      () => roll(cluster, first, program),
      () => lead(cluster, 0),
      () => lead(cluster, 2),
    );
    await underLoad(cluster, () => roll(cluster, rest, program));
    expect((await ask(cluster, client, "GET /api/v1/services/web")).status).toBe(200);
  }
});

test("keys, services, and tokens survive an upgrade, and a restore with the next release", async () => {
  const cluster = await bootstrap(1, PRESENT);
  const url = cluster.url(0);
  const bearerOf = ({ data }: ApiAnswer) => ({ authorization: `Bearer ${(data as { secret: string }).secret}` });
  await ask(cluster, 0, "POST /api/v1/batch/set-keys", { "shop/color": "red", private: "1" });
  await ask(cluster, 0, "POST /api/v1/batch/set-services?replace=true", [
    { name: "web", instances: [{ id: "a", host: "127.0.0.1", port: 1 }] },
  ]);
  const root = bearerOf(await ask(cluster, 0, "POST /api/v1/tokens/bootstrap"));
  const reader = bearerOf(await api(url, "POST", "/api/v1/tokens", { name: "reader", rules: ["kv:read shop/"] }, root));
  const backup = join(cluster.directory, "backup");
  writeFileSync(backup, await (await fetch(`${url}/api/v1/cluster/snapshot`, { headers: root })).bytes());

  const startAndRead = async (): Promise<void> => {
    await start(cluster, 0);
    const read = (path: string, token: typeof root) => api(url, "GET", path, undefined, token);
    expect(await read("/api/v1/values/shop/color", reader)).toMatchObject({ data: "red" });
    expect(await read("/api/v1/values/private", reader)).toMatchObject({ status: 403 });
    expect(await read("/api/v1/services/web", root)).toMatchObject({ data: { instances: [{ id: "a" }] } });
  };
  await cluster.kill(0, "SIGTERM");
  cluster.program = planted;
  await startAndRead();

  await cluster.kill(0, "SIGTERM");
  rmSync(cluster.dataDirectory(0), { recursive: true });
  expect(await cluster.offline(0, "restore", "--from", backup)).toMatchObject({ code: 0 });
  await startAndRead();
});

test("a new command and a changed rule take effect only when the operator finishes the upgrade", async () => {
  const cluster = await bootstrap(3, PRESENT);
  const expectOldRelease = async (): Promise<void> => {
    expect(await stored(cluster, 0, "rule")).toBe("value");
    expect(await ask(cluster, 0, "POST /api/v1/batch/delete-keys", ["rule"])).toMatchObject({
      code: "DISTER_ERR_STATE_VERSION",
    });
  };
  await underLoad(
    cluster,
    () => roll(cluster, [0, 1], planted),
    () => lead(cluster, 0),
    expectOldRelease,
  );
  expect((await finish(cluster)).detail).toContain(`while node3 supports only ${STATE_VERSION}`);

  // With the new release on all members, one can still go back.
  await underLoad(cluster, () => roll(cluster, [2], planted), expectOldRelease);
  await underLoad(
    cluster,
    () => roll(cluster, [1], PRESENT),
    () => roll(cluster, [1], planted),
  );

  await underLoad(cluster, async () => expect((await finish(cluster)).data).toEqual({ stateVersion: NEXT_VERSION }));
  expect(await stored(cluster, 1, "rule")).toBe("value (new rule)");
  expect((await ask(cluster, 1, "POST /api/v1/batch/delete-keys", ["rule"])).status).toBe(200);

  // After a crash, the raise is only in the log. The old release refuses it, and the new one applies each entry by its rule.
  await cluster.kill(2);
  cluster.program = PRESENT;
  const refusal = await cluster.run(2).ended;
  expect(refusal.code).toBe(65);
  expect(refusal.stdout + refusal.stderr).toContain(`needs a newer release of dister: it has version ${NEXT_VERSION}`);
  cluster.program = planted;
  await start(cluster, 2);
  expect((await stateHashes(cluster, SERVERS)).size).toBe(1);
});

test("a new cluster has the state version of its initial members, and an older release cannot join it", async () => {
  const cluster = await bootstrap(2, planted);
  expect(await stored(cluster, 0, "rule")).toBe("value (new rule)");
  cluster.program = PRESENT;
  const old = await cluster.addSlot({ MinNode: 3 });
  cluster.run(old);
  await until(async () => String((await statusOf(cluster, old)).waitingFor).includes("cannot join"));
});

test("a changed rule that ignores the state version leads to different states", async () => {
  const cluster = await bootstrap(2, PRESENT);
  await roll(cluster, [0], planted);
  await stored(cluster, 0, "ungated/rule");
  expect((await stateHashes(cluster, [0, 1])).size).toBe(2);
});
