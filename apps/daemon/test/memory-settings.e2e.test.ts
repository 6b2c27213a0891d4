import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";

/** The tag is a hash of the flags of V8. */
const HOST = `
import { cachedDataVersionTag } from "node:v8";
const printSettings = () => console.log(cachedDataVersionTag(), Buffer.poolSize);
printSettings();
const { createNode } = await import("@dister/daemon");
const node = await createNode({ SavePath: process.argv[1], Ports: { raft: 0, repl: 0, api: 0 } });
printSettings();
await node.stop();
(await import("@dister/daemon/internal")).keepHeapSmall({ growthPercent: 50 });
printSettings();
`;

test("an embedded node leaves the memory settings of its host alone, and V8 knows those of disterd", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-host-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const args = ["--input-type=module", "--eval", HOST, directory];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  const [before, embedded, ofDaemon] = stdout.split("\n");
  expect(embedded).toBe(before);
  expect(ofDaemon).not.toBe(before);
  expect(stderr).toBe("");
});

/** Calls a function 300 times, and prints whether V8 has optimized it. */
const CALLING = `
import { optimizeEarly } from "../src/process/optimize-early.ts";
if (process.argv[1] === "early") optimizeEarly();
const sum = ({ one, other }) => one + other;
for (let count = 0; count < 300; count++) await Promise.resolve({ one: count, other: 1 }).then(sum);
console.log(%ActiveTierIsMaglev(sum));
`;

test("with the settings of disterd, V8 optimizes a function that it would otherwise leave alone", async () => {
  const flags = ["--allow-natives-syntax", "--no-concurrent-recompilation", "--input-type=module"];
  const run = (mode: string) =>
    promisify(execFile)(process.execPath, [...flags, "--eval", CALLING, mode], { cwd: import.meta.dirname });
  expect(await run("early")).toEqual({ stdout: "true\n", stderr: "" });
  expect(await run("default")).toEqual({ stdout: "false\n", stderr: "" });
});

/** Creates objects that survive a collection, in many short turns, and prints the MiB of the young generation before and after. */
const LOADED = `
import { setImmediate as nextTurn } from "node:timers/promises";
import { getHeapSpaceStatistics } from "node:v8";
import { keepHeapSmall, letYoungHeapGrow } from "../src/process/keep-heap-small.ts";
import { shrinkHeap } from "../src/process/shrink-heap.ts";
function printSize() {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  console.log(Math.round((young.space_used_size + young.space_available_size) / 2 ** 20));
}
keepHeapSmall({ growthPercent: 50 });
shrinkHeap();
printSize();
letYoungHeapGrow(() => Number(process.argv[1]));
const kept = [];
for (let turn = 0; turn < 2_000; turn++) {
  kept.push(Array.from({ length: 1_000 }, (_, at) => ({ at })));
  await nextTurn();
}
printSize();
`;

test.each([
  { clients: 0, mib: 4 },
  { clients: 500, mib: 4 },
  { clients: 1_300, mib: 8 },
])("under load and with $clients client nodes, the young generation grows to $mib MiB, and no further", async (row) => {
  const args = ["--input-type=module", "--eval", LOADED, String(row.clients)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  expect(stdout).toBe(`1\n${row.mib}\n`);
});

/** Drops 128 MiB of buffers, one MiB in each turn, and prints the most MiB that they have occupied. */
const COPYING = `
import { mock } from "node:test";
import { keepHeapSmall } from "../src/process/keep-heap-small.ts";
import { freeDeadBuffers } from "../src/process/shrink-heap.ts";
mock.timers.enable({ apis: ["setTimeout"] });
keepHeapSmall({ growthPercent: 25 });
gc();
freeDeadBuffers(8);
const before = process.memoryUsage().arrayBuffers;
let peak = 0;
for (let count = 0; count < 128; count++) {
  Buffer.allocUnsafeSlow(2 ** 20);
  peak = Math.max(peak, process.memoryUsage().arrayBuffers - before);
  mock.timers.tick(count === 0 ? 200 : 5);
}
console.log(peak / 2 ** 20);
`;

test("dead buffers are freed at the size that is set", async () => {
  const args = ["--expose-gc", "--input-type=module", "--eval", COPYING];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  expect(Number(stdout)).toBeGreaterThan(7);
  expect(Number(stdout)).toBeLessThan(10);
});
