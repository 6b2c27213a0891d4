import type { LogPosition, Membership, Scheduler, SnapshotSource } from "@dister/types";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { encode } from "../codec/codec.ts";
import { membershipJson, type StateHead } from "../core/state-head.ts";
import type { Table } from "../core/table.ts";
import { ChunkCutter, snapshotError } from "./chunks.ts";
import { END_TAG, encodeRecord, HEADER, HEADER_TAG, SNAPSHOT_VERSION } from "./records.ts";

interface SourceOptions<S> {
  readonly tables: readonly Table<S>[];
  readonly scheduler: Scheduler;
  readonly chunkBytes: number | undefined;
  readonly onClose: (source: SnapshotSource) => void;
}

/** Records with one tag, as `Table.sorted` returns them. */
type Section = readonly [tag: number, bodies: Iterable<Uint8Array | undefined>];

/**
 * A snapshot of the in-memory state as it was when this object was created. It does not read the database, which may be damaged
 * or blocked.
 */
export class StoreSnapshotSource<S extends StateHead> implements SnapshotSource {
  readonly position: LogPosition;
  readonly membership: Membership;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly #options: SourceOptions<S>;
  /**
   * The parts of the snapshot that are not read yet, each with the records of one tag, such as the rows of a table. They keep
   * those rows in memory, even if the state has replaced them since.
   */
  #sections: Section[];
  #closed = false;
  #digest: string | undefined;

  constructor(state: S, options: SourceOptions<S>) {
    const { tables } = options;
    const { applied: position, membership = NO_MEMBERSHIP } = state;
    const counts = tables.map((table) => [table.tag, table.count(state)] as const);
    const rows = new Map(counts.filter(([, count]) => count > 0));
    const header = { ...state, version: SNAPSHOT_VERSION, position, membershipJson: membershipJson(membership), rows };
    this.position = position;
    this.membership = membership;
    this.#options = options;
    this.#sections = [
      [HEADER_TAG, [encode(HEADER, header)]],
      ...tables.map((table): Section => [table.tag, table.sorted(state)]),
    ];
    this.chunks = this.#produce();
  }

  /** SHA-256 of the content in hexadecimal; undefined until all chunks are read. */
  get digest(): string | undefined {
    return this.#digest;
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#sections = [];
    this.#options.onClose(this);
  }

  async *#produce(): AsyncGenerator<Uint8Array> {
    const { scheduler, chunkBytes } = this.#options;
    const cutter = new ChunkCutter(chunkBytes);
    while (this.#sections.length > 0) {
      const [tag, bodies] = this.#sections.shift()!;
      for (const body of bodies) {
        this.#assertOpen();
        if (body !== undefined) cutter.add(encodeRecord(tag, body));
        // `yield*` would wait for a promise after every record.
        for (const chunk of cutter.take()) yield chunk;
        if (scheduler.isBusy) await scheduler.next();
      }
    }
    this.#assertOpen();
    const hash = cutter.digest();
    cutter.add(encodeRecord(END_TAG, hash));
    this.#digest = Buffer.from(hash).toString("hex");
    this.close();
    yield* cutter.end();
  }

  #assertOpen(): void {
    if (this.#closed) throw snapshotError("closed before all chunks were read");
  }
}
