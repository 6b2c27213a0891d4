import type { InstanceConfig, PortFailure } from "@dister/types/internal";
import { expect, test } from "vitest";
import { stateHash } from "../src/index.ts";
import { EntryMaker } from "./check.ts";
import { open, transfer } from "./harness.ts";
import { joined, NAME, PROBE, THERE, TTL } from "./machine-steps.ts";

async function scenario() {
  const store = await open();
  const make = new EntryMaker();
  const steps = await joined(store, make);
  const { register, report, apply } = steps;
  /** Registers an instance that the servers check, or registers it again. */
  const add = (id: string, tags?: string[], fields: Partial<InstanceConfig> = {}) =>
    register({ id, tags, agent: undefined, checks: [PROBE], ...fields });
  const pass = (id: string) => report("probe", "passing", { id });
  return {
    ...steps,
    wait: steps.pass,
    store,
    make,
    add,
    pass,
    addLastResort: async (id: string, tags?: string[]) => {
      await add(id, tags, { start: "passing" });
      await report("probe", "critical", { id });
    },
    setPort: (failure?: PortFailure) =>
      apply({ type: "portStatus", changes: [{ ...NAME, definedIndex: store.instance(NAME)!.definedIndex, failure }] }),
  };
}

test.each([
  [["primary"], ["primary"], "unused"],
  [["primary"], ["primary", "west"], "unused"],
  [undefined, undefined, "unused"],
  [["primary"], ["replica"], "last resort"],
  [["primary", "v2"], ["replica", "v2"], "last resort"],
  [["primary"], undefined, "last resort"],
])("a last resort with the tags %j, when an instance with %j begins to pass, is %s", async (own, other, expected) => {
  const { add, addLastResort, pass, use } = await scenario();
  await addLastResort("old", own);
  await add("new", other);
  expect(use("old")).toBe("last resort");
  await pass("new");
  expect(use("old")).toBe(expected);
});

test("a replaced primary does not return when its successor fails, although each has a tag of its own", async () => {
  const { add, addLastResort, pass, report, use } = await scenario();
  await add("new", ["replica", "west"]);
  await pass("new");
  await addLastResort("old", ["primary", "east"]);
  await add("new", ["replica", "west"]);
  expect(use("old")).toBe("last resort");
  await add("new", ["primary", "west"]);
  await report("probe", "critical", { id: "new", reachable: true });
  await report("probe", "critical", { id: "old", output: "still no answer" });
  expect([use("old"), use("new")]).toEqual(["unused", "unused"]);
  await pass("old");
  expect(use("old")).toBe("used");
});

test("one instance ends no last resort that shares its tags with another", async () => {
  const { add, addLastResort, pass, use } = await scenario();
  await add("b", ["v2"], { start: "passing" });
  await addLastResort("a", ["v2"]);
  await addLastResort("b", ["v2"]);
  await add("new");
  await add("new", ["v2"]);
  await pass("new");
  expect([use("a"), use("b")]).toEqual(["last resort", "last resort"]);
});

test("an instance at loopback replaces nothing on another machine", async () => {
  const { add, addLastResort, use } = await scenario();
  await addLastResort("old");
  await add("new", undefined, { host: "127.0.0.1", local: THERE, checks: [] });
  expect([use("old"), use("new")]).toEqual(["last resort", "used"]);
});

test("a node that has loaded its state ends the same last resorts", async () => {
  const { store, make, add, addLastResort } = await scenario();
  await addLastResort("old");
  await add("new");
  const copy = await open();
  await transfer(store, copy);
  const { definedIndex } = store.instance({ ...NAME, id: "new" })!;
  const change = { ...NAME, id: "new", check: "probe", definedIndex, status: "passing" } as const;
  const entry = make.command({ type: "serviceStatus", changes: [change] });
  for (const one of [store, copy]) await one.apply([entry]);
  expect(copy.instance({ ...NAME, id: "old" })!.health).toBe("critical");
  expect(await stateHash(copy)).toEqual(await stateHash(store));
});

const OTHER = { name: "mail1", agent: "B", isAddressVerified: true } as const;

test.each([
  ["after", async ({ loseAgent, join }: Steps) => [await loseAgent(), await join(OTHER)]],
  ["shortly before", async ({ loseAgent, join }: Steps) => [await join(OTHER), await loseAgent()]],
  [
    "up to two TTLs before",
    async ({ loseAgent, join, wait }: Steps) => [await join(OTHER), await wait(25_000), await loseAgent()],
  ],
])("a machine takes the address of another if it joins %s the end of that machine's lease", async (_when, replace) => {
  const steps = await scenario();
  const { register, newLease, expire, join, use } = steps;
  const lease = await newLease();
  await register();
  await register({ id: "elsewhere", host: THERE });
  await register({ id: "leased", lease });
  await replace(steps);
  await expire(lease);
  expect(["1", "elsewhere", "leased"].map(use)).toEqual(["unused", "last resort", "gone"]);
  await join({ address: THERE, aliases: [THERE] });
  expect(use()).toBe("used");
});

type Steps = Awaited<ReturnType<typeof scenario>>;

test("machines that share an address keep their last resorts", async () => {
  const { register, join, wait, loseAgent, use } = await scenario();
  await register();
  await join(OTHER);
  await wait(60_000);
  await loseAgent();
  await join({ ...OTHER, name: "third", agent: "C" });
  expect(use()).toBe("last resort");
});

test("a machine takes no address that it has not connected from, as behind NAT", async () => {
  const { register, join, loseAgent, use } = await scenario();
  await register();
  await loseAgent();
  await join({ ...OTHER, isAddressVerified: undefined });
  expect(use()).toBe("last resort");
});

test.each([[[]], [[PROBE]]])("an instance with the checks %j follows the failures of its port", async (checks) => {
  const { register, setPort, wait, use } = await scenario();
  const definition = { checks, start: "passing", forgetMs: 1_000 } as const;
  await register(definition);
  await setPort("unreachable");
  expect(use()).toBe("last resort");
  await setPort("refused");
  await register(definition);
  await wait(5_000);
  expect(use()).toBe("unused");
  await setPort(undefined);
  expect(use()).toBe("used");
});

test.each([
  ["its port has refused", async ({ setPort, loseAgent }: Steps) => [await setPort("refused"), await loseAgent()]],
  [
    "it was replaced before the lease ended",
    async ({ setPort, add, pass, loseAgent }: Steps) => [
      await setPort("unreachable"),
      await add("new"),
      await pass("new"),
      await loseAgent(),
    ],
  ],
  [
    "it was replaced afterwards",
    async ({ add, pass, loseAgent }: Steps) => [await loseAgent(), await add("new"), await pass("new")],
  ],
])("an earlier report does not bring an instance back with its agent if %s", async (_what, end) => {
  const steps = await scenario();
  const { register, report, join, use } = steps;
  await register({ checks: [TTL], start: "passing" });
  await report("ttl", "passing");
  await end(steps);
  await join();
  expect(use()).toBe("unused");
  await report("ttl", "passing");
  expect(use()).toBe("used");
});

test("a machine is stopped until its agent joins again, and keeps its lease", async () => {
  const { store, apply, join } = await scenario();
  const { lease } = store.machine("web1")!;
  await apply({ type: "machineStop", agent: "A" });
  expect(store.machine("web1")).toMatchObject({ stopped: true, lease });
  await join();
  expect([store.machine("web1")!.stopped, store.machine("web1")!.lease]).toEqual([undefined, lease]);
});
