import { parentPort, workerData } from "node:worker_threads";
import type { RowChange } from "../core/table.ts";
import { type Database, openForFilling, openForWriting, useWriteAheadLog } from "./database.ts";
import type { PersistOptions, PersistReply, PersistRequest } from "./persister.ts";
import { verifyDatabase } from "./row-reader.ts";
import { type Committed, RowWriter } from "./row-writer.ts";

// The worker thread that writes the database for a `FilePersister`. It imports no other packages, so that it can run unbuilt.

const { path, schemaSql, digest: initialDigest } = workerData as PersistOptions;
const isFilling = schemaSql !== undefined;
let digest = initialDigest;
let opened: { readonly db: Database; readonly writer: RowWriter } | undefined;

function open(): { readonly db: Database; readonly writer: RowWriter } {
  const db = isFilling ? openForFilling(path).exec(schemaSql) : openForWriting(path);
  if (!isFilling) useWriteAheadLog(db);
  return { db, writer: new RowWriter(db, digest) };
}

/** Verifies the database through a new connection, because the writer's page cache would hide damage on disk. */
function verify(): void {
  const db = openForWriting(path);
  try {
    verifyDatabase(db, digest);
  } finally {
    db.close();
  }
}

function handle(message: PersistRequest): Committed | undefined {
  // Closing the last connection syncs the database and removes the write-ahead log.
  if (message === "close") opened?.db.close();
  else if (message === "verify") verify();
  else {
    opened ??= open();
    if (message === "commit") return commit(opened.writer);
    opened.writer.write(message);
    free(message);
  }
  return undefined;
}

/** Frees this thread's copies of the rows at once. The garbage collector would let more than 30 MiB of them pile up. */
function free(changes: readonly RowChange[]): void {
  for (const cell of changes.flat()) {
    if (cell instanceof Uint8Array && cell.byteLength > 0) (cell.buffer as ArrayBuffer).transfer(0);
  }
}

function commit(writer: RowWriter): Committed {
  const committed = writer.commit();
  digest = committed.digest;
  return committed;
}

parentPort!.on("message", (message: PersistRequest) => {
  const startMs = performance.now();
  let reply: PersistReply;
  try {
    reply = { result: handle(message) };
  } catch (error) {
    const { code = "", message: text } = error as Error & { code?: string };
    reply = { code, message: text };
  }
  // Delay the reply for as long as the write took. This leaves half of the CPU and disk time to the node and its log.
  if (Array.isArray(message) && !isFilling)
    setTimeout(() => parentPort!.postMessage(reply), performance.now() - startMs);
  else parentPort!.postMessage(reply);
  if (message === "close") parentPort!.close();
});
