import { DisterError } from "@dister/types";
import { assertNodeVersion } from "@dister/types/internal/platform";
import { MEMORY_PATH } from "./database.ts";
import { loadDriver, workerFile } from "./driver.ts";

/**
 * Loads SQLite, and throws if this process cannot use a database at `path`. A bundle would accept entries that it can never save.
 * @param path - default: a database in memory, which needs no thread.
 * @throws DisterError `DISTER_ERR_CONFIG`.
 */
export function assertInstalled(path: string = MEMORY_PATH): void {
  assertNodeVersion(process.versions.node, "@dister/store");
  try {
    const Driver = loadDriver();
    // The driver loads its addon with the first database.
    new Driver(MEMORY_PATH).close();
  } catch (cause) {
    const error = cause as NodeJS.ErrnoException;
    throw error.code === "ERR_DLOPEN_FAILED" ? unfitAddon(error) : missing("the package better-sqlite3", cause);
  }
  if (path !== MEMORY_PATH && workerFile() === undefined) throw missing("its file persist-worker.js");
}

function unfitAddon(cause: Error): DisterError {
  const message = `this machine cannot load SQLite, which needs glibc 2.34 or newer on Linux: ${cause.message}`;
  return new DisterError("DISTER_ERR_CONFIG", {}, { message, cause });
}

function missing(what: string, cause?: unknown): DisterError {
  const message =
    `@dister/store cannot load ${what}. The package does not work inside a bundle: install it with npm, and tell the ` +
    "bundler to leave it out (esbuild: --external:@dister/store)";
  return new DisterError("DISTER_ERR_CONFIG", {}, { message, cause });
}
