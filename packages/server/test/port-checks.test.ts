// The leader's connections to the ports of a silent agent.

import type { InstanceSpec } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { AGENT, machine, NAME, type Setup } from "./heard-machine.ts";

test("a port that does not answer becomes a last resort within four seconds of the last heartbeat", async () => {
  const { bench, now, beat, use } = await machine();
  now.port = "timeout";
  await bench.pass(3_500);
  expect(use()).toBe("used");
  await bench.pass(400);
  expect(use()).toBe("last resort");
  await beat();
  await bench.pass(200);
  expect(use()).toBe("used");
});

test("a program that ends after its node leaves the answers at once, and is no last resort when the lease ends", async () => {
  const { bench, now, stop, use } = await machine();
  await stop();
  await bench.pass(1_000);
  expect(use()).toBe("used");
  now.port = "refused";
  await bench.pass(650);
  expect(use()).toBe("unused");
  await bench.pass(20_000);
  expect([bench.state.instance(NAME)!.away, use()]).toEqual([true, "unused"]);
});

test.each(["refused", "timeout", "notRun"] as const)(
  "a port whose result was always %s waits for the lease",
  async (port) => {
    const { bench, use } = await machine({ port });
    await bench.pass(14_000);
    expect(use()).toBe("used");
    await bench.pass(2_000);
    expect(use()).toBe("last resort");
  },
);

test("a port that could not be reached at first is tried again", async () => {
  const { bench, now, beat, use } = await machine({ port: "refused" });
  now.port = "open";
  await beat(10_000);
  now.port = "refused";
  await bench.pass(3_000);
  expect(use()).toBe("unused");
});

test("a new firewall causes one false alarm, and no second one", async () => {
  const { bench, now, beat, use } = await machine();
  now.port = "refused";
  await bench.pass(3_000);
  expect(use()).toBe("unused");
  await beat(2_000);
  await bench.pass(10_000);
  expect(use()).toBe("used");
});

test("the failure of a port ends no session", async () => {
  const { bench, now, vote, stop, use } = await machine({ instances: () => [{ checks: [{ type: "tcp" }] }] });
  await vote(1);
  await bench.pass(100);
  const sessions = [
    await bench.write({ type: "leaseAdd", lease: { ttlMs: 0, instances: [NAME] } }),
    await bench.write({ type: "leaseAdd", lease: { ttlMs: 0, instances: [{ ...NAME, check: "1" }] } }),
    await bench.write({ type: "leaseAdd", lease: { ttlMs: 0, agent: AGENT, needsAgent: true } }),
  ];
  now.port = "refused";
  await stop();
  await bench.pass(5_000);
  expect([use(), sessions.map((id) => bench.state.lease(id)?.id)]).toEqual(["unused", sessions]);
});

test.each([
  ["the same leader", false],
  ["a new leader", true],
])("after a reboot, an instance returns only with a new result of its check, at %s", async (_name, elects) => {
  const { bench, now, join, beat, vote, stop, use } = await machine({
    instances: () => [{ checks: [{ type: "tcp" }] }],
  });
  await vote(1);
  now.port = "refused";
  await stop();
  await bench.pass(500);
  if (elects) await bench.restart();
  await join();
  await beat(3_000);
  expect(use()).toBe("unused");
  await vote(1);
  expect(use()).toBe("used");
});

test("an instance whose check fails after a reboot is never in use in between", async () => {
  const { bench, now, join, vote, stop, use } = await machine({ instances: () => [{ checks: [{ type: "tcp" }] }] });
  await vote(1);
  now.port = "refused";
  await stop();
  await bench.pass(500);
  const uses = new Set<string>();
  bench.state.onChange(() => void uses.add(use()));
  await join();
  await vote(0);
  expect([[...uses], bench.state.instance(NAME)!.portFailure]).toEqual([["unused"], undefined]);
});

test("the result that a paused agent had before the failure does not end it", async () => {
  const { bench, now, beat, vote, use } = await machine({ instances: () => [{ checks: [{ type: "tcp" }] }] });
  const { definedIndex } = bench.state.instance(NAME)!;
  await vote(1);
  now.port = "refused";
  await bench.pass(5_000);
  await beat();
  await vote(1, definedIndex);
  expect(use()).toBe("unused");
});

test.each([
  ["refused", "unused"],
  ["timeout", "used"],
] as const)(
  "after the result %s, an instance with an earlier report is %s when its agent returns",
  async (port, then) => {
    const { bench, now, beat, use } = await machine({
      instances: () => [{ checks: [{ type: "ttl", ttlMs: 3_600_000 }] }],
    });
    await bench.report({ name: "web", id: "1" });
    await beat(1_000);
    now.port = port;
    await bench.pass(5_000);
    await beat(2_000);
    expect(use()).toBe(then);
    await bench.report({ name: "web", id: "1" });
    await bench.pass(200);
    expect(use()).toBe("used");
  },
);

test("a new leader knows the ports that it has reached before, and keeps a failure until it hears the agent", async () => {
  const { bench, now, use } = await machine();
  now.port = "refused";
  await bench.elect();
  await bench.pass(3_000);
  expect(use()).toBe("unused");
  await bench.elect();
  await bench.pass(2_000);
  expect(use()).toBe("unused");
});

