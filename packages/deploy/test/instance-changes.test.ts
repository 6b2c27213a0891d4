// What one instance does during a change. The tests write the head and the trial themselves.

import type { TrialStep } from "@dister/supervisor/internal/reports";
import { expect, test, vi } from "vitest";
import type { Settings } from "../src/settings/settings.ts";
import { ready, rig } from "./instance-rig.ts";
import { version } from "./rollout-samples.ts";
import { SETTINGS, Site } from "./site.ts";

const HEAD = "@deploy/shop/now/head";
const EXCLUSIVE = {
  ...SETTINGS,
  processes: { web: { command: "db", maxSurge: 0, startTimeout: 7_000 } },
};

async function store(site: Site, number: number, settings: Settings = SETTINGS): Promise<void> {
  const value = JSON.stringify({
    ...(await site.read()).head,
    revision: number,
    current: version(number, { settings }),
  });
  await site.client.txn({
    then: [
      { op: "delete", key: HEAD },
      { op: "put", key: HEAD, value },
    ],
  });
}

async function offer(site: Site, step: TrialStep): Promise<void> {
  const { headIndex } = await site.read();
  const judging = {
    responseTimeoutMs: 1_000,
    failOn: [],
    expect: [],
    hasCookies: true,
    pages: "none",
    hasPreview: false,
    anomalies: [],
  };
  const value = JSON.stringify({
    version: version(2, { settings: SETTINGS }),
    headIndex,
    steps: { start: step },
    judging,
  });
  const { id: lease } = await site.client.lease({ ttlMs: 10_000 });
  await site.client.txn({ then: [{ op: "put", key: "@deploy/shop/now/trial", value, lease }] });
}

test("during a trial an instance reports once a second, and still repeats its health", async () => {
  const { site, open, txn, health } = await ready();
  await open({ ttlMs: 1_500 });
  await offer(site, "fetch");
  await site.pass(1);
  const written = vi.spyOn(site.cluster.instances, "set");
  for (const spy of [txn, health]) spy.mockClear();
  await site.pass(4);
  expect([txn.mock.calls.length, health.mock.calls.length]).toEqual([4, 8]);
  expect(written.mock.calls.length).toBeLessThan(30);
});

test("the reports of a trial do not depend on anything else happening at the instance", async () => {
  const { site, open, txn } = await ready();
  await open({ overrides: { count: 0 } });
  await offer(site, "fetch");
  await site.pass(1);
  txn.mockClear();
  await site.pass(4);
  expect(txn).toHaveBeenCalledTimes(4);
});

test("a canary runs as long as the cluster is reached, stops one TTL after that, and returns with the cluster", async () => {
  const { site, open, link, launcher, report } = await ready();
  await open({ ttlMs: 6_000 });
  await offer(site, "start");
  await site.pass(2);
  const { beat } = (await report())!.trial!;
  await site.pass(1);
  expect((await report())?.trial).toMatchObject({ id: "run2", step: "start", beat: beat + 1 });
  await site.pass(7);
  link.isCut = true;
  await site.pass(3);
  expect([launcher.releases, launcher.started.length]).toEqual(["v1 v1 v2", 3]);
  await site.pass(4);
  expect(launcher.releases).toBe("v1 v1");
  link.isCut = false;
  await site.pass(3);
  expect(launcher.releases).toBe("v1 v1 v2");
});

test("a canary stops after one TTL also if the cluster has never accepted the health of its instance", async () => {
  const { site, open, health, launcher } = await ready();
  health.mockRejectedValue(new Error("denied"));
  await open({ ttlMs: 6_000 });
  await offer(site, "start");
  await site.pass(3);
  expect(launcher.releases).toBe("v1 v1 v2");
  await offer(site, "compare");
  await site.pass(4);
  expect(launcher.releases).toBe("v1 v1");
});

test("an instance is changing while old processes serve, and takes no version once it has stopped", async () => {
  const { site, open, report, logged } = await ready();
  const instance = await open();
  await store(site, 2);
  await site.pass(0.3);
  expect((await report())?.isChanging).toBe(true);
  await site.finish(instance.stop());
  await store(site, 3, { processes: {} });
  await site.pass(1);
  expect(logged("waiting for")).toBe(0);
});

test("an instance that needs another protocol says so, and keeps its processes", async () => {
  const { site, open, launcher } = await ready();
  const outgrown = vi.fn();
  void (await open()).outgrown.then(outgrown);
  await store(site, 2, { processes: { web: { command: "server", protocol: "tcp" } } });
  await site.pass(3);
  expect([outgrown.mock.calls, launcher.releases]).toEqual([[["tcp"]], "v1 v1"]);
});

