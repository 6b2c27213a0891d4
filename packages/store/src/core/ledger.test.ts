import { LIMITS } from "@dister/types";
import { defaultQuota, RESOURCES } from "@dister/types/internal";
import { expect, test, vi } from "vitest";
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

test("the search for the largest user of a resource skips the owners that do not use it", () => {
  const ledger = new Ledger();
  for (const owner of ["machine", "small", "large", "former"]) ledger.add(owner, "bytes", 1);
  for (const [owner, amount] of [
    ["small", 1],
    ["large", 2],
    ["former", 3],
    ["former", -3],
  ] as const)
    ledger.add(owner, "versions", amount);
  const used = vi.spyOn(ledger, "used");
  expect(ledger.largest("versions")).toBe("large");
  expect(new Set(used.mock.calls.flat())).toEqual(new Set(["small", "large"]));
});

test("the ranking of owners follows the default quotas as they grow with the fleet", () => {
  let machineCount = 0;
  const ledger = new Ledger(
    (owner) => (owner === "own" ? { leases: 10_000 } : undefined),
    (resource) => defaultQuota(resource, machineCount),
  );
  ledger.add("default", "leases", 6_000);
  ledger.add("own", "leases", 5_000);
  ledger.add("claims", "claims", 0.4 * ledger.quota("claims", "claims"));
  ledger.add("versions", "versions", 1);
  expect([...ledger.owners()]).toEqual(["default", "own", "claims", "versions"]);
  machineCount = 5_000;
  expect([...ledger.owners()]).toEqual(["own", "claims", "default", "versions"]);
});
