import { listed } from "@dister/model/services";
import { sampleOf } from "@dister/testing/internal";
import { expect } from "vitest";
import { stateHash } from "../src/index.ts";
import { check } from "./check.ts";
import { transfer } from "./harness.ts";
import { HERE, HOUR_MS, joined, NAME, PROBE, THERE, TTL } from "./machine-steps.ts";

/** All orders of the steps of several lists in which each list keeps its own order. */
function interleavings<T>(lists: readonly (readonly T[])[]): T[][] {
  if (lists.every((list) => list.length === 0)) return [[]];
  return lists.flatMap(([first, ...rest], at) =>
    first === undefined ? [] : interleavings(lists.with(at, rest)).map((order) => [first, ...order]),
  );
}

for (const [kind, ttlMs, installed] of [
  ["without a lease", 0],
  ["with a short lease", 15_000],
  ["with a long lease", HOUR_MS],
  ["that is installed", 15_000, true],
] as const) {
  check(
    `an instance ${kind} can be chosen, in whichever order leases and reports end and return`,
    async (store, make, another) => {
      const { join, loseAgent, expire, newLease, register, report, pass, use } = await joined(store, make);
      const registerAgain = async () =>
        register({ checks: [PROBE, TTL], installed, lease: ttlMs ? await newLease(ttlMs) : undefined });
      const steps = {
        "agent goes": loseAgent,
        "agent returns": join,
        "lease ends": async () => ttlMs && expire(store.instance(NAME)!.lease!),
        registers: registerAgain,
        "report missing": () => report("ttl", "critical"),
        reports: () => report("ttl", "passing"),
      };
      const orders = interleavings<keyof typeof steps>([
        ["agent goes", "agent returns"],
        ["lease ends", "registers"],
        ["report missing", "reports"],
      ]);
      expect(orders).toHaveLength(90);
      await registerAgain();
      for (const order of sampleOf(orders)) {
        for (const id of ["probe", "ttl"]) await report(id, "passing");
        expect(store.instance(NAME)).not.toHaveProperty("lastResortUntilMs");
        for (const step of order) {
          await steps[step]();
          await pass(5_000);
          expect(["used", "last resort"], `${step} in ${order.join()}`).toContain(use());
        }
      }
      await loseAgent();
      await steps["lease ends"]();
      const copy = await another();
      await transfer(store, copy);
      expect([copy.machines(), copy.instance(NAME)]).toEqual([store.machines(), store.instance(NAME)]);
      expect(await stateHash(copy)).toEqual(await stateHash(store));
    },
  );
}

check("an instance that was seen to fail, has drained itself, or has left is no last resort", async (store, make) => {
  const { apply, join, loseAgent, expire, newLease, register, report, use } = await joined(store, make);
  await register({ checks: [PROBE], start: "passing" });
  await loseAgent();
  await join();
  expect(use()).toBe("last resort");
  await report("probe", "critical", { reachable: true });
  await loseAgent();
  expect(use()).toBe("unused");

  await join();
  await register({ checks: [TTL] });
  await report("ttl", "passing");
  await report("ttl", "critical", { reachable: true });
  expect(use()).toBe("unused");

  const drained = await newLease();
  const ended = await newLease();
  await register({ lease: drained, draining: true });
  await expire(drained);
  expect(use()).toBe("gone");
  await register({ lease: ended });
  await apply({ type: "leaseEnd", leases: [ended], isExpiry: false });
  expect(use()).toBe("gone");

  for (const installed of [undefined, true]) {
    const lease = await newLease();
    await register({ lease, installed });
    expect(use()).toBe("used");
    await expire(lease);
    await apply({ type: "instanceMode", changes: [{ ...NAME, mode: "draining", lease }] });
    expect(use()).toBe("unused");
  }
});

