import { expect, test } from "vitest";
import { defaultQuota, RESOURCE_NAMES } from "./quotas.ts";

const MIB = 1024 * 1024;

test.each([
  [4, 3],
  [64, 48],
  [96, 48],
  [2_048, 1_024],
])("in a state of %d MiB, an owner gets %d MiB by default", (stateMiB, quotaMiB) => {
  expect(defaultQuota("bytes", 3, stateMiB * MIB)).toBe(quotaMiB * MIB);
});

test("a fleet raises the default quota of bytes, but never to the whole state", () => {
  expect(defaultQuota("bytes", 8_192, 200 * MIB)).toBe(128 * MIB);
  expect(defaultQuota("bytes", 8_192, 100 * MIB)).toBe(75 * MIB);
});

test.each(RESOURCE_NAMES.filter((name) => name !== "bytes"))(
  "the default of %s ignores the size of the state",
  (name) => {
    expect(defaultQuota(name, 3, MIB)).toBe(defaultQuota(name, 3));
  },
);
