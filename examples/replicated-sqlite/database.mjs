// A SQLite file as the state machine of a replica. A command is `{ sql, params }` as JSON.
import { renameSync, writeFileSync } from "node:fs";
import Database from "better-sqlite3";

const WRITE = /^\s*(INSERT|UPDATE|DELETE|ALTER|DROP|CREATE\s+(TABLE|INDEX|UNIQUE))\b/i;
/** These functions can return something else on each replica. Callers pass times and random values as parameters instead. */
const NOT_DETERMINISTIC = [
  ...["random", "randomblob", "changes", "total_changes", "last_insert_rowid"],
  ...["date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"],
  ...["current_date", "current_time", "current_timestamp"],
];
/** Every replica gets these errors for the same statement. Other errors of SQLite, such as a full disk, must stop this replica. */
const WRONG_STATEMENT = /^SQLITE_(ERROR|CONSTRAINT|MISMATCH|TOOBIG)/;

export class ReplicatedDatabase {
  #path;
  #db;

  constructor(path) {
    this.#path = path;
    this.#open();
  }

  /** The file survives a restart, so the replica must not apply the commands up to this index again. */
  get appliedIndex() {
    return this.#db.prepare("SELECT position FROM raft").pluck().get();
  }

  apply(command, index) {
    const { sql, params = [] } = JSON.parse(command.toString());
    try {
      if (!WRITE.test(sql)) return { error: "expected INSERT, UPDATE, DELETE, CREATE, ALTER, or DROP" };
      return this.#db.transaction(() => {
        const { changes } = this.#db.prepare(sql).run(params);
        this.#db.prepare("UPDATE raft SET position = ?").run(index);
        return { changes };
      })();
    } catch (error) {
      if (error instanceof Database.SqliteError && !WRONG_STATEMENT.test(error.code)) throw error;
      return { error: error.message };
    }
  }

  snapshot() {
    return this.#db.serialize();
  }

  restore(snapshot) {
    this.#db.close();
    writeFileSync(`${this.#path}.new`, snapshot, { flush: true });
    renameSync(`${this.#path}.new`, this.#path);
    this.#open();
  }

  query(sql, params = []) {
    if (!/^\s*SELECT\b/i.test(sql)) throw new Error("expected SELECT");
    return this.#db.prepare(sql).all(params);
  }

  #open() {
    this.#db = new Database(this.#path);
    this.#db.exec("CREATE TABLE IF NOT EXISTS raft AS SELECT 0 AS position");
    for (const name of NOT_DETERMINISTIC) {
      this.#db.function(name, { varargs: true }, () => {
        throw new Error(`${name} would differ between the replicas: pass the value as a parameter`);
      });
    }
  }
}
