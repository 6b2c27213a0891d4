import { sumComparisons } from "@dister/model";
import { expect, test } from "vitest";
import { CanaryCounts } from "./canary-counts.ts";
import type { RolloutInstance } from "./rollout-stages.ts";

function reporting(service: string, requests: number, clientErrors: number) {
  const empty = sumComparisons([]);
  const comparison = {
    ...empty,
    canary: { ...empty.canary, requests, clientErrors },
    old: { ...empty.old, requests: 3 * requests },
  };
  return { service, id: service, seen: { id: 7, comparison } } as RolloutInstance;
}

test("a busy service does not hide that the change harms another service", () => {
  const counts = new CanaryCounts(7, "shop");
  counts.update([reporting("shop", 500, 0), reporting("admin", 0, 0)]);
  expect([counts.isHarmless(0, { minRequests: 100 }), counts.warnings]).toEqual([
    true,
    [expect.stringMatching(/^admin: .* no requests/)],
  ]);
  counts.update([reporting("admin", 10, 10)]);
  expect(() => counts.isHarmless(0, {})).toThrow("admin: 10 of 10 requests got a status of 4xx");
});
