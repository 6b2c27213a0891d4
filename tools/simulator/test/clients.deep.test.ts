import { expect, test } from "vitest";
import { runClients } from "../src/applications/client-run.ts";

test("applications with the same seed give the same trace", async () => {
  const checksums: number[] = [];
  for (const seed of [3, 4, 3]) checksums.push((await runClients(seed)).trace.checksum);
  expect(checksums.map((one) => one === checksums[0])).toEqual([true, false, true]);
});
