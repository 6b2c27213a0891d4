import type { Tally } from "./tally.ts";
import type { Workload } from "./workload.ts";

/** Maximum number of concurrent operations per workload; for a fast one, as many as it starts in `CONCURRENT_MS`. */
const CONCURRENT_MAX = 24;
const CONCURRENT_MS = 50;
const TICK_MS = 10;

/** Runs workloads at their rates, regardless of the speed of the cluster. */
export class Load {
  readonly #tally: Tally;
  readonly #lanes: { workload: Workload; pending: Set<Promise<void>>; started: number }[];
  readonly #startedMs = performance.now();
  readonly #timer: NodeJS.Timeout;

  constructor(workloads: readonly Workload[], tally: Tally) {
    this.#tally = tally;
    this.#lanes = workloads.map((workload) => ({ workload, pending: new Set(), started: 0 }));
    this.#timer = setInterval(() => this.#tick(), TICK_MS);
  }

  /** Starts no more operations, and waits for the pending ones. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#lanes.flatMap(({ pending }) => [...pending]));
  }

  #tick(): void {
    const elapsedMs = performance.now() - this.#startedMs;
    for (const lane of this.#lanes) {
      const due = Math.floor((elapsedMs * lane.workload.perSecond) / 1_000);
      const concurrent =
        lane.workload.concurrentMax ?? Math.max(CONCURRENT_MAX, (lane.workload.perSecond * CONCURRENT_MS) / 1_000);
      for (; lane.started < due; lane.started++) {
        if (lane.pending.size >= concurrent) this.#tally.of(lane.workload.name).heldBack++;
        else this.#start(lane);
      }
    }
  }

  #start({ workload, pending }: { workload: Workload; pending: Set<Promise<void>> }): void {
    const step: Promise<void> = workload.step().finally(() => pending.delete(step));
    pending.add(step);
  }
}
