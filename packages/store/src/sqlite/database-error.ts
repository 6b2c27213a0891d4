import { DisterError, isDisterError } from "@dister/types";

/** Converts errors of SQLite to errors of the catalog; returns others unchanged. */
export function databaseError(error: unknown, path: string): unknown {
  if (isDisterError(error) || !(error instanceof Error)) return error;
  const { code } = error as { code?: string };
  const isFromDatabase = code?.startsWith("SQLITE_") === true;
  if (!isFromDatabase && !(error instanceof TypeError)) return error;
  // SQLite reports a full disk differently if it cannot create the index of the write-ahead log.
  if (code === "SQLITE_FULL" || code === "SQLITE_IOERR_SHMSIZE")
    return new DisterError("DISTER_ERR_DISK_FULL", { path }, { cause: error });
  if (code?.startsWith("SQLITE_IOERR") === true) {
    const details = { operation: "access", path, reason: error.message };
    return new DisterError("DISTER_ERR_DISK", details, { cause: error });
  }
  return new DisterError("DISTER_ERR_STORE", { reason: `${path}: ${error.message}` }, { cause: error });
}
