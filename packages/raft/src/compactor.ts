import type { LogEntry, Logger, LogStore, StateMachine } from "@dister/types";
import { LogSizes } from "./log-sizes.ts";

/** How often the state is checkpointed, and how much of the log is kept when the log is compacted. */
export interface CompactionOptions {
  /**
   * Applied entries between two checkpoints; default 100,000. Lower values cost disk writes, higher values cost disk
   * space.
   */
  readonly checkpointEntries: number;
  /** Payload bytes between two checkpoints, whichever limit is reached first; default 64 MiB. */
  readonly checkpointBytes: number;
  /**
   * Entries retained before the checkpoint, so that a follower needs no snapshot after a short outage; default 20,000.
   */
  readonly keepEntries: number;
  /** Maximum payload bytes of the entries that `keepEntries` retains; default 64 MiB. */
  readonly keepBytes: number;
  /** Maximum entries retained for a follower during and after a snapshot transfer; default 1,000,000. */
  readonly holdEntries: number;
  /**
   * Maximum payload bytes of the log entries that are kept for a follower during and after a snapshot transfer; default 512 MiB.
   * A follower that falls further behind needs a new snapshot.
   */
  readonly holdBytes: number;
}

const MIB = 1024 * 1024;

export const COMPACTION_DEFAULTS: CompactionOptions = Object.freeze({
  checkpointEntries: 100_000,
  checkpointBytes: 64 * MIB,
  keepEntries: 20_000,
  keepBytes: 64 * MIB,
  holdEntries: 1_000_000,
  holdBytes: 512 * MIB,
});

/**
 * Periodically makes the applied state durable and compacts the log. Only entries in the durable state are removed from
 * the log (scenario S7).
 */
export class Compactor {
  readonly #log: LogStore;
  readonly #stateMachine: StateMachine<unknown>;
  readonly #logger: Logger;
  readonly #options: CompactionOptions;
  readonly #heldFrom: () => number;
  readonly #sizes = new LogSizes();
  /** The checkpoint that `applied` has started; null if none is running. */
  #running: Promise<void> | null = null;

  constructor(parts: {
    log: LogStore;
    stateMachine: StateMachine<unknown>;
    logger: Logger;
    options: CompactionOptions;
    /** Returns the index after which the log must be kept for followers that receive a snapshot; infinity if there are none. */
    heldFrom: () => number;
  }) {
    this.#log = parts.log;
    this.#stateMachine = parts.stateMachine;
    this.#logger = parts.logger;
    this.#options = parts.options;
    this.#heldFrom = parts.heldFrom;
    // A state can start ahead of its checkpoint. The entries between them count too, or frequent restarts would prevent compaction.
    const last = this.#stateMachine.applied().index;
    let next = Math.max(this.#stateMachine.durable().index + 1, this.#log.firstIndex());
    while (next <= last) {
      const entries = this.#log.read(next, last, MIB);
      this.#sizes.add(entries);
      next += entries.length;
    }
  }

  /** Records entries that were just applied, and starts a checkpoint if one is due. Calls `failed` if the checkpoint fails. */
  applied(entries: readonly LogEntry[], failed: (error: unknown) => void): void {
    this.#sizes.add(entries);
    if (this.#running !== null || !this.#isDue(entries.at(-1)!.index)) return;
    this.#running = this.run()
      .catch(failed)
      .finally(() => {
        this.#running = null;
      });
  }

  #isDue(index: number): boolean {
    const { checkpointEntries, checkpointBytes } = this.#options;
    const durable = this.#stateMachine.durable().index;
    return index - durable >= checkpointEntries || this.#sizes.bytesAfter(durable) >= checkpointBytes;
  }

  /** Creates a checkpoint and compacts the log. */
  async run(): Promise<void> {
    const durable = await this.#stateMachine.checkpoint();
    const first = this.#log.firstIndex();
    await this.#log.compact(this.#compactionIndex(durable.index));
    this.#sizes.compacted(this.#log.base().index);
    if (this.#log.firstIndex() > first) {
      this.#logger.info("log compacted", { durable: durable.index, firstIndex: this.#log.firstIndex() });
    }
  }

  #compactionIndex(durable: number): number {
    const { keepEntries, keepBytes, holdEntries, holdBytes } = this.#options;
    const keepFrom = Math.max(durable - keepEntries, this.#sizes.startOfLast(keepBytes, durable));
    const holdFrom = Math.max(durable - holdEntries, this.#sizes.startOfLast(holdBytes, durable));
    return Math.min(keepFrom, Math.max(this.#heldFrom(), holdFrom));
  }

  /** Resolves when no checkpoint is in progress. */
  async idle(): Promise<void> {
    await this.#running;
  }
}
