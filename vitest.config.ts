import { globSync } from "node:fs";
import { basename, join } from "node:path";
import { defineConfig, type TestProjectConfiguration } from "vitest/config";

/**
 * The three tiers of tests, which `--mode` selects; CONTRIBUTING.md says what belongs in each. A time limit only ends a test that
 * hangs. It is the only limit that a test has, and many times what a test needs, so that a slow machine fails no test.
 */
const TIERS = {
  test: { include: "*.test.ts", exclude: ["**/*.{e2e,deep}.test.ts"], limitMs: 300_000, maxWorkers: 6 },
  e2e: { include: "*.e2e.test.ts", exclude: [], limitMs: 600_000, maxWorkers: 4 },
  deep: { include: "*.deep.test.ts", exclude: [], limitMs: 1_800_000, maxWorkers: 3 },
};

/** Packages whose quick tests only compute. Those run first, with fewer workers than tests that wait for sockets and timers. */
const COMPUTING = [
  ...["types", "model", "testing", "wire", "raft", "log", "store", "balance", "client", "consul", "dns"],
  ...["linearizability", "simulator"],
];

/** Packages whose tests start `disterd` or `dister`. Only their tests depend on the sources of those programs. */
const STARTING_PROGRAMS = ["daemon", "cli", "chaos", "bench", "release", "e2e"];

/** Every package is a project with the name of its folder. */
function project(folder: string, mode: keyof typeof TIERS): TestProjectConfiguration {
  const name = basename(folder);
  const { include, exclude, maxWorkers } = TIERS[mode];
  const isQuick = mode === "test";
  const globalSetup = [];
  if (STARTING_PROGRAMS.includes(name)) globalSetup.push(join(import.meta.dirname, "tools/ci/src/before-tests.ts"));
  if (name === "release" && !isQuick) globalSetup.push("test/before-tests.ts");
  return {
    extends: true,
    root: folder,
    test: {
      name,
      include: [`{src,test}/**/${include}`],
      exclude,
      globalSetup,
      // Quick tests share the modules that they load. The modules of the console read the browser when they load, so they cannot.
      isolate: !isQuick || name === "console",
      ...(isQuick && COMPUTING.includes(name) ? { maxWorkers: 3 } : { maxWorkers, sequence: { groupOrder: 1 } }),
      // Node.js runs the sources itself. Vite would turn each use of an import into the call of a getter.
      experimental: { viteModuleRunner: false, nodeLoader: false },
    },
  };
}

export default defineConfig(({ mode }) => {
  if (mode !== "test" && mode !== "e2e" && mode !== "deep") throw new Error(`Unknown mode ${mode}. Use e2e or deep.`);
  const { limitMs } = TIERS[mode];
  return {
    ssr: { resolve: { conditions: ["@dister/source"] } },
    test: {
      projects: globSync("{packages,apps,tools}/*/package.json", { cwd: import.meta.dirname }).map((manifest) =>
        project(join(manifest, ".."), mode),
      ),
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
