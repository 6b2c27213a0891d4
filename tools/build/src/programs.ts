// Bundles `dister` and `disterd`. These bundles are what the package `dister` publishes, and what tests start.
//
// A program reads or opens all its files when it starts, so it keeps working while npm replaces or removes the package. A dynamic
// `import` still saves time and memory, because a bundle runs a module only when that module is first imported.
// The format is CommonJS, because an ES module that imports `node:http` also makes Node.js load its `fetch`.

import { randomUUID } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type BuildOptions, build, type Plugin } from "esbuild";

export const ROOT: string = join(import.meta.dirname, "../../..");
const DIST = join(ROOT, "apps/cli/dist");
const CONSOLE_PAGE = join(ROOT, "apps/console/dist/page");
const SQLITE_MANIFEST = createRequire(join(ROOT, "packages/store/package.json")).resolve("better-sqlite3/package.json");
const SQLITE_ADDONS = join(dirname(SQLITE_MANIFEST), "prebuilds");
const IN_BUNDLES = join(import.meta.dirname, "in-bundles");

/** Large libraries that few processes ever use, each with a package that depends on it. They become parts: see `in-bundles/parts.ts`. */
const RARELY_USED = {
  "@dister/certificates/signing": "apps/daemon",
  "age-encryption": "packages/secrets",
  mysql2: "apps/daemon",
  pg: "apps/daemon",
};

/** The two folders that `disterd` reads when it starts, as URLs that may be relative to its bundle. */
interface Assets {
  readonly page: string;
  readonly sqlite: string;
}

/** Bundles `dister` into the `dist` folder of its package. Returns the paths of the source files that it contains. */
export function bundleCli(): Promise<string[]> {
  // The command line never checks a database, and `npm start` does not install these drivers for `@dister/health`.
  const options = { entryPoints: ["apps/cli/src/main.ts"], external: ["mysql2", "pg"] };
  return writeProgram(join(DIST, "dister.cjs"), ["@dister/certificates/signing", "age-encryption"], options);
}

/**
 * Bundles `disterd` for tests, and returns the path of its script. The script uses the console and SQLite of this checkout.
 * @param folder - must lie beside a `package.json`, from which `disterd` takes its version.
 * @param options - for other sources than the present ones.
 */
export async function bundleDaemon(
  folder = join(ROOT, "apps/daemon/dist"),
  options: BuildOptions = {},
): Promise<string> {
  const assets = { page: pathToFileURL(CONSOLE_PAGE).href, sqlite: pathToFileURL(SQLITE_ADDONS).href };
  await writeDaemon(folder, assets, options);
  return join(folder, "disterd.cjs");
}

/** Builds the package `dister`: both programs, the files that `disterd` needs, and the licenses. The console must be built first. */
async function buildPackage(): Promise<void> {
  rmSync(DIST, { recursive: true, force: true });
  const sources = [...(await bundleCli()), ...(await writeDaemon(DIST, { page: "page", sqlite: "sqlite" }))];
  cpSync(CONSOLE_PAGE, join(DIST, "page"), { recursive: true });
  cpSync(SQLITE_ADDONS, join(DIST, "sqlite"), { recursive: true });
  writeFileSync(join(DIST, "LICENSES.txt"), licensesOf(sources));
}

async function writeDaemon(folder: string, assets: Assets, options: BuildOptions = {}): Promise<string[]> {
  const define = { SQLITE_FOLDER: JSON.stringify(assets.sqlite), PAGE_FOLDER: JSON.stringify(assets.page) };
  const from = (entry: string): BuildOptions => ({
    ...options,
    define,
    entryPoints: [entry],
    plugins: [withoutFileSearch, ...(options.plugins ?? [])],
  });
  const worker = partFile("store-worker");
  const libraries = ["@dister/certificates/signing", "mysql2", "pg"] as const;
  return [
    ...(await write(join(folder, worker), from("packages/store/src/sqlite/persist-worker.ts"))),
    ...(await writeProgram(join(folder, "disterd.cjs"), libraries, from("apps/daemon/src/main.ts"), [worker])),
  ];
}

