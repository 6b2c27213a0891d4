// Loaded into a node by tests: prints a `Measurement` on SIGUSR2, and its longest pause on SIGWINCH.
import { readFileSync } from "node:fs";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";
import type { Measurement } from "./measurements.ts";

const MIB = 1024 * 1024;
const TICK_MS = 10;

setFlagsFromString("--expose_gc");
const collect = runInNewContext("gc") as () => void;

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

let tickMs = cpuMs();
let pauseMsMax = 0;

function tick(): void {
  const nowMs = cpuMs();
  pauseMsMax = Math.max(pauseMsMax, nowMs - tickMs);
  tickMs = nowMs;
}

function print(result: Measurement | number): void {
  process.stdout.write(`measured ${JSON.stringify(result)}\n`);
}

function reportPause(): void {
  tick();
  print(Math.round(pauseMsMax));
  pauseMsMax = 0;
}

function reportMemory(): void {
  tick();
  collect();
  // Another thread frees the buffers that a collection has found. They count until it is done, which the next one waits for.
  collect();
  const { heapUsed, external } = process.memoryUsage();
  // In KiB. `process.resourceUsage()` would include the memory of the process that started this one.
  const residentKiB = Number(/VmHWM:\s+(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))![1]);
  print({ heapMiB: Math.round((heapUsed + external) / MIB), residentMiBMax: Math.round(residentKiB / 1024) });
  tickMs = cpuMs();
}

if (isMainThread) {
  setInterval(tick, TICK_MS).unref();
  process.on("SIGUSR2", reportMemory).on("SIGWINCH", reportPause);
}
