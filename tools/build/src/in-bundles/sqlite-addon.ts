// Takes the place of the module with which better-sqlite3 finds its native addon, in the bundle of `disterd`.

import { existsSync, readFileSync } from "node:fs";
import { isSea } from "node:sea";
import { fileURLToPath } from "node:url";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const PATH_KEY = "dister.sqliteAddon";
const LOADED_LIBRARIES = "/proc/self/maps";

let addon: object | undefined;

/**
 * The main thread loads the addon at the start of the node, and passes its path on to later threads. For a path that is already
 * loaded, `dlopen` returns the same library without reading the disk, where npm may have replaced or removed the file.
 */
export function getBinding(): object {
  if (addon !== undefined) return addon;
  const path = (getEnvironmentData(PATH_KEY) as string | undefined) ?? (isSea() ? loadEmbedded() : addonPath());
  setEnvironmentData(PATH_KEY, path);
  const loaded = { exports: {} };
  process.dlopen(loaded, path);
  addon = loaded.exports;
  return addon;
}

/**
 * Loads the addon that the executable contains, and returns the path under which the system knows the library. Node.js loads it from
 * memory on Linux, so no other user can change it, and no directory has to allow programs. Only the main thread sees the files of the
 * executable. Another thread must not get its own copy either, because two copies of SQLite in one process release each other's locks.
 */
function loadEmbedded(): string {
  const libraries = () => new Set((process.report.getReport() as { sharedObjects: string[] }).sharedObjects);
  const before = libraries();
  process.dlopen({ exports: {} }, fileURLToPath(new URL("sqlite.node", import.meta.url)));
  return [...libraries().difference(before)][0]!;
}

/** The directory `sqlite` beside the bundle contains an addon for each platform. */
function addonPath(): string {
  const isMusl = existsSync(LOADED_LIBRARIES) && readFileSync(LOADED_LIBRARIES, "latin1").includes("/ld-musl-");
  const file = `${isMusl ? "linuxmusl" : process.platform}-${process.arch}.node`;
  return fileURLToPath(new URL(`sqlite/${file}`, import.meta.url));
}
