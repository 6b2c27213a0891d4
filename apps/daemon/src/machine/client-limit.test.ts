import { LIMITS } from "@dister/types";
import { expect, it } from "vitest";
import { clientNodesMax } from "./client-limit.ts";
import { memoryBudget } from "./memory.ts";

const GIB = 1024 ** 3;

// Node.js gives itself half of a small machine as heap, and adds its young generation to the limit.
it.each([
  { machineGib: 0.5, heapGib: 0.34375, files: 65_536, max: 1_024 },
  { machineGib: 1, heapGib: 0.59375, files: 65_536, max: 2_048 },
  { machineGib: 4, heapGib: 2.09375, files: 65_536, max: 8_192 },
  { machineGib: 1, heapGib: 4.09375, files: 65_536, max: 3_200 },
  { machineGib: 16, heapGib: 4.09375, files: 65_536, max: LIMITS.clientNodesMax },
  { machineGib: 16, heapGib: 4.09375, files: undefined, max: LIMITS.clientNodesMax },
  { machineGib: 16, heapGib: 4.09375, files: 20_000, max: 5_392 },
  { machineGib: 16, heapGib: 4.09375, files: 1_024, max: 128 },
])("a server with $machineGib GiB, a heap of $heapGib GiB, and $files files accepts $max client nodes", (server) => {
  const { machineGib, heapGib, files, max } = server;
  expect(clientNodesMax(memoryBudget(heapGib * GIB, machineGib * GIB), files)).toBe(max);
});
