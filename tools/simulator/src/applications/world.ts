import type { Simulation } from "../simulation/simulation.ts";
import { Violation } from "../simulation/violation.ts";
import type { Cluster } from "./cluster.ts";
import type { Rule } from "./rules.ts";

/** What all parts of a run share. */
export class World {
  readonly simulation: Simulation;
  readonly cluster: Cluster;
  /** How often each thing has happened. */
  readonly counts: Record<string, number> = {};
  /** True after the faults. Applications then start nothing new, and are not slow. */
  isRecovering = false;
  readonly #ignored: string | undefined;

  /** @param ignored - a rule that is not checked. */
  constructor(simulation: Simulation, cluster: Cluster, ignored: string | undefined) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.#ignored = ignored;
  }

  get nowMs(): number {
    return this.simulation.nowMs;
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  log(text: string): void {
    this.simulation.trace.line(`* ${text}`);
  }

  fail(rule: Rule, message: string): void {
    if (rule !== this.#ignored)
      this.simulation.fail(new Violation(rule, `${message} (at ${this.nowMs.toFixed(0)} ms)`));
  }
}

export function textOf(error: unknown): string {
  const { code, message } = (error ?? {}) as { code?: string; message?: string };
  return [code, message ?? String(error)].filter(Boolean).join(": ");
}
