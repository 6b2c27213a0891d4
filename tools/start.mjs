// Runs a cluster of three nodes on this machine: `npm start`. With `--demo`: `npm run demo`.
import "./end-with-parent.mjs";
import { run, toolEnvironment } from "./toolchain.mjs";

const isDemo = process.argv[2] === "--demo";
/** The example of the README imports the library, and the demo imports the daemon. */
const TASKS = ["dister#build", isDemo ? "@dister/daemon#build" : "@dister/client#bundle"];
const END_WITH_PARENT = "--import=./tools/end-with-parent.mjs";

/** Runs one step after the other, until one fails. */
async function start() {
  const env = toolEnvironment();
  console.log("installing dependencies");
  const installed = await run("pnpm", ["install", "--frozen-lockfile", "--loglevel=error"], env);
  if (installed !== 0) return installed;
  console.log("building the programs, the console, and the library");
  const args = ["--silent", "turbo", "run", ...TASKS, "--output-logs=errors-only"];
  const built = await run("pnpm", args, env, { isQuiet: true });
  if (built !== 0) return built;
  if (isDemo) return run("node", [END_WITH_PARENT, "examples/demo/demo.mjs"], env);
  // Nothing stands between the terminal and the cluster, so that Ctrl-C is its own to answer.
  return run("node", [END_WITH_PARENT, "apps/cli/bin/dister.js", "up", ...process.argv.slice(2)], env);
}

process.exitCode = await start();
