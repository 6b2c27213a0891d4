#!/usr/bin/env node
// Writes the type declarations of the package in the current directory into its `dist`. The compiler writes one file for each
// source file, and these files are published as they are. A standalone entry gets a single file instead.

import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { ROOT } from "./programs.ts";
import { runTool } from "./run-tool.ts";

interface Entry {
  readonly source: string;
  /** Its declaration files: one for ESM, and one for CommonJS if the entry has that format. */
  readonly typeFiles: readonly string[];
  /**
   * Its types are one file that needs no zod. That is so for the entries that applications use, which are the only ones with
   * CommonJS, and for the two entries with the contracts of `@dister/types`, which all other packages import.
   */
  readonly isStandalone: boolean;
}

interface Manifest {
  readonly name: string;
  readonly exports: Record<string, string | { "@dister/source": string; types: string; require?: { types: string } }>;
}

async function writeDeclarations(directory: string, scratch: string): Promise<void> {
  const entries = entriesOf(directory);
  const compiled = compile(directory, scratch);
  const standalone = entries.filter(({ isStandalone }) => isStandalone);
  if (standalone.length < entries.length) cpSync(join(compiled, "src"), join(directory, "dist"), { recursive: true });
  if (standalone.length === 0) return;

  // Few packages need this module, and it takes a second to load.
  const { INLINED_PACKAGES, standaloneTypes } = await import("./standalone-types.ts");
  for (const name of INLINED_PACKAGES) {
    if (existsSync(join(directory, "node_modules/@dister", name))) compile(join(ROOT, "packages", name), scratch);
  }
  for (const { source, typeFiles } of standalone) {
    const text = standaloneTypes(join(compiled, source.replace(/\.ts$/, ".d.ts")), scratch);
    for (const file of typeFiles) writeFileSync(join(directory, file), text);
  }
}

function entriesOf(directory: string): Entry[] {
  const { name, exports }: Manifest = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
  return Object.entries(exports).flatMap(([path, target]) => {
    if (typeof target === "string") return [];
    return {
      source: target["@dister/source"],
      typeFiles: target.require === undefined ? [target.types] : [target.types, target.require.types],
      isStandalone: target.require !== undefined || (name === "@dister/types" && [".", "./internal"].includes(path)),
    };
  });
}

/**
 * Compiles the declarations of a package, and returns their directory below `scratch`. Each package has a run of its own:
 * otherwise the compiler may name a type by any package that exports it again.
 */
function compile(directory: string, scratch: string): string {
  const config = join(scratch, "tsconfig.json");
  const compilerOptions = { noEmit: false, emitDeclarationOnly: true, noCheck: true, rootDir: ROOT, outDir: "." };
  const files = entriesOf(directory).map(({ source }) => join(directory, source));
  writeFileSync(config, JSON.stringify({ extends: join(ROOT, "tsconfig.base.json"), compilerOptions, files }));
  runTool("tsc", ["--project", config], ROOT);
  return join(scratch, relative(ROOT, directory));
}

// The directory is inside the repository, so that TypeScript and the types of Node.js are found from there.
const parent = join(ROOT, "tools/build/dist");
mkdirSync(parent, { recursive: true });
const scratch = mkdtempSync(join(parent, "types-"));
try {
  await writeDeclarations(process.cwd(), scratch);
} finally {
  rmSync(scratch, { recursive: true });
}