for (const [agent, limitMs] of [
  ["present", 30_000],
  ["away", 600_000],
  ["missing", 120_000],
] as const) {
  check(
    `an expired instance whose agent is ${agent} is an unlisted last resort for ${limitMs} ms`,
    async (store, make) => {
      const { loseAgent, expire, newLease, register, pass, use } = await joined(store, make);
      const lease = await newLease();
      await register({ lease, agent: agent === "missing" ? undefined : "A" });
      await expire(lease);
      if (agent === "away") await loseAgent();
      await pass(limitMs - 1_000);
      expect([use(), listed(store.service("web"))]).toEqual(["last resort", undefined]);
      await pass(1_000);
      expect(store.service("web")).toBeUndefined();
    },
  );
}

check("only a short lease of its own keeps an instance in use while its agent is away", async (store, make) => {
  const { join, loseAgent, newLease, register, use } = await joined(store, make);
  await register();
  await register({ id: "short", lease: await newLease() });
  await register({ id: "long", lease: await newLease(HOUR_MS) });
  await loseAgent();
  await register({ tags: ["new"] });
  expect(["1", "short", "long"].map(use)).toEqual(["last resort", "used", "last resort"]);
  await join();
  expect(["1", "short", "long"].map(use)).toEqual(["used", "used", "used"]);
});

check("an outage of its agent does not count towards `forgetMs`, but has a limit of its own", async (store, make) => {
  const { join, loseAgent, register, report, pass, use } = await joined(store, make);
  await register({ checks: [PROBE], forgetMs: 60_000 });
  await report("probe", "critical");
  await loseAgent();
  await pass(71 * HOUR_MS);
  await join();
  await pass(59_000);
  expect(use()).toBe("unused");
  await loseAgent();
  await pass(72 * HOUR_MS);
  expect([use(), store.machines(), store.stateBytes()]).toEqual(["gone", [], 0]);
});

check(
  "a drain covers every kind of instance on a machine, also later ones, and lasts until the machine is resumed",
  async (store, make) => {
    const { apply, join, loseAgent, register, setMode, pass, use } = await joined(store, make);
    const kinds = {
      ofAgent: { host: THERE },
      byAddress: { agent: undefined },
      local: { agent: undefined, host: "127.0.0.1", local: HERE },
      byName: { agent: undefined, host: THERE, machine: "Web1" },
    };
    const ids = Object.keys(kinds).flatMap((id) => [id, `${id}Later`]);
    for (const [id, fields] of Object.entries(kinds)) await register({ id, ...fields });
    await register({ id: "elsewhere", agent: undefined, host: THERE });
    await register();
    await setMode("draining");
    const changes = [
      { ...NAME, mode: "maintenance" },
      { ...NAME, id: "ofAgent", mode: "active" },
    ] as const;
    await apply({ type: "instanceMode", changes });
    await loseAgent();
    await pass(100 * HOUR_MS);
    await join({ place: { directory: "1", boot: "2" } });
    for (const [id, fields] of Object.entries(kinds)) await register({ id: `${id}Later`, ...fields });
    expect([...new Set(ids.map(use)), use("elsewhere")]).toEqual(["unused", "used"]);
    await setMode("active");
    expect([...new Set(ids.map(use)), use()]).toEqual(["used", "unused"]);

    await setMode("draining");
    await apply({ type: "machineDelete", name: "web1" });
    expect([use("ofAgent"), use("byAddress"), [...store.leases()]]).toEqual(["gone", "unused", []]);
    expect((await setMode("active")).error?.code).toBe("DISTER_ERR_MACHINE_NOT_FOUND");
  },
);

check(
  "the instances at the address of a machine move with it, as soon as it has lost that address",
  async (store, make) => {
    const { join, register } = await joined(store, make);
    await register({ id: "implied", consul: { usesNodeAddress: true } });
    await register({ id: "given" });
    await register({ id: "other", host: "db.invalid" });
    const hosts = () => store.service("web")!.instances.map(({ host }) => host);
    const { lease } = store.machine("web1")!;
    await join({ address: THERE, knownAddress: HERE });
    expect(hosts()).toEqual([THERE, THERE, "db.invalid"]);
    await join({ keepsAddress: true });
    expect(hosts()).toEqual([HERE, THERE, "db.invalid"]);
    await join({ keepsAddress: false });
    expect(hosts()).toEqual([HERE, HERE, "db.invalid"]);
    expect(store.machine("web1")!.lease).toBe(lease);
  },
);

