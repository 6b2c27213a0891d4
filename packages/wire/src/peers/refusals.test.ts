import { expect, it } from "vitest";
import { Refusals } from "./refusals.ts";

it("logs the same refusal of one address once in ten minutes", () => {
  const refusals = new Refusals();
  expect(refusals.isNew("10.0.0.1", "wrong secret", 0)).toBe(true);
  expect(refusals.isNew("10.0.0.1", "wrong secret", 599_999)).toBe(false);
  expect(refusals.isNew("10.0.0.2", "wrong secret", 1)).toBe(true);
  expect(refusals.isNew("10.0.0.1", "other group", 2)).toBe(true);
  expect(refusals.isNew("10.0.0.2", "wrong secret", 600_001)).toBe(true);
});

it("remembers a limited number of addresses and drops the oldest", () => {
  const refusals = new Refusals();
  for (let host = 0; host <= 256; host++) refusals.isNew(`10.0.${host}`, "no", 0);
  expect(refusals.isNew("10.0.1", "no", 1)).toBe(false);
  expect(refusals.isNew("10.0.0", "no", 1)).toBe(true);
});

it("X2: logs a limited number of reasons per address, even if an attacker varies them", () => {
  const refusals = new Refusals();
  const results = Array.from({ length: 1_000 }, (_, at) => refusals.isNew("10.0.0.1", `reason ${at}`, at));
  expect(results.filter((isNew) => isNew)).toHaveLength(8);
  expect(refusals.isNew("10.0.0.1", "reason 9", 600_000)).toBe(true);
});

it("X2: logs two alternating reasons once each", () => {
  const refusals = new Refusals();
  const results = Array.from({ length: 100 }, (_, at) => refusals.isNew("10.0.0.1", `reason ${at % 2}`, at));
  expect(results.filter((isNew) => isNew)).toHaveLength(2);
});
