import { DisterError, isDisterError } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import { damage } from "./row-reader.ts";

/**
 * The SQLite error codes that mean a damaged database. They include a missing table and a violated constraint, because our fixed
 * statements cannot cause those in an intact file.
 */
const DAMAGE_CODES = /^SQLITE_(CORRUPT|NOTADB|ERROR|CONSTRAINT|IOERR_CORRUPTFS|IOERR_SHORT_READ)/;

/** Converts an error of SQLite to a `DisterError`, and returns other errors unchanged. */
export function databaseError(error: unknown, path: string): unknown {
  if (isDisterError(error) || !(error instanceof Error)) return error;
  const { code } = error as { code?: string };
  const isFromDatabase = code?.startsWith("SQLITE_") === true;
  if (!isFromDatabase && !(error instanceof TypeError)) return error;
  if (DAMAGE_CODES.test(code ?? ""))
    return new DisterError("DISTER_ERR_DAMAGED", { path, reason: error.message }, { cause: error });
  // SQLite reports a full disk differently if it cannot create the index of the write-ahead log.
  if (code === "SQLITE_FULL" || code === "SQLITE_IOERR_SHMSIZE")
    return new DisterError("DISTER_ERR_DISK_FULL", { path }, { cause: error });
  if (code?.startsWith("SQLITE_IOERR") === true) {
    const details = { operation: "access", path, reason: error.message };
    return new DisterError("DISTER_ERR_DISK", details, { cause: error });
  }
  return new DisterError("DISTER_ERR_STORE", { reason: `${path}: ${error.message}` }, { cause: error });
}

/** Runs a function that decodes rows, and reports an invalid one as damage. */
export function withRowErrors<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof BytesError || isDisterError(cause, "DISTER_ERR_COMMAND"))) throw cause;
    throw damage(`invalid row: ${cause.message}`, cause);
  }
}
