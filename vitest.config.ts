import { join } from "node:path";
import { defineConfig, type TestProjectConfiguration } from "vitest/config";

/** Tests that share the modules they load, and with them everything that a module keeps. */
const shared = {
  // Not threads: a process that one of them starts holds the sockets and file locks of all others until it runs its program.
  ...{ isolate: false, pool: "forks", maxWorkers: 3 },
  // Node.js runs the sources itself. Vite would turn each use of an import into the call of a getter.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ["--conditions=@dister/source", "--disable-warning=ExperimentalWarning"],
  // Every thread and process of a test, such as the one of each store, finds its sources compiled already.
  env: { NODE_COMPILE_CACHE: join(import.meta.dirname, "node_modules/.cache/compiled") },
};
/** Tests of real processes, sockets and timers wait more than they compute: more of them run at once. */
const waiting = { ...shared, maxWorkers: 6, sequence: { groupOrder: 1 } } as const;

function project(folder: string, options: object = {}): TestProjectConfiguration {
  return {
    extends: true,
    root: folder,
    test: {
      name: folder.replace(/^\w+\//, ""),
      include: ["src/**/*.test.ts", "test/**/*.test.ts"],
      exclude: ["**/*.full.test.ts"],
      ...options,
    },
  };
}

export default defineConfig({
  ssr: { resolve: { conditions: ["@dister/source"] } },
  test: {
    projects: [
      ...["types", "model", "testing", "wire", "raft", "log", "balance", "client", "consul", "dns"].map((name) =>
        project(`packages/${name}`, shared),
      ),
      project("tools/linearizability", shared),
      project("tools/simulator", shared),
      project("tools/release", shared),
      project("packages/store", shared),
      project("packages/certificates", waiting),
      project("packages/health", waiting),
      project("packages/server", waiting),
      project("apps/cli", waiting),
      // The modules of the page read the browser when they load, and each test gives them another one.
      project("apps/console", { ...waiting, isolate: true }),
      project("apps/daemon", waiting),
      project("tools/chaos", waiting),
      // What takes longer: `npm run test:full`.
      project(".", {
        name: "full",
        exclude: ["**/node_modules/**"],
        include: ["{apps,packages,tools}/*/test/**/*.full.test.ts", "examples/*.full.test.ts"],
        ...{ maxWorkers: 3, sequence: { groupOrder: 2 } },
        // Some compute or sync for minutes while two others compete for the machine.
        testTimeout: 400_000,
      }),
    ],
    // Modules in the older format are imported as Node.js does.
    deps: { interopDefault: false },
    globalSetup: "./tools/ci/src/bundle-programs.ts",
    // No test fails because the machine is slow.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    reporters: ["minimal", "./tools/ci/src/progress.ts", "./tools/ci/src/closing-line.ts"],
    passWithNoTests: false,
  },
});
