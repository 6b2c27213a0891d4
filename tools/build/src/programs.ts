// How tsup bundles the programs `dister` and `disterd`. These bundles are what the packages publish, and what tests start.
//
// A program reads or opens all its files when it starts, so it keeps working while npm replaces or removes the package. A dynamic
// `import` still saves time and memory, because a bundle runs a module only when that module is first imported.
// The format is CommonJS, because an ES module that imports `node:http` also makes Node.js load its `fetch`.

import { cpSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative, resolve } from "node:path";
import type { Plugin } from "esbuild";
import type { Options } from "tsup";
import { SBOM_FILE, writeLicenses } from "./licenses.ts";
import { inlinedScripts } from "./scripts.ts";

/** The root of this repository. */
export const ROOT: string = join(import.meta.dirname, "../../..");
const IN_BUNDLES = join(import.meta.dirname, "in-bundles");

/** Large libraries that few processes ever use. Each becomes a part: see `in-bundles/parts.ts`. */
const RARELY_USED = [
  { part: "part-age-encryption", library: "age-encryption", declaredBy: "packages/secrets" },
  { part: "part-mysql2", library: "mysql2", declaredBy: "apps/daemon" },
  { part: "part-pg", library: "pg", declaredBy: "apps/daemon" },
  { part: "part-signing", library: "@dister/certificates/signing", declaredBy: "apps/daemon" },
];

/** The only other part: the code of the thread that writes the database. */
const STORE_WORKER = "packages/store/src/sqlite/persist-worker.ts";

/** The main module of each program, and the parts that it may load. */
const PROGRAMS = {
  dister: { main: "apps/cli/src/main.ts", parts: ["part-age-encryption", "part-signing"] },
  disterd: { main: "apps/daemon/src/main.ts", parts: ["part-mysql2", "part-pg", "part-signing", "part-store-worker"] },
};
export type Program = keyof typeof PROGRAMS;

/** Other sources than the present ones, such as those of the baseline of a benchmark. */
export interface Sources {
  /** The root of a checkout. Default: this repository. */
  readonly root?: string;
  /** Plugins that change source files. */
  readonly plugins?: Plugin[];
}

/**
 * Returns the options with which tsup writes `NAME.cjs` for each program, together with its parts, the files that it reads, and
 * its licenses. The output directory must lie beside a `package.json`, from which a program takes its version.
 */
export function programs(names: readonly Program[], sources: Sources = {}): Options {
  const { root = ROOT, plugins = [] } = sources;
  const mains = Object.fromEntries(names.map((name) => [name, join(root, PROGRAMS[name].main)]));
  const parts = [...new Set(names.flatMap((name) => PROGRAMS[name].parts))];
  const entryOf = (part: string): string =>
    RARELY_USED.find((rare) => rare.part === part)?.library ?? join(root, STORE_WORKER);
  return {
    entry: mains,
    format: "cjs",
    outExtension: () => ({ js: ".cjs" }),
    target: "node26",
    noExternal: [/./],
    removeNodeProtocol: false,
    // V8 keeps the text of a script in memory. Names remain for stack traces.
    minifyWhitespace: true,
    minifySyntax: true,
    banner: { js: '"use strict";const bundleUrl=require("node:url").pathToFileURL(__filename).href;' },
    define: { "import.meta.url": "bundleUrl", PARTS: JSON.stringify(parts.join(" ")) },
    // `ws` would otherwise search the machine for its optional native modules.
    env: { WS_NO_BUFFER_UTIL: "1", WS_NO_UTF_8_VALIDATE: "1" },
    esbuildOptions(options) {
      // `entry` accepts only files, and most parts are libraries.
      options.entryPoints = { ...mains, ...Object.fromEntries(parts.map((part) => [part, entryOf(part)])) };
      options.absWorkingDir = root;
      options.outdir = resolve(options.outdir!);
      options.conditions = ["@dister/source"];
      // `pg` loads this module only on request.
      options.external = ["pg-native"];
      // V8 needs only one byte for each character of a script if all are ASCII.
      options.charset = "ascii";
      options.legalComments = "none";
      options.lineLimit = 200;
    },
    esbuildPlugins: [
      openingParts(Object.values(mains)),
      librariesInParts(root),
      onlyImportedNames,
      withoutFileSearch,
      inlinedScripts,
      accompanyingFiles(names),
      ...plugins,
    ],
  };
}

