import type { ServiceInstance } from "@dister/types";
import type { LeaseDependency } from "@dister/types/internal";
import { expect, test } from "vitest";
import {
  hasDeadline,
  isDependencyMet,
  isExpiredForGood,
  isForgotten,
  isLastResortOver,
  listed,
} from "../src/services/service.ts";
import { checked, instance, serviceRecord } from "./samples.ts";

const THREE_DAYS_MS = 3 * 86_400_000;
const SERVICE = { forgetMs: 60_000 };
const failed = (fields: Partial<ServiceInstance> = {}) =>
  instance({ health: "critical", checkStates: checked("critical"), ...fields });

test.each([
  ["no setting of its own", 60_000, failed()],
  ["a setting of its own", 90_000, failed({ forgetMs: 90_000 })],
  ["an agent that is away", THREE_DAYS_MS, failed({ away: true })],
  ["an operator's drain", THREE_DAYS_MS, failed({ mode: "draining" })],
])("a failed instance with %s is forgotten after %i ms", (_what, limitMs, found) => {
  expect([limitMs - 1, limitMs].map((nowMs) => isForgotten(found, SERVICE, nowMs))).toEqual([false, true]);
  expect(hasDeadline(found, SERVICE)).toBe(true);
});

test.each([
  ["passes", instance({ checkStates: checked("passing") })],
  ["is in maintenance", failed({ mode: "maintenance" })],
  ["is away with its drained machine", failed({ away: true, machineDrained: true })],
])("an instance that %s is never forgotten", (_what, found) => {
  expect(hasDeadline(found, SERVICE)).toBe(false);
});

test("an expired instance stays while it is a last resort, or while its mode is kept", () => {
  const expired = instance({ expired: true, lastResortUntilMs: 10 });
  for (const isOver of [isLastResortOver, isExpiredForGood])
    expect([isOver(expired, 9), isOver(expired, 10)]).toEqual([false, true]);
  expect(isExpiredForGood({ ...expired, modeKeptUntilMs: 20 }, 10)).toBe(false);
});

test("expired instances are not listed, and neither is a service that has nothing else", () => {
  const service = { ...serviceRecord(), instances: [instance({ expired: true })] };
  expect(listed(service)).toBeUndefined();
  expect(listed({ ...service, ...SERVICE })?.instances).toEqual([]);
});

test("a lease outlasts a check without a result, but not a failure, a removal, or the loss of the agent", () => {
  const dependency: LeaseDependency = { service: "web", id: "a", check: "1" };
  const unchecked = instance({ checkStates: checked("unknown") });
  const states = [unchecked, failed(), undefined, instance({ ...unchecked, away: true })];
  expect(states.map((found) => isDependencyMet(dependency, found))).toEqual([true, false, false, false]);
});
