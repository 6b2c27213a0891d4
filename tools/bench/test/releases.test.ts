import { expect, test } from "vitest";
import { CASES, selectCases } from "../src/releases/cases.ts";
import { parseLoad, type RunPlan } from "../src/releases/run.ts";
import { simulate } from "../src/releases/simulated-run.ts";

function shortPlan(name: string, seed = 1): RunPlan {
  const times = { baselineRequests: 600, watchMs: 20_000, marginMs: 5_000 };
  return { case: selectCases(name)[0]!, load: parseLoad("1x20"), seed, ...times, skipsChecks: false, isVerbose: false };
}

test("the benchmark of releases keeps its cases, each with its own name", () => {
  expect(selectCases("bad").length).toBeGreaterThanOrEqual(21);
  expect(selectCases("good").length).toBeGreaterThanOrEqual(15);
  expect(new Set(CASES.map(({ name }) => name)).size).toBe(CASES.length);
});

test("a simulated run has the same outcome with the same seed, and another with another seed", {
  tags: "slow",
}, async () => {
  const outcome = await simulate(shortPlan("wrong-price"));
  expect(outcome.harmed).toBeGreaterThan(0);
  expect(await simulate(shortPlan("wrong-price"))).toEqual(outcome);
  expect(await simulate(shortPlan("wrong-price", 2))).not.toEqual(outcome);
});

test("a simulated release that fails every request is rolled back, with a verdict", async () => {
  expect(await simulate(shortPlan("all-500"))).toMatchObject({ result: "rolled back", verdict: expect.any(String) });
});
