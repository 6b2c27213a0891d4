import { DisterError } from "@dister/types";
import { describe, expect, test, vi } from "vitest";
import { ready, rig } from "../../test/instance-rig.ts";
import { head, version } from "../../test/rollout-samples.ts";
import { SETTINGS, Site } from "../../test/site.ts";
import { NO_LOCAL_STATE } from "./local-state.ts";
import type { OwnMachine } from "./registrar.ts";
import type { RunState } from "./state-keeper.ts";
import type { InstanceOptions } from "./supervised-instance.ts";

const DENIED = new DisterError("DISTER_ERR_FORBIDDEN", { reason: "no right" });
const OUTAGE = new DisterError("DISTER_ERR_NO_LEADER");
const SAVED: RunState = {
  localState: { ...NO_LOCAL_STATE, head: head(1, { current: version(1, { settings: SETTINGS }) }) },
};

/** A machine that has the address 10.0.0.1, until the test sets `address`. */
function movable() {
  const place = { address: "10.0.0.1", found: "10.0.0.1" };
  const follow = vi.fn<OwnMachine["follow"]>(async () => {
    place.found = place.address;
    return { host: place.address, port: 3_000, reachability: { type: "tcp" } };
  });
  const hasAddress = (address: string) => address === place.address;
  return { place, follow, hasAddress, hasMoved: () => place.found !== place.address };
}

describe("an instance registers", () => {
  test("with its options and its checks, and has a weight for each process", async () => {
    const { site, open, register } = await ready();
    const given = { local: "10.0.0.9", tags: ["blue"], installed: true };
    await open({ ...given, reachability: { type: "tcp" } });
    const check = [{ id: "processes", type: "ttl", ttlMs: 30_000 }, { type: "tcp" }];
    const options = { ...given, id: "vm1", host: "10.0.0.1", weight: expect.any(Number), ttlMs: 15_000, check };
    expect(register.mock.calls).toEqual([["shop", { port: 3_000 }, options]]);
    expect(site.cluster.instances.get("shop/vm1")?.weight).toBe(200);
  });

  test("with a weight above 0 while it is idle, and with no longer TTL than the cluster allows", async () => {
    const { site, open, register } = await ready();
    await open({ overrides: { count: 0 }, ttlMs: 86_400_000 });
    expect(register.mock.calls[0]![2]?.check).toMatchObject([{ ttlMs: 86_400_000 }]);
    expect(site.cluster.instances.get("shop/vm1")?.weight).toBe(100);
  });

  test.for<[string, object, Partial<InstanceOptions>, boolean]>([
    ["not over another machine", { host: "10.0.0.2" }, {}, false],
    ["not over a clone with the same --host", { host: "10.0.0.2" }, { host: "10.0.0.2" }, false],
    ["not over another address of its machine", { host: "10.0.0.1" }, { host: "10.0.0.2" }, false],
    ["over an absent instance", { host: "10.0.0.2", lease: undefined }, {}, true],
    ["beside another id", { host: "10.0.0.2", id: "vm2" }, {}, true],
    ["over what its crash has left", { host: "10.0.0.1" }, {}, true],
    [
      "over what its crash has left on loopback",
      { host: "::1", local: "10.0.0.1" },
      { host: "::1", local: "10.0.0.1" },
      true,
    ],
  ])("%s", async ([, other, options, isRegistered]) => {
    const { site, open, register, logged, refused } = await ready();
    site.cluster.instances.set("shop/vm1", { service: "shop", id: "vm1", lease: 99, checks: [], ...other } as never);
    await open(options, movable());
    expect([register.mock.calls.length, logged("already runs")]).toEqual(isRegistered ? [1, 0] : [0, 1]);
    expect(refused).not.toHaveBeenCalled();
  });
});