/** An exclusive instance that has replaced its process, and cannot give its lock back until the test calls `release`. */
async function holdingTurn() {
  const site = await Site.running(0, EXCLUSIVE);
  const parts = rig(site);
  let release = (): void => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const lock = vi.spyOn(parts.client, "lock").mockResolvedValue({ release: () => released } as never);
  const instance = await parts.open();
  await store(site, 2, EXCLUSIVE);
  await site.pass(4);
  return { ...parts, site, instance, lock, release };
}

test("an exclusive instance is changing until it has given its turn back", async () => {
  const { site, lock, launcher, report, release } = await holdingTurn();
  expect(lock.mock.lastCall![1]).toMatchObject({ waitMs: 14_000, timeoutMs: 3_000 });
  expect([launcher.releases, await report()]).toMatchObject(["v2", { readyCount: 1, isChanging: true }]);
  release();
  await site.clock.pass(1, 1);
  expect((await report())?.isChanging).toBe(false);
});

test("a second turn waits for the first, and the stop of the instance waits for both", async () => {
  const { site, instance, lock, launcher, release } = await holdingTurn();
  lock.mockResolvedValue({ release: () => new Promise(() => {}) } as never);
  await store(site, 3, EXCLUSIVE);
  await site.pass(2);
  expect([launcher.releases, lock.mock.calls.length]).toEqual(["v2", 1]);
  release();
  await site.pass(2);
  expect(launcher.releases).toBe("v3");
  const stopped = vi.fn();
  void instance.stop().then(stopped);
  await site.pass(1);
  expect(stopped).not.toHaveBeenCalled();
});

test("an exclusive instance that shuts down during its turn gives up its return to use", async () => {
  const site = await Site.running(0, EXCLUSIVE);
  const { open, client } = rig(site);
  const instance = await open();
  site.cluster.instances.set("shop/vm2", { service: "shop", id: "vm2", state: "passing", checks: [] } as never);
  const setMode = vi.spyOn(client.services, "setMode");
  await store(site, 2, EXCLUSIVE);
  await site.pass(0.3);
  await instance.drain();
  await site.pass(3);
  expect(setMode.mock.lastCall).toMatchObject([{ mode: "active" }, { signal: { aborted: true } }]);
});

test("an instance saves each version that has worked, even if the head has moved on to one that cannot run", async () => {
  const { site, open, keeper, launcher } = await ready();
  launcher.scripts["v2"] = { fetchMs: 600_000 };
  await open();
  await store(site, 2);
  await site.until(() => keeper.localState.worked.length > 0);
  expect(keeper.localState.worked[0]!.version.release).toBe("v1");
});

test("an instance keeps the opened variables of a version only while that is in use", async () => {
  const { site, open } = await ready();
  const instance = await open();
  const want = vi.spyOn(instance.supervisor, "want");
  await offer(site, "fetch");
  await site.pass(0.5);
  await offer(site, "fetch");
  await site.pass(0.5);
  const [first, second] = want.mock.calls.map(([wanted]) => wanted);
  expect(second!.trial!.variables).toBe(first!.trial!.variables);
  expect(second!.stored.variables).toBe(first!.stored.variables);
  await site.client.txn({ then: [{ op: "delete", key: "@deploy/shop/now/trial" }] });
  await site.pass(0.5);
  await offer(site, "fetch");
  await site.pass(0.5);
  expect(want.mock.lastCall![0].trial!.variables).not.toBe(first!.trial!.variables);
});

test("an outdated instance never gets more weight than it was given", async () => {
  const { site, open, launcher } = await ready();
  launcher.scripts["v2"] = { fetchFails: true };
  await open({ weight: 0 });
  await store(site, 2);
  await site.pass(1);
  expect(site.cluster.instances.get("shop/vm1")).toMatchObject({ state: "warning", weight: 0 });
});

test("an instance keeps the opened variables of the stored version while it still runs another", async () => {
  const { site, open, launcher } = await ready();
  launcher.scripts["v3"] = { fetchMs: 600_000 };
  const want = vi.spyOn((await open()).supervisor, "want");
  for (let count = 0; count < 2; count++) {
    await store(site, 3);
    await site.pass(0.5);
  }
  expect(want.mock.calls[1]![0].stored.variables).toBe(want.mock.calls[0]![0].stored.variables);
});
