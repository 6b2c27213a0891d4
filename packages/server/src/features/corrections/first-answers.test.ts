// The first answer for a service that a node has not watched: because nobody has asked for it, or because the node was down.

import { SeededRng } from "@dister/testing";
import { DisterError } from "@dister/types";
import { describe, expect, test, vi } from "vitest";
import { Node, OPEN, REFUSED, SILENT, serviceAt } from "../../../test/correcting-node.ts";

/** A node that nobody has asked for its service, 70 seconds after it has lost its leader. */
async function idleInOutage(node: Node): Promise<Node> {
  node.isFresh = true;
  node.ageMs = 10_000;
  await node.pass(60_000);
  return node;
}

function range(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at + 1);
}

describe("in an outage, the first answer for an unused service", () => {
  test.each([
    { node: "in a small fleet", options: { machineCount: 50 }, waitMsMax: 350 },
    { node: "at a member of a large fleet", options: { machineCount: 1_000, isMember: true }, waitMsMax: 350 },
    { node: "at a client node of a large fleet", options: { machineCount: 1_000 }, waitMsMax: 0 },
  ])("has no dead instance $node", async ({ options, waitMsMax }) => {
    const node = new Node(serviceAt([1, 2, 3]), options);
    node.results.set(2, REFUSED).set(3, SILENT);
    node.silentMs = 1_200;
    const { ports, waitedMs } = await (await idleInOutage(node)).answer();
    expect(ports).toEqual([1]);
    expect(waitedMs).toBeLessThanOrEqual(waitMsMax);
    expect(await node.answer()).toEqual({ ports: [1], waitedMs: 0 });
  });

  test("has only live instances and comes within a second, for random services", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const rng = new SeededRng(seed);
      const all = range(Math.ceil(600 ** rng.next()) + 1);
      const node = await idleInOutage(new Node(serviceAt(all), { seed }));
      const living = all.filter((port) => port === 1 || rng.next() < 0.5);
      for (const port of all) node.results.set(port, living.includes(port) ? OPEN : SILENT);
      Object.assign(node, { connectMs: rng.next() * 250, silentMs: 1_200 });
      const { ports, waitedMs } = await node.answer();
      expect(ports).toEqual(living.slice(0, all.length <= 100 ? undefined : Math.max(1, ports.length)));
      expect(waitedMs).toBeLessThanOrEqual(1_020);
      await node.pass(4_000);
      expect(node.ask()).toEqual(living);
    }
  });

  test("does not wait behind the ports of other services", async () => {
    const node = await idleInOutage(new Node({ ...serviceAt(range(5_000)), name: "large" }));
    node.ask();
    await node.pass(30_000);
    node.service = serviceAt([6_001, 6_002]);
    node.results.set(6_002, REFUSED);
    expect((await node.answer()).ports).toEqual([6_001]);
  });

  test("keeps all instances behind a firewall, and one that may not be tried", async () => {
    const hidden = await idleInOutage(new Node(serviceAt([1, 2])));
    hidden.results.set(1, SILENT).set(2, SILENT);
    hidden.silentMs = 1_200;
    const untried = await idleInOutage(new Node(serviceAt([1, 2])));
    untried.results.set(2, { ...REFUSED, failure: "notRun" });
    for (const node of [hidden, untried]) expect((await node.answer()).ports).toEqual([1, 2]);
  });
});

describe("a node that has just started", () => {
  function started(askForOutage: Node["askForOutage"]): Node {
    const node = new Node(serviceAt([1, 2]));
    node.results.set(2, REFUSED);
    return Object.assign(node, { askForOutage, isFresh: true });
  }

  test("corrects from its first answer after an outage that it has missed, for as long as the others", async () => {
    const node = started(async () => 13_000);
    expect((await node.answer()).ports).toEqual([1]);
    await node.pass(10_000);
    expect([node.ask(), node.corrections.sinceOutageMs]).toEqual([[1], expect.closeTo(23_000, -3)]);
    await node.pass(500);
    expect([node.ask(), node.corrections.sinceOutageMs]).toEqual([[1, 2], undefined]);
  });

  test.each([
    { reply: 0, ports: [1] },
    { reply: undefined, ports: [1, 2] },
  ])(
    "corrects before its first leader if it was down for long, and then follows the reply $reply",
    async ({ reply, ports }) => {
      const node = new Node(serviceAt([1, 2]), { downMs: 60_000 });
      node.results.set(2, REFUSED);
      expect((await node.answer()).ports).toEqual([1]);
      Object.assign(node, { isFresh: true, askForOutage: async () => reply });
      expect((await node.answer()).ports).toEqual(ports);
    },
  );

  test("asks once, and connects to nothing, if there was no outage", async () => {
    const ask = vi.fn(async () => undefined);
    const node = started(ask);
    expect(await node.answer()).toEqual({ ports: [1, 2], waitedMs: 0 });
    await node.pass(30_000);
    expect([ask.mock.calls.length, node.connections]).toEqual([1, []]);
  });

  test("answers after one failed question, and asks again", async () => {
    const ask = vi.fn(async () => 0).mockRejectedValueOnce(new DisterError("DISTER_ERR_NO_LEADER"));
    const node = started(ask);
    await node.answer();
    await node.pass(1_000);
    expect((await node.answer()).ports).toEqual([1]);
  });

  test("does not ask a leader of 0.6.0 again", async () => {
    const ask = vi.fn(() => Promise.reject(new DisterError("DISTER_ERR_PEER_METHOD", { peer: "a", method: "b" })));
    await started(ask).pass(10_000);
    expect(ask).toHaveBeenCalledOnce();
  });

  test("ignores a reply that comes after its stop", async () => {
    const reply = Promise.withResolvers<number>();
    const node = started(() => reply.promise);
    await node.pass(500);
    node.corrections.stop();
    reply.resolve(0);
    await node.pass(500);
    expect(node.corrections.isCorrecting).toBe(false);
  });
});
