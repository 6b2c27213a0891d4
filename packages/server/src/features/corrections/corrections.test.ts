import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { ManualClock, SeededRng } from "@dister/testing";
import { NO_LOGGER, type ServiceInstance } from "@dister/types";
import { hexIdOf } from "@dister/types/internal";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Node, OPEN, REFUSED, SILENT, serviceAt } from "../../../test/correcting-node.ts";
import { serviceOf } from "../../../test/service-of.ts";
import { CHECKER_DEFAULTS, Checker } from "../health/checker.ts";
import { ServiceBalancers } from "../services/service-balancers.ts";
import { CONNECTIONS_PER_SECOND } from "./port-watch.ts";

/** The most of these times within any one second. */
function busiestSecond(timesMs: readonly number[]): number {
  const sorted = timesMs.toSorted((a, b) => a - b);
  return Math.max(...sorted.map((fromMs, at) => sorted.findLastIndex((ms) => ms < fromMs + 1_000) - at + 1));
}

test("a service that was asked for before an outage has the right first answer, until a leader has judged", async () => {
  const node = new Node(serviceAt([1, 2]));
  node.results.set(2, REFUSED);
  node.ask();
  await node.pass(9_500);
  expect([node.connections, node.corrections.report()]).toEqual([[], undefined]);
  await node.pass(6_000);
  expect(node.ask()).toEqual([1]);
  const instances = [{ service: "web", id: "p2", reason: "portClosed" }];
  expect(node.corrections.report()).toEqual({ count: 1, instances });

  node.isFresh = true;
  expect(node.ask()).toEqual([1]);
  // The lease of 15 seconds, and the 8.3 seconds for which a leader may wait for three machines.
  await node.pass(23_000);
  expect([node.ask(), node.corrections.report()]).toEqual([[1], { count: 1, instances, isUpToDate: true }]);
  await node.pass(500);
  expect(node.corrections.corrected(node.service)).toBe(node.service);
  node.connections.length = 0;
  await node.pass(20_000);
  expect([node.connections, node.corrections.report()]).toEqual([[], undefined]);
  node.isFresh = false;
  node.results.clear();
  while (node.corrections.report() === undefined) await node.pass(500);
  expect(node.ask()).toEqual([1, 2]);
});

test.each([
  { asked: "another service", other: [{ ...serviceAt([3]), name: "other" }] },
  { asked: "nothing", other: [] },
])(
  "a node that was asked for $asked in an outage corrects a service that it is first asked for after it",
  async ({ other }) => {
    const node = new Node(serviceAt([1, 2]));
    node.results.set(2, SILENT);
    node.isFresh = true;
    const { service } = node;
    node.service = other[0] ?? service;
    for (const one of other) node.corrections.corrected(one);
    for (; node.ageMs < 30_000; node.ageMs += 500) await node.pass(500);
    Object.assign(node, { ageMs: 0, service });
    await node.pass(3_000);
    node.ask();
    await node.pass(500);
    expect([node.ask(), node.corrections.isCorrecting]).toEqual([[1], true]);
    await node.pass(21_000);
    expect([node.ask(), node.corrections.isCorrecting]).toEqual([[1, 2], false]);
  },
);

test("the wait for the first leader is no outage, unless the node is asked for a service", async () => {
  const node = new Node(serviceAt([1]));
  await node.pass(60_000);
  expect([node.corrections.isCorrecting, node.saved]).toEqual([false, undefined]);
  node.ask();
  await node.pass(500);
  expect(node.corrections.isCorrecting).toBe(true);
});

