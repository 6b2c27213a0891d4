// Instances have the zones of their machines, and a zone can be drained.

import { RandomCluster, sampleSize } from "@dister/testing/internal";
import type { ServiceInstance } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { expect, test } from "vitest";
import { encodeCommand, type Store, stateHash } from "../src/index.ts";
import { EntryMaker } from "./check.ts";
import { open, transfer } from "./harness.ts";
import { joined } from "./machine-steps.ts";

/** Finds the zone without any index. An address that machines in several zones have is in no zone. */
function expectedZone(store: Store, { agent, machine, member, local, host }: ServiceInstance): string | undefined {
  const own = store.machines().filter((one) => {
    if (agent !== undefined) return one.agent === agent;
    if (machine !== undefined) return one.name.toLowerCase() === machine.toLowerCase();
    return !one.addressTaken && one.aliases.includes((member ?? local ?? host)!);
  });
  const isByAddress = own.length === 0 && agent === undefined && machine === undefined;
  const reporting = store
    .machines()
    .filter((one) => !one.addressTaken && one.reportedAddresses?.includes((member ?? local ?? host)!));
  const zones = new Set((isByAddress ? reporting : own).flatMap(({ meta }) => meta["zone"] ?? []));
  return zones.size === 1 ? [...zones][0] : undefined;
}

/** @returns the number of instances that have a zone. */
function expectZones(store: Store, place: string): number {
  const instances = store.services().flatMap(({ instances }) => instances);
  const zones = instances.map(({ machineZone }) => machineZone);
  expect(zones, place).toEqual(instances.map((instance) => expectedZone(store, instance)));
  const isInDrainedZone = (zone: string | undefined) => zone !== undefined && store.zoneDrain(zone) !== undefined;
  const missedMachines = store
    .machines()
    .filter(({ meta, mode }) => mode === "active" && isInDrainedZone(meta["zone"]));
  const missed = instances.filter(({ mode, machineZone }) => mode === "active" && isInDrainedZone(machineZone));
  expect([...missedMachines, ...missed], place).toEqual([]);
  return zones.filter(Boolean).length;
}

test("every instance has the zone of its machine, through joins, moves, renames, removals, and a restore", async () => {
  let zonedCount = 0;
  for (let seed = 1; seed <= sampleSize(200, 12); seed++) {
    const store = await open();
    const cluster = new RandomCluster(store, { seed, encodeCommand });
    for (let step = 1; step <= 400; step++) {
      await store.apply([cluster.next()]);
      zonedCount += expectZones(store, `seed ${seed}, step ${step}`);
    }
    const copy = await open();
    await transfer(store, copy);
    for (let step = 1; step <= 50; step++) {
      const entry = cluster.next();
      for (const one of [store, copy]) await one.apply([entry]);
    }
    expect(await stateHash(copy), `seed ${seed}`).toEqual(await stateHash(store));
    copy.renumber(10_000);
    expectZones(copy, `seed ${seed}, restored`);
  }
  expect(zonedCount).toBeGreaterThan(500);
});

async function start(stateVersion: number) {
  const store = await open();
  const make = new EntryMaker();
  const setVersion = (version: number) => store.apply([make.membership(membershipOf([], version))]);
  await setVersion(stateVersion);
  const steps = await joined(store, make);
  await steps.register();
  const setZoneMode = (mode: "active" | "draining", isForced?: true) =>
    steps.apply({ type: "zoneMode", zone: "east", mode, isForced });
  return { ...steps, store, setVersion, setZoneMode };
}

test("instances get no zone before state version 6, and get it with the first command after the upgrade", async () => {
  const { store, apply, pass, setVersion } = await start(5);
  await apply({ type: "machineSet", name: "web1", address: "127.0.1.1", meta: { zone: "east" } });
  expect(store.service("web")!.instances[0]).not.toHaveProperty("machineZone");
  await setVersion(6);
  await pass(0);
  expect(store.service("web")!.instances).toMatchObject([{ machineZone: "east" }]);
});

test("the drain of a zone needs force to take the last instance, and its end leaves a machine's own drain", async () => {
  const { apply, register, setMode, setZoneMode, use } = await start(6);
  await apply({ type: "machineMeta", name: "web1", meta: { zone: "east" } });
  expect((await setZoneMode("draining")).error?.message).toContain("no instance in use of web");
  expect(use()).toBe("used");
  await setZoneMode("draining", true);
  expect(use()).toBe("unused");
  await setZoneMode("active");
  await register({ id: "2", meta: { zone: "west" }, agent: undefined, host: "127.0.1.9" });
  await setZoneMode("draining");
  expect([use(), use("2")]).toEqual(["unused", "used"]);
  await setMode("draining");
  await setZoneMode("active");
  expect(use()).toBe("unused");
  await setMode("active");
  expect(use()).toBe("used");
});

test("an instance at a second address follows the zone and its drain, until another machine proves to have the address", async () => {
  const { store, apply, register, setMode, setZoneMode, use } = await start(6);
  const host = "127.0.1.9";
  await register({ id: "2", agent: undefined, host });
  await apply({ type: "machineMeta", name: "web1", meta: { zone: "east" }, reportedAddresses: [host] });
  expect(store.instance({ service: "web", id: "2" })).toMatchObject({ machineZone: "east" });
  await setMode("draining");
  expect(use("2"), "a node cannot drain an address that it only claims").toBe("used");
  expect((await setZoneMode("draining")).error?.message).toContain("no instance in use of web");
  await setZoneMode("draining", true);
  expect(use("2")).toBe("unused");
  await setZoneMode("active");
  expect(use("2")).toBe("used");
  await setZoneMode("draining", true);
  await apply({ type: "machineSet", name: "other", address: host, meta: {} });
  await apply({ type: "machineMeta", name: "other", meta: {}, aliases: [host] });
  expect(store.instance({ service: "web", id: "2" })).not.toHaveProperty("machineZone");
  expect(use("2")).toBe("used");
});
