import type { Cluster } from "../cluster.ts";
import { waitFor } from "../wait-for.ts";

/** Time limit until all nodes have applied the same entries after the last write. */
const SETTLE_MS = 15_000;

interface Page {
  readonly items: readonly Record<string, unknown>[];
  readonly next: string | null;
}

/** Longer than a node retries a write, which is four seconds. */
const QUIET_MS = 5_500;
const REST_MS = 60_000;

/**
 * Waits until no node applies entries any more: a write with an unknown outcome may still be on a slow link and be applied
 * between the reads of two nodes. Stops waiting after a minute; the following checks then show the problem.
 */
export async function waitForQuiet(cluster: Cluster): Promise<void> {
  const positions = cluster.nodes.map(({ position }) => position);
  let seen = "";
  let sinceMs = performance.now();
  await waitFor(async () => {
    const now = (await Promise.all(positions.map((node) => appliedLogId(cluster, node)))).join();
    if (now !== seen) {
      seen = now;
      sinceMs = performance.now();
    }
    return performance.now() - sinceMs >= QUIET_MS;
  }, REST_MS);
}

/**
 * Compares the local data of all nodes, with versions and indexes, once all have applied the same entries.
 * @returns the differences.
 */
export async function nodeDifferences(cluster: Cluster): Promise<string[]> {
  const positions = cluster.nodes.map(({ position }) => position);
  const applied = (): Promise<number[]> => Promise.all(positions.map((node) => appliedLogId(cluster, node)));
  const settled = await waitFor(async () => new Set(await applied()).size === 1, SETTLE_MS);
  if (!settled)
    return [`the nodes differ in their applied log id after ${SETTLE_MS} ms: ${(await applied()).join(", ")}`];
  const [first, ...others] = await Promise.all(positions.map((node) => recordsOf(cluster, node)));
  return others.flatMap((records, i) => differences(first!, records, `node ${i + 2}`));
}

/** Differences between a node and node 1. */
export function differences(
  first: ReadonlyMap<string, string>,
  other: ReadonlyMap<string, string>,
  name: string,
): string[] {
  const keys = new Set([...first.keys(), ...other.keys()]);
  return [...keys]
    .filter((key) => first.get(key) !== other.get(key))
    .map((key) => `${name} has ${other.get(key) ?? "nothing"} where node 1 has ${first.get(key) ?? "nothing"}`);
}

async function appliedLogId({ api }: Cluster, node: number): Promise<number> {
  const { data } = await api.call(node, { method: "GET", path: "/api/v1/cluster/status", timeoutMs: 2_000 });
  return (data as { appliedLogId: number } | null)?.appliedLogId ?? -1 - node;
}

async function recordsOf({ api }: Cluster, node: number): Promise<Map<string, string>> {
  const records = new Map<string, string>();
  for (let after: string | null = ""; after !== null;) {
    const path: string = `/api/v1/keys?consistency=local&prefix=&limit=500&after=${encodeURIComponent(after)}`;
    const { outcome, data, code } = await api.call(node, { method: "GET", path });
    if (outcome !== "ok")
      throw new Error(`node ${node + 1} of a healed cluster does not respond: ${code ?? "no reply"}`);
    const page = data as Page;
    for (const item of page.items) records.set(String(item["key"]), JSON.stringify(item).slice(0, 200));
    after = page.next;
  }
  return records;
}