describe("when a node with a closed port is up to date again", () => {
  async function upToDate(machineCount = 3): Promise<Node> {
    const node = new Node(serviceAt([1, 2]), { machineCount });
    node.results.set(2, SILENT);
    node.ask();
    await node.pass(16_000);
    node.isFresh = true;
    await node.pass(500);
    return node;
  }

  function change(node: Node, port: number, fields: Partial<ServiceInstance>): void {
    const instances = node.service.instances.map((one) => (one.port === port ? { ...one, ...fields } : one));
    node.service = { ...node.service, instances, modifyIndex: node.service.modifyIndex + 1 };
  }

  test("the instance returns with the next connection, which comes no earlier than in the outage", async () => {
    const node = await upToDate();
    node.results.clear();
    await node.pass(5_000);
    expect([node.ask(), node.corrections.report()]).toEqual([[1, 2], undefined]);
    const timesMs = node.connections.filter(({ port }) => port === 2).map(({ atMs }) => atMs);
    expect(Math.min(...timesMs.slice(1).map((ms, at) => ms - timesMs[at]!))).toBeGreaterThanOrEqual(5_000);
  });

  test.each<[string, Partial<ServiceInstance>, number[]]>([
    ["returns if the cluster has seen it pass again", { sinceMs: 7 }, [1, 2]],
    ["returns if another process has registered it", { lease: 70_001 }, [1, 2]],
    ["returns if it has moved", { port: 3 }, [1, 3]],
    ["stays out if a recovery has given it a new index", { definedIndex: 1e9 }, [1]],
  ])("the instance %s", async (_name, fields, ports) => {
    const node = await upToDate();
    change(node, 2, fields);
    expect(node.ask()).toEqual(ports);
  });

  test("a drain of the other instance counts at once, and leaves an answer", async () => {
    const node = await upToDate();
    change(node, 1, { mode: "draining" });
    expect(node.ask()).toEqual([2]);
  });

  test.each([
    { machineCount: 250, waitS: 0, outS: 75 },
    { machineCount: 250, waitS: 40, outS: 75 },
    { machineCount: 250, waitS: 200, outS: 205 },
    // The lease of 15 seconds, and 445 seconds for 400 machines. A longer wait is not for this outage.
    { machineCount: 400, waitS: 600, outS: 460 },
  ])(
    "if the leader of $machineCount machines waits for $waitS s, an instance with an agent stays out for $outS s",
    async ({ machineCount, waitS, outS }) => {
      const node = await upToDate(machineCount);
      change(node, 2, { agent: hexIdOf(new Uint8Array(8).fill(1)) });
      let second = 0;
      for (; second <= outS && node.ask().length === 1; second++) {
        node.isLeaderWaiting = second < waitS;
        await node.pass(1_000);
      }
      expect(second).toBe(outS);
    },
  );

  test.each([
    ["a lease", { lease: 7 }, []],
    ["a ttl check", {}, [{ type: "ttl", ttlMs: 60_000 }]],
  ])(
    "an instance with %s stays out for as long as the leader waits, and one without returns",
    async (_name, fields, checks) => {
      const node = new Node(serviceAt([1, 2, 3], (port) => (port === 2 ? { checks } : {})));
      change(node, 2, fields);
      node.results.set(2, REFUSED).set(3, REFUSED);
      node.ask();
      await node.pass(16_000);
      Object.assign(node, { isFresh: true, isLeaderWaiting: true });
      await node.pass(60_000);
      expect(node.ask()).toEqual([1, 3]);
      node.isLeaderWaiting = false;
      await node.pass(5_000);
      expect(node.corrections.isCorrecting).toBe(false);
    },
  );

  test("an instance that the leader has heard returns after the usual time, although it waits for another", async () => {
    const node = await upToDate();
    change(node, 2, { agent: hexIdOf(new Uint8Array(8).fill(1)) });
    node.isLeaderWaiting = true;
    node.heard.add("p2");
    await node.pass(24_000);
    expect([node.ask(), node.corrections.isCorrecting]).toEqual([[1, 2], true]);
  });

  test("an instance without an agent returns after 75 seconds, although the leader waits for a large fleet", async () => {
    const node = await upToDate(100);
    node.isLeaderWaiting = true;
    await node.pass(74_000);
    expect(node.ask()).toEqual([1]);
    await node.pass(1_500);
    expect(node.ask()).toEqual([1, 2]);
  });

  test("a node in a large fleet stops its connections after 75 seconds if it has nothing left to correct", async () => {
    const node = await upToDate(100);
    node.isLeaderWaiting = true;
    change(node, 2, { health: "silent", sinceMs: 7 });
    await node.pass(75_500);
    node.connections.length = 0;
    await node.pass(20_000);
    expect(node.connections).toEqual([]);
  });

  test("the instance never returns if the leader is lost again", async () => {
    const node = await upToDate();
    await node.pass(20_000);
    for (; node.ageMs < 20_000; node.ageMs += 500) {
      await node.pass(500);
      expect(node.ask()).toEqual([1]);
    }
    expect(node.corrections.report()).toEqual({ count: 1, instances: [expect.anything()] });
  });
});

