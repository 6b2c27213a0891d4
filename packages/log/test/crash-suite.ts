import { sampleOf } from "@dister/testing/internal";
import { afterAll, expect, test } from "vitest";
import { type CrashCounts, CrashLab, type Effort } from "./crash-lab.ts";
import { WORKLOADS } from "./crash-workloads.ts";

/** Five entries per file, so that small workloads use several files. */
const TUNING = { entriesPerFile: 5, preallocateBytes: 2048, openFilesMax: 2 };

/** There is one run per failing operation, so each needs fewer images. */
const FAULT_EFFORT: Effort = { images: 20, recoveryImages: 2, processImages: 4, followingImages: 3 };
export const WITH_FAULTS = [
  "batches",
  "a batch across file boundaries",
  "a conflicting suffix across file boundaries",
  "compaction of several files",
  "a reset and a concurrent append",
  "appends during a compaction",
];

/**
 * P1: a crash after any disk operation preserves all acknowledged entries.
 * @param effort - maximum number of images per moment.
 * @param distinctMin - required number of distinct images in total.
 * @param withFaults - the workloads that also run with a fault at each disk operation.
 */
export function crashSuite(effort: Effort, distinctMin: number, withFaults: readonly string[]): void {
  const workloads = sampleOf(Object.entries(WORKLOADS), 3);
  const rows: [string, CrashCounts][] = [];
  const keys = new Set<number>();
  const count = (name: string, lab: CrashLab): void => {
    rows.push([name, lab.counts]);
    for (const key of lab.keys) keys.add(key);
  };

  for (const [name, { turns, tuning }] of workloads) {
    test(`a crash preserves acknowledged entries: ${name}`, async () => {
      const lab = new CrashLab({ ...TUNING, ...tuning }, effort);
      const run = await lab.crash(turns, name);
      expect(run.acknowledged).toBe(turns.flat().length);
      count(name, lab);
    });
  }

  for (const name of withFaults) {
    test(`a crash after a disk fault preserves acknowledged entries: ${name}`, async () => {
      const { turns, tuning } = WORKLOADS[name]!;
      const lab = new CrashLab({ ...TUNING, ...tuning }, FAULT_EFFORT);
      await lab.fail(turns, name);
      count(`failures: ${name}`, lab);
    });
  }

  for (const [name, { turns, tuning }] of workloads) {
    test(`a power loss after a process exit preserves acknowledged entries: ${name}`, async () => {
      const lab = new CrashLab({ ...TUNING, ...tuning }, effort);
      await lab.endProcess(turns, name);
      count(`next process: ${name}`, lab);
    });
  }

  test(`the workloads have at least ${distinctMin} distinct crash images`, () => {
    expect(keys.size).toBeGreaterThanOrEqual(distinctMin);
  });

  afterAll(() => console.log(`${tableOf(rows)}\ndistinct images: ${keys.size}`));
}

function tableOf(lines: readonly [string, CrashCounts][]): string {
  const titles = ["crash points", "subsets", "images", "in recovery", "next process", "later call", "recoveries"];
  const fields = [
    "crashPoints",
    "subsets",
    "images",
    "recoveryImages",
    "processImages",
    "followingImages",
    "recoveries",
  ] as const;
  const sums = fields.map((field) => lines.reduce((sum, [, counts]) => sum + counts[field], 0));
  const line = (name: string, values: readonly (string | number)[]): string =>
    `${name.slice(0, 72).padEnd(72)}${values.map((value) => String(value).padStart(14)).join("")}`;
  return [
    line("crash images by workload", titles),
    ...lines.map(([name, counts]) =>
      line(
        name,
        fields.map((field) => counts[field]),
      ),
    ),
    line("total", sums),
  ].join("\n");
}