describe("when its machine gets a new address, an instance", () => {
  test("leaves, and registers there within a third of its TTL, even if it was waiting for the cluster", async () => {
    const { site, open, register, leave, watch, link, logged, launcher } = await ready();
    const machine = movable();
    await open({ local: "10.0.0.1" }, machine);
    link.isCut = true;
    await site.pass(5);
    machine.place.address = "10.0.0.2";
    await site.pass(3);
    expect([leave.mock.calls.length, logged("abort")]).toEqual([1, 0]);
    site.cluster.instances.clear();
    link.isCut = false;
    await site.pass(2);
    expect(register.mock.calls[1]![2]).toMatchObject({
      host: "10.0.0.2",
      local: undefined,
      check: [{}, { type: "tcp" }],
    });
    expect([site.cluster.instances.get("shop/vm1")?.state, launcher.started.length]).toEqual(["passing", 2]);
    expect(watch.mock.calls.filter(([what]) => "service" in what)).toHaveLength(1);
  });

  test.for([
    [{ host: "10.0.0.1" }, 0],
    [{ host: "10.0.0.1", local: "10.0.0.2" }, 1],
    [{ host: "10.0.0.2" }, 1],
  ] as const)("that is found at %j leaves %i times", async ([address, count]) => {
    const { site, open, leave } = await ready();
    const machine = movable();
    await open({}, machine);
    machine.place.found = "lost";
    machine.follow.mockImplementationOnce(async () => {
      machine.place.found = machine.place.address;
      return { ...address, port: 3_000 };
    });
    await site.pass(3);
    expect([machine.follow.mock.calls.length, leave.mock.calls.length]).toEqual([1, count]);
  });

  test.for(["before", "during"])("stays out of use if it was drained %s the move", async (when) => {
    const { site, open, leave } = await ready();
    const machine = movable();
    const instance = await open({}, machine);
    if (when === "before") await instance.drain();
    machine.follow.mockImplementation(() => instance.drain().then(() => ({ host: "10.0.0.2", port: 3_000 })));
    machine.place.address = "10.0.0.2";
    await site.pass(6);
    expect([machine.follow.mock.calls.length, leave.mock.calls]).toEqual([when === "before" ? 0 : 1, []]);
  });

  test("on loopback registers the new address of its machine", async () => {
    const { site, open, register } = await ready();
    const machine = movable();
    await open({ host: "::1", local: "10.0.0.1" }, machine);
    machine.follow.mockImplementation(async () => ({ host: "::1", port: 3_000, local: machine.place.address }));
    machine.place.address = "10.0.0.2";
    machine.hasMoved = () => machine.follow.mock.calls.length === 0;
    await site.pass(3);
    expect(register.mock.calls[1]![2]).toMatchObject({ host: "::1", local: "10.0.0.2" });
  });

  test("does not register the address that it has lost while it asked the cluster", async () => {
    const { open, register } = await ready();
    const machine = movable();
    const opening = open({}, machine);
    machine.place.address = "10.0.0.2";
    await opening;
    expect(register.mock.calls.map(([, , options]) => options?.host)).toEqual(["10.0.0.2"]);
  });
});

