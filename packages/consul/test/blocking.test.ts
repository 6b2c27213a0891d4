import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, test } from "vitest";
import { Agent } from "./agent.ts";

const REGISTER = "PUT agent/service/register";
const CHANGES = {
  same: ["PUT kv/t/a", "1"],
  key: ["PUT kv/t/a", "2"],
  deletion: ["DELETE kv/t/b"],
  "other key": ["PUT kv/u"],
  "same instance": [REGISTER, { Name: "web" }],
  instance: [REGISTER, { Name: "web", ID: "second" }],
  "last instance": ["PUT agent/service/deregister/web"],
  "other service": [REGISTER, { Name: "db" }],
  health: ["PUT agent/service/maintenance/web?enable=true"],
  "own node": ["PUT agent/maintenance?enable=true"],
  "other node": ["PUT catalog/register", { Node: "far", Address: "127.0.0.9" }],
  session: ["PUT session/create"],
} satisfies Record<string, [string, unknown?]>;

test.each<[string, (keyof typeof CHANGES)[]]>([
  ["kv/t/a?", ["key"]],
  ["kv/t/b?", ["deletion"]],
  ["kv/u?", ["other key"]],
  ["kv/t/?recurse", ["key", "deletion"]],
  ["health/service/web?", ["instance", "last instance", "health", "own node"]],
  ["health/service/db?", ["other service"]],
  ["catalog/service/web?", ["instance", "last instance"]],
  ["catalog/services?", ["instance", "last instance", "other service"]],
  ["catalog/nodes?", ["other node"]],
  ["health/state/any?", ["health", "own node", "other node"]],
  ["session/list?", ["session"]],
])("a query for %s ends early only for its own changes", async (path, expected) => {
  const woken: string[] = [];
  for (const [name, [line, body]] of Object.entries(CHANGES)) {
    const agent = await Agent.open();
    await agent.json("PUT kv/t/b");
    await agent.json("PUT kv/t/a", "1");
    await agent.json(REGISTER, { Name: "web" });
    const { index } = await agent.call(`GET ${path}`);
    const reply = agent.call(`GET ${path}&index=${index}&wait=16s`);
    await agent.waiting();
    await agent.json(line, body);
    await new Promise(setImmediate);
    if (agent.clock.pending === 0) woken.push(name);
    agent.clock.advance(17_000);
    expect(Math.sign((await reply).index - index)).toBe(woken.includes(name) ? 1 : 0);
  }
  expect(woken).toEqual(expected);
});

test("a query without a change returns the index of its caller, even a later one than that of the result", async () => {
  const agent = await Agent.open();
  for (const key of ["a", "b", "c"]) await agent.json(`PUT kv/${key}`);
  const reply = agent.call("GET kv/a?index=3&wait=1s");
  await agent.waiting();
  agent.clock.advance(1_062);
  expect((await reply).index).toBe(3);
});

test.each(["health/service/web", "health/checks/web", "health/state/any", "health/node/n1"])(
  "the first result of a check wakes a query for %s only if it differs from the registered status",
  async (path) => {
    const agent = await Agent.open();
    await agent.json(REGISTER, { Name: "web", Check: { TTL: "1h", Status: "passing" } });
    const { index } = await agent.call(`GET ${path}`);
    const { id, definedIndex, checkStates } = agent.store.service("web")!.instances[0]!;
    const change = { service: "web", id, definedIndex, check: checkStates[0]!.id };
    await agent.write({ type: "serviceStatus", changes: [{ ...change, status: "passing", output: "reported alive" }] });
    expect((await agent.call(`GET ${path}`)).index).toBe(index);
    await agent.write({ type: "serviceStatus", changes: [{ ...change, status: "critical" }] });
    expect((await agent.call(`GET ${path}`)).index).toBe(index + 2);
  },
);

test.each(["health/service/web", "health/service/consul", "health/state/any", "health/node/n1"])(
  "the failure and the return of an agent wake a query for %s",
  async (path) => {
    const agent = await Agent.open();
    await agent.json(REGISTER, { Name: "web" });
    await agent.join("n1", "127.0.1.1");
    for (const status of ["critical", "passing"] as const) {
      if (status === "passing") await agent.join("n1", "127.0.1.1");
      else await agent.write({ type: "leaseEnd", leases: [agent.store.machine("n1")!.lease!], isExpiry: true });
      const { index, text } = await agent.call(`GET ${path}`);
      expect([index, text.includes("critical")]).toEqual([agent.store.applied().index, status === "critical"]);
    }
  },
);

test.each(["catalog/service/web", "health/service/web"])(
  "the index of %s on a client node outlasts a restart, and includes earlier changes of that node",
  async (path) => {
    const agent = await Agent.open();
    const instances = [{ id: "a", host: "127.0.0.9", port: 80, checks: [], machine: "web1" }];
    await agent.write({ type: "instanceSet", services: [ServiceSpecSchema.parse({ name: "web", instances })] });
    for (const host of ["127.0.2.1", "127.0.2.2"]) {
      await agent.join("web1", host);
      const { index } = agent.store.applied();
      await agent.json("PUT kv/other", host);
      for (const one of [agent, new Agent(agent.store, 0)]) expect((await one.call(`GET ${path}`)).index).toBe(index);
    }
  },
);

test("an index beyond the log gets the real one at once", async () => {
  const agent = await Agent.open();
  expect(await agent.call("GET kv/a?index=18446744073709551615")).toMatchObject({ status: 404, index: 1 });
});

test("a deletion counts after a restart, and after many later ones", async () => {
  const agent = await Agent.open();
  for (const key of ["t/a", "t/b"]) await agent.json(`PUT kv/${key}`);
  const { index } = await agent.call("GET kv/t/?keys");
  await agent.json("DELETE kv/t/a");
  await agent.call("GET kv/other?keys");
  const keys = Array.from({ length: 10_000 }, (_, n) => `other${n}`);
  await agent.write({ type: "kvSet", pairs: keys.map((key) => [key, ""]) });
  await agent.write({ type: "kvDelete", keys });
  for (const one of [agent, new Agent(agent.store, 0)])
    expect((await one.call("GET kv/t/?keys")).index).toBeGreaterThan(index);
});

test("a caller that disconnects frees its wait", async () => {
  const agent = await Agent.open();
  const gone = new AbortController();
  const reply = agent.call("GET kv/a?index=1", "", { signal: gone.signal });
  await agent.waiting();
  gone.abort();
  expect(agent.clock.pending).toBe(0);
  await reply;
});

test("the queries that one change answers name the same body, and a later change another", async () => {
  const agent = await Agent.open();
  await agent.json("PUT kv/a", "1");
  const { index } = await agent.call("GET kv/a");
  const nameAfter = async (path: string) => JSON.stringify((await agent.call(`GET ${path}`)).bodyKey);
  await agent.json("PUT kv/a", "2".repeat(10_000));
  const name = await nameAfter(`kv/a?index=${index}&wait=1s`);
  await agent.json("PUT kv/other");
  expect([typeof name, await nameAfter(`kv/a?wait=2s&index=${index}`)]).toEqual(["string", name]);
  expect(await nameAfter(`kv/a?keys&index=${index}`)).not.toBe(name);
  await agent.json("PUT kv/a", "3".repeat(10_000));
  expect(await nameAfter(`kv/a?index=${index}&wait=1s`)).not.toBe(name);
});
