import { isDeepStrictEqual } from "node:util";
import type { Counting, Judging, SavedTable } from "@dister/supervisor";
import type { TrafficReport } from "@dister/supervisor/internal/reports";

/** The time between two new counts in a report, in milliseconds. Each is a write to the cluster. */
export const REFRESH_MS = { urgent: 1_000, usual: 15_000 };
const SAVE_MS = 60_000;

/** Decides when the counts of a proxy are reported and saved. */
export class TrafficReporter {
  readonly #proxy: Counting<SavedTable>;
  #last: { readonly report: TrafficReport; readonly atMs: number; readonly question: string } | undefined;
  #saved = { atMs: Number.NEGATIVE_INFINITY, requests: 0 };

  constructor(proxy: Counting<SavedTable>) {
    this.#proxy = proxy;
  }

  /**
   * Returns the same object until a new report is due, and differs. It is due soon only while a judge or a drain waits for it.
   * @param outputOf - returns the last lines of a process that is suspected.
   */
  report(
    { judging, isTrial, isOutOfUse }: { judging: Judging | undefined; isTrial: boolean; isOutOfUse: boolean },
    outputOf: () => readonly string[] | undefined,
    nowMs: number,
  ): TrafficReport {
    const last = this.#last;
    const isSuspected = (judging?.anomalies.length ?? 0) > 0;
    const question = `${judging?.id} ${judging?.anomalies.map(({ id }) => id).join()}`;
    const isUrgent = isOutOfUse || (judging !== undefined && (isTrial || isSuspected || this.#proxy.hasNews()));
    const periodMs = isUrgent || last?.report.total.requests === 0 ? REFRESH_MS.urgent : REFRESH_MS.usual;
    // The periods are aligned with the beats of a trial, so that both need only one write.
    if (last?.question === question && Math.floor(nowMs / periodMs) === Math.floor(last.atMs / periodMs))
      return last.report;
    const counts = this.#proxy.report();
    // The output leaves this machine, so it is reported only if it may explain a failure.
    const judged = counts.judged && {
      ...counts.judged,
      output: isSuspected || counts.judged.processes !== undefined ? outputOf() : undefined,
    };
    const report = { ...counts, judged };
    const isSame = last !== undefined && isDeepStrictEqual(last.report, report);
    this.#last = { report: isSame ? last.report : report, atMs: nowMs, question };
    return this.#last.report;
  }

  /** Returns the table of routes if it is time to save it, and it has changed. */
  tableToSave(nowMs: number): SavedTable | undefined {
    const requests = this.#last?.report.total.requests ?? 0;
    if (nowMs - this.#saved.atMs < SAVE_MS || requests === this.#saved.requests) return undefined;
    this.#saved = { atMs: nowMs, requests };
    return this.#proxy.save();
  }
}
