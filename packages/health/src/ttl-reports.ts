import type { Clock } from "@dister/types";
import type { ProbeResult } from "./probe.ts";

/** Parameters of a `ttl` check. */
export interface TtlQuestion {
  /** Name of the target, as in its reports. */
  readonly key: string;
  /** Validity of a report, in milliseconds. */
  readonly ttlMs: number;
}

/** The last report of a target, for the transfer to another node. */
export interface TtlReport {
  readonly key: string;
  /** Null if there is no report since the first check. */
  readonly ok: boolean | "warning" | null;
  /** Milliseconds since the report or, without one, since the first check. */
  readonly ageMs: number;
}

/** Reports that were transferred longer ago than this can lack too many newer ones. */
const HANDED_OVER_MS_MAX = 10_000;

/**
 * Reports that applications send about themselves, for targets without connections. The checking node keeps them in
 * memory and transfers them with {@link TtlReports.all} and {@link TtlReports.replace}, so that its successor continues
 * with them. Without a transfer, the successor leaves each status unchanged until a report of each target is due.
 */
export class TtlReports {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #reports = new Map<string, { readonly ok: TtlReport["ok"]; readonly atMs: number }>();
  /** Time when the reports were last complete; null while this node receives them itself. */
  #completeMs: number | null = null;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** Stores a report; only the last one of a target counts. */
  report(key: string, ok: boolean | "warning"): void {
    this.#reports.set(key, { ok, atMs: this.#clock.nowMs() });
  }

  /** Returns ok if the last report is valid and positive, and null until the first report is due. */
  check({ key, ttlMs }: TtlQuestion): ProbeResult | null {
    const nowMs = this.#clock.nowMs();
    const { ok, atMs } = this.#reports.get(key) ?? { ok: null, atMs: nowMs };
    if (ok === null) this.#reports.set(key, { ok, atMs });
    const isOver = nowMs - atMs > ttlMs;
    if (isOver)
      return { ok: false, latencyMs: 0, output: ok === null ? "no report yet" : `no report within ${ttlMs} ms` };
    if (ok === "warning") return { ok: true, warning: true, latencyMs: 0, output: "reported a warning" };
    return ok === null ? null : { ok, latencyMs: 0, output: ok ? "reported alive" : "reported dead" };
  }

  /** The last report of each target. */
  all(): TtlReport[] {
    const nowMs = this.#clock.nowMs();
    return [...this.#reports].map(([key, { ok, atMs }]) => ({ key, ok, ageMs: nowMs - atMs }));
  }

  /** Replaces all reports with those of the node that receives them. */
  replace(reports: readonly TtlReport[]): void {
    const nowMs = this.#clock.nowMs();
    this.#reports.clear();
    for (const { key, ok, ageMs } of reports) this.#reports.set(key, { ok, atMs: nowMs - ageMs });
    this.#completeMs = nowMs;
  }

  /** This node receives the reports from now on. The time without a known receiver does not count for any target. */
  resume(): void {
    if (this.#completeMs === null) return;
    const gapMs = this.#clock.nowMs() - this.#completeMs;
    this.#completeMs = null;
    if (gapMs > HANDED_OVER_MS_MAX) this.#reports.clear();
    for (const [key, { ok, atMs }] of this.#reports) this.#reports.set(key, { ok, atMs: atMs + gapMs });
  }

  /** Another node receives the reports from now on. */
  pause(): void {
    this.#completeMs ??= this.#clock.nowMs();
  }

  /** Removes all other targets. */
  keep(has: (key: string) => boolean): void {
    for (const key of this.#reports.keys()) if (!has(key)) this.#reports.delete(key);
  }
}
