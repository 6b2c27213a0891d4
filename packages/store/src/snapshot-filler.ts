import { type Database, openForFilling } from "./database.ts";
import { prepareIncoming, removeDatabase, syncFile } from "./database-file.ts";
import { membershipJson } from "./membership-json.ts";
import type { Announced, Pieces } from "./pieces.ts";
import { leasePut, lockPut, positionPut, RowWriter, requestPut, servicePut, versionPut } from "./row-writer.ts";
import type { Positions } from "./rows.ts";
import { createTables } from "./schema.ts";
import { type RowRecord, SnapshotReader } from "./snapshot-reader.ts";
import { readable, type State, StateBuilder } from "./state.ts";
import { TurnBudget } from "./turn-budget.ts";

/** Chunks between background syncs, which keep the final sync short. */
const PIECES_PER_SYNC = 64;
/** Parsing and verifying JSON takes this many times as long as copying a value. */
const JSON_FACTOR = 8;

/** A filled database with its in-memory state. A database in a file is closed and durable. */
export interface Filled {
  readonly db: Database;
  readonly state: State;
}

/**
 * Fills a new database with the rows of a snapshot, in small batches that yield to the event loop. The database is
 * unused until {@link finish} returns it, and {@link discard} removes it completely.
 */
export class SnapshotFiller {
  readonly #path: string;
  readonly #announced: Announced;
  readonly #reader: SnapshotReader;
  readonly #db: Database;
  readonly #rows: RowWriter;
  readonly #state = new StateBuilder();
  readonly #turns = new TurnBudget();

  constructor(path: string, announced: Announced) {
    this.#path = path;
    this.#announced = announced;
    this.#reader = new SnapshotReader(announced);
    prepareIncoming(path);
    this.#db = openForFilling(path);
    try {
      createTables(this.#db);
      this.#rows = new RowWriter(this.#db);
      // Use one transaction: otherwise every row would be written to the file separately.
      this.#db.exec("BEGIN");
    } catch (error) {
      this.discard();
      throw error;
    }
  }

  /**
   * @param assertActive - throws if the transfer has ended; called after every wait.
   * @throws DisterError `DISTER_ERR_SNAPSHOT`, `DISTER_ERR_STORE` for invalid rows, and errors of the disk.
   */
  async fill(pieces: Pieces, assertActive: () => void): Promise<Filled> {
    for (let at = 0; at < pieces.count; at++) {
      const piece = await pieces.read(at);
      assertActive();
      for (const record of this.#reader.read(piece)) {
        readable(() => this.#insert(record));
        if (!this.#turns.isOver(sizeOf(record))) continue;
        this.#writeKeys();
        await this.#turns.next();
        assertActive();
      }
      if (at % PIECES_PER_SYNC === PIECES_PER_SYNC - 1) await this.#sync();
      assertActive();
    }
    await this.#turns.next();
    assertActive();
    const positions = this.#finish();
    if (!this.#db.memory) {
      this.#db.close();
      await this.#sync();
      assertActive();
    }
    // Detect any problem with the new database now, while the old one still exists.
    const { membership } = this.#announced;
    return {
      db: this.#db,
      state: readable(() => this.#state.finish(positions, membershipJson(membership))),
    };
  }

  discard(): void {
    this.#db.close();
    removeDatabase(this.#path);
  }

  #insert(record: RowRecord): void {
    switch (record.type) {
      case "lease":
        this.#state.lease(record.row);
        this.#rows.write(leasePut(record.row));
        break;
      case "access":
        this.#state.access(record.row);
        this.#rows.write(["accessPut", record.row]);
        break;
      case "lock":
        this.#state.lock(record.row);
        this.#rows.write(lockPut(record.row));
        break;
      case "version":
        this.#state.versions(record.row);
        this.#rows.write(versionPut(record.row));
        break;
      case "kv":
        this.#state.key(record.row);
        break;
      case "service":
        this.#state.service(record.row);
        for (const change of servicePut(record.row)) this.#rows.write(change);
        break;
      case "request":
        this.#state.request(record.row);
        this.#rows.write(requestPut(record.row));
        break;
    }
  }

  #writeKeys(): void {
    for (const change of this.#state.keys.takeChanges()) this.#rows.write(change);
  }

  #finish(): Positions {
    const { position, appliedLogId, serviceLogId, logTimeMs } = this.#reader.finish();
    const positions = { applied: position, appliedLogId, serviceLogId, logTimeMs, restoredFrom: position };
    this.#writeKeys();
    this.#rows.write(positionPut(positions));
    this.#rows.write(["membershipPut", membershipJson(this.#announced.membership)]);
    this.#db.exec("COMMIT");
    return positions;
  }

  async #sync(): Promise<void> {
    if (!this.#db.memory) await syncFile(this.#path);
  }
}

function sizeOf(record: RowRecord): number {
  if (record.type === "kv") return record.row.value.length;
  if (record.type === "service") return (record.row.definition.length + record.row.state.length) * JSON_FACTOR;
  return record.type === "version" ? record.row.versions.length * JSON_FACTOR : 0;
}