describe("the report of an instance", () => {
  test("says what it runs, and is written only when it changes, while its health is repeated", async () => {
    const { site, open, report, txn, health, logged } = await ready();
    await open({ overrides: { stopTimeout: 5 } });
    const { head: stored, headIndex } = await site.read();
    const { runId } = stored!.current;
    expect(await report()).toMatchObject({
      ...{ startId: "start", headIndex, wanted: runId, running: runId, count: 2, readyCount: 2, processes: [{}, {}] },
      ...{ isHealthy: true, isChanging: false, canCompare: true, overrides: ["stop-timeout"], problems: [] },
    });
    expect(health).toHaveBeenLastCalledWith(
      { name: "shop", id: "vm1", check: "processes", status: "passing", output: expect.any(String) },
      { signal: expect.any(AbortSignal) },
    );
    expect(txn.mock.lastCall![0].then![0]).not.toHaveProperty("autoPurge");
    for (const spy of [txn, health]) spy.mockClear();
    await site.pass(15);
    expect([txn.mock.calls.length, health.mock.calls.length]).toEqual([0, 3]);
    expect(logged("reconcile")).toBe(0);
  });

  test("is written again with its health as soon as the cluster shows that the lease has ended", async () => {
    const { site, open, report, verdicts, logged } = await ready();
    await open();
    const records = new Map([...site.cluster.records].filter(([key]) => !key.includes("reports/")));
    site.cluster.backUp()();
    site.cluster.records = records;
    verdicts.push({ entries: new Map([["shop/vm1", { type: "instance", instance: { state: "warning" } }]]) });
    await site.pass(0.1);
    expect([(await report())?.startId, site.cluster.instances.get("shop/vm1")?.state]).toEqual(["start", "passing"]);
    expect(logged("as warning")).toBe(1);
  });

  test("with a version that the machine keeps leaves no history, and the drift is logged once", async () => {
    const { open, report, txn, logged } = await ready({ localState: { ...SAVED.localState!, counts: { web: 1 } } });
    await open();
    expect(await report()).toMatchObject({ scale: 1, kept: { head: SAVED.localState!.head, counts: { web: 1 } } });
    expect(txn.mock.lastCall![0].then![0]).toMatchObject({ autoPurge: true });
    expect(logged("dister reconcile shop")).toBe(1);
  });

  test("names no kept version if the machine has only rejected the cluster's", async () => {
    const site = await Site.running(0);
    const rolledBack = (await site.read()).head!.current.runId;
    const { open, txn } = rig(site, { localState: { ...NO_LOCAL_STATE, rolledBack } });
    await open();
    const { value } = txn.mock.lastCall![0].then![0] as { value: string };
    expect([value.includes("drift"), value.includes("kept")]).toEqual([true, false]);
  });

  test.for([{ protocol: "tcp" }, { maxSurge: 0 }] as const)("offers no canary with %j", async (overrides) => {
    const { open, report } = await ready();
    await open({ overrides, protocol: "protocol" in overrides ? "tcp" : "http" });
    expect((await report())?.canCompare).toBe(false);
  });

  test("tells at once that the state cannot be saved, and the health is cut to what the cluster accepts", async () => {
    const { site, open, report, disk, keeper, launcher, health } = await ready();
    await open();
    disk.isFull = true;
    keeper.update({ port: 1 });
    await site.clock.pass(1, 1);
    expect((await report())?.problems).toMatchObject([{ type: "unsaved" }]);
    for (const process of launcher.running)
      process.check = async () => ({ outcome: "failed", output: "x".repeat(300) });
    await site.until(() => site.cluster.instances.get("shop/vm1")?.state === "critical");
    expect(health.mock.lastCall![0]).toMatchObject({ output: expect.stringMatching(/^.{256}$/) });
  });

  test.for([
    ["a refusal is logged, and not repeated", DENIED, 1, 0],
    ["an outage is repeated", OUTAGE, 0, 0],
    ["an unknown outcome is repeated", new DisterError("DISTER_ERR_UNKNOWN_OUTCOME"), 0, 0],
    ["a final error with an unknown effect is repeated", new DisterError("DISTER_ERR_INTERNAL"), 0, 0],
    ["a lost lease is repeated", new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: 1 }), 0, 1],
    ["a removed service is repeated", new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name: "shop" }), 0, 1],
  ] as const)("after %s", async ([, error, refusals, removals]) => {
    const { site, open, txn, logged, refused } = await ready();
    txn.mockRejectedValue(error);
    await open();
    txn.mockClear();
    await site.pass(7);
    expect([logged("cannot report"), logged("registers again"), refused.mock.calls]).toEqual([refusals, removals, []]);
    expect([txn.mock.calls.length === 0, site.cluster.instances.get("shop/vm1")?.state === "passing"]).toEqual(
      Array(2).fill(error === DENIED),
    );
  });
});

test("a report whose successor has an unknown outcome is written again, although it is the same as before", async () => {
  const { site, open, txn, keeper, report } = await ready();
  await open();
  txn.mockImplementationOnce(async (transaction) => {
    await site.client.txn(transaction);
    keeper.failure = undefined;
    throw new DisterError("DISTER_ERR_UNKNOWN_OUTCOME");
  });
  keeper.failure = "no space left";
  keeper.onChange();
  await site.pass(1);
  expect([keeper.failure, (await report())?.problems]).toEqual([undefined, []]);
});

test("after a success, the next failure is repeated soon, however many came before", async () => {
  const { site, open, health } = await ready();
  await open();
  for (let count = 0; count < 8; count++) health.mockRejectedValueOnce(DENIED);
  await site.pass(20);
  health.mockClear().mockRejectedValueOnce(DENIED);
  await site.until(() => health.mock.calls.length > 0);
  await site.pass(0.2);
  expect(health).toHaveBeenCalledTimes(2);
});

