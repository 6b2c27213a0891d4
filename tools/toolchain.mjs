// Finds Node.js and pnpm for this repository, or brings what is missing through npx: a machine with only git, an older
// Node.js and npm needs nothing installed by hand, and one that has both downloads neither.
import { spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";

const NODE_VERSION = "24.21.0";
const { devEngines } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
const PNPM = `pnpm@${devEngines.packageManager.version}`;
/** The versions are exact, so the registry is asked nothing else. */
const NPX_FLAGS = ["--yes", "--prefer-offline", "--no-audit", "--no-update-notifier"];

/** True for the versions of Node.js that everything here runs on. */
export function fits(version) {
  const [major, minor] = version.split(".").map(Number);
  return (major === 22 && minor >= 19) || (major === 24 && minor >= 11) || major >= 26;
}

/** The environment in which `node` is the right one. */
export function nodeEnvironment() {
  if (fits(process.versions.node)) return process.env;
  if (process.platform !== "linux") {
    console.error(`dister needs Node.js 22.19, 24.11 or 26 and newer; this is ${process.version}.`);
    process.exit(1);
  }
  // A Node.js binary as an npm package, without an install script.
  return withPackage(`node-linux-${process.arch}@${NODE_VERSION}`, process.env);
}

/** The environment in which `node` and `pnpm` are the right ones. */
export function toolEnvironment() {
  const env = { ...nodeEnvironment(), TURBO_TELEMETRY_DISABLED: "1" };
  return hasPnpm() ? env : withPackage(PNPM, env);
}

/** Runs `pnpm install` for the right Node.js, but with the present one: it need not wait for a download. */
export function install(flags) {
  const args = ["install", ...flags, ...(fits(process.versions.node) ? [] : [`--config.node-version=${NODE_VERSION}`])];
  return hasPnpm() ? run("pnpm", args) : run("npx", [...NPX_FLAGS, `--package=${PNPM}`, "--", "pnpm", ...args]);
}

function hasPnpm() {
  const probe = spawnSync(...spawnArguments("pnpm", ["--version"], { encoding: "utf8" }));
  return probe.status === 0 && Number.parseInt(probe.stdout, 10) >= 10;
}

/** npx puts what it brings in front of the path: asked for that once, it need not stand between us and what runs. */
function withPackage(name, env) {
  const args = [...NPX_FLAGS, `--package=${name}`, "--", "node", "-p", "process.env.PATH"];
  const asked = spawnSync(
    ...spawnArguments("npx", args, { env, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] }),
  );
  if (asked.status !== 0) {
    console.error(`npx could not bring ${name}.`);
    process.exit(asked.status ?? 1);
  }
  // On Windows, `env` may also have `Path`. Node.js passes on the spelling that sorts first, which is `PATH`.
  return { ...env, PATH: asked.stdout.trim().split("\n").at(-1) };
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
