// How long `startTestNode` and `startTestCluster` take.
import { readFileSync } from "node:fs";
import { startTestCluster } from "@dister/daemon/testing";

const ROUNDS = 5;
const TICK_MS = 10;

/** User and system time of a process; Linux only. */
function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]!.split(" ");
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}

const median = (values: readonly number[]): number => Math.round(values.toSorted((a, b) => a - b)[ROUNDS >> 1]!);

for (const count of [1, 3]) {
  const wall: number[] = [];
  const cpu: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const startMs = performance.now();
    await using cluster = await startTestCluster(count);
    wall.push(performance.now() - startMs);
    cpu.push(cpuMs(cluster.pid(0)!));
  }
  console.log(`${count} nodes: ready after ${median(wall)} ms, with ${median(cpu)} ms of CPU each`);
}
