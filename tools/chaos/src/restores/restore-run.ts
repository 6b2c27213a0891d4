import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@dister/client";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import { Chance } from "../chance.ts";
import { nodeDifferences } from "../check/equal-nodes.ts";
import { Cluster, type ClusterOptions } from "../cluster.ts";
import type { ClusterNode } from "../cluster-node.ts";
import { waitFor } from "../wait-for.ts";
import { RunningClients } from "./running-clients.ts";

const JOIN_MS = 120_000;

interface RestoreRunOptions extends Omit<ClusterOptions, "chance"> {
  readonly seed: number;
  /** Number of restores and recoveries. */
  readonly count: number;
  readonly signal: AbortSignal;
  readonly onRound: (line: string) => void;
}

/**
 * Replaces a cluster again and again under running clients. It is no nemesis of the phases, because it loses acknowledged writes
 * on purpose, which their workloads forbid.
 * @returns the violations of the first round that has any.
 */
export async function runRestores(options: RestoreRunOptions): Promise<string[]> {
  const { directory, count, signal, onRound } = options;
  const chance = new Chance(options.seed);
  const cluster = await Cluster.start({ ...options, chance });
  const clients = new RunningClients(cluster.api);
  const backups: string[] = [];
  try {
    for (let round = 1; round <= count && !signal.aborted && clients.violations.length === 0; round++) {
      backups.push(await saveBackup(cluster, join(directory, `${round}.backup`)));
      const isRecovery = round % 3 === 0 && cluster.minority > 0;
      const first = chance.one(cluster.nodes);
      const backup = chance.one(backups);
      // The survivor misses the next writes.
      if (isRecovery) await first.end("SIGKILL");
      await clients.mark(`round${round}`);
      await sleep(systemClock, chance.magnitude(200, 2_000));
      // With --force, because the proxy of a dead node still accepts connections.
      const command = isRecovery ? ["recover", "--yes"] : ["restore", "--from", backup, "--force"];
      await replaceCluster(cluster, first, command);
      await clients.verifyWatchers();
      await clients.mark(`after${round}`);
      const counts = [...clients.counts].map(([kind, number]) => `${kind} ${number}`).join(", ");
      onRound(`${round}/${count} ${isRecovery ? "recovered" : `restored ${backup} on`} ${first.name}: ${counts}`);
    }
    await clients.stop();
    const exits = cluster.unexpectedExits.map((exit) => `unexpected exit: ${JSON.stringify(exit)}`);
    return [...clients.violations, ...exits, ...(await nodeDifferences(cluster))];
  } finally {
    await clients.stop();
    await cluster.close();
  }
}

export async function saveBackup({ api }: Cluster, path: string): Promise<string> {
  const { chunks } = await connect({ urls: api.urlsFrom(0), timeoutMs: JOIN_MS }).snapshot();
  await writeFile(path, chunks);
  return path;
}

/** Follows the guide: makes a new cluster of one node, and lets the others join it without their data. */
export async function replaceCluster(cluster: Cluster, first: ClusterNode, command: readonly string[]): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.end("SIGKILL")));
  const emptied = cluster.nodes.filter((node) => node !== first || command[0] === "restore");
  await Promise.all(emptied.map((node) => node.offline(["reset", "--yes", "--delete"])));
  await first.offline(command);
  cluster.heal();
  const allVote = async () => (await Promise.all(cluster.nodes.map((node) => cluster.canVote(node)))).every(Boolean);
  if (!(await cluster.waitForRecovery()) || !(await waitFor(allVote, JOIN_MS))) {
    throw new Error(`the nodes did not join ${first.name} after disterd ${command.join(" ")}`);
  }
}
