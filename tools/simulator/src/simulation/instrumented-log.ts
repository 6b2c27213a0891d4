import type { HardState, LogCheck, LogEntry, LogPosition, LogRecovery, LogStore, LogWrite } from "@dister/types";

/** Receives the calls to a log, and their completion. */
export interface LogListener {
  appending(write: LogWrite): void;
  appended(): void;
  resetting(base: LogPosition): void;
  resetDone(): void;
  compacting(index: number): void;
}

/** The real log, with a listener. */
export class InstrumentedLog implements LogStore {
  readonly inner: LogStore;
  readonly #listener: LogListener;

  constructor(inner: LogStore, listener: LogListener) {
    this.inner = inner;
    this.#listener = listener;
  }

  get recovery(): LogRecovery {
    return this.inner.recovery;
  }

  firstIndex(): number {
    return this.inner.firstIndex();
  }

  lastIndex(): number {
    return this.inner.lastIndex();
  }

  base(): LogPosition {
    return this.inner.base();
  }

  hardState(): HardState {
    return this.inner.hardState();
  }

  termAt(index: number): number | undefined {
    return this.inner.termAt(index);
  }

  read(from: number, to: number, bytesMax: number): LogEntry[] {
    return this.inner.read(from, to, bytesMax);
  }

  repairPoint(): LogPosition {
    return this.inner.repairPoint();
  }

  markRepaired(): Promise<void> {
    return this.inner.markRepaired();
  }

  verify(from: number, bytesMax: number): LogCheck {
    return this.inner.verify(from, bytesMax);
  }

  append(write: LogWrite): Promise<void> {
    this.#listener.appending(write);
    return this.inner.append(write).then(() => this.#listener.appended());
  }

  compact(index: number): Promise<void> {
    this.#listener.compacting(index);
    return this.inner.compact(index);
  }

  async startFile(): Promise<void> {
    await this.inner.startFile?.();
  }

  reset(base: LogPosition): Promise<void> {
    this.#listener.resetting(base);
    return this.inner.reset(base).then(() => this.#listener.resetDone());
  }

  close(): Promise<void> {
    return this.inner.close();
  }
}
