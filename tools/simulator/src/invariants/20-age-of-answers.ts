import type { CoreStatus } from "@dister/raft/internal";
import type { NodeId } from "@dister/types";
import type { Machine } from "../simulation/machine.ts";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** Election timeouts for which a commit can be missing in an answer without a mark. */
const UNMARKED_TIMEOUTS = 2;
const ROUNDING_MS = 1e-6;

/** No state is older than its node reports, and one that is not marked as stale is at most two election timeouts old. */
export class AgeOfAnswers implements Invariant {
  readonly name = "20-age-of-answers";
  readonly #machines: ReadonlyMap<NodeId, Machine>;
  /** The time of each commit on the clock of each machine, from index 1 on. */
  readonly #commitTimes: ReadonlyMap<NodeId, number>[] = [];

  constructor(machines: ReadonlyMap<NodeId, Machine>) {
    this.#machines = machines;
  }

  stepped({ machine, raft }: Process, { commitIndex, appliedIndex }: CoreStatus): void {
    while (this.#commitTimes.length < commitIndex) {
      this.#commitTimes.push(new Map([...this.#machines].map(([id, { clock }]) => [id, clock.nowMs])));
    }
    const missingSinceMs = this.#commitTimes[appliedIndex]?.get(machine.id);
    if (missingSinceMs === undefined) return;
    const { ageMs, isStale } = raft!.freshness();
    const allowedMs = isStale ? ageMs : Math.min(ageMs, UNMARKED_TIMEOUTS * machine.settings.raft.electionTimeoutMs);
    const missingMs = machine.clock.nowMs - missingSinceMs;
    if (missingMs <= allowedMs + ROUNDING_MS) return;
    const reported = `an age of ${ageMs.toFixed(0)} ms${isStale ? "" : " without a mark"}`;
    throw new Error(
      `${machine.name} has lacked commit ${appliedIndex + 1} for ${missingMs.toFixed(0)} ms, but reports ${reported}`,
    );
  }
}
