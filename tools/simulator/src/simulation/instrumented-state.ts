import type { Store } from "@dister/store";
import type {
  ChangeEvent,
  CommandOutcome,
  LogEntry,
  LogId,
  LogPosition,
  Membership,
  OutgoingSnapshot,
  SnapshotContent,
  SnapshotSink,
  SnapshotSource,
  StateMachine,
} from "@dister/types";

/** Content of the database, and its applied position. */
export interface DatabaseImage {
  readonly bytes: Uint8Array;
  readonly applied: LogPosition;
}

/** Receives the events of a state machine. */
export interface StateListener {
  applied(entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void;
  changed(event: ChangeEvent): void;
  streamReset(logId: LogId): void;
  chunkReceived(): void;
  transferInterrupted(): void;
  transferResumed(): void;
  restored(position: LogPosition): void;
  /** The database has become durable. */
  checkpointed(image: DatabaseImage): void;
}

/**
 * The real store, with a listener. Its database is in memory and ends with the process. The listener therefore receives
 * a copy whenever a database file would become durable.
 */
export class InstrumentedState implements StateMachine<CommandOutcome> {
  readonly inner: Store;
  readonly #listener: StateListener;

  constructor(inner: Store, listener: StateListener) {
    this.inner = inner;
    this.#listener = listener;
    inner.onChange((event) => listener.changed(event));
    inner.onReset((logId) => listener.streamReset(logId));
  }

  applied(): LogPosition {
    return this.inner.applied();
  }

  durable(): LogPosition {
    return this.inner.durable();
  }

  restoredFrom(): LogPosition {
    return this.inner.restoredFrom();
  }

  membership(): Membership | undefined {
    return this.inner.membership();
  }

  async apply(entries: readonly LogEntry[]): Promise<readonly (CommandOutcome | undefined)[]> {
    const outcomes = await this.inner.apply(entries);
    this.#listener.applied(entries, outcomes);
    return outcomes;
  }

  async checkpoint(): Promise<LogPosition> {
    const position = await this.inner.checkpoint();
    this.#listener.checkpointed(this.image());
    return position;
  }

  snapshot(onTaken?: () => void): Promise<SnapshotSource> {
    return this.inner.snapshot(onTaken);
  }

  outgoing(from: number): Promise<OutgoingSnapshot> {
    return this.inner.outgoing(from);
  }

  discardOutgoing(): void {
    this.inner.discardOutgoing();
  }

  async restore(position: LogPosition, membership: Membership, content?: SnapshotContent): Promise<SnapshotSink> {
    const sink = await this.inner.restore(position, membership, content);
    if (sink.chunkCount > 0) this.#listener.transferResumed();
    let isCommitted = false;
    return {
      chunkCount: sink.chunkCount,
      write: async (chunk) => {
        await sink.write(chunk);
        this.#listener.chunkReceived();
      },
      commit: async () => {
        await sink.commit();
        isCommitted = true;
        this.#listener.checkpointed(this.image());
        this.#listener.restored(position);
      },
      abort: () => {
        if (!isCommitted) this.#listener.transferInterrupted();
        sink.abort();
      },
      suspend: () => {
        if (!isCommitted) this.#listener.transferInterrupted();
        sink.suspend();
      },
    };
  }

  image(): DatabaseImage {
    return { bytes: this.inner.image(), applied: this.inner.durable() };
  }

  async close(): Promise<void> {
    await this.inner.close();
  }
}
