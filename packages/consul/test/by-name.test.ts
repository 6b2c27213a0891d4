// Waiting and caching go by name: a change reaches only the answers that show it.

import { encodeCommand, openStore } from "@dister/store";
import { SeededRng } from "@dister/testing";
import { RANDOM_NAMES, RandomCluster, sampleSize } from "@dister/testing/internal";
import { NO_LOGGER } from "@dister/types";
import { newTokenSecret, type Token, tokenIdOf } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { sessionIdOf } from "../src/base/session-id.ts";
import { Agent } from "./agent.ts";

const { hosts: HOSTS, machines: MACHINES, services: SERVICES } = RANDOM_NAMES;
/** A question for each blocking route. `SESSION` stands for the id of the session at the node `a`. */
const QUESTIONS = {
  "kv/": "kv/a",
  "catalog/service/": "catalog/service/web",
  "catalog/node/": "catalog/node/a",
  "catalog/node-services/": "catalog/node-services/A",
  "catalog/nodes": "catalog/nodes",
  "catalog/services": "catalog/services",
  "health/service/": "health/service/WEB",
  "health/checks/": "health/checks/web",
  "health/node/": "health/node/a",
  "health/state/": "health/state/warning",
  "session/info/": "session/info/SESSION",
  "session/node/": "session/node/a",
  "session/list": "session/list",
} as const;

type Route = keyof typeof QUESTIONS;

function register(agent: Agent, Node: string, Service: { Service: string; Port?: number }, Status = "passing") {
  const Check = { CheckID: "alive", Status, ServiceID: Service.Service };
  return agent.json("PUT catalog/register", { Node, Address: "127.0.0.9", Service, Check });
}

const join = (agent: Agent, node: string, address: string) => agent.join(node, address, node.toUpperCase().repeat(16));
const nodeCheck = (agent: Agent, Node: string, Status: string) =>
  agent.json("PUT catalog/register", { Node, Address: "127.0.0.9", Check: { CheckID: "disk", Status } });
const lose = (agent: Agent, node: string) =>
  agent.write({ type: "leaseEnd", leases: [agent.store.machine(node)!.lease!], isExpiry: true });
const drain = (agent: Agent, name: string) => agent.write({ type: "machineMode", name, mode: "draining" });

const OF_NODE_HEALTH: Route[] = ["health/service/", "health/node/"];
const OF_NODE_SERVICES: Route[] = ["catalog/node/", "catalog/node-services/"];

/** The node `a` has `web` and a session, `b` has `web`, and `c` has `db`. Each change lists the questions that it must end. */
const CHANGES: Record<string, [change: (agent: Agent) => Promise<unknown>, ended: Route[]]> = {
  "a key": [(agent) => agent.json("PUT kv/a", "new"), ["kv/"]],
  "another key": [(agent) => agent.json("PUT kv/b"), []],
  "the health of the instance": [
    (agent) => register(agent, "a", { Service: "web" }, "warning"),
    [...OF_NODE_HEALTH, "health/checks/", "health/state/"],
  ],
  "the health of the service at another node": [
    (agent) => register(agent, "b", { Service: "web" }, "critical"),
    ["health/service/", "health/checks/"],
  ],
  "the health of another service at another node": [(agent) => register(agent, "c", { Service: "db" }, "critical"), []],
  "the port of the instance": [
    (agent) => register(agent, "a", { Service: "web", Port: 81 }),
    [...OF_NODE_SERVICES, "catalog/service/", "catalog/services", "health/service/"],
  ],
  "the port of another service at another node": [
    (agent) => register(agent, "c", { Service: "db", Port: 81 }),
    ["catalog/services"],
  ],
  "a check of the node": [(agent) => nodeCheck(agent, "a", "critical"), OF_NODE_HEALTH],
  "a check of another node": [(agent) => nodeCheck(agent, "c", "critical"), []],
  "the loss of the node": [(agent) => lose(agent, "a"), OF_NODE_HEALTH],
  "the loss of another node": [(agent) => lose(agent, "c"), []],
  "the drain of the node": [(agent) => drain(agent, "a"), OF_NODE_HEALTH],
  "the drain of another node": [(agent) => drain(agent, "c"), []],
  "the restart of the node": [(agent) => join(agent, "a", "127.0.2.1"), []],
  "the address of another node": [(agent) => join(agent, "c", "127.0.2.9"), ["catalog/nodes", "catalog/services"]],
  "a new node": [(agent) => join(agent, "d", "127.0.2.4"), ["catalog/nodes"]],
  "a session of the node": [(agent) => agent.session({ Node: "a" }), ["session/node/", "session/list"]],
  "a session of another node": [(agent) => agent.session({ Node: "c" }), ["session/list"]],
  "the end of the session": [
    async (agent) => agent.json(`PUT session/destroy/${(await agent.json("GET session/node/a"))[0].ID}`),
    ["session/info/", "session/node/", "session/list"],
  ],
};

