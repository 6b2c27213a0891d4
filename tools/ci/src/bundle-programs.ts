// Bundles the programs in half a second, for tests and for `npm start`. A bundle starts four times as fast as the sources.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { type BuildOptions, build, type Plugin } from "esbuild";

export const ROOT: string = join(import.meta.dirname, "../../..");
/** They load files of their own, or are loaded only when they are there. */
const OUTSIDE = { "better-sqlite3": "packages/store", pg: "packages/health", mysql2: "packages/health" };

const outside: Plugin = {
  name: "outside",
  setup(builder) {
    for (const [name, folder] of Object.entries(OUTSIDE)) {
      const path = createRequire(join(ROOT, folder, "package.json")).resolve(name);
      builder.onResolve({ filter: new RegExp(`^${name}$`) }, () => ({ path, external: true }));
    }
    // It finds the page relative to its own source.
    builder.onLoad({ filter: /apps[\\/]console[\\/]src[\\/]index\.ts$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replace("import.meta.url", JSON.stringify(pathToFileURL(path))),
      loader: "ts",
    }));
  },
};

/** Bundles `dister` into `dist/bundled.js` of its package. */
export function bundleCli(): Promise<void> {
  return bundle("apps/cli/src/main.ts", "apps/cli/dist/bundled.js");
}

/**
 * Bundles `disterd` into a folder beside its `package.json`, and returns the path of its script.
 * @param options - for other sources than the present ones.
 */
export async function bundleDaemon(
  folder = join(ROOT, "apps/daemon/dist"),
  options: BuildOptions = {},
): Promise<string> {
  const script = join(folder, "bundled.js");
  await Promise.all([
    bundle("apps/daemon/src/main.ts", script, options),
    // `disterd` looks for the code of its worker thread beside itself.
    bundle("packages/store/src/sqlite/persist-worker.ts", join(folder, "persist-worker.js"), options),
  ]);
  return script;
}

async function bundle(from: string, to: string, { plugins = [], ...options }: BuildOptions = {}): Promise<void> {
  const { outputFiles } = await build({
    absWorkingDir: ROOT,
    entryPoints: [from],
    outfile: to,
    ...{ bundle: true, platform: "node", format: "esm", target: "node22" },
    ...{ conditions: ["@dister/source"], mainFields: ["module", "main"] },
    plugins: [outside, ...plugins],
    // Packages in the older format ask for built-in modules with `require`.
    banner: {
      js: 'import { createRequire as requireFrom } from "node:module"; const require = requireFrom(import.meta.url);',
    },
    logLevel: "warning",
    ...options,
    write: false,
  });
  // Each file is replaced in one step, because other tests may be starting the program at this moment.
  for (const { path, contents } of outputFiles) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(`${path}.${process.pid}`, contents);
    renameSync(`${path}.${process.pid}`, path);
  }
}

if (process.argv[1] === import.meta.filename) await Promise.all([bundleDaemon(), bundleCli()]);
