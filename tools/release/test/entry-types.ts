// Checks the published types of packages with the compiler.

import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../src/run.ts";
import { ROOT, type Staged } from "../src/staged.ts";

/** Writes a module that imports all entries of some packages into a project, and returns its path. */
export function writeEntries(project: string, packages: readonly Staged[]): string {
  const file = join(project, "entries.mts");
  const specifiers = packages.flatMap(({ entries }) => entries);
  writeFileSync(file, specifiers.map((specifier, at) => `export * as entry${at} from "${specifier}";\n`).join(""));
  return file;
}

/** Rejects if the files, or the declarations that they import, have an error. */
export async function compileTypes(files: readonly string[], module: string): Promise<void> {
  const nodeTypes = ["--types", "node", "--typeRoots", join(ROOT, "node_modules/@types")];
  const flags = [
    "--ignoreConfig",
    "--strict",
    "--noEmit",
    "--skipDefaultLibCheck",
    "--module",
    module,
    "--lib",
    "es2024",
  ];
  await run(join(ROOT, "node_modules/.bin/tsc"), [...flags, ...nodeTypes, ...files], tmpdir());
}