describe("a leader that has just started", () => {
  test.each(["refused", "timeout"] as const)(
    "makes an instance that has died meanwhile a last resort within four seconds (%s), until the agent is back",
    async (port) => {
      const { bench, now, beat, use } = await machine();
      now.port = port;
      await bench.restart();
      await bench.pass(2_400);
      expect(use()).toBe("used");
      await bench.pass(1_500);
      expect(use()).toBe("last resort");
      await beat(1_000);
      await bench.pass(10_000);
      expect(use()).toBe("used");
    },
  );

  test("waits for the lease if it could not reach the port before either", async () => {
    const { bench, use } = await machine({ port: "refused" });
    await bench.restart();
    await bench.pass(14_000);
    expect(use()).toBe("used");
  });

  test("still knows the port after a further restart", async () => {
    const { bench, now, use } = await machine({ instances: () => [{}, {}] });
    now.port = "refused";
    await bench.restart();
    await bench.write({ type: "instanceDelete", instances: [{ service: "web", id: "2" }] });
    await bench.pass(1_500);
    expect(bench.savedPorts).toEqual(["192.0.2.1:1"]);
    await bench.restart();
    await bench.pass(3_000);
    expect(use()).toBe("last resort");
  });

  test("keeps the saved ports until its state is current", async () => {
    const { bench, beat } = await machine();
    const savedPorts = ["192.0.2.1:1", "192.0.2.1:2"];
    Object.assign(bench, { savedPorts, hasCaughtUp: false });
    await bench.restart();
    await beat(5_000);
    expect(bench.savedPorts).toEqual(savedPorts);
    bench.hasCaughtUp = true;
    await beat(2_000);
    expect(bench.savedPorts).toEqual(["192.0.2.1:1"]);
  });
});

test("a server that stops saves the port that it has just reached", async () => {
  const { bench } = await machine();
  await bench.register({ name: "api", instances: [{ host: "192.0.2.1", port: 80, agent: AGENT, checks: [] }] });
  await bench.pass(100);
  await bench.restart();
  expect(bench.savedPorts).toEqual(["192.0.2.1:1", "192.0.2.1:80"]);
});

test.each([
  { ttl: "lease", ttlMs: 60_000, isAwaited: true },
  { ttl: "check", ttlMs: 60_000, isAwaited: true },
  { ttl: "lease", ttlMs: 3_600_000, isAwaited: false },
  { ttl: "check", ttlMs: 3_600_000, isAwaited: false },
])("a new leader says that it waits for a $ttl of $ttlMs ms: $isAwaited", async ({ ttl, ttlMs, isAwaited }) => {
  const withTtl: Setup["instances"] = async (bench) => [
    ttl === "lease"
      ? { lease: await bench.write({ type: "leaseAdd", lease: { ttlMs } }) }
      : { checks: [{ type: "ttl", ttlMs }] as InstanceSpec["checks"] },
  ];
  const { bench, beat } = await machine({ instances: withTtl });
  const isWaiting = (): boolean => "isWaiting" in bench.leader.heard({ agents: [], reports: [], asksForWait: true });
  if (ttl === "check") await bench.report({ name: "web", id: "1", status: "passing" });
  expect(isWaiting()).toBe(false);
  await bench.elect();
  await beat(59_000);
  expect(isWaiting()).toBe(isAwaited);
  await beat(2_000);
  expect(isWaiting()).toBe(false);
});

test("a program that renews its own lease stays in use, and one that does not is checked", async () => {
  let lease = 0;
  const { bench, now, use } = await machine({
    async instances(bench) {
      lease = await bench.write({ type: "leaseAdd", lease: { ttlMs: 60_000 } });
      return [{ lease }];
    },
  });
  now.port = "timeout";
  await bench.pass(4_000);
  expect(use()).toBe("last resort");
  bench.leader.checks.leasesRenewed([lease]);
  await bench.pass(200);
  expect(use()).toBe("used");
  await bench.pass(20_000);
  expect(use()).toBe("used");
});

test("a pause of the leader is no silence of an agent", async () => {
  const { bench, now, beat } = await machine();
  bench.clock.pause(10_000);
  await bench.pass(1_000);
  await beat(3_000);
  expect(now.connectionCount).toBe(1);
});

test.each<[string, Setup]>([
  ["at loopback", { instances: () => [{ host: "127.0.0.1" }] }],
  ["without a port", { instances: () => [{ port: undefined }] }],
  ["without an agent", { instances: () => [{ agent: undefined }] }],
  ["of an agent at loopback", { address: "127.0.0.1" }],
])("the leader never connects to an instance %s", async (_name, setup) => {
  const { bench, now } = await machine(setup);
  await bench.pass(10_000);
  expect(now.connectionCount).toBe(0);
});

test("a program gets one connection while its agent is heard, and fewer than 100 in a silence of an hour", async () => {
  const { bench, now, beat } = await machine({ leaseMs: 3_600_000 });
  await beat(60_000);
  expect(now.connectionCount).toBe(1);
  await bench.clock.pass(3_600_000, 1_000);
  expect(now.connectionCount).toBeGreaterThan(10);
  expect(now.connectionCount).toBeLessThan(100);
});

test("the leader opens at most 100 connections a second to new ports, and 500 to those of silent agents", async () => {
  const { bench, now, beat, stop } = await machine({ instances: () => Array.from({ length: 1_000 }, () => ({})) });
  expect(now.connectionCount).toBeLessThanOrEqual(300);
  await beat(10_000);
  expect(now.connectionCount).toBe(1_000);
  await stop();
  await bench.pass(1_000);
  expect(now.connectionCount - 1_000).toBeGreaterThan(400);
  expect(now.connectionCount - 1_000).toBeLessThanOrEqual(500);
});
