// What `dister run` and `dister leave` read about the other processes of a Linux machine.

import { readdirSync, readFileSync, realpathSync } from "node:fs";
import { writtenAddress } from "@dister/types/internal/addresses";
import { exists } from "../files/files.ts";
import type { Io } from "../terminal/io.ts";
import { listenFailure } from "./listen-failure.ts";
import { setupError } from "./setup-error.ts";
import type { System } from "./system.ts";

/** True if the process is running, and belongs to the systemd unit with this name. */
export function isInUnit(pid: number | undefined, unit: string): boolean {
  return procFile(pid, "cgroup").split(/[/\n]/).includes(`${unit}.service`);
}

/**
 * Returns the ids of the processes that run a program with exactly these arguments. The list is empty on systems without `/proc`.
 */
export function processesWith(args: readonly string[]): number[] {
  const pids = exists("/proc") ? readdirSync("/proc").map(Number).filter(Number.isInteger) : [];
  return pids.filter((pid) => {
    // Skip processes in containers. The host sees them too, but the same path refers to a different file there.
    const isHere = () => procFile(pid, "mountinfo") === procFile(process.pid, "mountinfo");
    const words = procFile(pid, "cmdline").split("\0").slice(1, -1);
    // Before the arguments, there can be flags of Node.js and a script. A link to the executable has neither.
    const isWhole = words
      .slice(0, -args.length)
      .slice(0, -1)
      .every((word) => word.startsWith("-"));
    return words.slice(-args.length).join("\0") === args.join("\0") && isWhole && isHere();
  });
}

/** Returns a variable of the environment with which a process was started. */
function variableOf(pid: number, name: string): string | undefined {
  const entries = procFile(pid, "environ").split("\0");
  return entries.find((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1);
}

/**
 * Checks that a systemd unit will be able to listen on an address.
 * @throws DisterError `DISTER_ERR_CONFIG` unless the address is free, or is already used by that unit.
 */
export async function assertUsable(system: System, { host, port }: { host: string; port: number }, unit: string) {
  const code = await listenFailure(host, port);
  if (code === undefined) return;
  const address = writtenAddress(host, port);
  if (code !== "EADDRINUSE") throw setupError(`cannot listen on ${address} (${code}); nothing was changed`);

  const sockets = await system.run("ss", ["--no-header", "-ltnp", `sport = :${port}`]).catch(() => "");
  const pids = [...sockets.matchAll(/\bpid=(\d+)/g)].map(([, pid]) => Number(pid));
  // Without the program `ss`, it is unknown which process uses the port. If the unit is running, assume that the unit does.
  const candidates = pids.length > 0 ? pids : [Number(await system.unitProperty(unit, "MainPID"))];
  if (candidates.some((pid) => isInUnit(pid, unit))) return;
  if (!pids.some(isUnderPm2)) {
    const holder = pids[0] === undefined ? "another program" : `${procFile(pids[0], "comm").trim()} (pid ${pids[0]})`;
    throw setupError(`${holder} already listens on ${address}; nothing was changed. Stop it, or choose another port`);
  }
  const lines = [
    `a program under PM2 already listens on ${address}; nothing was changed.`,
    "To hand the port over, run this as the user of PM2, and then repeat this command:",
    "  pm2 delete NAME && pm2 save --force",
    "To avoid the gap, install on another port, point your web server to that port, and delete the program in PM2 last.",
  ];
  throw setupError(lines.join("\n"));
}

/** True for the daemon of PM2, which holds the port in its cluster mode, and for all processes below it. */
function isUnderPm2(pid: number): boolean {
  if (/^PM2 |\bpm2-runtime\b/.test(procFile(pid, "cmdline"))) return true;
  const parent = Number(/^PPid:\s*(\d+)/m.exec(procFile(pid, "status"))?.[1]);
  return parent > 0 && isUnderPm2(parent);
}

/** Reads a file of a process under `/proc`. Returns an empty string if the process has ended. */
function procFile(pid: number | undefined, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch {
    return "";
  }
}

/** Returns the current directory as the shell shows it, with a link such as `current` unresolved. */
export function currentDirectory({ env }: Io): string {
  // sudo does not pass `PWD` on, so also look for it in the environment of the parent process, which may be sudo.
  const candidates = [env["PWD"], variableOf(process.ppid, "PWD")];
  return candidates.find((path) => path && exists(path) && realpathSync(path) === process.cwd()) ?? process.cwd();
}
