import {
  type Clock,
  ENTRY_KIND,
  isDisterError,
  type LogEntry,
  type Logger,
  type LogPosition,
  type LogStore,
  type StateMachine,
  type Timer,
} from "@dister/types";
import type { PendingWork } from "./pending-work.ts";
import type { SnapshotSender } from "./snapshot-sender.ts";

/** How long further purges can join the first one, in milliseconds. */
const GATHER_MS = 10_000;
/** How long followers can still get the entries that will be removed, in milliseconds. Afterward, they need a snapshot. */
const CATCH_UP_MS = 5_000;
/** One step of the search after a start, which blocks the event loop, and the pause before it. */
const SEARCH = { entries: 4_096, bytes: 1024 * 1024, pauseMs: 10 };

interface EraserParts {
  readonly log: LogStore;
  readonly stateMachine: StateMachine<unknown>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isPurge: (payload: Uint8Array) => boolean;
  readonly sender: Pick<SnapshotSender, "isSending">;
  readonly work: Pick<PendingWork, "start">;
}

/**
 * Removes the files that still have the values which a purge has erased from the state.
 *
 * A round has two steps. The first ends the last log file at the *cut*, and discards the prepared snapshot. The second makes the
 * state durable, and compacts the log up to the cut. At most one round runs, and rounds follow each other until every applied purge is
 * before a cut. Nothing is stored about that: a purge that is still in the log at a start needs a round.
 */
export class Eraser {
  readonly #parts: EraserParts;
  readonly #timers = new Set<Timer>();
  /** The index of the newest purge that is applied. */
  #purgeIndex = 0;
  #hasRound = false;
  #isStopped = false;

  constructor(parts: EraserParts) {
    this.#parts = parts;
    this.#search(parts.log.firstIndex(), parts.stateMachine.applied().index);
  }

  applied(entries: readonly LogEntry[]): void {
    const { isPurge } = this.#parts;
    const purge = entries.findLast(({ kind, payload }) => kind === ENTRY_KIND.command && isPurge(payload));
    if (purge !== undefined) this.#eraseUpTo(purge.index);
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
  }

  /** Looks for purges among the entries that an earlier process has applied. */
  #search(from: number, to: number): void {
    if (from > to) return;
    this.#after(SEARCH.pauseMs, async () => {
      const { log } = this.#parts;
      const first = Math.max(from, log.firstIndex());
      if (first > to) return;
      try {
        const entries = log.read(first, Math.min(to, first + SEARCH.entries - 1), SEARCH.bytes);
        this.applied(entries);
        this.#search(first + entries.length, to);
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) throw error;
        // A damaged entry may be a purge.
        this.#eraseUpTo(to);
      }
    });
  }

  #eraseUpTo(index: number): void {
    this.#purgeIndex = Math.max(this.#purgeIndex, index);
    if (this.#hasRound) return;
    this.#hasRound = true;
    this.#after(GATHER_MS, () => this.#cut());
  }

  async #cut(): Promise<void> {
    const { log, stateMachine, sender } = this.#parts;
    if (sender.isSending) return this.#after(CATCH_UP_MS, () => this.#cut());
    stateMachine.discardOutgoing();
    const index = log.lastIndex();
    const cut = { index, term: log.termAt(index)! };
    const purgeIndex = this.#purgeIndex;
    await log.startFile?.();
    this.#after(CATCH_UP_MS, () => this.#erase(cut, purgeIndex));
  }

  /** @param purgeIndex - the newest purge that was applied when the prepared snapshot was discarded. */
  async #erase(cut: LogPosition, purgeIndex: number): Promise<void> {
    const { log, stateMachine, sender, logger } = this.#parts;
    // The receiver of a snapshot needs the entries after it.
    if (sender.isSending) return this.#cut();
    const durable = await stateMachine.checkpoint();
    // If a new leader has replaced the entry at the cut, the old file has become the last one again.
    const isReplaced = cut.index > log.base().index && log.termAt(cut.index) !== cut.term;
    if (durable.index < cut.index || isReplaced) return this.#after(CATCH_UP_MS, () => this.#cut());
    await log.compact(cut.index);
    logger.info("purged values erased from the log", { index: cut.index });
    this.#hasRound = false;
    if (this.#purgeIndex > purgeIndex) this.#eraseUpTo(this.#purgeIndex);
  }

  #after(ms: number, step: () => Promise<void>): void {
    if (this.#isStopped) return;
    const timer = this.#parts.clock.setTimer(ms, () => {
      this.#timers.delete(timer);
      this.#parts.work.start(step());
    });
    this.#timers.add(timer);
  }
}
