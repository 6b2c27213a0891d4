// Finds the two files that a bundler cannot include: the native addon of SQLite, and the code of the thread that writes. The
// bundle of `disterd` replaces this module. It runs in a worker thread too: it must not import code of other packages.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import type BetterSqlite3 from "better-sqlite3";

/** Loads the driver on first use. With an `import`, a bundle would fail while it loads, before the store can say why. */
export function loadDriver(): typeof BetterSqlite3 {
  return createRequire(import.meta.url)("better-sqlite3");
}

/** Returns the file with the code of the thread that writes the database; undefined if it is not beside this module. */
export function workerFile(): URL | undefined {
  const url = new URL(import.meta.url.endsWith(".ts") ? "./persist-worker.ts" : "./persist-worker.js", import.meta.url);
  return existsSync(url) ? url : undefined;
}
