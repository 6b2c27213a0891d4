import {
  invariant,
  type LogPosition,
  type Membership,
  NO_MEMBERSHIP,
  type Scheduler,
  type SnapshotSource,
} from "@dister/types";
import { encode } from "../codec/codec.ts";
import { membershipJson, type StateHead } from "../core/state-head.ts";
import type { ReadRows, Table } from "../core/table.ts";
import type { Database } from "../sqlite/database.ts";
import { readHead, rowReader, withRowErrors } from "../sqlite/row-reader.ts";
import { ChunkCutter, snapshotError } from "./chunks.ts";
import { END_TAG, encodeRecord, HEADER, HEADER_TAG, SNAPSHOT_VERSION, type SnapshotHeader } from "./records.ts";

/** Facts about the state in the database. */
export interface SavedState extends Omit<SnapshotHeader, "version" | "membershipJson"> {
  readonly membership: Membership;
}

interface SourceOptions {
  readonly tables: readonly Pick<Table<never>, "tag" | "saved">[];
  readonly scheduler: Scheduler;
  readonly chunkBytes: number | undefined;
  readonly onClose: (source: StoreSnapshotSource) => void;
}

/** Describes the state for a snapshot of its checkpoint. */
export function describeState<S extends StateHead>(state: S, tables: readonly Table<S>[]): SavedState {
  const { applied: position, appliedLogId, serviceLogId, logTimeMs, membership = NO_MEMBERSHIP } = state;
  const counts = tables.map((table) => [table.tag, table.count(state)] as const);
  const rows = new Map(counts.filter(([, count]) => count > 0));
  return { position, appliedLogId, serviceLogId, logTimeMs, membership, rows };
}

/** A snapshot of the state at the start of its read transaction. */
export class StoreSnapshotSource implements SnapshotSource {
  readonly position: LogPosition;
  readonly membership: Membership;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly #reader: Database;
  readonly #records: Generator<Uint8Array>;
  readonly #options: SourceOptions;
  #closed = false;
  #digest: string | undefined;

  /**
   * @param reader - a connection with an open transaction, for this snapshot only.
   * @param saved - the state in the database. The first read happens here, so both have the same position.
   */
  constructor(reader: Database, saved: SavedState, options: SourceOptions) {
    const read = rowReader(reader);
    const index = withRowErrors(() => readHead(read))?.applied.index ?? 0;
    invariant(index === saved.position.index, "the snapshot and the saved state have the same position");
    this.position = saved.position;
    this.membership = saved.membership;
    this.#reader = reader;
    this.#options = options;
    this.#records = savedRecords(read, saved, options.tables);
    this.chunks = this.#produce();
  }

  /** SHA-256 of the content in hexadecimal; undefined until all chunks are read. */
  get digest(): string | undefined {
    return this.#digest;
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    // End the iteration first: a connection with an active statement cannot be closed.
    this.#records.return(undefined);
    this.#reader.close();
    this.#options.onClose(this);
  }

  async *#produce(): AsyncGenerator<Uint8Array> {
    const { scheduler, chunkBytes } = this.#options;
    const cutter = new ChunkCutter(chunkBytes);
    for (;;) {
      if (this.#closed) throw snapshotError("closed before all chunks were read");
      const { value: record, done } = withRowErrors(() => this.#records.next());
      if (done === true) break;
      cutter.add(record);
      // `yield*` would wait for a promise after every record.
      for (const chunk of cutter.take()) yield chunk;
      if (scheduler.isBusy) await scheduler.next();
    }
    const hash = cutter.digest();
    cutter.add(encodeRecord(END_TAG, hash));
    this.#digest = Buffer.from(hash).toString("hex");
    const last = cutter.end();
    // All rows are read: release the write-ahead log.
    this.close();
    yield* last;
  }
}

/** Iterates over all records but the end. */
function* savedRecords(read: ReadRows, saved: SavedState, tables: SourceOptions["tables"]): Generator<Uint8Array> {
  const header = { ...saved, version: SNAPSHOT_VERSION, membershipJson: membershipJson(saved.membership) };
  yield encodeRecord(HEADER_TAG, encode(HEADER, header));
  for (const table of tables) {
    let count = 0;
    for (const row of table.saved(read)) {
      yield encodeRecord(table.tag, row);
      count++;
    }
    invariant(count === (saved.rows.get(table.tag) ?? 0), "the number of rows equals the count");
  }
}
