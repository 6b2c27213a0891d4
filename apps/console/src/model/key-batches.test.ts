import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { keyBatches } from "./key-batches.ts";

test.each([
  ["short names", "k", 1],
  ["long names", "k".repeat(500), 2],
  ["names that are long in bytes", "鍵".repeat(170), 2],
  ["names that are long in JSON", '"'.repeat(250), 2],
])("9,000 %s are split into requests that fit", (_, name, count) => {
  const keys = Array.from({ length: 9_000 }, (_, n) => `${name}${n}`);
  const batches = keyBatches(keys);
  expect(batches).toHaveLength(count);
  expect(batches.flat()).toEqual(keys);
  for (const batch of batches)
    expect(Buffer.byteLength(JSON.stringify(batch))).toBeLessThanOrEqual(LIMITS.httpBodyBytesMax);
});
