// Reads what Linux tells about processes in `/proc`. A process that has ended or is hidden gives an empty result. A lack of
// descriptors or memory is thrown, because it must not look like the end of a process.

import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { isResourceExhaustion } from "../core/blame.ts";

/** Fields of `/proc/PID/stat`. */
export interface ProcessStat {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** In the foreground group of its terminal. */
  readonly isForeground: boolean;
  readonly isZombie: boolean;
  /** When the process started, in clock ticks. It distinguishes processes that had the same pid. */
  readonly startTicks: number;
}

/** For how many milliseconds {@link mapInTurns} works at a time, and for how many it then leaves the event loop to the proxy. */
const TURN_MS = 2;
const REST_MS = 4;

export function hasProcessTable(): boolean {
  return existsSync("/proc/self/stat");
}

/** Like `flatMap`, but shares the event loop, because a program can start thousands of processes. */
export async function mapInTurns<T, R>(items: readonly T[], map: (item: T) => R | readonly R[]): Promise<R[]> {
  const results: R[] = [];
  let endMs = performance.now() + TURN_MS;
  for (const item of items) {
    results.push(...([map(item)].flat() as R[]));
    if (performance.now() < endMs) continue;
    await delay(REST_MS);
    endMs = performance.now() + TURN_MS;
  }
  return results;
}

/** Returns the processes that have not ended, and have not started before a time. */
export async function runningProcesses(sinceTicks = 0): Promise<ProcessStat[]> {
  const names = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  return await mapInTurns(names, (name) => {
    const stat = readStat(Number(name));
    return stat === undefined || stat.isZombie || stat.startTicks < sinceTicks ? [] : stat;
  });
}

export function isAlive({ pid, startTicks }: ProcessStat): boolean {
  const stat = readStat(pid);
  return stat?.startTicks === startTicks && !stat.isZombie;
}

/** @see proc_pid_stat(5) */
export function readStat(pid: number): ProcessStat | undefined {
  const text = readProcessFile(pid, "stat");
  if (text === "") return undefined;
  // The name of the program, in parentheses, can contain any character.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const [state, parent, group, , , foregroundGroup] = fields;
  const [threads, , startTicks] = fields.slice(17);
  return {
    pid,
    parent: Number(parent),
    group: Number(group),
    isForeground: group === foregroundGroup,
    // The state describes only the main thread, which can end before the other threads.
    isZombie: state === "Z" && Number(threads) <= 1,
    startTicks: Number(startTicks),
  };
}

export function effectiveUser(pid: number): number | undefined {
  const uid = /^Uid:\t\d+\t(\d+)/m.exec(readProcessFile(pid, "status"))?.[1];
  return uid === undefined ? undefined : Number(uid);
}

/** Returns the memory of a process. Pages that it shares count in part, so the sum over a program and its workers is right. */
export async function memoryOf(pid: number): Promise<number> {
  // The kernel walks all pages for this file, so it is not read in the event loop.
  const text = await readFile(`/proc/${pid}/smaps_rollup`, "utf8").catch(() => readProcessFile(pid, "status"));
  const kibibytes = [...text.matchAll(/^(?:Pss|SwapPss|VmRSS|VmSwap):\s+(\d+)/gm)].map(([, count]) => Number(count));
  return 1_024 * kibibytes.reduce((sum, count) => sum + count, 0);
}

export function readProcessFile(pid: number, name: string): string {
  return unlessGone(() => readFileSync(`/proc/${pid}/${name}`, "utf8")) ?? "";
}

/** Returns the numbers of the open descriptors of a process. */
export function descriptorsOf(pid: number): number[] {
  return unlessGone(() => readdirSync(`/proc/${pid}/fd`).map(Number)) ?? [];
}

/** Returns what a descriptor refers to: a path, or a text such as `pipe:[123]` or `socket:[123]`. */
export function targetOf(pid: number, descriptor: number): string | undefined {
  return unlessGone(() => readlinkSync(`/proc/${pid}/fd/${descriptor}`));
}

/** Returns the working directory of a process, with links resolved. */
export function workingDirectoryOf(pid: number): string | undefined {
  return unlessGone(() => readlinkSync(`/proc/${pid}/cwd`));
}

function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isResourceExhaustion(error)) throw error;
    return undefined;
  }
}