test("a choice leaves a zone whose ports have closed in an outage, and returns when they open", async () => {
  const node = new Node(serviceAt([1, 2, 3, 4], (port) => ({ meta: { zone: port <= 2 ? "here" : "there" } })));
  const balancers = new ServiceBalancers(new SeededRng(1), node.clock);
  const choose = (): string => {
    const balancer = balancers.of(node.corrections.corrected(node.service), { policy: "weighted", zone: "here" });
    const ports = balancer.pickMany(4).map(({ port }) => String(port));
    return ports.sort().join("");
  };
  const choices = [choose()];
  for (const closed of [[1, 2], [], [1, 3, 4], [1, 2, 3, 4]]) {
    node.results.clear();
    for (const port of closed) node.results.set(port, REFUSED);
    await node.pass(16_000);
    choices.push(choose());
  }
  // If all ports are closed, the service may use UDP, so nothing is corrected.
  expect(choices).toEqual(["12", "34", "12", "2", "12"]);
});

test("a node that is up to date does not read the instances of a service again and again", async () => {
  const service = serviceAt([1, 2]);
  const node = new Node(service);
  node.isFresh = true;
  node.corrections.corrected(service);
  const instances = vi.spyOn(service, "instances", "get");
  for (const _ of [1, 2, 3]) {
    await node.pass(60_000);
    node.corrections.corrected(service);
  }
  expect(instances).not.toHaveBeenCalled();
});

test("in an outage, a node reads the instances of a service only while some port is closed", async () => {
  const service = serviceAt([1, 2]);
  const node = new Node(service);
  node.ask();
  await node.pass(16_000);
  const stored = service.instances;
  const instances = vi.spyOn(service, "instances", "get").mockReturnValue(stored);
  const isRead: boolean[] = [];
  for (const result of [OPEN, REFUSED, OPEN]) {
    node.results.set(2, result);
    await node.pass(6_000);
    instances.mockClear();
    await node.pass(20_000);
    isRead.push(instances.mock.calls.length > 0);
  }
  expect(isRead).toEqual([false, true, false]);
});

test("a port that accepts connections again returns, and an unchanged service stays the same object", async () => {
  const node = new Node(serviceAt([1, 2]));
  node.results.set(2, REFUSED);
  node.ask();
  await node.pass(16_000);
  const corrected = node.corrections.corrected(node.service);
  await node.pass(6_000);
  expect(node.corrections.corrected(node.service)).toBe(corrected);
  node.results.clear();
  await node.pass(6_000);
  expect(node.ask()).toEqual([1, 2]);
});

test("a node connects to nothing for a service that was never asked for, or long ago, nor after its stop", async () => {
  const [never, longAgo, stopped] = [1, 2, 3].map(() => new Node(serviceAt([1]))) as [Node, Node, Node];
  longAgo.isFresh = true;
  longAgo.ask();
  await longAgo.pass(1_300_000);
  longAgo.isFresh = false;
  stopped.corrections.stop();
  stopped.ask();
  for (const node of [never, longAgo, stopped]) {
    await node.pass(30_000);
    expect(node.connections).toEqual([]);
  }
});

