import { join } from "node:path";
import { defaultExclude, defineConfig } from "vitest/config";
import { CONSOLE, DEEP, deepParts, E2E } from "./tools/ci/src/deep-parts.ts";

/** These packages only compute. They get fewer workers than tests that wait, because each worker loads all code again. */
const COMPUTING =
  "*/{types,model,testing,raft,log,store,balance,consul,dns,deploy,linearizability,simulator}/**/*.test.ts";

const inRoot = (path: string) => join(import.meta.dirname, path);
/** A time limit only ends a test that hangs. That of a poll is shorter, so that it reports the value that it has found. */
const limit = (ms: number) => ({ testTimeout: ms, hookTimeout: ms, expect: { poll: { timeout: 0.8 * ms } } });
const group = (groupOrder: number, maxWorkers: number) => ({ sequence: { groupOrder }, maxWorkers });
const unit = {
  ...limit(300_000),
  isolate: false,
  exclude: [E2E, DEEP],
  setupFiles: "tools/ci/src/before-unit-file.ts",
};
const deep = { ...limit(1_800_000), env: { TEST_EXHAUSTIVE: "1" } };

export default defineConfig({
  ssr: { resolve: { conditions: ["@dister/source"] } },
  test: {
    // CONTRIBUTING.md says what belongs in each tier.
    projects: [
      { test: { name: "unit:computing", ...unit, ...group(1, 2), include: [COMPUTING] } },
      { test: { name: "unit", ...unit, ...group(2, 5), exclude: [E2E, DEEP, COMPUTING, CONSOLE] } },
      { test: { name: "unit:console", ...unit, ...group(2, 5), isolate: true, dir: inRoot("apps/console") } },
      // Each test runs several processes. With more tests at once, those on two slow cores miss the product's own time limits.
      { test: { name: "e2e", ...limit(600_000), ...group(3, 4), maxConcurrency: 3, include: [E2E] } },
      // biome-ignore lint/suspicious/noUndeclaredEnvVars: turbo does not run the deep tests.
      ...deepParts(process.env["DEEP_PART"]).map(({ name, workers, ...files }, at) => ({
        test: { name: `deep:${name}`, ...deep, ...group(4 + at, workers), ...files },
      })),
    ],
    tags: [{ name: "slow", description: "A unit test that takes seconds, such as one that fills a limit." }],
    // In the directory of a package, only the tests of that package are found.
    dir: process.cwd(),
    exclude: defaultExclude,
    globalSetup: "tools/release/test/before-tests.ts",
    // Not threads: a process that one thread starts holds the sockets and file locks of all others until it runs its program.
    pool: "forks",
    // Node.js runs the sources itself. Vite would turn each use of an import into the call of a getter.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    execArgv: ["--conditions=@dister/source", "--disable-warning=ExperimentalWarning"],
    // Every thread and process of a test, such as the thread of each store, finds its sources compiled already.
    env: { NODE_COMPILE_CACHE: inRoot("node_modules/.cache/compiled") },
    // Modules in the older format are imported as Node.js does.
    deps: { interopDefault: false },
    reporters: ["./tools/ci/src/progress.ts", "./tools/ci/src/closing-line.ts"],
    coverage: { include: ["{packages,apps}/*/src/**/*.ts"], reporter: ["text-summary", "html"] },
  },
});
