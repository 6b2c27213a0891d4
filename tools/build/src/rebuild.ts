// Bundles a program from its present sources, for the tests, benchmarks, and chaos runs that are about to start it.

import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { build, type Options } from "tsup";
import { programs, ROOT, type Sources } from "./programs.ts";

/** Bundles the programs of the package `dister` into its directory `dist`. @param root - a checkout with installed packages. */
export function rebuildCli(root = ROOT): Promise<void> {
  return replaceFiles(join(root, "apps/cli/dist"), programs(["dister", "disterd"], { root }));
}

/**
 * Bundles `disterd`, and returns the path of its script.
 * @param directory - must lie beside a `package.json`, from which `disterd` takes its version.
 */
export async function rebuildDaemon(
  directory = join(ROOT, "apps/daemon/dist"),
  sources: Sources = {},
): Promise<string> {
  await replaceFiles(directory, programs(["disterd"], sources));
  return join(directory, "disterd.cjs");
}

/** Replaces each file in one step, because other tests may be running or starting the program at this moment. */
async function replaceFiles(directory: string, options: Options): Promise<void> {
  mkdirSync(directory, { recursive: true });
  const outDir = mkdtempSync(join(directory, ".new-"));
  try {
    await build({ ...options, outDir, config: false, silent: true });
    for (const entry of readdirSync(outDir, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const written = join(entry.parentPath, entry.name);
      const target = join(directory, relative(outDir, written));
      mkdirSync(dirname(target), { recursive: true });
      renameSync(written, target);
    }
  } finally {
    rmSync(outDir, { recursive: true });
  }
}
