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
  /** Reason from the application. */
  readonly output?: string | undefined;
}

type StoredReport = Pick<TtlReport, "ok" | "output"> & { readonly atMs: number };

/** Reports that were transferred longer ago than this can lack too many newer ones. */
const HANDED_OVER_MS_MAX = 10_000;

/**
 * Reports that applications send about themselves, for targets without connections. The checking node keeps them in
 * memory and transfers them with {@link TtlReports.all} and {@link TtlReports.merge}, so that its successor continues
 * with them. Without a transfer, the successor leaves each status unchanged until a report of each target is due.
 */
export class TtlReports {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #reports = new Map<string, StoredReport>();
  /** Time when the reports were last complete; null while this node receives them itself. */
  #completeMs: number | null = null;
  /** Total time without a known receiver. */
  #gapsMs = 0;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /**
   * Stores a report; only the last one of a target counts.
   * @returns true if its status or text differs from that of the previous one.
   */
  report(key: string, ok: boolean | "warning", output = ""): boolean {
    const last = this.#reports.get(key);
    const isChange = last?.ok !== ok || (last.output ?? "") !== output;
    this.#set(key, { ok, output: output || undefined, atMs: this.#nowMs() });
    return isChange;
  }

  /** Returns ok if the last report is valid and positive, and null until the first report is due. */
  check({ key, ttlMs }: TtlQuestion): ProbeResult | null {
    const nowMs = this.#nowMs();
    const { ok, atMs, output } = this.#reports.get(key) ?? { ok: null, atMs: nowMs };
    if (ok === null) this.#set(key, { ok, output, atMs });
    const isOver = nowMs - atMs > ttlMs;
    if (isOver)
      return { ok: false, latencyMs: 0, output: ok === null ? "no report yet" : `no report within ${ttlMs} ms` };
    const reason = output === undefined ? "" : `: ${output}`;
    if (ok === "warning") return { ok: true, warning: true, latencyMs: 0, output: `reported a warning${reason}` };
    return ok === null ? null : { ok, latencyMs: 0, output: `reported ${ok ? "alive" : "dead"}${reason}` };
  }

  keys(): IterableIterator<string> {
    return this.#reports.keys();
  }

  /** Iterates over the last report of each target, as it is when the iteration reaches it. */
  *all(): Generator<TtlReport> {
    for (const [key, { ok, output, atMs }] of this.#reports)
      yield { key, ok, output, ageMs: Math.round(this.#nowMs() - atMs) };
  }

  /**
   * Adds reports of the node that receives them.
   * @param isLast - false if more parts of the same transfer follow.
   */
  merge(reports: Iterable<TtlReport>, isLast = true): void {
    const nowMs = this.#nowMs();
    for (const { key, ok, output, ageMs } of reports) this.#set(key, { ok, output, atMs: nowMs - ageMs });
    if (isLast) this.#completeMs = nowMs;
  }

  /** This node receives the reports from now on. The time without a known receiver does not count for any target. */
  resume(): void {
    if (this.#completeMs === null) return;
    const gapMs = this.#nowMs() - this.#completeMs;
    this.#completeMs = null;
    if (gapMs > HANDED_OVER_MS_MAX) this.#reports.clear();
    this.#gapsMs += gapMs;
  }

  /** Another node receives the reports from now on. */
  pause(): void {
    this.#completeMs ??= this.#nowMs();
  }

  delete(key: string): void {
    this.#reports.delete(key);
  }

  /** In place, because the garbage collector would copy new objects of all targets after each transfer. */
  #set(key: string, report: StoredReport): void {
    const stored = this.#reports.get(key);
    if (stored === undefined) this.#reports.set(key, report);
    else Object.assign(stored, report);
  }

  #nowMs(): number {
    return this.#clock.nowMs() - this.#gapsMs;
  }
}
