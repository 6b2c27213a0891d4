import { crc32 } from "node:zlib";
import type { HardState, LogEntry, LogPosition, LogWrite } from "@dister/types";

/** Hash of the content of an entry, without index and term. */
export function entryHash(entry: LogEntry): number {
  return crc32(entry.payload, entry.kind * 10_000 + entry.r);
}

/** Terms and hard state of a log. */
export interface LogSummary {
  base: LogPosition;
  /** Term of the entry at `base.index + 1 + position`. */
  terms: number[];
  hardState: HardState;
}

export function termAt(summary: LogSummary, index: number): number | undefined {
  return index === summary.base.index ? summary.base.term : summary.terms[index - summary.base.index - 1];
}

export function lastIndexOf(summary: LogSummary): number {
  return summary.base.index + summary.terms.length;
}

/** One call to a log. */
type Step =
  | { readonly kind: "write"; readonly from: number; readonly terms: readonly number[]; readonly hardState?: HardState }
  | { readonly kind: "reset"; readonly base: LogPosition };

/** All states that a log can have after a crash: its durable state, followed by any part of the pending calls. */
export class LogModel {
  /** State that the log has confirmed as durable. */
  durable: LogSummary;
  readonly #pending: Step[] = [];
  /** Highest index that the log may have compacted. */
  compactedMax = 0;

  constructor(durable: LogSummary) {
    this.durable = durable;
    this.compactedMax = durable.base.index;
  }

  append({ entries, hardState }: LogWrite): void {
    const terms = entries.map((entry) => entry.term);
    this.#pending.push({ kind: "write", from: entries[0]?.index ?? 0, terms, ...(hardState ? { hardState } : {}) });
  }

  reset(base: LogPosition): void {
    this.#pending.push({ kind: "reset", base });
  }

  /** True if no call is pending. */
  get isIdle(): boolean {
    return this.#pending.length === 0;
  }

  /** Marks the oldest pending call as durable. */
  completeStep(): void {
    const step = this.#pending.shift();
    if (step !== undefined) this.durable = applyStep(this.durable, step);
  }

  /** Lowest last index that the log can have after a crash. */
  get lastIndexMin(): number {
    let state = this.durable;
    let lowest = lastIndexOf(state);
    for (const step of this.#pending) {
      if (step.kind === "write" && step.from > 0) lowest = Math.min(lowest, step.from - 1);
      state = applyStep(state, step);
      lowest = Math.min(lowest, lastIndexOf(state));
    }
    return lowest;
  }

  /** Returns why `found` cannot be the log after a crash, or undefined if it can. */
  findMismatch(found: LogSummary): string | undefined {
    const hardState = this.#hardStateMismatch(found.hardState);
    if (hardState !== undefined) return hardState;
    let state = this.durable;
    const reasons: string[] = [];
    for (let at = 0; ; at++) {
      const step = this.#pending[at];
      const reason = mismatch(found, state, step, this.compactedMax);
      if (reason === undefined) return undefined;
      reasons.push(reason);
      if (step === undefined) return reasons[0];
      state = applyStep(state, step);
    }
  }

  /**
   * Checks term and vote separately. A second file also stores them, so a pending hard state can survive without the
   * entries that were written before it.
   */
  #hardStateMismatch({ term, vote }: HardState): string | undefined {
    const possible = [this.durable.hardState, ...this.#pending.flatMap((step) => hardStateOf(step))];
    if (possible.some((each) => each.term === term && each.vote === vote)) return undefined;
    const { durable } = this;
    const expected = `term ${durable.hardState.term} and vote ${durable.hardState.vote}`;
    return `${expected} were durable, but term ${term} and vote ${vote} were recovered`;
  }
}

function hardStateOf(step: Step): HardState[] {
  return step.kind === "write" && step.hardState !== undefined ? [step.hardState] : [];
}

function applyStep(summary: LogSummary, step: Step): LogSummary {
  if (step.kind === "reset") return { base: step.base, terms: [], hardState: summary.hardState };
  const retained = step.from === 0 ? summary.terms.length : step.from - summary.base.index - 1;
  return {
    base: summary.base,
    terms: [...summary.terms.slice(0, retained), ...step.terms],
    hardState: step.hardState ?? summary.hardState,
  };
}

/** Returns why `found` is neither `state` nor `state` with a part of the next call, or undefined if it is. */
function mismatch(
  found: LogSummary,
  state: LogSummary,
  next: Step | undefined,
  compactable: number,
): string | undefined {
  if (found.base.index > Math.max(compactable, state.base.index)) return `the log starts after ${found.base.index}`;
  const replacedFrom = next?.kind === "write" && next.from > 0 ? next.from : Number.POSITIVE_INFINITY;
  const last = lastIndexOf(found);
  if (last < Math.min(lastIndexOf(state), replacedFrom - 1))
    return `entries up to ${lastIndexOf(state)} were durable, but only those up to ${last} were recovered`;
  const nextState = next === undefined ? state : applyStep(state, next);
  for (let index = found.base.index + 1; index <= last; index++) {
    const term = termAt(found, index);
    const isDurable = index <= lastIndexOf(state) && termAt(state, index) === term;
    const isPending = index >= replacedFrom && termAt(nextState, index) === term;
    if (!isDurable && !isPending)
      return `entry ${index} was recovered with term ${term}, expected ${termAt(state, index) ?? "no entry"}`;
  }
  return undefined;
}
