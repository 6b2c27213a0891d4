import { globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { defineConfig, type TestProjectInlineConfiguration as Project } from "vitest/config";
import { parseCLI } from "vitest/node";

/**
 * The three tiers of tests, which `--mode` selects; CONTRIBUTING.md says what belongs in each. A time limit only ends a test that
 * hangs. It is the only limit that a test has, and many times what a test needs, so that a slow machine fails no test.
 */
const TIERS = {
  test: { include: "*.test.ts", exclude: ["**/*.{e2e,deep}.test.ts"], limitMs: 300_000, maxWorkers: 6 },
  e2e: { include: "*.e2e.test.ts", exclude: [], limitMs: 600_000, maxWorkers: 4 },
  deep: { include: "*.deep.test.ts", exclude: [], limitMs: 1_800_000, maxWorkers: 3 },
};

/** The folders that contain the packages. */
const PARENTS = "{packages,apps,tools}";

/** Packages whose quick tests only compute. Those run first, with fewer workers than tests that wait for sockets and timers. */
const COMPUTING = [
  ...["types", "model", "testing", "wire", "raft", "log", "store", "balance", "client", "consul", "dns"],
  ...["linearizability", "simulator"],
];
const isComputing = (folder: string): boolean => COMPUTING.includes(basename(folder));

/** Packages whose tests start `disterd` or `dister`. Only their tests depend on the sources of those programs. */
const STARTING_PROGRAMS = ["daemon", "cli", "chaos", "bench", "release", "e2e"];

/** The deep tests that attack a node or a proxy. */
const ATTACKS = "test/**/{hostile-*,attacks}.deep.test.ts";

/** A project with the tests of the packages in `folders`, which must need the same number of workers and the same isolation. */
function project(name: string, folders: readonly string[], mode: keyof typeof TIERS): Project {
  const { include, exclude, maxWorkers } = TIERS[mode];
  const isQuick = mode === "test";
  const startsPrograms = folders.some((folder) => STARTING_PROGRAMS.includes(basename(folder)));
  const globalSetup = startsPrograms ? [join(import.meta.dirname, "tools/ci/src/before-tests.ts")] : [];
  if (name === "release" && !isQuick) globalSetup.push("test/before-tests.ts");
  const isAlone = folders.length === 1;
  const files = `{src,test}/**/${include}`;
  return {
    extends: true,
    root: isAlone ? folders[0]! : ".",
    test: {
      name,
      include: isAlone ? [files] : folders.map((folder) => `${PARENTS}/${basename(folder)}/${files}`),
      exclude,
      globalSetup,
      // Quick tests share the modules that they load. The modules of the console read the browser when they load, so they cannot.
      isolate: !isQuick || name === "console",
      ...(isQuick && folders.every(isComputing) ? { maxWorkers: 3 } : { maxWorkers, sequence: { groupOrder: 1 } }),
      // Node.js runs the sources itself. Vite would turn each use of an import into the call of a getter.
      experimental: { viteModuleRunner: false, nodeLoader: false },
    },
  };
}

/**
 * Returns two projects for the deep tests of a package. Its attacks run first, one file at a time. The test of an attack
 * asserts that ordinary callers are still served in time, which no program can do if other tests take the processors.
 */
function deepProjects(folder: string): Project[] {
  const name = basename(folder);
  const all = project(name, [folder], "deep");
  const { test = {} } = all;
  const alone = { name: `${name}-attacks`, include: [ATTACKS], maxWorkers: 1 };
  return [
    { ...all, test: { ...test, ...alone } },
    { ...all, test: { ...test, exclude: [ATTACKS], sequence: { groupOrder: 2 } } },
  ];
}

/**
 * Every package is a project with the name of its folder, except in a run of the whole quick tier. Vitest starts new workers for
 * each project, and every worker loads and optimizes the same modules again, so that run has as few projects as possible.
 */
function projects(mode: keyof typeof TIERS): Project[] {
  const folders = globSync(`${PARENTS}/*/package.json`, { cwd: import.meta.dirname }).map(dirname);
  const { filter, options } = parseCLI(["vitest", ...process.argv.slice(2)], { allowUnknownOptions: true });
  const isWholeQuickTier = mode === "test" && filter.length === 0 && options.project === undefined;
  if (mode === "deep" && options.project === undefined) return folders.flatMap(deepProjects);
  if (!isWholeQuickTier) return folders.map((folder) => project(basename(folder), [folder], mode));
  const waiting = folders.filter((folder) => !isComputing(folder) && basename(folder) !== "console");
  return [
    project("computing", folders.filter(isComputing), mode),
    project("console", ["apps/console"], mode),
    project("waiting", waiting, mode),
  ];
}

export default defineConfig(({ mode }) => {
  if (mode !== "test" && mode !== "e2e" && mode !== "deep") throw new Error(`Unknown mode ${mode}. Use e2e or deep.`);
  const { limitMs } = TIERS[mode];
  return {
    ssr: { resolve: { conditions: ["@dister/source"] } },
    test: {
      projects: projects(mode),
      // Not threads: a process that one thread starts holds the sockets and file locks of all others until it runs its program.
      pool: "forks",
      execArgv: ["--conditions=@dister/source", "--disable-warning=ExperimentalWarning"],
      // Every thread and process of a test, such as the thread of each store, finds its sources compiled already.
      env: { NODE_COMPILE_CACHE: join(import.meta.dirname, "node_modules/.cache/compiled") },
      // Modules in the older format are imported as Node.js does.
      deps: { interopDefault: false },
      testTimeout: limitMs,
      hookTimeout: limitMs,
      // A little shorter, so that a failing poll reports the value that it has found.
      expect: { poll: { timeout: 0.8 * limitMs } },
      reporters: ["minimal", "./tools/ci/src/progress.ts", "./tools/ci/src/closing-line.ts"],
      passWithNoTests: false,
    },
  };
});
