import { invariant, type LogPosition, type Membership, NO_MEMBERSHIP, type SnapshotSource } from "@dister/types";
import { membershipJson } from "../codec/membership-json.ts";
import { TurnBudget } from "../core/turn-budget.ts";
import type { Database } from "../sqlite/database.ts";
import { Tables } from "../sqlite/row-reader.ts";
import { readable, type State } from "../state.ts";
import { ChunkCutter, refusal } from "./chunks.ts";
import type { RowRecord } from "./reader.ts";
import { encodeRecord, noRows, ROW_TYPES, type RowCounts, type SnapshotHead } from "./records.ts";

/** Facts about the state in the database. */
export interface SavedState {
  readonly applied: LogPosition;
  readonly membership: Membership | undefined;
  readonly rows: RowCounts;
}

export function savedStateOf(state: State): SavedState {
  const { applied, membership, leases, locks, keys, versions, services, requests } = state;
  const rows = {
    ...{ lease: leases.size, lock: locks.size, kv: keys.size, version: versions.size },
    ...{ service: services.size, request: requests.size, access: state.access.rulesIndex === 0 ? 0 : 1 },
  };
  return { applied, membership, rows };
}

/** A snapshot of the state at the start of its read transaction. */
export class StoreSnapshotSource implements SnapshotSource {
  readonly position: LogPosition;
  readonly membership: Membership;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly #reader: Database;
  readonly #records: Generator<RowRecord>;
  readonly #onClose: (source: StoreSnapshotSource) => void;
  readonly #pieceBytes: number | undefined;
  #closed = false;
  #digest: string | undefined;

  /**
   * @param reader - a connection with an open transaction, for this snapshot only.
   * @param saved - the state in the database. The first read happens here, so both have the same position.
   */
  constructor(
    reader: Database,
    saved: SavedState,
    options: { readonly pieceBytes: number | undefined; readonly onClose: (source: StoreSnapshotSource) => void },
  ) {
    const tables = new Tables(reader);
    const { applied, appliedLogId, serviceLogId, logTimeMs } = tables.positions();
    invariant(applied.index === saved.applied.index, "the snapshot and the saved state have the same position");
    this.position = applied;
    this.membership = saved.membership ?? NO_MEMBERSHIP;
    this.#reader = reader;
    this.#records = recordsOf(tables);
    this.#onClose = options.onClose;
    this.#pieceBytes = options.pieceBytes;
    this.chunks = this.#produce({
      position: applied,
      appliedLogId,
      serviceLogId,
      logTimeMs,
      membershipJson: membershipJson(this.membership),
      rows: saved.rows,
    });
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
    this.#onClose(this);
  }

  async *#produce(head: SnapshotHead): AsyncGenerator<Uint8Array> {
    const cutter = new ChunkCutter(this.#pieceBytes);
    const rows = noRows();
    cutter.add(encodeRecord({ type: "header", ...head }));
    const turns = new TurnBudget();
    for (;;) {
      if (this.#closed) throw refusal("closed before all chunks were read");
      const { value: record, done } = readable(() => this.#records.next());
      if (done === true) break;
      rows[record.type]++;
      const bytes = encodeRecord(record);
      cutter.add(bytes);
      // `yield*` would wait for a promise after every record.
      for (const chunk of cutter.take()) yield chunk;
      if (turns.isOver(bytes.length)) await turns.next();
    }
    invariant(
      ROW_TYPES.every((type) => rows[type] === head.rows[type]),
      "the number of rows equals the count",
    );
    const hash = cutter.digest();
    cutter.add(encodeRecord({ type: "end", rows, hash }));
    this.#digest = Buffer.from(hash).toString("hex");
    const last = cutter.end();
    // All rows are read: release the write-ahead log.
    this.close();
    yield* last;
  }
}

function* recordsOf(tables: Tables): Generator<RowRecord> {
  for (const row of tables.everyLease()) yield { type: "lease", row };
  for (const row of tables.everyLock()) yield { type: "lock", row };
  for (const row of tables.everyKv()) yield { type: "kv", row };
  for (const row of tables.everyVersion()) yield { type: "version", row };
  for (const row of tables.everyService()) yield { type: "service", row };
  for (const row of tables.everyRequest()) yield { type: "request", row };
  for (const row of tables.everyAccess()) yield { type: "access", row };
}