test("a node does not connect to its own loopback", async () => {
  const hosts = ["127.0.0.1", "localhost", "::1", "0.0.0.0", "192.0.2.1"];
  const node = new Node(serviceAt([1, 2, 3, 4, 5], (port) => ({ host: hosts[port - 1] })));
  node.ask();
  await node.pass(16_000);
  expect(new Set(node.connections.map(({ port }) => port))).toEqual(new Set([5]));
});

test("the result of an own check counts only for the stored definition, and only while the state is stale", async () => {
  const node = new Node(
    serviceAt([1], () => ({ agent: hexIdOf(new Uint8Array(8).fill(1)), checks: [{ type: "tcp" }] })),
  );
  node.vote = { key: "web/p1 1", definedIndex: 2, status: 0, output: "", latencyMs: null, checks: 2 };
  await node.pass(10_000);
  expect(node.ask()).toEqual([1]);
  node.vote = { ...node.vote, definedIndex: 1 };
  await node.pass(500);
  expect(node.ask()).toEqual([]);
  node.isFresh = true;
  expect(node.ask()).toEqual([1]);
});

describe.each([
  { name: "MySQL at its usual port", port: 3306, checks: [] },
  { name: "a port with a mysql check", port: 3307, checks: [{ type: "mysql", user: "u" }] },
])("$name", ({ port, checks }) => {
  const HOUR_MS = 3_600_000;

  function inOutage(times: { connectMs: number } | { pauseMs: number }): Node {
    const node = new Node(serviceAt([80, port], (one) => (one === port ? { checks } : {})));
    Object.assign(node, times);
    node.ask();
    return node;
  }

  const countOf = (node: Node, of: number): number => node.connections.filter((one) => one.port === of).length;

  test.runIf(process.platform === "linux").each([
    ["its program dies", REFUSED],
    ["its machine is lost", SILENT],
  ])("leaves within a period if %s late in an outage, also far away, and returns", async (_how, result) => {
    const node = inOutage({ connectMs: 300 });
    await node.pass(HOUR_MS / 4);
    node.results.set(port, result);
    await node.pass(6_500);
    expect(node.ask()).toEqual([80]);
    node.results.clear();
    await node.pass(6_500);
    expect(node.ask()).toEqual([80, port]);
  });

  test("gets only a few connections that it can see, and other programs get all", async () => {
    const node = inOutage({ pauseMs: 200 });
    await node.pass(HOUR_MS);
    expect(countOf(node, port)).toBe(30);
    expect(countOf(node, 80)).toBeGreaterThan(600);
  });

  test.runIf(process.platform === "linux")(
    "leaves within a period at a node that has stood still again and again",
    async () => {
      const node = inOutage({ pauseMs: 0 });
      for (let stall = 0; stall < 15; stall++) {
        await node.pass(60_000);
        const count = countOf(node, port);
        node.pauseMs = 200;
        while (countOf(node, port) === count) await node.pass(500);
        node.pauseMs = 0;
      }
      node.results.set(port, REFUSED);
      await node.pass(6_500);
      expect(node.ask()).toEqual([80]);
    },
  );

  test("gets all connections while it is down, also from a busy node", async () => {
    const node = inOutage({ pauseMs: 200 });
    node.results.set(port, SILENT);
    await node.pass(HOUR_MS);
    node.results.clear();
    await node.pass(7_000);
    expect(node.ask()).toEqual([80, port]);
  });

  test("is spared also if another instance has its address", async () => {
    const instances = [[], checks].map((own, at) => ({ id: `i${at}`, host: "192.0.2.1", port, checks: own }));
    const node = new Node(serviceOf({ name: "web", instances }, { health: "passing" }));
    node.pauseMs = 200;
    node.ask();
    await node.pass(HOUR_MS);
    expect(countOf(node, port)).toBe(29);
  });
});

