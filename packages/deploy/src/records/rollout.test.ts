import { expect, test } from "vitest";
import { rollout } from "../../test/written-shop.ts";
import { currentStage, hasReached, interrupted, type Stage } from "./rollout.ts";

test.for([
  [undefined, ""],
  ["fetch", "fetch"],
  ["start", "fetch start"],
  ["compare", "fetch start compare"],
  ["switch", "fetch start compare switch"],
] as const)("an instance at the step %s has reached: %s", ([present, reached]) => {
  const steps = ["fetch", "start", "compare", "switch"] as const;
  expect(steps.filter((step) => hasReached(present, step)).join(" ")).toBe(reached);
});

test("the current stage is the last one that has begun, even if it adds no instance", () => {
  const stage = (instances?: string[]): Stage => ({ step: "switch", size: "1", instances });
  expect(currentStage({ stages: [stage(["vm1"]), stage([]), stage()] })).toBe(1);
  expect(currentStage({ stages: [stage()] })).toBe(-1);
});

test("an interrupted rollout keeps its record, and gets a reason", () => {
  const failure = { reason: expect.stringContaining("died") };
  expect(interrupted(rollout(2))).toEqual(rollout(2, { status: "interrupted", failure }));
});
