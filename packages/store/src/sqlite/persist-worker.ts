import { parentPort, workerData } from "node:worker_threads";
import type { RowChange } from "../core/table.ts";
import { type Database, openForFilling, openForWriting, useWriteAheadLog } from "./database.ts";
import type { PersistOptions, PersistReply } from "./persister.ts";
import { RowWriter } from "./row-writer.ts";

// Writes the database of a `FilePersister`. Without dependencies on other packages, the sources run as they are.

const { path, isFilling } = workerData as PersistOptions;
let opened: { readonly db: Database; readonly writer: RowWriter } | undefined;

function open(): { readonly db: Database; readonly writer: RowWriter } {
  const db = isFilling ? openForFilling(path) : openForWriting(path);
  if (!isFilling) useWriteAheadLog(db);
  return { db, writer: new RowWriter(db) };
}

function handle(message: RowChange[] | "commit" | "close"): boolean {
  if (message === "close") {
    // Closing the last connection syncs the database and removes the write-ahead log.
    opened?.db.close();
    return true;
  }
  opened ??= open();
  if (message === "commit") return opened.writer.commit();
  opened.writer.write(message);
  return false;
}

parentPort!.on("message", (message: RowChange[] | "commit" | "close") => {
  const startMs = performance.now();
  let reply: PersistReply;
  try {
    reply = { isDurable: handle(message) };
  } catch (error) {
    const { code = "", message: text } = error as Error & { code?: string };
    reply = { code, message: text };
  }
  // Rows are written half of the time, so that the node and its log have the other half of the machine and the disk.
  if (Array.isArray(message) && !isFilling)
    setTimeout(() => parentPort!.postMessage(reply), performance.now() - startMs);
  else parentPort!.postMessage(reply);
  if (message === "close") parentPort!.close();
});
