import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import type { Command } from "@dister/types";
import type { InstanceConfig } from "@dister/types/internal";
import { expect, test } from "vitest";
import { stateHash } from "../src/index.ts";
import { EntryMaker } from "./check.ts";
import { open, transfer } from "./harness.ts";
import { HOUR_MS, joined, PROBE, THERE } from "./machine-steps.ts";

const CHECKS = { service: NODE_CHECKS_SERVICE, id: "web1" };
const AT_WEB1 = { machine: "web1" };

/** A machine with a check that has no result yet, and with an instance of each kind. */
async function scenario(fields: Partial<InstanceConfig> = {}) {
  const store = await open();
  const make = new EntryMaker();
  const steps = await joined(store, make);
  const { register, report, newLease, use } = steps;
  await register({ id: "file", ...AT_WEB1 });
  await register({ id: "library", lease: await newLease() });
  await register({ id: "catalog", agent: undefined, ...AT_WEB1 });
  await register({ id: "elsewhere", agent: undefined, host: THERE });
  await register({ id: "web1", checks: [PROBE], ...AT_WEB1, ...fields }, NODE_CHECKS_SERVICE);
  return {
    ...steps,
    store,
    make,
    fail: () => report("probe", "critical", { ...CHECKS, reachable: true }),
    expectUse: (expected: string) =>
      expect(["file", "library", "catalog", "elsewhere"].map(use)).toEqual([expected, expected, expected, "used"]),
  };
}

test("the instances on a machine follow the results of its check", async () => {
  const { report, fail, expectUse } = await scenario();
  expectUse("last resort");
  await report("probe", "warning", CHECKS);
  expectUse("used");
  await report("probe", "critical", CHECKS);
  expectUse("last resort");
  await fail();
  expectUse("unused");
  await report("probe", "passing", CHECKS);
  expectUse("used");
});

test("a new check of a machine that cannot run leaves its instances as last resorts", async () => {
  const { report, pass, expectUse } = await scenario();
  await report("probe", "critical", CHECKS);
  await pass(HOUR_MS);
  expectUse("last resort");
});

test("a failing check of a machine covers later instances and last resorts, and does not count towards `forgetMs`", async () => {
  const { register, report, fail, pass, use } = await scenario({ start: "passing" });
  // With its tag, the later instance does not replace this one.
  await register({ checks: [PROBE], start: "passing", tags: ["first"] });
  await report("probe", "critical");
  await fail();
  await register({ id: "later", checks: [PROBE], forgetMs: 60_000 });
  await report("probe", "passing", { id: "later" });
  await pass(HOUR_MS);
  expect([use(), use("later")]).toEqual(["unused", "unused"]);
  await report("probe", "passing", CHECKS);
  expect([use(), use("later")]).toEqual(["last resort", "used"]);
});

test.each([
  { type: "instanceDelete", instances: [CHECKS] },
  { type: "serviceDelete", names: [NODE_CHECKS_SERVICE] },
  { type: "serviceSet", services: [{ name: NODE_CHECKS_SERVICE, instances: [] }] },
  { type: "serviceStatus", changes: [] },
] satisfies Command[])("a check of a machine that $type has removed no longer counts", async (command) => {
  const { make, apply, fail, expectUse } = await scenario({ forgetMs: 60_000 });
  await fail();
  make.timeMs += HOUR_MS;
  await apply(command);
  expectUse("used");
});

test("a failing check stays with a machine that is renamed", async () => {
  const { apply, report, fail, expectUse } = await scenario();
  await fail();
  await apply({ type: "machineRename", from: "web1", name: "Shop", agent: "B" });
  expectUse("unused");
  await report("probe", "passing", { ...CHECKS, id: "shop" });
  expectUse("used");
});

test.each([
  ["passing", "last resort", "used"],
  ["failing", "unused", "unused"],
])(
  "a %s check keeps its effect while its agent is away, and then needs a new result",
  async (was, ofFile, ofLibrary) => {
    const { report, fail, loseAgent, join, pass, use, expectUse } = await scenario({ start: "passing" });
    if (was === "failing") await fail();
    await loseAgent();
    expect([use("file"), use("library")]).toEqual([ofFile, ofLibrary]);
    await pass(HOUR_MS);
    await join();
    expectUse("last resort");
    await report("probe", "passing", CHECKS);
    expectUse("used");
  },
);

test("a check from the agent of another machine does not count", async () => {
  const { join, fail, expectUse } = await scenario({ agent: "C" });
  await join({ name: "web2", agent: "C" });
  await fail();
  expectUse("used");
});

test("with `lastResort: false`, a check without a result takes the instances out of use", async () => {
  const { apply, expectUse } = await scenario();
  for (const lastResort of [false, true]) {
    await apply({ type: "instanceSet", services: [{ name: "web", lastResort, instances: [] }] });
    expectUse(lastResort ? "last resort" : "unused");
  }
});

test("a restored node knows a failing check of a machine, and lifts it with the same events", async () => {
  const { store, make, register, fail } = await scenario();
  await register({}, "api");
  await fail();
  const copy = await open();
  await transfer(store, copy);
  expect(copy.services()).toEqual(store.services());
  const entry = make.command({ type: "instanceDelete", instances: [CHECKS] });
  const events: unknown[][] = [[], []];
  for (const [at, one] of [store, copy].entries()) {
    one.onChange((event) => events[at]!.push(event));
    await one.apply([entry]);
  }
  expect([events[1], await stateHash(copy)]).toEqual([events[0], await stateHash(store)]);
});
