import type { Clock, HardState, LogCheck, LogEntry, LogPosition, LogRecovery, LogStore, LogWrite } from "@dister/types";

/** A durable write to the log. */
export interface StoredWrite {
  readonly durationMs: number;
  readonly entryCount: number;
}

/** Measures the time of each log write until it is durable, including the time in the queue. */
export class InstrumentedLog implements LogStore {
  readonly #log: LogStore;
  readonly #clock: Clock;
  readonly #stored: (write: StoredWrite) => void;
  /** Start times of pending writes, oldest first. */
  readonly #openSinceMs: number[] = [];

  constructor(log: LogStore, clock: Clock, stored: (write: StoredWrite) => void) {
    this.#log = log;
    this.#clock = clock;
    this.#stored = stored;
  }

  /** Age of the oldest pending write, or 0. */
  get waitingMs(): number {
    const [since] = this.#openSinceMs;
    return since === undefined ? 0 : this.#clock.nowMs() - since;
  }

  async append(write: LogWrite): Promise<void> {
    const sinceMs = this.#clock.nowMs();
    const stored = this.#log.append(write);
    this.#openSinceMs.push(sinceMs);
    try {
      await stored;
    } finally {
      this.#openSinceMs.shift(); // Writes complete in the order of the calls.
    }
    this.#stored({ durationMs: this.#clock.nowMs() - sinceMs, entryCount: write.entries.length });
  }

  get recovery(): LogRecovery {
    return this.#log.recovery;
  }

  firstIndex(): number {
    return this.#log.firstIndex();
  }

  lastIndex(): number {
    return this.#log.lastIndex();
  }

  base(): LogPosition {
    return this.#log.base();
  }

  hardState(): HardState {
    return this.#log.hardState();
  }

  termAt(index: number): number | undefined {
    return this.#log.termAt(index);
  }

  read(from: number, to: number, bytesMax: number): LogEntry[] {
    return this.#log.read(from, to, bytesMax);
  }

  repairPoint(): LogPosition {
    return this.#log.repairPoint();
  }

  markRepaired(): Promise<void> {
    return this.#log.markRepaired();
  }

  verify(from: number, bytesMax: number): LogCheck {
    return this.#log.verify(from, bytesMax);
  }

  compact(index: number): Promise<void> {
    return this.#log.compact(index);
  }

  async startFile(): Promise<void> {
    await this.#log.startFile?.();
  }

  reset(base: LogPosition): Promise<void> {
    return this.#log.reset(base);
  }

  close(): Promise<void> {
    return this.#log.close();
  }
}
