import { decodeCommand } from "@dister/store";
import { type CommandOutcome, ENTRY_KIND, entryLogId, LIMITS, type LogEntry, type LogPosition } from "@dister/types";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/**
 * A state machine applies each index once and skips none. A request is applied once, even if several nodes received it.
 */
export class AppliedOnce implements Invariant {
  readonly name = "11-applied-once";
  /** Ids of requests that were applied again after their ids had expired. */
  readonly repeated = new Set<string>();
  readonly #lastApplied = new Map<Process, number>();
  readonly #effects = new Map<string, { logId: number; logTimeMs: number }>();
  /** Log time by index: the highest timestamp up to that entry. */
  readonly #logTimeMs: number[] = [];

  started(process: Process): void {
    this.#lastApplied.set(process, process.state.applied().index);
  }

  restored(process: Process, position: LogPosition): void {
    this.#lastApplied.set(process, position.index);
  }

  ended(process: Process): void {
    this.#lastApplied.delete(process);
  }

  applied(process: Process, entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void {
    entries.forEach((entry, at) => {
      const previous = this.#lastApplied.get(process);
      if (previous !== undefined && entry.index !== previous + 1) {
        throw new Error(`${process.name} applied ${entry.index} after ${previous}`);
      }
      this.#lastApplied.set(process, entry.index);
      const outcome = outcomes[at];
      if (entry.kind === ENTRY_KIND.command && outcome !== undefined) this.#checkRequest(process, entry, outcome);
    });
  }

  #checkRequest(process: Process, entry: LogEntry, outcome: CommandOutcome): void {
    const { requestId, timeMs } = decodeCommand(entry.payload);
    const logTimeMs = Math.max(timeMs, this.#logTimeMs.at(-1) ?? 0);
    // Only set by the first node that applies the entry, when the last element is that of the previous entry.
    if (entry.index >= this.#logTimeMs.length) this.#logTimeMs[entry.index] = logTimeMs;
    // Access control rejects every copy of a request again.
    if (outcome.error?.code === "DISTER_ERR_TOKEN" || outcome.error?.code === "DISTER_ERR_RULES_CHANGED") return;
    const effect = this.#effects.get(requestId);
    // A late copy of a request whose client has confirmed the outcome.
    if (effect !== undefined && outcome.error?.code === "DISTER_ERR_INVALID") return;
    if (effect === undefined) this.#effects.set(requestId, { logId: outcome.logId, logTimeMs });
    const firstLogId = effect?.logId ?? entryLogId(entry);
    if (outcome.logId === firstLogId) return;
    const elapsedMs = this.#logTimeMs[entry.index]! - (effect?.logTimeMs ?? 0);
    if (elapsedMs > LIMITS.requestIdRetentionMs) {
      this.repeated.add(requestId);
      return;
    }
    throw new Error(`request ${requestId} was applied at ${firstLogId}, and at ${outcome.logId} on ${process.name}`);
  }
}
