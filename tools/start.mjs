// Runs a cluster of three nodes on this machine: `npm start`. With `--demo`: `npm run demo`.
import { existsSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { install, nodeEnvironment, run } from "./toolchain.mjs";

/** Where pnpm records that all dependencies are installed. Without it, the next `pnpm run` installs them. */
const INSTALLED = "node_modules/.pnpm-workspace-state-v1.json";

/** The programs come after the console, because their package contains its page. */
const BUNDLERS = [
  "apps/console/src/build-page.ts",
  "tools/ci/src/bundle-programs.ts",
  "tools/ci/src/bundle-libraries.ts",
];

/** Runs one step after the other, until one fails. */
async function start() {
  console.log("installing Node.js, if necessary, and dependencies");
  const isComplete = existsSync(INSTALLED);
  const nodesOnly = isComplete ? [] : ["--prod", "--filter=dister...", "--filter=@dister/examples"];
  const installing = install(["--frozen-lockfile", "--reporter=silent", ...nodesOnly]);
  const env = {
    ...nodeEnvironment(),
    NODE_PATH: resolve("node_modules/.pnpm/node_modules"), // every package, also those that only tests depend on
  };
  const code = await installing;
  if (code !== 0) return code;
  if (!isComplete) rmSync(INSTALLED, { force: true });
  console.log("bundling the programs, the client, and the console");
  for (const script of BUNDLERS) {
    const bundled = await run("node", [script], env);
    if (bundled !== 0) return bundled;
  }
  if (process.argv[2] === "--demo") return run("node", ["examples/demo/demo.mjs"], env);
  // Nothing stands between the terminal and the cluster, so that Ctrl-C is its own to answer.
  return run("node", ["apps/cli/bin/dister.js", "up", ...process.argv.slice(2)], env);
}

// npm ends on a signal, but does not pass it on.
const parent = process.ppid;
setInterval(() => process.ppid === parent || process.kill(process.pid, "SIGTERM"), 1_000).unref();

process.exitCode = await start();