/** Lets each main module open the parts before anything else runs. */
function openingParts(mains: readonly string[]): Plugin {
  const firstLine = `import ${JSON.stringify(join(IN_BUNDLES, "parts.ts"))};`;
  return {
    name: "opening-parts",
    setup(builder) {
      builder.onLoad({ filter: /main\.ts$/ }, ({ path }) =>
        mains.includes(path) ? { contents: firstLine + readFileSync(path, "utf8"), loader: "ts" } : null,
      );
    },
  };
}

/** Generates the entry of the part of each rarely used library, and lets the programs load the library from that part. */
function librariesInParts(root: string): Plugin {
  return {
    name: "libraries-in-parts",
    setup(builder) {
      for (const { part, library, declaredBy } of RARELY_USED) {
        const filter = new RegExp(`^${library}$`);
        builder.onResolve({ filter }, ({ kind, namespace }) => {
          if (namespace === "part") return null;
          return { path: library, namespace: kind === "entry-point" ? "part" : "from-part" };
        });
        builder.onLoad({ filter, namespace: "part" }, () => ({
          contents: `module.exports = require("${library}");`,
          resolveDir: join(root, declaredBy),
        }));
        builder.onLoad({ filter, namespace: "from-part" }, () => ({
          contents: `module.exports = require("./parts.ts").loadPart("${part}");`,
          resolveDir: IN_BUNDLES,
        }));
      }
    },
  };
}

/**
 * Gives each importer its own copy of an entry of `log`, `store`, and `server`. An entry only lists exports, and its copy keeps those
 * that the importer names. A shared entry would run all that any importer names, so a client node would load the code of a member.
 */
const onlyImportedNames: Plugin = {
  name: "only-imported-names",
  setup(builder) {
    builder.onResolve({ filter: /^@dister\/(log|store|server)\b/ }, async ({ path, kind, importer, resolveDir }) => {
      // The call below gets here too, without an importer.
      if (importer === "") return null;
      const entry = await builder.resolve(path, { kind, resolveDir });
      return { ...entry, suffix: `?${relative(builder.initialOptions.absWorkingDir!, importer)}` };
    });
  },
};

/** Replaces the four modules with which `disterd` would look for files beside their own source. */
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
    builder.onLoad({ filter: /store.src.sqlite.driver\.ts$/ }, () => ({
      contents: `import Driver from "better-sqlite3";
        export const loadDriver = () => Driver;
        export const workerFile = () => "part-store-worker";`,
    }));
  },
};

/** Writes the licenses, and for `disterd` copies the addons of SQLite and the console. Tests also run without a built console. */
function accompanyingFiles(names: readonly Program[]): Plugin {
  const page = join(ROOT, "apps/console/dist/page");
  const sqlite = createRequire(join(ROOT, "packages/store/package.json")).resolve("better-sqlite3/package.json");
  return {
    name: "accompanying-files",
    setup(builder) {
      builder.onEnd(({ metafile }) => {
        if (metafile === undefined) return;
        const { outdir, absWorkingDir } = builder.initialOptions;
        mkdirSync(outdir!, { recursive: true });
        const inputs = Object.keys(metafile.inputs).map((input) => resolve(absWorkingDir!, input));
        const hasPage = names.includes("disterd") && existsSync(join(page, SBOM_FILE));
        writeLicenses(outdir!, inputs, hasPage ? join(page, SBOM_FILE) : undefined);
        if (!names.includes("disterd")) return;
        cpSync(join(dirname(sqlite), "prebuilds"), join(outdir!, "sqlite"), { recursive: true });
        if (hasPage) cpSync(page, join(outdir!, "page"), { recursive: true });
      });
    },
  };
}
