// Runs a cluster of three nodes on this machine: `npm start`. With `--demo`: `npm run demo`.
import { install, run, toolEnvironment } from "./toolchain.mjs";

/** The packages that the cluster and the demo run. They are bundled from the sources of the others. */
const BUILT = ["dister", "@dister/daemon", "@dister/client"];

/** Runs one step after the other, until one fails. */
async function start() {
  console.log("installing Node.js, if necessary, and dependencies");
  const installing = install(["--frozen-lockfile", "--loglevel=error"]);
  const env = toolEnvironment();
  const installed = await installing;
  if (installed !== 0) return installed;
  console.log("building the programs, the client, and the console");
  const built = await run("pnpm", ["--silent", "build", ...BUILT.map((name) => `--filter=${name}`)], env);
  if (built !== 0) return built;
  if (process.argv[2] === "--demo") return run("node", ["examples/demo/demo.mjs"], env);
  // Nothing stands between the terminal and the cluster, so that Ctrl-C is its own to answer.
  return run("node", ["apps/cli/bin/dister.js", "up", ...process.argv.slice(2)], env);
}

// npm ends on a signal, but does not pass it on.
const parent = process.ppid;
setInterval(() => process.ppid === parent || process.kill(process.pid, "SIGTERM"), 1_000).unref();

process.exitCode = await start();
