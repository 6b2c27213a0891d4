import type { ChangeEvent, LeaseId, NodeId } from "@dister/types";
import type { Machine } from "../simulation/machine.ts";
import type { Process } from "../simulation/process.ts";
import { Violation } from "../simulation/violation.ts";
import type { Invariant } from "./invariant.ts";

/** One moment on the monotonic clocks of all machines. */
export type ClockReadings = readonly number[];

/** Above the rounding errors of simulated clocks. */
const TOLERANCE_MS = 1e-3;

/**
 * A lease lasts for its TTL from the start of each acknowledged creation or renewal. Clocks drift and any node can lead, so
 * the TTL must have passed on the clock of at least one machine. The end of a run checks that abandoned leases expire.
 */
export class LeaseExpiry implements Invariant {
  readonly name = "18-lease-expiry";
  readonly #machines: ReadonlyMap<NodeId, Machine>;
  readonly #validUntil = new Map<LeaseId, ClockReadings>();
  readonly #endedAt = new Map<LeaseId, ClockReadings>();

  constructor(machines: ReadonlyMap<NodeId, Machine>) {
    this.#machines = machines;
  }

  readClocks(): ClockReadings {
    return [...this.#machines.values()].map(({ clock }) => clock.nowMs);
  }

  /** Records an acknowledged creation or renewal. Those of one lease must be in the order of their starts. */
  renewed(id: LeaseId, ttlMs: number, startedAt: ClockReadings): void {
    this.#validUntil.set(
      id,
      startedAt.map((ms) => ms + ttlMs),
    );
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
    const [validUntil, endedAt] = [this.#validUntil.get(id), this.#endedAt.get(id)];
    if (validUntil === undefined || endedAt === undefined) return;
    const earlyMs = Math.min(...validUntil.map((ms, machine) => ms - endedAt[machine]!));
    if (earlyMs > TOLERANCE_MS) throw new Violation(this.name, `lease ${id} ended ${earlyMs.toFixed(1)} ms early`);
  }
}
