// Builds the package `dister` and this Node.js into one file, for machines without Node.js.

import { execFileSync } from "node:child_process";
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { transformSync } from "esbuild";
import { SEPARATOR } from "./licenses.ts";
import { ROOT } from "./programs.ts";

const PACKAGE = join(ROOT, "apps/cli");

/**
 * Writes `dister` and the link `disterd` into a directory, from the built package, and returns the path of `dister`.
 * @param dist - the directory with the bundles.
 */
export function buildExecutable(directory: string, dist: string = join(PACKAGE, "dist")): string {
  mkdirSync(directory, { recursive: true });
  using work = mkdtempDisposableSync(join(directory, ".new-"));
  const write = (name: string, text: string): string => {
    writeFileSync(join(work.path, name), text);
    return join(work.path, name);
  };
  const source = readFileSync(join(import.meta.dirname, "in-bundles/executable-main.ts"));
  const config = {
    main: write("main.cjs", transformSync(source, { loader: "ts", format: "cjs" }).code),
    output: join(work.path, "dister"),
    // The programs read the assets as files, just as they read those of the package.
    useVfs: true,
    assets: { ...packageFiles(dist), "LICENSES.txt": write("LICENSES.txt", licenses(dist)) },
    disableExperimentalSEAWarning: true,
  };
  execFileSync(process.execPath, ["--build-sea", write("config.json", JSON.stringify(config))]);
  // This fails unless the file finds its assets, and can load SQLite as its threads will.
  execFileSync(config.output, ["disterd", "--version"]);

  const path = join(directory, "dister");
  renameSync(config.output, path);
  rmSync(join(directory, "disterd"), { force: true });
  symlinkSync("dister", join(directory, "disterd"));
  return path;
}

/** Returns the files that the programs read, by their path in the package. Of the addons, that is only the one for this platform. */
function packageFiles(dist: string): Record<string, string> {
  const find = (patterns: string[], cwd: string, prefix: string) =>
    globSync(patterns, { cwd }).map((file) => [prefix + file, join(cwd, file)]);
  const sqlite = createRequire(join(ROOT, "packages/store/package.json")).resolve("better-sqlite3");
  const { getPrebuildPath } = createRequire(sqlite)("./binding.js");
  return Object.fromEntries([
    ...find(["package.json", "bin/*"], PACKAGE, ""),
    ...find(["*.cjs", "page/*"], dist, "dist/"),
    ["dist/sqlite.node", getPrebuildPath()],
  ]);
}

/** Returns the licenses of dister, of the libraries in the programs and the console, and of Node.js. */
function licenses(dist: string): string {
  const files = [join(ROOT, "LICENSE"), join(dist, "LICENSES.txt"), join(dist, "page/LICENSES.txt")];
  return [...files.map((file) => readFileSync(file, "utf8")), nodeLicense()].join(SEPARATOR);
}

/** The archives of nodejs.org have the license above the directory `bin`. Some other installations leave it out. */
function nodeLicense(): string {
  const file = join(dirname(process.execPath), "../LICENSE");
  const title = `Node.js ${process.version} (MIT): https://github.com/nodejs/node/blob/${process.version}/LICENSE\n`;
  if (existsSync(file)) return `${title}\n${readFileSync(file, "utf8")}`;
  console.warn(`warning: ${file} does not exist, so the executable has only a link to the license of Node.js`);
  return title;
}

if (import.meta.main) {
  const [major, minor] = process.versions.node.split(".").map(Number);
  if (major === 26 && minor! < 10) {
    console.error(`building the executable needs Node.js 26.10 or newer; this is ${process.version}`);
    process.exit(1);
  }
  console.log(`built ${buildExecutable(join(ROOT, "executable"))}`);
}
