import { Worker } from "node:worker_threads";
import { DisterError } from "@dister/types";
import type { RowChange } from "../core/table.ts";
import { type Database, MEMORY_PATH, openForFilling } from "./database.ts";
import { createEmptyFile } from "./database-file.ts";
import { workerFile } from "./driver.ts";
import { type FileDigest, verifyDatabase } from "./row-reader.ts";
import { type Committed, RowWriter } from "./row-writer.ts";

/** Writes changed rows to the database; one call at a time. */
export interface Persister {
  /** The digest of the database as of the last commit. */
  readonly digest: FileDigest;
  /** Adds changes to the transaction; resolves when they are written. */
  write(changes: RowChange[]): Promise<void>;
  /** Commits the transaction and syncs the database. @returns `Committed.isDurable`. */
  commit(): Promise<boolean>;
  /** Reads the complete database, and rejects if it is not what was committed. */
  verify(): Promise<void>;
  close(): Promise<void>;
}

/**
 * Creates an empty database, replacing any file left at `path`, and returns a writer for it. Unless the database is in memory,
 * the caller must close the writer and sync the file before the store uses that file.
 */
export async function createDatabase(path: string, schemaSql: string): Promise<Persister> {
  if (path === MEMORY_PATH) return new MemoryPersister(openForFilling(path).exec(schemaSql), {});
  await createEmptyFile(path);
  return new FilePersister({ path, digest: {}, schemaSql });
}

/** Writes to a database in memory. */
export class MemoryPersister implements Persister {
  digest: FileDigest;
  readonly #db: Database;
  readonly #writer: RowWriter;

  constructor(db: Database, digest: FileDigest) {
    this.digest = digest;
    this.#db = db;
    this.#writer = new RowWriter(db, digest);
  }

  async write(changes: RowChange[]): Promise<void> {
    this.#writer.write(changes);
  }

  async commit(): Promise<boolean> {
    const { digest, isDurable } = this.#writer.commit();
    this.digest = digest;
    return isDurable;
  }

  async verify(): Promise<void> {
    verifyDatabase(this.#db, this.digest);
  }

  /** Returns the content as the bytes of a database file. */
  image(): Buffer {
    return this.#db.serialize();
  }

  async close(): Promise<void> {
    this.#db.close();
  }
}

export type PersistRequest = RowChange[] | "commit" | "verify" | "close";

/** Reply of the worker thread. */
export type PersistReply =
  { readonly result: Committed | undefined } | { readonly code: string; readonly message: string };

export interface PersistOptions {
  readonly path: string;
  /** The digest of the checkpoint that the file contains. */
  readonly digest: FileDigest;
  /**
   * If given, the worker creates a new database with this schema. It writes at full speed, without a journal or syncs, because
   * the file is discarded after a failure.
   */
  readonly schemaSql?: string;
}

/** Uses a database file in a worker thread, because commits take tens of milliseconds, and a disk can block for ever. */
export class FilePersister implements Persister {
  digest: FileDigest;
  readonly #options: PersistOptions;
  #worker: Worker | undefined;
  /** True from the first write of a transaction until its commit. */
  #isInTransaction = false;
  /** Set if the thread has ended during a transaction. A new thread would commit only the remaining rows. */
  #failure: Error | undefined;
  #closed: Promise<unknown> | undefined;
  #pending: { resolve(result: Committed | undefined): void; reject(error: Error): void } | undefined;

  constructor(options: PersistOptions) {
    this.digest = options.digest;
    this.#options = options;
  }

  async write(changes: RowChange[]): Promise<void> {
    this.#isInTransaction = true;
    await this.#request(changes);
  }

  async commit(): Promise<boolean> {
    const { digest, isDurable } = (await this.#request("commit"))!;
    this.#isInTransaction = false;
    this.digest = digest;
    return isDurable;
  }

  async verify(): Promise<void> {
    await this.#request("verify");
  }

  async close(): Promise<void> {
    this.#closed ??= this.#worker && this.#request("close");
    await this.#closed;
  }

  #request(message: PersistRequest): Promise<Committed | undefined> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#worker ??= this.#start();
    const worker = this.#worker;
    // Only a pending request keeps the process running.
    worker.ref();
    worker.postMessage(message);
    return new Promise<Committed | undefined>((resolve, reject) => {
      this.#pending = { resolve, reject };
    }).finally(() => worker.unref());
  }

  #start(): Worker {
    // The thread imports its file. It inherits the options of the process, and with `--input-type` it refuses to start from a file.
    const worker = new Worker(`import(${JSON.stringify(workerFile())})`, {
      eval: true,
      workerData: { ...this.#options, digest: this.digest },
      resourceLimits: { maxYoungGenerationSizeMb: 4 },
    });
    worker.unref();
    worker.on("message", (reply: PersistReply) => {
      if ("result" in reply) this.#pending?.resolve(reply.result);
      else this.#pending?.reject(Object.assign(new Error(reply.message), { code: reply.code }));
    });
    let cause: Error | undefined;
    worker.on("error", (error: Error) => (cause = error));
    worker.on("exit", () => {
      // Forget the worker, so that the next request starts a new one. A request to an ended thread would wait forever.
      this.#worker = undefined;
      const reason = `the thread that writes ${this.#options.path} has ended${cause ? `: ${cause.message}` : ""}`;
      const error = new DisterError("DISTER_ERR_STORE", { reason }, { cause });
      if (this.#isInTransaction) this.#failure = error;
      this.#pending?.reject(error);
    });
    return worker;
  }
}
