import { Worker } from "node:worker_threads";
import type { RowChange } from "../core/table.ts";
import { type Database, openForReading } from "./database.ts";
import { RowWriter } from "./row-writer.ts";

/** Writes changed rows to the database. */
export interface Persister {
  /** Adds changes to the transaction; resolves when they are written. */
  write(changes: RowChange[]): Promise<void>;
  /**
   * Commits the transaction and syncs the database.
   * @returns false if a reader prevents a complete sync: the transaction is visible but can be lost in a power loss.
   */
  commit(): Promise<boolean>;
  /** Opens a connection that sees the current content until it is closed. */
  openReader(): Database;
  close(): Promise<void>;
}

/** Writes to a database in memory. */
export class MemoryPersister implements Persister {
  readonly #db: Database;
  readonly #writer: RowWriter;

  constructor(db: Database) {
    this.#db = db;
    this.#writer = new RowWriter(db);
  }

  async write(changes: RowChange[]): Promise<void> {
    this.#writer.write(changes);
  }

  async commit(): Promise<boolean> {
    return this.#writer.commit();
  }

  openReader(): Database {
    return openForReading(this.image());
  }

  /** Returns the content as the bytes of a database file. */
  image(): Buffer {
    return this.#db.serialize();
  }

  async close(): Promise<void> {
    this.#db.close();
  }
}

/** Reply of the worker thread. */
export type PersistReply = { readonly isDurable: boolean } | { readonly code: string; readonly message: string };

export interface PersistOptions {
  readonly path: string;
  /** A new database that is discarded after a failure: it is written at full speed, without journal and syncs. */
  readonly isFilling?: boolean;
}

/** Writes to a database file in a worker thread, because commits and syncs block for tens of milliseconds. */
export class FilePersister implements Persister {
  readonly #options: PersistOptions;
  #worker: Worker | undefined;
  #closed: Promise<unknown> | undefined;
  #pending: { resolve(isDurable: boolean): void; reject(error: Error): void } | undefined;

  constructor(options: PersistOptions) {
    this.#options = options;
  }

  async write(changes: RowChange[]): Promise<void> {
    this.#worker ??= this.#start();
    await this.#request(changes);
  }

  commit(): Promise<boolean> {
    return this.#request("commit");
  }

  openReader(): Database {
    return openForReading(this.#options.path);
  }

  async close(): Promise<void> {
    this.#closed ??= this.#worker && this.#request("close");
    await this.#closed;
  }

  #request(message: RowChange[] | "commit" | "close"): Promise<boolean> {
    const worker = this.#worker!;
    // Only a pending request keeps the process running.
    worker.ref();
    worker.postMessage(message);
    return new Promise<boolean>((resolve, reject) => {
      this.#pending = { resolve, reject };
    }).finally(() => worker.unref());
  }

  #start(): Worker {
    const file = import.meta.url.endsWith(".ts") ? "./persist-worker.ts" : "./persist-worker.js";
    const worker = new Worker(new URL(file, import.meta.url), {
      workerData: this.#options,
      resourceLimits: { maxYoungGenerationSizeMb: 4 },
    });
    worker.unref();
    worker.on("message", (reply: PersistReply) => {
      if ("isDurable" in reply) this.#pending?.resolve(reply.isDurable);
      else this.#pending?.reject(Object.assign(new Error(reply.message), { code: reply.code }));
    });
    worker.on("error", (error: Error) => this.#pending?.reject(error));
    worker.on("exit", () => {
      // Requests to an ended thread would wait forever.
      this.#worker = undefined;
      this.#pending?.reject(new Error("the thread that writes the database has ended"));
    });
    return worker;
  }
}
