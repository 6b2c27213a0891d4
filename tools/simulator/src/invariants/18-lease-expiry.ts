import type { ChangeEvent, LeaseId, NodeId } from "@dister/types";
import type { Machine } from "../simulation/machine.ts";
import type { Process } from "../simulation/process.ts";
import { Violation } from "../simulation/violation.ts";
import type { Invariant } from "./invariant.ts";

/** Above the rounding errors of simulated clocks. */
const TOLERANCE_MS = 1e-3;

/**
 * A lease lasts for its TTL from the start of each acknowledged creation or renewal. Clocks drift, and each leader continues the
 * time of the last one, so the measure is the clock that is the fastest at each moment. The end of a run checks that abandoned
 * leases expire while the leader keeps changing.
 */
export class LeaseExpiry implements Invariant {
  readonly name = "18-lease-expiry";
  readonly #machines: ReadonlyMap<NodeId, Machine>;
  readonly #validUntil = new Map<LeaseId, number>();
  readonly #endedAt = new Map<LeaseId, number>();
  #readings: readonly number[] = [];
  #fastestMs = 0;

  constructor(machines: ReadonlyMap<NodeId, Machine>) {
    this.#machines = machines;
  }

  /** Milliseconds by the fastest clocks since the first call. */
  readClocks(): number {
    const readings = [...this.#machines.values()].map(({ clock }) => clock.nowMs);
    this.#fastestMs += Math.max(0, ...this.#readings.map((ms, machine) => readings[machine]! - ms));
    this.#readings = readings;
    return this.#fastestMs;
  }

  /** One clock can take over from another only when a process runs. */
  stepped(): void {
    if (this.#readings.length > 0) this.readClocks();
  }

  /** Records an acknowledged creation or renewal. Those of one lease must be in the order of their starts. */
  renewed(id: LeaseId, ttlMs: number, startedAt: number): void {
    this.#validUntil.set(id, startedAt + ttlMs);
    this.#check(id);
  }

  /** Records that the owner of a lease was informed of its end. */
  reportedEnded(id: LeaseId): void {
    this.#ended(id);
  }

  changed(_process: Process, event: ChangeEvent): void {
    if (event.type === "lease" && event.lease === null) this.#ended(event.id);
  }

  #ended(id: LeaseId): void {
    if (this.#endedAt.has(id)) return;
    this.#endedAt.set(id, this.readClocks());
    this.#check(id);
  }

  #check(id: LeaseId): void {
    const validUntil = this.#validUntil.get(id);
    const endedAt = this.#endedAt.get(id);
    if (validUntil === undefined || endedAt === undefined) return;
    const earlyMs = validUntil - endedAt;
    if (earlyMs > TOLERANCE_MS) throw new Violation(this.name, `lease ${id} ended ${earlyMs.toFixed(1)} ms early`);
  }
}