/** Starts a blocking query. `turns` counts how often it has computed its index, which it does once each time it wakes. */
function wait(agent: Agent, path: string, index: number) {
  const gone = new AbortController();
  const query = { turns: 0, isEnded: false, abort: () => gone.abort() };
  const line = `GET ${path}${path.includes("?") ? "&" : "?"}index=${index}`;
  void agent.call(line, "", { signal: gone.signal, onTurn: () => query.turns++ }).then(() => {
    query.isEnded = true;
  });
  return query;
}

/** The Consul API of these tests uses no I/O, so it has done all that it can when the microtasks have run. */
const settled = () => new Promise(setImmediate);

test("the questions of these tests cover all blocking routes", async () => {
  const agent = await Agent.open();
  const names: Record<string, string> = { "health/state/": "any", "session/info/": await agent.session() };
  const blocking: string[] = [];
  for (const path of agent.routes.filter((one) => one.startsWith("GET ")).map((one) => one.slice("GET ".length))) {
    const { headers } = await agent.call(`GET ${path}${path.endsWith("/") ? (names[path] ?? "a") : ""}`);
    if ("X-Consul-Index" in headers) blocking.push(path);
  }
  expect(blocking.sort()).toEqual(Object.keys(QUESTIONS).sort());
});

test.each(Object.entries(CHANGES))(
  "%s wakes only its own queries, and keeps other bodies",
  async (_, [change, ended]) => {
    const agent = await Agent.open();
    for (const [at, node] of ["a", "b", "c"].entries()) {
      await join(agent, node, `127.0.2.${at + 1}`);
      await register(agent, node, { Service: node === "c" ? "db" : "web" });
      await nodeCheck(agent, node, "passing");
    }
    const session = await agent.session({ Node: "a" });
    const asked = [];
    for (const [route, question] of Object.entries(QUESTIONS)) {
      const path = question.replace("SESSION", session);
      const before = await agent.call(`GET ${path}`);
      asked.push({ route, path, before, query: wait(agent, path, before.index) });
    }
    await settled();
    const webBefore = agent.store.service("web");
    await change(agent);
    await settled();
    for (const { route, path, before, query } of asked) {
      const after = await agent.call(`GET ${path}`);
      const isOwn = ended.includes(route as Route);
      expect([query.isEnded, after.index > before.index], route).toEqual([isOwn, isOwn]);
      if (isOwn) continue;
      expect(query.turns, route).toBeLessThanOrEqual(1);
      // A body can change in its `ModifyIndex` alone. Any service can put such a number into `health/state`.
      if (after.text !== before.text) expect(after.bodyKey, route).not.toEqual(before.bodyKey);
      else if (agent.store.service("web") === webBefore && route !== "health/state/")
        expect(after.bodyKey, route).toEqual(before.bodyKey);
    }
  },
);

