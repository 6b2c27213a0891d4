import { encodeCommand } from "@dister/store";
import { isDisterError } from "@dister/types";
import type { Cluster } from "../simulation/cluster.ts";
import type { Machine } from "../simulation/machine.ts";
import type { Process } from "../simulation/process.ts";
import { Random } from "../simulation/random.ts";
import type { Fault } from "./plan.ts";

/*
 * A story is a scripted sequence of faults. It leads to a rare order of events that a specific rule of Raft handles,
 * and reacts to events of the cluster. Its random choices depend only on the random numbers of its fault.
 */

export function randomOf({ target, variant, extra }: Fault): Random {
  return Random.of(Math.floor(variant * 2 ** 31), `story ${target} ${extra}`);
}

/** Schedules a step of a story. It is skipped if the faults are over by then. */
export function schedule(cluster: Cluster, ms: number, label: string, run: () => void): void {
  cluster.simulation.after(ms, `story: ${label}`, () => {
    if (!cluster.areFaultsOver) run();
  });
}

/** Runs a story with the current leader, or else with the next one. */
export function withLeader(cluster: Cluster, run: (leader: Process) => void): void {
  const { leader, triggers } = cluster;
  if (leader === undefined) triggers.on("becomes leader", {}, run);
  else run(leader);
}

export const NEVER = Number.POSITIVE_INFINITY;

/** Cuts all links of a machine except those to `reachable`. */
export function isolate({ machines, network }: Cluster, isolated: Machine, reachable: readonly Machine[]): void {
  for (const other of machines) {
    if (other === isolated || reachable.includes(other)) continue;
    network.cut(isolated.id, other.id);
    network.cut(other.id, isolated.id);
  }
}

/** Proposes up to three writes, with values so large that an append holds only a few of them. Ignores rejections. */
export function proposeWrites(cluster: Cluster, { raft, machine, times }: Process, random: Random): void {
  for (let remaining = 1 + random.below(3); remaining > 0; remaining--) {
    const value = "x".repeat(30 + random.below(110));
    const requestId = `story ${machine.name} ${cluster.simulation.nowMs} ${remaining}`;
    const command = { type: "kvSet", pairs: [[`x/${random.below(3)}`, value]] } as const;
    const payload = encodeCommand({ requestId, ...times, command });
    raft!.propose(payload).catch((error: unknown) => {
      if (!isDisterError(error)) cluster.simulation.fail(error as Error);
    });
  }
}
