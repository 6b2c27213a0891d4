import { describe, expect, test } from "vitest";
import { Node, SILENT, serviceAt } from "../../../test/correcting-node.ts";

describe("when a node restarts in an outage", () => {
  const service = serviceAt([1, 2]);

  async function withClosedPort(ms: number, machineCount = 3): Promise<Node> {
    const node = new Node(service, { machineCount });
    node.results.set(2, SILENT);
    node.ask();
    await node.pass(ms);
    return node;
  }

  function after({ saved, results }: Node, stored = service): Node {
    const node = new Node(stored, {}, saved);
    for (const [port, result] of results) node.results.set(port, result);
    return node;
  }

  test.each([
    { end: "stop", ms: 16_000, isFresh: true },
    { end: "stop", ms: 16_000, isFresh: false },
    { end: "crash", ms: 16_000, isFresh: true },
  ])("its first answer after a $end is right (up to date: $isFresh)", async ({ end, ms, isFresh }) => {
    const old = await withClosedPort(ms);
    if (end === "stop") old.corrections.stop();
    const node = after(old);
    node.isFresh = isFresh;
    expect(node.ask()).toEqual([1]);
  });

  test("the instance stays out for the leader's whole wait, however late the leader comes, and nothing stays saved", async () => {
    const node = after(await withClosedPort(21_000));
    await node.pass(8_000);
    node.isFresh = true;
    await node.pass(23_000);
    expect(node.ask()).toEqual([1]);
    await node.pass(1_500);
    expect([node.ask(), node.saved]).toEqual([[1, 2], undefined]);
  });

  test("an instance that is back returns at once in a small fleet, also if nobody has asked yet", async () => {
    const node = after(await withClosedPort(21_000));
    node.results.clear();
    await node.pass(500);
    expect(node.ask()).toEqual([1, 2]);
  });

  test("an instance that the cluster has seen pass again is back at once", async () => {
    const node = after(await withClosedPort(21_000));
    node.service = { ...service, instances: service.instances.map((one) => ({ ...one, sinceMs: 7 })) };
    node.isFresh = true;
    expect(node.ask()).toEqual([1, 2]);
  });

  test("a node that starts without the service still corrects it, also after a second restart", async () => {
    const first = after(await withClosedPort(21_000), { ...service, instances: [] });
    await first.pass(11_000);
    first.corrections.stop();
    const node = after(first, { ...service, instances: [] });
    Object.assign(node, { service: { ...service, modifyIndex: service.modifyIndex + 1 }, isFresh: true });
    expect(node.ask()).toEqual([1]);
  });

  test("it corrects a service that it is first asked for after a crash", async () => {
    const old = new Node(service);
    old.results.set(2, SILENT);
    Object.assign(old, { isFresh: true, ageMs: 10_000 });
    await old.pass(10_000);
    const node = after(old);
    node.isFresh = true;
    node.ask();
    await node.pass(500);
    expect(node.ask()).toEqual([1]);
  });

  test("it keeps the pace of its fleet", async () => {
    const node = after(await withClosedPort(61_000, 1_000));
    await node.pass(80_000);
    expect(node.connections.filter(({ port }) => port === 1)).toHaveLength(2);
  });

  test("a connection that says nothing about a port changes nothing", async () => {
    const old = await withClosedPort(16_000);
    for (const port of [1, 2]) old.results.set(port, { ...SILENT, failure: "notRun" });
    await old.pass(6_000);
    old.corrections.stop();
    expect(after(old).ask()).toEqual([1]);
  });
});
