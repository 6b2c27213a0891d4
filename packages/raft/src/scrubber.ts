import { type Clock, DisterError, type Logger, type LogStore, type StateMachine, type Timer } from "@dister/types";

/** Speed of the periodic verification of old log files. */
export interface ScrubOptions {
  /** Bytes per step; a step blocks the event loop. Default 256 KiB. */
  readonly scrubBytes: number;
  /**
   * Pause between two steps, in milliseconds; default 1,000, at most 2^31-1. With the defaults a gigabyte takes 70
   * minutes.
   */
  readonly scrubPauseMs: number;
}

export const SCRUB_DEFAULTS: ScrubOptions = Object.freeze({ scrubBytes: 256 * 1024, scrubPauseMs: 1_000 });

const READ_BYTES = 1024 * 1024;

/**
 * Verifies old log files continuously in the background. This finds damage while other nodes or the state machine still have the
 * affected entries, and before a second node loses the same entries.
 */
export class Scrubber {
  readonly #log: LogStore;
  readonly #stateMachine: StateMachine<unknown>;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #options: ScrubOptions;
  readonly #fail: (error: unknown) => void;
  #timer: Timer | null = null;
  #next = 0;
  #repair: Promise<void> | null = null;

  constructor(parts: {
    log: LogStore;
    stateMachine: StateMachine<unknown>;
    clock: Clock;
    logger: Logger;
    options: ScrubOptions;
    /** Stops the node when it finds damage that it cannot repair itself. After a restart, the other nodes repair the log. */
    fail: (error: unknown) => void;
  }) {
    this.#log = parts.log;
    this.#stateMachine = parts.stateMachine;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
    this.#options = parts.options;
    this.#fail = parts.fail;
  }

  start(): void {
    this.#timer = this.#clock.setTimer(this.#options.scrubPauseMs, () => this.#step());
  }

  /** Stops verifying, and resolves when any repair in progress has ended. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = null;
    await this.#repair;
  }

  #step(): void {
    try {
      const found = this.#log.verify(this.#next, this.#options.scrubBytes);
      if (!found.damaged) {
        this.#next = found.next > this.#log.lastIndex() ? 0 : found.next;
        return this.start();
      }
      this.#repair = this.#repairRange(found).catch(this.#fail);
    } catch (error) {
      this.#fail(error);
    }
  }

  /**
   * Removes damaged entries by compacting the log, if the state machine has durably applied them. Peers that still need these
   * entries get a snapshot.
   */
  async #repairRange({ from, to, reason }: { from: number; to: number; reason: string }): Promise<void> {
    this.#logger.error("the log is damaged", { from, to, reason });
    const durable = await this.#stateMachine.checkpoint();
    if (durable.index < to && this.#stateMachine.applied().index >= to) {
      // All damaged entries are applied, but a snapshot that is being read delays their checkpoint. The next step tries
      // again, so that the node does not stop without need.
      if (this.#timer !== null) this.start();
      return;
    }
    if (durable.index < to) {
      // A read makes the log store record the damage, so that the next start checks this file.
      for (let index = from; index <= to;) index += this.#log.read(index, to, READ_BYTES).length;
      throw new DisterError("DISTER_ERR_LOG_CORRUPT", { file: `entries ${from} to ${to}`, offset: 0, reason });
    }
    await this.#log.compact(to);
    this.#logger.warn("damaged log entries removed: all of them are applied", { from, to });
    if (this.#timer !== null) this.start();
  }
}
