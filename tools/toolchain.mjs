// Finds pnpm for this repository, or brings it through npx, so that a machine needs only git, Node.js, and npm.
import { spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";

const { devEngines } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
const PNPM_VERSION = devEngines.packageManager.version;
/** The version is exact, so the registry is asked nothing else. */
const NPX_FLAGS = ["--yes", "--prefer-offline", "--no-audit", "--no-update-notifier"];

const majorOf = (version) => Number.parseInt(version, 10);

/** Returns the environment in which `pnpm` is the right one. Ends the process if Node.js is too old for this repository. */
export function toolEnvironment() {
  if (majorOf(process.versions.node) < 26) {
    console.error(`dister needs Node.js 26 or newer; this is ${process.version}.`);
    process.exit(1);
  }
  const env = { ...process.env, TURBO_TELEMETRY_DISABLED: "1" };
  // On Windows, `env` may also have `Path`. Node.js passes on the spelling that sorts first, which is `PATH`.
  return hasPnpm() ? env : { ...env, PATH: pathWithPnpm() };
}

function hasPnpm() {
  const probe = spawnSync(...spawnArguments("pnpm", ["--version"], { encoding: "utf8" }));
  return probe.status === 0 && majorOf(probe.stdout) >= majorOf(PNPM_VERSION);
}

/** npx puts what it brings in front of the path: asked for that once, it need not stand between us and what runs. */
function pathWithPnpm() {
  const args = [...NPX_FLAGS, `--package=pnpm@${PNPM_VERSION}`, "--", "node", "-p", "process.env.PATH"];
  const asked = spawnSync(...spawnArguments("npx", args, { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] }));
  if (asked.status !== 0) {
    console.error(`npx could not bring pnpm ${PNPM_VERSION}.`);
    process.exit(asked.status || 1);
  }
  return asked.stdout.trim().split("\n").at(-1);
}

/** Runs a command to its end and resolves with its exit code. Ctrl-C reaches it by itself; this process outlives it. */
export function run(command, args, env, { isQuiet = false } = {}) {
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => {});
  return new Promise((resolve) => {
    const child = spawn(...spawnArguments(command, args, { stdio: isQuiet ? "pipe" : "inherit", env }));
    // The output of a quiet command is shown only if the command fails.
    const output = [];
    for (const stream of [child.stdout, child.stderr]) stream?.on("data", (chunk) => output.push(chunk));
    child.on("close", (code) => {
      if (isQuiet && code !== 0) process.stderr.write(Buffer.concat(output));
    });
    // A terminal signals the whole group; a supervisor only this process, so that one has to be passed on.
    process.on("SIGTERM", () => child.kill("SIGTERM"));
    child.on("error", (error) => {
      console.error(error.message);
      resolve(1);
    });
    child.on("exit", (code, signal) => resolve(code ?? (signal === "SIGINT" ? 130 : 1)));
  });
}

/**
 * Returns the arguments for `spawn`. On Windows, the programs of npm packages are `.cmd` files, which only a shell can run, and
 * Node.js quotes nothing for a shell. Backslashes are doubled before a quote, because they would otherwise escape it.
 */
export function spawnArguments(command, args, options) {
  if (process.platform !== "win32" || command === "node") return [command, args, options];
  const quoted = args.map((arg) => `"${arg.replace(/(?<!\\)\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`);
  return [[command, ...quoted].join(" "), [], { ...options, shell: true }];
}