check("a copy of an agent is refused, while a restart and a reboot are not", async (store, make) => {
  const { join, loseAgent } = await joined(store, make);
  const elsewhere = { address: THERE, aliases: [THERE], place: { directory: "1", boot: "other" } };
  const copies = [
    elsewhere,
    // The same configured address; behind the same NAT; on the same machine; from a snapshot that has missed a move.
    { ...elsewhere, address: HERE },
    { ...elsewhere, address: HERE, aliases: [] },
    { place: { directory: "2", boot: "1" } },
    { address: THERE, knownAddress: THERE },
  ];
  for (const copy of copies) expect(await join(copy)).toContain("a copy of the data directory of web1");
  expect(await join()).toBeUndefined();
  expect(await join({ place: { directory: "1", boot: "2" } })).toBeUndefined();
  await loseAgent();
  expect(await join({ ...elsewhere, isCopy: true })).toContain("a copy");
  expect(await join(elsewhere)).toBeUndefined();
});

check("an agent can take neither the name of an external node nor the id of another agent", async (store, make) => {
  const { apply, join } = await joined(store, make);
  await apply({ type: "machineSet", name: "DB1", address: THERE, meta: {} });
  expect(await join({ name: "db1", agent: "B" })).toContain("the catalog has another node named DB1");
  expect(await join({ name: "web2" })).toContain("has the id");
});

const RENAME = { type: "machineRename", from: "WEB1", name: "Shop 1", agent: "B" } as const;
const AT_WEB1 = { machine: "web1" };

check(
  "a renamed machine keeps its lease, its drain, and its instances with their health",
  async (store, make, another) => {
    const { apply, register, report, setMode, use, loseAgent } = await joined(store, make);
    await register({ id: "api@web1", ...AT_WEB1 });
    await register({ checks: [PROBE] });
    await register({ id: "web1", ...AT_WEB1 }, "consul.checks");
    await report("probe", "passing");
    await setMode("draining");
    const { lease } = store.machine("web1")!;
    expect((await apply(RENAME)).error).toBeUndefined();
    expect(store.machines()).toMatchObject([{ name: "Shop 1", agent: "B", lease, mode: "draining" }]);
    expect(store.service("web")!.instances).toMatchObject([
      { id: "api@Shop%201", agent: "B", machine: "Shop 1", mode: "draining" },
      { id: "1", agent: "B", health: "passing", mode: "draining" },
    ]);
    expect(store.service("consul.checks")!.instances).toMatchObject([{ id: "shop%201" }]);
    expect(store.instancesOfAgent("A")).toEqual([]);
    const copy = await another();
    await transfer(store, copy);
    expect([await stateHash(copy), copy.stateBytes()]).toEqual([await stateHash(store), store.stateBytes()]);

    await apply({ type: "machineRename", from: "shop 1", name: "web1", agent: "A" });
    await setMode("active");
    expect([use(), use("api@web1")]).toEqual(["used", "used"]);
    await loseAgent();
    expect(use()).toBe("last resort");
  },
);

check("a rename changes nothing if the name, the agent, or the id of an instance is taken", async (store, make) => {
  const { apply, join, register } = await joined(store, make);
  await join({ name: "web2", agent: "C" });
  await register({ id: "api@web1", ...AT_WEB1 });
  await register({ id: "api@taken", agent: "C" });
  const before = [store.machines(), store.service("web")];
  for (const fields of [
    { name: "WEB2" },
    { agent: "C" },
    { agent: undefined },
    { name: "taken" },
    { name: "@".repeat(128) },
  ]) {
    expect((await apply({ ...RENAME, ...fields })).error?.code).toBe("DISTER_ERR_CONFLICT");
  }
  expect([store.machines(), store.service("web")]).toEqual(before);
});
