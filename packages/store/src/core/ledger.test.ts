import { LIMITS, RESOURCES } from "@dister/types/internal";
import { expect, test } from "vitest";
import { Ledger } from "./ledger.ts";

test.each([
  ["leases", LIMITS.leasesMax],
  ["claims", LIMITS.lockClaimsMax],
] as const)("all owners together are refused more %s than the total", (resource, total) => {
  const ledger = new Ledger();
  const { quota } = RESOURCES[resource];
  for (let owner = 0; owner < total / quota; owner++) {
    ledger.assertRoom(`owner${owner}`, resource, quota);
    ledger.add(`owner${owner}`, resource, quota);
  }
  for (const owner of ["another", undefined]) {
    expect(() => ledger.assertRoom(owner, resource, 1)).toThrow(`of all owners is at its limit of ${total}`);
  }
});
