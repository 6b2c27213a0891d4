import type { Clock } from "@dister/types";
import { ejectionMs, FAILURES_MAX } from "./ejection.ts";

/** The instance that a request has gone to. */
interface Target {
  readonly id: string;
  readonly zone: string | undefined;
}

/**
 * Ejects the preferred zone after as many consecutive failures as eject an instance. Ejecting its instances one by one would take
 * five failures for each, and would stop at half of the service.
 *
 * The zone is *in use* or *ejected*. Failures count where requests go: in the zone while it is in use, and otherwise in the
 * other zones, whose failures end the ejection. The failures of a single instance change nothing here.
 */
export class ZoneEjection {
  readonly zone: string;
  readonly #clock: Pick<Clock, "nowMs">;
  /** The instances with failures since the last success or change of state. */
  readonly #failing = new Set<string>();
  #failureCount = 0;
  /** The ejections since the last success in the zone. */
  #ejectionCount = 0;
  #ejectedUntilMs: number | undefined;

  constructor(zone: string, clock: Pick<Clock, "nowMs">) {
    this.zone = zone;
    this.#clock = clock;
  }

  isEjected(): boolean {
    if (this.#ejectedUntilMs !== undefined && this.#clock.nowMs() >= this.#ejectedUntilMs) this.#useZone();
    return this.#ejectedUntilMs !== undefined;
  }

  /** Whether the zone is ejected, or its last requests have failed at several instances. */
  isSuspect(): boolean {
    return this.isEjected() || this.#failing.size > 1;
  }

  succeeded({ zone }: Target): void {
    if (zone === this.zone) {
      this.#ejectionCount = 0;
      this.#useZone();
    } else if (this.isEjected()) {
      this.#forgetFailures();
    }
  }

  failed({ id, zone }: Target): void {
    const isEjected = this.isEjected();
    const isInUse = isEjected ? zone !== this.zone : zone === this.zone;
    if (!isInUse) return;
    this.#failing.add(id);
    this.#failureCount++;
    if (this.#failureCount < FAILURES_MAX || this.#failing.size === 1) return;
    if (isEjected) this.#useZone();
    else this.#eject();
  }

  #eject(): void {
    this.#ejectionCount++;
    this.#ejectedUntilMs = this.#clock.nowMs() + ejectionMs(this.#ejectionCount);
    this.#forgetFailures();
  }

  #useZone(): void {
    this.#ejectedUntilMs = undefined;
    this.#forgetFailures();
  }

  #forgetFailures(): void {
    if (this.#failureCount === 0) return;
    this.#failureCount = 0;
    this.#failing.clear();
  }
}
