import { execFileSync } from "node:child_process";
import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { lastingHeapBytes } from "./heap-size.ts";

test("limits follow an old generation of 256 MiB, half of which is more than the share of one owner", () => {
  const args = ["--max-old-space-size=256", "-p", "v8.getHeapStatistics().heap_size_limit"];
  const bytes = lastingHeapBytes(Number(execFileSync(process.execPath, args, { env: {} })));
  expect(bytes).toBeLessThanOrEqual(256 * 1024 * 1024);
  expect(bytes / 2).toBeGreaterThan(LIMITS.ownerBytesMax);
});
