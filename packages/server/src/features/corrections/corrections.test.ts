import type { ProbeResult } from "@dister/health";
import { isHealthy } from "@dister/model/services";
import { ManualClock, SeededRng } from "@dister/testing";
import { NO_LOGGER, type Service } from "@dister/types";
import { hexIdOf } from "@dister/types/internal";
import { expect, test } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { ObserverReport } from "../../peers/member-messages.ts";
import { Corrections } from "./corrections.ts";
import { CONNECTIONS_PER_SECOND } from "./port-watch.ts";

const OPEN: ProbeResult = { ok: true, answered: true, latencyMs: 1, output: "" };
const REFUSED: ProbeResult = { ...OPEN, ok: false, failure: "refused" };

function serviceAt(ports: readonly number[], more: (port: number) => object = () => ({})): Service {
  const instances = ports.map((port) => ({ id: `p${port}`, host: "192.0.2.1", port, checks: [], ...more(port) }));
  return serviceOf({ name: "web", instances }, { health: "passing" });
}

/** A node that has lost its leader at the time at which it is created. */
class Node {
  readonly connections: { port: number; atMs: number }[] = [];
  readonly closed = new Set<number>();
  readonly corrections: Corrections;
  vote: ObserverReport | undefined;
  isFresh = false;
  readonly clock = new ManualClock();
  readonly service: Service;

  constructor(service: Service, { seed = 1, machineCount = 3, connectsUnseen = true } = {}) {
    const { clock } = this;
    const startMs = clock.nowMs();
    this.service = service;
    const connect = async ({ port }: { port?: number | undefined }): Promise<ProbeResult> => {
      this.connections.push({ port: port!, atMs: clock.nowMs() - startMs });
      return this.closed.has(port!) ? REFUSED : OPEN;
    };
    this.corrections = new Corrections({
      checker: { connect, vote: () => this.vote, connectsUnseen },
      zone: () => "here",
      machineCount: () => machineCount,
      ageMs: () => (this.isFresh ? 0 : Number.POSITIVE_INFINITY),
      service: () => service,
      clock,
      rng: new SeededRng(seed),
      logger: NO_LOGGER,
    });
  }

  ask(): (number | undefined)[] {
    const { instances } = this.corrections.corrected(this.service);
    return instances.filter(isHealthy).map(({ port }) => port);
  }

  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      this.clock.advance(500);
      // Delivers the results of the connections.
      await Promise.resolve();
    }
  }
}

/** The most of these times within any one second. */
function busiestSecond(timesMs: readonly number[]): number {
  const sorted = timesMs.toSorted((a, b) => a - b);
  return Math.max(...sorted.map((fromMs, at) => sorted.findLastIndex((ms) => ms < fromMs + 1_000) - at + 1));
}

test("a service that was asked for before an outage has the right first answer, until the node is up to date", async () => {
  const node = new Node(serviceAt([1, 2]));
  node.closed.add(2);
  node.ask();
  await node.pass(9_500);
  expect([node.connections, node.corrections.report()]).toEqual([[], undefined]);
  await node.pass(6_000);
  expect(node.ask()).toEqual([1]);
  const instances = [{ service: "web", id: "p2", reason: "portClosed" }];
  expect(node.corrections.report()).toEqual({ count: 1, instances });

  node.isFresh = true;
  expect(node.corrections.corrected(node.service)).toBe(node.service);
  node.connections.length = 0;
  await node.pass(20_000);
  expect([node.connections, node.corrections.report()]).toEqual([[], undefined]);
  node.isFresh = false;
  node.closed.clear();
  while (node.corrections.report() === undefined) await node.pass(500);
  expect(node.ask()).toEqual([1, 2]);
});

test("a port that accepts connections again returns, and an unchanged service stays the same object", async () => {
  const node = new Node(serviceAt([1, 2]));
  node.closed.add(2);
  node.ask();
  await node.pass(16_000);
  const corrected = node.corrections.corrected(node.service);
  await node.pass(6_000);
  expect(node.corrections.corrected(node.service)).toBe(corrected);
  node.closed.clear();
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

test("the result of an own check counts only for the definition that the node has stored", async () => {
  const node = new Node(
    serviceAt([1], () => ({ agent: hexIdOf(new Uint8Array(8).fill(1)), checks: [{ type: "tcp" }] })),
  );
  node.vote = { key: "web/p1 1", definedIndex: 2, status: 0, output: "", latencyMs: null, checks: 2 };
  await node.pass(10_000);
  expect(node.ask()).toEqual([1]);
  node.vote = { ...node.vote, definedIndex: 1 };
  await node.pass(500);
  expect(node.ask()).toEqual([]);
});

test.each([
  [true, [80, 3306, 3307]],
  [false, [80]],
])("MySQL gets connections only if it cannot see them: %s", async (connectsUnseen, ports) => {
  const checks = (port: number) => (port === 3307 ? { checks: [{ type: "mysql", user: "u" }] } : {});
  const node = new Node(serviceAt([80, 3306, 3307], checks), { connectsUnseen });
  node.ask();
  await node.pass(16_000);
  expect(new Set(node.connections.map(({ port }) => port))).toEqual(new Set(ports));
});

test("a node bounds its own connections and its report, starts with its zone, and reaches every port", async () => {
  const ports = Array.from({ length: 2_000 }, (_, at) => at + 1);
  const node = new Node(serviceAt(ports, (port) => ({ meta: { zone: port > 1_000 ? "here" : "there" } })));
  for (const port of ports.slice(0, 1_000)) node.closed.add(port);
  node.ask();
  await node.pass(26_000);
  expect(busiestSecond(node.connections.map(({ atMs }) => atMs))).toBeLessThanOrEqual(CONNECTIONS_PER_SECOND);
  expect(node.connections.slice(0, 1_000).every(({ port }) => port > 1_000)).toBe(true);
  const { count, instances } = node.corrections.report()!;
  expect([count, instances.length]).toEqual([1_000, 20]);
});

test.each([100, 250, 1_000])("%i machines connect to a port at most 50 times in any second", async (machineCount) => {
  const service = serviceAt([1]);
  const nodes = Array.from({ length: machineCount }, (_, seed) => new Node(service, { seed, machineCount }));
  for (const node of nodes) node.ask();
  await Promise.all(nodes.map((node) => node.pass(91_000)));
  expect(busiestSecond(nodes.flatMap(({ connections }) => connections.map(({ atMs }) => atMs)))).toBeLessThanOrEqual(
    50,
  );
  for (const { connections } of nodes)
    expect(connections[1]!.atMs - connections[0]!.atMs).toBeGreaterThanOrEqual(5_000);
});
