// The steps of an upgrade, for a cluster whose nodes run different programs.

import { until } from "@dister/testing/internal";
import { BACKUP, type MemberStatus } from "@dister/types/internal";
import { expect, onTestFinished } from "vitest";
import { api, DaemonCluster } from "../daemons.ts";
import { WriteLoad } from "../write-load.ts";

export const SERVERS: readonly number[] = [0, 1, 2];
/** The program of all other tests. */
export const PRESENT = undefined;

export async function bootstrap(count: number, program: string | undefined): Promise<DaemonCluster> {
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  cluster.program = program;
  await cluster.bootstrap(count, () => ({}));
  return cluster;
}

/** Restarts nodes with a program, one after the other. */
export async function roll(
  cluster: DaemonCluster,
  nodes: readonly number[],
  program: string | undefined,
): Promise<void> {
  cluster.program = program;
  for (const node of nodes) {
    const { stdout, stderr } = await cluster.kill(node, "SIGTERM");
    expect(stdout + stderr).not.toContain("the states of members differ");
    await start(cluster, node);
  }
}

/** Starts a node, and waits for all nodes; longer than `ready` does, because a start under load can be slow. */
export async function start(cluster: DaemonCluster, node: number): Promise<void> {
  const daemon = cluster.run(node);
  const isReady = async () => (await api(cluster.url(node), "GET", "/health/ready")).status === 200;
  await until(
    async () => daemon.hasEnded || isReady(),
    () => daemon.output,
  );
  await cluster.ready();
}

/** Runs steps under load, then verifies that every server has each acknowledged write once, and the same state. */
export async function underLoad(cluster: DaemonCluster, ...steps: (() => Promise<unknown>)[]): Promise<void> {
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
export async function ask(cluster: DaemonCluster, node: number, request: string, body?: unknown) {
  const [method, path] = request.split(" ") as [string, string];
  let answer = await api(cluster.url(node), method, path, body);
  await until(async () => {
    if (![0, 503, 504].includes(answer.status)) return true;
    answer = await api(cluster.url(node), method, path, body);
    return false;
  });
  return answer;
}

export async function statusOf(cluster: DaemonCluster, node: number): Promise<MemberStatus> {
  return (await ask(cluster, node, "GET /api/v1/cluster/status")).data as MemberStatus;
}

export function lead(cluster: DaemonCluster, node: number): Promise<unknown> {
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
export async function stateHashes(cluster: DaemonCluster, nodes: readonly number[]): Promise<Set<string>> {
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

/** The reply to "POST /api/v1/cluster/upgrade" when the leader is connected to all members. */
export async function finish(cluster: DaemonCluster) {
  let answer = await ask(cluster, 0, "POST /api/v1/cluster/upgrade");
  await until(async () => {
    answer = await ask(cluster, 0, "POST /api/v1/cluster/upgrade");
    return !answer.detail?.includes("not connected");
  });
  return answer;
}