test("a node makes no connection outside Checks.targets, and such an instance stays", async () => {
  const program = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void program.close());
  await once(program, "listening");
  const parts = { clock: new ManualClock(), rng: new SeededRng(1), logger: NO_LOGGER, onState: () => undefined };
  const checker = new Checker(parts, { ...CHECKER_DEFAULTS, targets: ["198.51.100.0/24"] });
  const result = await checker.connect({ host: "127.0.0.1", port: (program.address() as AddressInfo).port });
  expect(result.failure).toBe("notRun");

  const node = new Node(serviceAt([1, 2]));
  node.results.set(2, result);
  node.ask();
  await node.pass(16_000);
  expect(node.ask()).toEqual([1, 2]);
});

test("the connections of a node that stops close no port", async () => {
  const parts = { clock: new ManualClock(), rng: new SeededRng(1), logger: NO_LOGGER, onState: () => undefined };
  const checker = new Checker(parts, CHECKER_DEFAULTS);
  checker.stop();
  expect(await checker.connect({ host: "127.0.0.1", port: 1 })).toMatchObject({ failure: "notRun" });
});

test("a node logs its corrections when they have changed", async () => {
  const node = new Node(serviceAt([1, 2]));
  node.results.set(2, REFUSED);
  node.ask();
  await node.pass(60_000);
  const report = node.corrections.report();
  node.results.clear();
  await node.pass(60_000);
  expect(node.logged).toEqual([report, { count: 0, instances: [] }]);
});

test("a node bounds its own connections and its report, starts with its zone, and reaches every port", async () => {
  const ports = Array.from({ length: 2_000 }, (_, at) => at + 1);
  const node = new Node(serviceAt(ports, (port) => ({ meta: { zone: port > 1_000 ? "here" : "there" } })));
  for (const port of ports.slice(0, 1_000)) node.results.set(port, REFUSED);
  node.ask();
  await node.pass(26_000);
  expect(busiestSecond(node.connections.map(({ atMs }) => atMs))).toBeLessThanOrEqual(CONNECTIONS_PER_SECOND);
  expect(node.connections.slice(0, 1_000).every(({ port }) => port > 1_000)).toBe(true);
  const { count, instances } = node.corrections.report()!;
  expect([count, instances.length]).toEqual([1_000, 20]);
});

/** For each way in which a fleet meets an outage: when a node starts, and how long it then waits for its first question. */
const FLEETS: Record<string, (at: number) => { startMs: number; quietMs: number }> = {
  "all go stale at the same instant": () => ({ startMs: 0, quietMs: 0 }),
  "all are first asked at the same instant of the outage": () => ({ startMs: 0, quietMs: 30_000 }),
  "half of them start together during the outage": (at) => ({ startMs: (at % 2) * 33_000, quietMs: 0 }),
  "they start one after the other during the outage": (at) => ({ startMs: at * 30, quietMs: 0 }),
};

describe.each([100, 250, 1_000])("%i machines connect to a port at most 50 times in any second", (machineCount) => {
  test.each(Object.entries(FLEETS))("if %s", async (_name, timesOf) => {
    const service = serviceAt([1]);
    const connectionsOf = async (at: number): Promise<number[]> => {
      const { startMs, quietMs } = timesOf(at);
      const node = new Node(service, { seed: at, machineCount });
      await node.pass(quietMs);
      node.ask();
      await node.pass(125_000 - startMs - quietMs);
      return node.connections.map(({ atMs }) => startMs + atMs);
    };
    const fleet = await Promise.all(Array.from({ length: machineCount }, (_, at) => connectionsOf(at)));
    expect(busiestSecond(fleet.flat())).toBeLessThanOrEqual(50);
    expect(Math.min(...fleet.map((timesMs) => timesMs.length))).toBeGreaterThanOrEqual(2);
    const gapsMs = fleet.flatMap((timesMs) => timesMs.slice(1).map((ms, at) => ms - timesMs[at]!));
    expect(Math.min(...gapsMs)).toBeGreaterThanOrEqual(5_000);
  });
});
