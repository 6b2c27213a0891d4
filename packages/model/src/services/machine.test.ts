import type { Lease } from "@dister/types";
import { type AgentClaim, nodeTokenName } from "@dister/types/internal";
import { expect, test } from "vitest";
import { checked, instance, machine } from "../../test/samples.ts";
import {
  isMachineForgotten,
  joinConflict,
  machineChecksResult,
  machineKeyOf,
  machineKeys,
  previousAddress,
} from "./machine.ts";

const PLACE = { directory: "first", boot: "first" };
const BOX = machine({ agent: "own", place: PLACE, owner: nodeTokenName("box") });
const CLAIM: AgentClaim = { ...BOX, agent: "own", place: PLACE, isMember: false, isCopy: false };
const LEASE = { ttlMs: 15_000 } as Lease;
const MOVED = { address: "10.0.0.2", aliases: ["10.0.0.2"] };
const REBOOTED = { place: { ...PLACE, boot: "second" } };

test.each([
  ["a restart", {}],
  ["a reboot", REBOOTED],
  ["a change of its address", { ...MOVED, knownAddress: BOX.address }],
])("an agent keeps its machine after %s", (_what, claim) => {
  expect(joinConflict({ ...CLAIM, ...claim }, BOX, LEASE, BOX.owner)).toBeUndefined();
});

test.each([
  ["in another directory", { place: { ...PLACE, directory: "second" } }],
  ["on another machine", { ...REBOOTED, ...MOVED }],
  ["in a clone that has missed a change of the address", { ...MOVED, knownAddress: MOVED.address }],
])("a copy of an agent %s is refused, also after the lease has ended", (_where, claim) => {
  expect(joinConflict({ ...CLAIM, ...claim }, BOX, LEASE)).toContain("has a copy of the data directory");
  expect(joinConflict({ ...CLAIM, ...claim, isCopy: true }, BOX, undefined)).toContain("has a copy");
});

test("another agent takes over a machine only after the lease has ended, and only with the machine's token", () => {
  const claim = { ...CLAIM, agent: "new" };
  expect(joinConflict(claim, BOX, LEASE, BOX.owner)).toContain("normally within 15 s");
  expect(joinConflict(claim, BOX, undefined, "stranger")).toContain("belongs to the token");
  expect(joinConflict(claim, BOX, undefined, BOX.owner)).toBeUndefined();
});

test("only a member takes over a node that was registered without an agent", () => {
  expect(joinConflict(CLAIM, machine(), undefined)).toContain("dister node rm Box");
  expect(joinConflict({ ...CLAIM, isMember: true }, machine(), undefined)).toBeUndefined();
});

test("only the same agent has a previous address", () => {
  expect(previousAddress({ ...CLAIM, ...MOVED }, BOX)).toBe("10.0.0.1");
  expect(previousAddress(CLAIM, { ...BOX, formerAddress: "10.0.0.7" })).toBe("10.0.0.7");
  expect(previousAddress({ ...CLAIM, ...MOVED, agent: "new" }, BOX)).toBeUndefined();
});

test("an instance is tied to a machine by its agent, else by the name of its node, and else by its address", () => {
  const isOnBox = (fields: object) => machineKeys(BOX).includes(machineKeyOf(instance(fields)));
  const named = { host: "10.0.0.2", machine: "BOX" };
  expect([{}, named, { host: "10.0.0.2", agent: "own" }].map(isOnBox)).toEqual([true, true, true]);
  expect([{ host: "10.0.0.2" }, { machine: "other" }, { ...named, agent: "other" }].filter(isOnBox)).toEqual([]);
});

test("a machine is forgotten after three days away, unless it is drained", () => {
  const away = machine({ awaySinceMs: 0 });
  const limitMs = 3 * 86_400_000;
  expect([limitMs - 1, limitMs].map((nowMs) => isMachineForgotten(away, nowMs))).toEqual([false, true]);
  expect(isMachineForgotten({ ...away, mode: "draining" }, limitMs)).toBe(false);
});

test("the checks of a machine are critical only after a failure, and count for nothing while its agent is away", () => {
  const failed = instance({ health: "critical", checkStates: checked("critical") });
  const states = [
    instance(),
    failed,
    { ...failed, checkStates: checked("unknown") },
    instance({ ...failed, away: true }),
  ];
  expect(states.map(machineChecksResult)).toEqual([undefined, "critical", "unknown", undefined]);
});