test("the watch of the cluster's verdict is repeated after an error, and ends with the instance", async () => {
  const { site, open, watch, verdicts } = await ready();
  verdicts.push(OUTAGE);
  await site.finish((await open()).stop());
  const calls = watch.mock.calls.filter(([what]) => "service" in what);
  expect(calls.map(([, options]) => options?.signal?.aborted)).toEqual([true, true]);
});

test.for([
  ["the end of its lease", new DisterError("DISTER_ERR_INVALID", { field: "id" }), "registers again"],
  [
    "the removal of the instance",
    new DisterError("DISTER_ERR_INSTANCE_NOT_FOUND", { name: "shop", id: "vm1" }),
    "registers again",
  ],
  ["any other refusal", DENIED, "no right"],
] as const)("a fresh machine outlives %s between its registration and its first health", async ([, error, line]) => {
  const { site, open, health, refused, logged } = await ready();
  health.mockRejectedValueOnce(error);
  await open();
  await site.until(() => site.cluster.instances.get("shop/vm1")?.state === "passing");
  expect([refused.mock.calls, logged(line)]).toEqual([[], 1]);
});

describe("a missing right", () => {
  test.for([
    ["ends a fresh machine", {}, 1],
    ["is only logged by a machine that has saved a version", SAVED, 0],
  ] as const)("to register or to watch %s", async ([, state, count]) => {
    const registering = await ready(state);
    registering.register.mockRejectedValue(DENIED);
    await registering.open();
    expect([registering.refused.mock.calls.length, registering.logged("no right")]).toEqual([count, 1 - count]);
    const watching = await ready(state);
    watching.watch.mockImplementationOnce(() => {
      throw DENIED;
    });
    await watching.open();
    expect(watching.refused).toHaveBeenCalledTimes(count);
  });

  test.for([
    [DENIED, 1, true],
    [OUTAGE, 0, false],
  ] as const)("is tried less often than an outage, and ends no instance that was accepted (%#)", async (row) => {
    const [error, lineCount, isRare] = row;
    const { site, open, health, refused, logged } = await ready();
    await open();
    health.mockClear().mockRejectedValue(error);
    await site.pass(25);
    expect([refused.mock.calls, logged(error.message), health.mock.calls.length < 15]).toEqual([[], lineCount, isRare]);
  });
});

test.for<[string, object | undefined, string]>([
  ["nothing is stored", undefined, "the first release"],
  ["no release is stored", { settings: SETTINGS }, "the first release"],
  [
    "the version lacks its type",
    { settings: { processes: { api: { command: "api" } } } },
    "a version with the process type web",
  ],
])("an instance says what it waits for if %s", async ([, change, missing]) => {
  const site = new Site();
  if (change) await site.deploy(change);
  const { open, logged } = rig(site);
  await open();
  expect([logged(`waiting for ${missing}`), logged("waiting for")]).toEqual([1, 1]);
});

describe("at its end, an instance", () => {
  test.for([
    [1_000, 16_000],
    [50_000, 60_000],
  ] as const)(
    "that must drain for %i ms waits at most %i ms, and logs what went wrong",
    async ([minWaitMs, waitMs]) => {
      const { open, drain, logged, launcher } = await ready();
      const instance = await open({ minWaitMs });
      drain.mockResolvedValueOnce({ pending: ["caller"] } as never).mockRejectedValueOnce(DENIED);
      for (let count = 0; count < 3; count++) await instance.drain();
      expect(drain).toHaveBeenCalledWith({ minWaitMs, waitMs, timeoutMs: 3_000 });
      expect([logged("by caller"), logged("no right"), logged("drain"), launcher.releases]).toEqual([1, 1, 2, "v1 v1"]);
    },
  );

  test.for([false, true])("stops its processes, leaves, and keeps its last outcome (cut off: %s)", async (isCut) => {
    const { site, open, leave, launcher, keeper, link } = await ready();
    const instance = await open();
    link.isCut = isCut;
    await site.pass(isCut ? 5 : 0);
    const startMs = site.clock.nowMs();
    await site.finish(instance.stop());
    expect(site.clock.nowMs() - startMs).toBeLessThan(1_000);
    expect([launcher.releases, leave.mock.calls.length, keeper.state.outcome?.result]).toEqual(["", 1, "done"]);
  });
});
