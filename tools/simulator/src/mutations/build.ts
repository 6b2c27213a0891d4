import { existsSync, globSync, readFileSync } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { inlinedScripts } from "@dister/build";
import { build, type Plugin } from "esbuild";
import type { Mutation } from "./mutation.ts";

const ROOT = fileURLToPath(new URL("../../../..", import.meta.url));
const DIRECTORY = fileURLToPath(new URL("../../dist", import.meta.url));
const WORKER = fileURLToPath(new URL("../worker.ts", import.meta.url));

/**
 * Builds a simulator worker with one bug. The bundler replaces the code, so the source files do not change.
 * @returns the path of the worker.
 * @throws Error unless the file contains the code to replace exactly once.
 */
export async function buildMutant(mutation: Mutation): Promise<string> {
  await mkdir(DIRECTORY, { recursive: true });
  const outfile = join(DIRECTORY, `${mutation.name}.mjs`);
  await build({
    entryPoints: [WORKER],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    conditions: ["@dister/source"],
    // For the dependencies that are CommonJS.
    banner: { js: 'const require = process.getBuiltinModule("node:module").createRequire(import.meta.url);' },
    logLevel: "silent",
    plugins: [externalDatabase(), inlinedScripts, applyMutation(mutation)],
  });
  return outfile;
}

/** Lets the store find its database driver from the directory of its sources. The driver is not bundled, because it is native. */
function externalDatabase(): Plugin {
  return {
    name: "external-database",
    setup: (builder) =>
      builder.onLoad({ filter: /sqlite[\\/]driver\.ts$/ }, async ({ path }) => {
        const text = await readFile(path, "utf8");
        return { contents: text.replaceAll("import.meta.url", JSON.stringify(path)), loader: "ts" as const };
      }),
  };
}

/**
 * Returns the text of a source file with a bug.
 * @throws Error that says which planted bug to update, unless the file contains the code to replace exactly once.
 */
export function mutatedSource({ name, bug, file, find, replace }: Mutation): string {
  const parts = existsSync(join(ROOT, file)) ? readFileSync(join(ROOT, file), "utf8").split(find) : [""];
  if (parts.length === 2) return parts.join(replace);
  const lists = globSync("tools/simulator/src/mutations/*.ts", { cwd: ROOT });
  const list = lists.find((path) => readFileSync(join(ROOT, path), "utf8").includes(`"${name}"`));
  throw new Error(
    `The simulator plants the bug "${name}" (${bug}) by replacing this code:\n\n${find}\n\n` +
      `But ${file} contains the code ${parts.length - 1} times, and not once. If you have changed or moved that code, ` +
      `update file, find, and replace of "${name}" in ${list ?? "tools/simulator/src/mutations"}. ` +
      `Then see that the bug is still detected: pnpm sim --mutations ${name}`,
  );
}

function applyMutation(mutation: Mutation): Plugin {
  const { file, name } = mutation;
  const target = join(ROOT, file);
  return {
    name: "mutation",
    setup: (builder) => {
      let isApplied = false;
      builder.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        if (path !== target) return undefined;
        isApplied = true;
        return { contents: mutatedSource(mutation), loader: "ts" as const };
      });
      builder.onEnd(() => {
        if (!isApplied) throw new Error(`${name}: ${file} is not part of the simulator`);
      });
    },
  };
}
