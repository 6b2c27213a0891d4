import { membershipJson } from "../codec/membership-json.ts";
import { TurnBudget } from "../core/turn-budget.ts";
import { type Database, MEMORY_PATH, openForFilling } from "../sqlite/database.ts";
import { prepareIncoming, removeDatabase, syncFile } from "../sqlite/database-file.ts";
import { FilePersister, MemoryPersister, PERSIST_BYTES, type Persister } from "../sqlite/persister.ts";
import {
  leasePut,
  lockPut,
  positionPut,
  type RowChange,
  requestPut,
  servicePut,
  versionPut,
} from "../sqlite/row-writer.ts";
import { createTables } from "../sqlite/schema.ts";
import { readable, type State, StateBuilder } from "../state.ts";
import type { Announced, Pieces } from "./chunk-list.ts";
import { type RowRecord, SnapshotReader } from "./reader.ts";

/** Chunks between background syncs, which keep the final sync short. */
const PIECES_PER_SYNC = 64;
/** Parsing and verifying JSON takes this many times as long as copying a value. */
const JSON_FACTOR = 8;

/** The state of a filled database. A database in a file is closed and durable. */
export interface Filled {
  readonly inMemory: Persister | undefined;
  readonly state: State;
}

/**
 * Fills a new database with the rows of a snapshot, in small batches that yield to the event loop. The database is
 * unused until {@link fill} returns it, and {@link discard} removes it completely.
 */
export class SnapshotFiller {
  readonly #path: string;
  readonly #announced: Announced;
  readonly #reader: SnapshotReader;
  readonly #persister: Persister;
  /** Rows that are not passed to the persister yet, without keys, and the size of all. */
  readonly #rows: RowChange[] = [];
  #bytes = 0;
  readonly #state = new StateBuilder();
  readonly #turns = new TurnBudget();

  constructor(path: string, announced: Announced) {
    this.#path = path;
    this.#announced = announced;
    this.#reader = new SnapshotReader(announced);
    this.#persister = create(path);
  }

  /**
   * @param assertActive - throws if the transfer has ended; called after every wait.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`, `DISTER_ERR_STORE` for invalid rows, and errors of the disk.
   */
  async fill(pieces: Pieces, assertActive: () => void): Promise<Filled> {
    const isFile = this.#path !== MEMORY_PATH;
    for (let at = 0; at < pieces.count; at++) {
      const piece = await pieces.read(at);
      assertActive();
      for (const record of this.#reader.read(piece)) {
        readable(() => this.#insert(record));
        const size = sizeOf(record);
        this.#bytes += size;
        if (!this.#turns.isOver(size)) continue;
        if (this.#bytes >= PERSIST_BYTES) await this.#write();
        await this.#turns.next();
        assertActive();
      }
      if (isFile && at % PIECES_PER_SYNC === PIECES_PER_SYNC - 1) await syncFile(this.#path);
      assertActive();
    }
    const { position, appliedLogId, serviceLogId, logTimeMs } = this.#reader.finish();
    const positions = { applied: position, appliedLogId, serviceLogId, logTimeMs, restoredFrom: position };
    const membership = membershipJson(this.#announced.membership);
    this.#rows.push(positionPut(positions), ["membershipPut", membership]);
    await this.#write();
    await this.#persister.commit();
    if (isFile) {
      await this.#persister.close();
      await syncFile(this.#path);
    }
    assertActive();
    // Detect any problem with the new database now, while the old one still exists.
    const state = readable(() => this.#state.finish(positions, membership));
    return { inMemory: isFile ? undefined : this.#persister, state };
  }

  async discard(): Promise<void> {
    // The caller reports the failure that came first.
    await this.#persister.close().catch(() => undefined);
    removeDatabase(this.#path);
  }

  #insert(record: RowRecord): void {
    switch (record.type) {
      case "lease":
        this.#state.lease(record.row);
        this.#rows.push(leasePut(record.row));
        break;
      case "access":
        this.#state.access(record.row);
        this.#rows.push(["accessPut", record.row]);
        break;
      case "lock":
        this.#state.lock(record.row);
        this.#rows.push(lockPut(record.row));
        break;
      case "version":
        this.#state.versions(record.row);
        this.#rows.push(versionPut(record.row));
        break;
      case "kv":
        this.#state.key(record.row);
        break;
      case "service":
        this.#state.service(record.row);
        this.#rows.push(...servicePut(record.row));
        break;
      case "request":
        this.#state.request(record.row);
        this.#rows.push(requestPut(record.row));
        break;
    }
  }

  #write(): Promise<void> {
    const rows = [...this.#rows.splice(0), ...this.#state.keys.takeChanges()];
    this.#bytes = 0;
    return this.#persister.write(rows);
  }
}

/** Creates a database with empty tables. */
function create(path: string): Persister {
  prepareIncoming(path);
  let db: Database | undefined;
  try {
    db = openForFilling(path);
    createTables(db);
    if (path === MEMORY_PATH) return new MemoryPersister(db);
    db.close();
    return new FilePersister({ path, isFilling: true });
  } catch (error) {
    db?.close();
    removeDatabase(path);
    throw error;
  }
}

/** Approximate work for a record, as the number of bytes of a value that take as long. */
function sizeOf({ type, row }: RowRecord): number {
  if (type === "kv") return row.key.length + row.value.length;
  const cells = type === "access" ? [row] : Object.values(row);
  return cells.reduce<number>((sum, cell) => sum + String(cell).length, 0) * JSON_FACTOR;
}
