import { execFileSync } from "node:child_process";
import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { defaultStateBytesMax } from "./state-size.ts";

test("the state gets at most half of an old generation of 256 MiB, and more than the share of one owner", () => {
  const args = ["--max-old-space-size=256", "-p", "v8.getHeapStatistics().heap_size_limit"];
  const bytes = defaultStateBytesMax(Number(execFileSync(process.execPath, args, { env: {} })));
  expect(bytes).toBeLessThanOrEqual(128 * 1024 * 1024);
  expect(bytes).toBeGreaterThan(LIMITS.ownerBytesMax);
});
