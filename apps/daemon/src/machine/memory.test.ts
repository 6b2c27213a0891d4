import { execFileSync } from "node:child_process";
import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { memoryBudget } from "./memory.ts";

const MIB = 1024 * 1024;

test("limits follow an old generation of 256 MiB, half of which is more than the quota of one owner", () => {
  const args = ["--max-old-space-size=256", "-p", "v8.getHeapStatistics().heap_size_limit"];
  const { heapBytes, stateBytes } = memoryBudget(
    Number(execFileSync(process.execPath, args, { env: {} })),
    4_096 * MIB,
  );
  expect(heapBytes).toBeLessThanOrEqual(256 * MIB);
  expect(stateBytes).toBeGreaterThan(LIMITS.ownerBytesMax);
});

test("all of an old generation of 256 MiB counts, beside the young generation of 96 MiB that Node.js adds", () => {
  expect(memoryBudget((256 + 96) * MIB, 4_096 * MIB).heapBytes).toBe(256 * MIB);
});

test.each([
  [128, 4],
  [256, 8],
  [512, 72],
  [2_048, 456],
])("on a machine with %i MiB, a large heap does not raise the limit of the state above %i MiB", (machine, state) => {
  expect(memoryBudget(8_192 * MIB, machine * MIB).stateBytes).toBe(state * MIB);
});