test("the revocation of a token wakes the queries with that token, and no others", async () => {
  const agent = await Agent.open();
  const secrets = [1, 2].map((seed) => newTokenSecret(new SeededRng(seed)));
  for (const secret of secrets) {
    const token: Token = {
      id: tokenIdOf(secret)!,
      hash: "h",
      name: "t",
      rules: ["admin", "service:read"],
      roles: [],
      expiresMs: 0,
    };
    await agent.write({ type: "tokenAdd", token, isFirst: false });
  }
  const queries = secrets.map((secret) => wait(agent, `health/node/n1?token=${secret}`, agent.store.applied().index));
  await settled();
  await agent.write({ type: "tokenDelete", ids: [tokenIdOf(secrets[0]!)!] });
  await settled();
  expect(queries).toMatchObject([{ isEnded: true }, { isEnded: false, turns: 1 }]);
});

const NODES = [...MACHINES, "n2", HOSTS[0]];
const PATHS = [
  ...["catalog/service", "health/service", "health/checks"].flatMap((route) =>
    [...SERVICES, "web?node-meta=rack:a"].map((name) => `${route}/${name}`),
  ),
  ...["catalog/node", "catalog/node-services", "health/node", "session/node"].flatMap((route) =>
    NODES.map((name) => `${route}/${name}`),
  ),
  ...["any", "passing", "warning", "critical", "any?node-meta=rack:a"].map((state) => `health/state/${state}`),
  ...["catalog/nodes", "catalog/services", "catalog/services?node-meta=rack:a", "session/list"],
];

test.each(Array.from({ length: sampleSize(30, 2) }, (_, at) => at + 1))(
  "each change of an answer raises its index, ends its queries, and renames its body (seed %i)",
  async (seed) => {
    const store = await openStore({ path: ":memory:", logger: NO_LOGGER });
    onTestFinished(() => store.close());
    const withoutTokens = await Agent.open();
    const openAgent = (): Agent => {
      const opened = new Agent(store, 0);
      const { backend } = withoutTokens;
      Object.assign(opened.backend, { members: () => store.appliedMembers(), open: backend.open.bind(backend) });
      return opened;
    };
    const agent = openAgent();
    const cluster = new RandomCluster(store, { seed, encodeCommand });
    const rng = new SeededRng(seed);
    const read = async (from: Agent, path: string) => {
      const { status, index, text, bodyKey } = await from.call(`GET ${path}`);
      expect(status, path).toBe(200);
      return { index, bodyKey, body: text.replaceAll(/"(?:Create|Modify)Index":\d+/g, "") };
    };
    const known = new Map<string, Awaited<ReturnType<typeof read>> & { query: ReturnType<typeof wait> }>();
    const paths = new Set(PATHS);
    await store.apply([cluster.next()]);
    for (let step = 1; step <= 120; step++) {
      const applied = store.applied().index;
      await store.apply(Array.from({ length: rng.next() < 0.6 ? 1 : 4 }, () => cluster.next()));
      await settled();
      for (const { id } of store.leases())
        if (paths.size < PATHS.length + 8) paths.add(`session/info/${sessionIdOf(id)}`);
      const restarted = step % 20 === 0 ? openAgent() : undefined;
      for (const path of paths) {
        const [before, now, when] = [known.get(path), await read(agent, path), `${path} in step ${step}`];
        if (restarted !== undefined) expect((await read(restarted, path)).body, when).toBe(now.body);
        if (before !== undefined) {
          expect(now.index, when).toBeGreaterThanOrEqual(before.index);
          expect(before.query.isEnded, when).toBe(now.index > before.index);
          before.query.abort();
        }
        if (before !== undefined && before.body !== now.body) {
          expect(now.index, `${when}: ${before.body} became ${now.body}`).toBeGreaterThan(applied);
          if (now.bodyKey !== undefined) expect(now.bodyKey, when).not.toEqual(before.bodyKey);
          if (restarted !== undefined) expect((await read(restarted, path)).index, when).toBeGreaterThan(applied);
        }
        known.set(path, { ...now, query: wait(agent, path, now.index) });
      }
      await settled();
    }
  },
);
