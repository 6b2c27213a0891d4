import { expect, test } from "vitest";
import { runSeed } from "../src/run.ts";

test.each([7, 8, 9, 10, 11, 12, 13])("seed %i has the same trace in every run", async (seed) => {
  const first = await runSeed(seed, { trace: true });
  const second = await runSeed(seed, { trace: true });
  expect(first.trace.length).toBeGreaterThan(10_000);
  expect(second.trace).toBe(first.trace);
  expect(second.checksum).toBe(first.checksum);
  expect((await runSeed(seed)).checksum).toBe(first.checksum);
});

test("a different seed, or a removed fault, changes the trace", async () => {
  const complete = await runSeed(9);
  const reduced = await runSeed(9, { faults: complete.faults.slice(1).map(({ number }) => number) });
  expect(complete.checksum).not.toBe((await runSeed(16)).checksum);
  expect(reduced.checksum).not.toBe(complete.checksum);
  expect(reduced.faults).toHaveLength(complete.faults.length - 1);
});
