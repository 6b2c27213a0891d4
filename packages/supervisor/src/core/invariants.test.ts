import { expect, test } from "vitest";
import { processOf, versionOf } from "../../test/views.ts";
import { invariantChecker } from "./invariants.ts";
import type { Goal, ProcessView, Role } from "./state.ts";

const v1 = versionOf("v1", "saved");
const v2 = versionOf("v2", "trial");
const first = processOf({ id: 1, slot: 1, version: v1 });
const second = processOf({ id: 2, slot: 2, version: v1 });
const retired = processOf({ ...second, role: "retired", state: "draining", retiredAtMs: 0 });
const extra = (role: Role, slot: number) => processOf({ id: 2 + slot, slot, version: v2, role });

test.for<[number, string, Partial<Goal>, ProcessView[]]>([
  [1, "a sound process is retired", {}, [first, retired]],
  [2, "an old process is retired too early", { target: v2 }, [first, retired]],
  [3, "too many successors start", { target: v2 }, [first, second, extra("successor", 1), extra("successor", 2)]],
  [4, "a running process is forgotten", {}, [first]],
  [4, "a slot has two current processes", {}, [first, second, extra("current", 2)]],
  [5, "a canary has no trial", {}, [first, second, extra("canary", 2)]],
  [5, "a standby is not the former version", {}, [first, second, extra("standby", 2)]],
  [6, "a canary has the number 1", { canary: v2 }, [first, second, extra("canary", 1)]],
])("invariant %i is violated when %s", ([number, , goal, processes]) => {
  const check = invariantChecker();
  const pass = { desired: { target: v1, count: 2, ...goal }, failedId: undefined, nowMs: 0 };
  check({ ...pass, processes: [first, second] });
  expect(() => check({ ...pass, processes })).toThrow(`invariant ${number}:`);
});
