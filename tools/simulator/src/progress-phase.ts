import { notReadyReason } from "@dister/server/internal";
import { call, checkedWrite } from "./clients/call.ts";
import { halfBreak, LARGE_BYTES } from "./faults/half-working-faults.ts";
import type { Cluster } from "./simulation/cluster.ts";
import type { Machine } from "./simulation/machine.ts";
import type { Random } from "./simulation/random.ts";
import { Violation } from "./simulation/violation.ts";

/** Election timeouts within which a sound majority commits again: in the median of many runs, and in every run. */
export const OUTAGE_TIMEOUTS = { median: 5, max: 20 } as const;
/** Election timeouts within which a node that stays ready completes a write. */
const READY_TIMEOUTS = 6;
/** Duration of the phase if writes succeed at its end, and the interval between two writes at a node. */
const PHASE_TIMEOUTS = 8;
const WRITE_TIMEOUTS = 0.4;

/**
 * Lets a minority of a stable cluster half work, with no other fault and no repair, while every node gets large writes.
 * @returns the longest time without a commit in election timeouts, if the leader was affected.
 * @throws Violation `21-majority-commits`, `22-ready-nodes-serve`.
 */
export async function runProgressPhase(cluster: Cluster): Promise<number | undefined> {
  const { simulation, settings, network } = cluster;
  const random = simulation.random("progress phase");
  const voters = cluster.voters.filter(({ process }) => process?.raft);
  const spareCount = voters.length - (Math.floor(cluster.voters.length / 2) + 1);
  if (spareCount < 1 || !random.chance(0.25)) return undefined;

  const leader = cluster.machineOf(cluster.leader!);
  const broken = new Set([random.chance(0.7) ? leader : random.pick(voters)]);
  if (spareCount > 1 && random.chance(0.5)) broken.add(random.pick(voters));
  const faults = [...broken].map((one) => halfBreak(cluster, one, { variant: random.next(), extra: random.next() }));
  simulation.trace.line(`half working: ${faults.join("; ")}`);
  const writers = new Map(voters.map((machine) => [machine, new Writer(cluster, machine, random)]));
  const sound = voters.filter((one) => !broken.has(one)).map((one) => writers.get(one)!);
  // A handover of the leadership interrupts the readiness of a node for only a few events.
  const { afterEvent } = simulation;
  simulation.afterEvent = () => {
    afterEvent();
    for (const writer of writers.values()) writer.probe();
  };

  const { electionTimeoutMs } = settings.raft;
  const endMs = simulation.nowMs + PHASE_TIMEOUTS * electionTimeoutMs;
  let committedMs = simulation.nowMs;
  let outageMs = 0;
  while (committedMs < endMs) {
    // Not at the same time, which could exceed the small limit for uncommitted bytes.
    for (const writer of writers.values()) {
      simulation.after(random.between(0, WRITE_TIMEOUTS * electionTimeoutMs), "large write", () => writer.write());
    }
    await simulation.run(simulation.nowMs + WRITE_TIMEOUTS * electionTimeoutMs);
    const writtenMs = Math.max(...sound.map((writer) => writer.writtenMs));
    outageMs = Math.max(outageMs, (writtenMs > committedMs ? writtenMs : simulation.nowMs) - committedMs);
    committedMs = Math.max(committedMs, writtenMs);
    if (outageMs > OUTAGE_TIMEOUTS.max * electionTimeoutMs) {
      throw new Violation("21-majority-commits", `no commit for ${outageMs.toFixed(0)} ms with ${faults.join("; ")}`);
    }
    for (const [{ name }, writer] of writers) {
      if (writer.readyWithoutWriteMs() <= READY_TIMEOUTS * electionTimeoutMs) continue;
      throw new Violation("22-ready-nodes-serve", `${name} is ready, but its writes fail with ${faults.join("; ")}`);
    }
  }
  simulation.afterEvent = afterEvent;
  network.heal();
  for (const { disk } of broken) disk.thaw();
  return broken.has(leader) ? outageMs / electionTimeoutMs : undefined;
}

/** Writes at one node, one at a time: the small limits of some runs allow few writes per election timeout. */
class Writer {
  /** Time of the last acknowledgment. */
  writtenMs: number;
  readonly #cluster: Cluster;
  readonly #machine: Machine;
  readonly #random: Random;
  #notReadyMs = 0;
  #isWriting = false;

  constructor(cluster: Cluster, machine: Machine, random: Random) {
    this.#cluster = cluster;
    this.#machine = machine;
    this.#random = random;
    this.writtenMs = cluster.simulation.nowMs;
  }

  write(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    const { simulation } = this.#cluster;
    const value = `${this.#machine.name} ${simulation.nowMs}`.padEnd(LARGE_BYTES, ".");
    const command = { type: "kvSet", pairs: [["large", value]] } as const;
    void call({ machine: this.#machine, random: this.#random }, async (server) => {
      await checkedWrite(this.#cluster, server, { command });
      this.writtenMs = simulation.nowMs;
    }).then(() => (this.#isWriting = false));
  }

  /** Records whether the node is ready now. */
  probe(): void {
    const { simulation, network } = this.#cluster;
    const { id, process } = this.#machine;
    const isReady = process?.raft && notReadyReason(process.raft, (peer) => network.isUp(id, peer)) === undefined;
    if (!isReady) this.#notReadyMs = simulation.nowMs;
  }

  /** Returns the time for which the node has been ready without completing a write. */
  readyWithoutWriteMs(): number {
    return this.#cluster.simulation.nowMs - Math.max(this.#notReadyMs, this.writtenMs);
  }
}
