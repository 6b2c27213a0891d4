// Loaded into a node by tests: on SIGUSR2, collects garbage and prints a `Measurement`.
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

function report(): void {
  tick();
  collect();
  const { heapUsed, external } = process.memoryUsage();
  // In KiB. `process.resourceUsage()` would include the memory of the process that started this one.
  const residentKiB = Number(/VmHWM:\s+(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))![1]);
  const measurement: Measurement = {
    heapMiB: Math.round((heapUsed + external) / MIB),
    residentMiBMax: Math.round(residentKiB / 1024),
    pauseMsMax: Math.round(pauseMsMax),
  };
  process.stdout.write(`measured ${JSON.stringify(measurement)}\n`);
  [tickMs, pauseMsMax] = [cpuMs(), 0];
}

if (isMainThread) {
  setInterval(tick, TICK_MS).unref();
  process.on("SIGUSR2", report);
}
