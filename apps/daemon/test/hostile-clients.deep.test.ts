import { expect, test } from "vitest";
import { attack } from "./hostile-clients.ts";

// bench/hostile-clients.ts runs this for a minute and measures the event loop delay.
test("a node under attack by HTTP clients serves others, accepts a new member, and frees its memory", async () => {
  const { honest, failures, isJoined, heapMiB, memoryMiBMax } = await attack({ seconds: 5, values: 12 });
  expect(failures).toEqual([]);
  expect(honest).toBeGreaterThan(0);
  expect(isJoined).toBe(true);
  expect(memoryMiBMax).toBeLessThan(800);
  expect(heapMiB[1]).toBeLessThan(heapMiB[0] + 30);
});
