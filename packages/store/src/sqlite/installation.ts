import { DisterError } from "@dister/types";
import { assertNodeVersion } from "@dister/types/internal/platform";
import { MEMORY_PATH } from "./database.ts";
import { loadDriver, workerFile } from "./driver.ts";

/**
 * Throws if this process cannot use a database at `path`. An old Node.js would crash without a message, and a bundle would accept
 * entries that it can never save.
 * @throws DisterError `DISTER_ERR_CONFIG`.
 */
export function assertInstalled(path: string): void {
  assertNodeVersion(process.versions.node, "@dister/store");
  try {
    loadDriver();
  } catch (cause) {
    throw missing("the package better-sqlite3", cause);
  }
  if (path !== MEMORY_PATH && workerFile() === undefined) throw missing("its file persist-worker.js");
}

function missing(what: string, cause?: unknown): DisterError {
  const message =
    `@dister/store cannot load ${what}. The package does not work inside a bundle: install it with npm, and tell the ` +
    "bundler to leave it out (esbuild: --external:@dister/store)";
  return new DisterError("DISTER_ERR_CONFIG", {}, { message, cause });
}