/** Replaces the three modules with which `disterd` would look for files beside their own source. */
const withoutFileSearch: Plugin = {
  name: "without-file-search",
  setup(builder) {
    const replace = (filter: RegExp, importer: RegExp, file: string): void =>
      builder.onResolve({ filter }, (found) =>
        importer.test(found.importer) ? { path: join(IN_BUNDLES, file) } : null,
      );
    replace(/^@dister\/console$/, /./, "console.ts");
    replace(/^\.\/binding$/, /better-sqlite3/, "sqlite-addon.ts");
    replace(/^node:worker_threads$/, /sqlite.persister\.ts$/, "store-worker.ts");
  },
};

function partFile(name: string): string {
  return `part-${basename(name)}.cjs`;
}

/**
 * Writes a program, and a part for each of the given libraries. Returns the paths of the source files that they contain.
 * @param otherParts - the file names of further parts, which are written already.
 */
async function writeProgram(
  script: string,
  libraries: readonly (keyof typeof RARELY_USED)[],
  options: BuildOptions,
  otherParts: readonly string[] = [],
): Promise<string[]> {
  const parts = libraries.map((name) => {
    const resolveDir = join(options.absWorkingDir ?? ROOT, RARELY_USED[name]);
    const stdin = { contents: `module.exports = require("${name}");`, resolveDir };
    return write(join(dirname(script), partFile(name)), { ...options, entryPoints: [], stdin });
  });
  const fromParts: Plugin = {
    name: "from-parts",
    setup(builder) {
      builder.onResolve({ filter: new RegExp(`^(${libraries.join("|")})$`) }, ({ path }) => ({
        path,
        namespace: "part",
      }));
      builder.onLoad({ filter: /./, namespace: "part" }, ({ path }) => ({
        contents: `module.exports = require("./parts.ts").loadPart("${partFile(path)}");`,
        resolveDir: IN_BUNDLES,
      }));
    },
  };
  // The parts come first, because the program opens them as soon as it starts.
  const inParts = (await Promise.all(parts)).flat();
  const inProgram = await write(script, {
    ...options,
    inject: [join(IN_BUNDLES, "parts.ts")],
    define: { ...options.define, PART_FILES: JSON.stringify([...libraries.map(partFile), ...otherParts].join(" ")) },
    plugins: [fromParts, ...(options.plugins ?? [])],
  });
  return [...inParts, ...inProgram];
}

/** Writes one bundle, and returns the paths of the source files that it contains. */
async function write(path: string, { define, ...options }: BuildOptions): Promise<string[]> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: ROOT,
    bundle: true,
    platform: "node",
    format: "cjs",
    target: "node20.19",
    conditions: ["@dister/source"],
    mainFields: ["module", "main"],
    // V8 keeps the text of a script in memory, with one byte for each character if all are ASCII. Names remain for stack traces.
    minifyWhitespace: true,
    minifySyntax: true,
    charset: "ascii",
    legalComments: "none",
    lineLimit: 200,
    banner: { js: '"use strict";const bundleUrl=require("node:url").pathToFileURL(__filename).href;' },
    define: {
      "import.meta.url": "bundleUrl",
      // `ws` would otherwise search the machine for its optional native modules.
      "process.env.WS_NO_BUFFER_UTIL": "true",
      "process.env.WS_NO_UTF_8_VALIDATE": "true",
      ...define,
    },
    // `pg` loads this module only on request.
    external: ["pg-native"],
    logLevel: "warning",
    ...options,
    write: false,
    metafile: true,
  });
  // The file is replaced in one step, because other tests may be starting the program at this moment.
  const temporary = `${path}.${randomUUID()}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(temporary, outputFiles[0]!.contents);
  renameSync(temporary, path);
  return Object.keys(metafile.inputs).map((input) => resolve(options.absWorkingDir ?? ROOT, input));
}

/** Returns the name, the version, and the license text of each npm package to which one of the files belongs. */
function licensesOf(files: readonly string[]): string {
  const folders = files.flatMap((file) => /^.*node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(file)?.[0] ?? []);
  const notices = [...new Set(folders)].map((folder) => {
    const { name, version, license } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    const texts = readdirSync(folder).filter((file) => /^(licen[cs]e|notice)/i.test(file));
    return [`${name} ${version} (${license})`, ...texts.map((file) => readFileSync(join(folder, file), "utf8"))];
  });
  const sections = notices.map((parts) => parts.join("\n\n")).sort();
  return ["dister and disterd contain the following packages.", ...sections].join(`\n\n${"-".repeat(80)}\n`);
}

if (process.argv[1] === import.meta.filename) await buildPackage();
