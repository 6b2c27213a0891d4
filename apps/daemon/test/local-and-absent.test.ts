// Walks every way in which an instance is handed to a caller, with instances that some or all callers must not get.

import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Balancer, type Client, connect, type InstanceDefinition } from "@dister/client";
import { reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createNode, type RunningNode } from "../src/node/node.ts";

interface Transport {
  readonly node: RunningNode;
  readonly client: Client;
  readonly resolver: Resolver;
  readonly consulUrl: string;
}

const directory = mkdtempSync(join(tmpdir(), "dister-local-"));
const transports: Record<string, Transport> = {};
const server = (): Transport => transports["server"]!;
const checks = [{ id: "processes", type: "ttl", ttlMs: 3_600_000 }] as const;
const passing = { checks, start: "passing" } as const;
const ADVICE =
  "listening only on the loopback address of another machine (start dister run with --listen cluster:PORT)";

/** Each has a port or a host of its own, by which the test finds it in any kind of answer. */
const INSTANCES = {
  open: { ...passing, host: "127.0.0.9", port: 30_001 },
  here: { ...passing, host: "127.0.0.1", port: 30_002, local: "127.0.0.1" },
  elsewhere: { ...passing, host: "127.0.0.3", port: 30_003, local: "203.0.113.1" },
  absent: { ...passing, host: "127.0.0.4", port: 30_004, installed: true },
} as const satisfies Record<string, InstanceDefinition>;

async function start(Role: "server" | "client", Peers: string[]): Promise<void> {
  const [port, consulPort] = (await reservePorts(2)) as [number, number];
  const place = { SavePath: join(directory, Role), Ports: { raft: 0, repl: 0, api: 0 }, Name: Role };
  // Only then does a node serve a request without a token that has come through a proxy.
  const Api = { insecure: true };
  const node = await createNode({ ...place, Api, Role, Peers, Dns: { port }, Consul: { port: consulPort } });
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  const client = connect({ urls: [node.url], token: "", onError: () => undefined });
  transports[Role] = { node, client, resolver, consulUrl: `http://127.0.0.1:${consulPort}` };
  await until(async () => node.node.notReady === undefined);
}

beforeAll(async () => {
  await start("server", []);
  await start("client", [`127.0.0.1:${server().node.ports.raft}`]);
  const instances = Object.entries(INSTANCES).map(([id, instance]) => ({ id, ...instance }));
  await server().client.services.replace({ name: "shop", instances });
  for (const { resolver } of Object.values(transports)) {
    await until(() => resolver.resolve4("shop.service.consul").then(Boolean, () => false));
  }
});

afterAll(async () => {
  for (const { client, node } of Object.values(transports).reverse()) {
    await client.close();
    await node.stop();
  }
  rmSync(directory, { recursive: true });
});

type Way = (transport: Transport) => Promise<unknown>;

function get(path: string, headers = {}): Way {
  return async ({ node }) => (await fetch(node.url + path, { headers })).text();
}

function consul(path: string): Way {
  return async ({ consulUrl }) => (await fetch(consulUrl + path)).text();
}

function repeated(way: Way): Way {
  return (transport) => Promise.all(Array.from({ length: 4 }, () => way(transport)));
}

async function idsIn(way: Way, transport: Transport): Promise<string[]> {
  const text = JSON.stringify(await way(transport));
  const isIn = ({ host, port }: InstanceDefinition): boolean =>
    new RegExp(`\\b${port}\\b`).test(text) || (host !== "127.0.0.1" && text.includes(host!));
  return Object.entries(INSTANCES).flatMap(([id, instance]) => (isIn(instance) ? id : []));
}

const FOR_THIS_MACHINE: Record<string, Way> = {
  balance: repeated(get("/api/v1/services/shop/balance?policy=round-robin")),
  "balance with count": get("/api/v1/services/shop/balance/many?count=9"),
  "balance with explain": async (transport) =>
    JSON.parse((await get("/api/v1/services/shop/balance/explain?count=9")(transport)) as string).chosen,
  "a balancer of the library": async (transport) => {
    using balancer = await transport.client.balancer("shop", { policy: "round-robin" });
    return await repeated(async () => balancer.pick())(transport);
  },
  "fetch of the library": (transport) => {
    const echo = async (url: unknown) => new Response(String(url), { status: 200 });
    const send = transport.client.createFetch({ policy: "round-robin", fetch: echo });
    return repeated(async () => (await send("http://shop/")).text())(transport);
  },
};

const FOR_ANY_MACHINE: Record<string, Way> = {
  "balance behind a proxy": get("/api/v1/services/shop/balance/many?count=9", { "x-forwarded-for": "203.0.113.1" }),
  "the route /balance of 2018 behind a proxy": repeated(
    get("/balance?name=shop", { "x-forwarded-for": "203.0.113.1" }),
  ),
  "the targets for Prometheus": get("/api/v1/prometheus/targets"),
  "A records": ({ resolver }) => resolver.resolve4("shop.service.consul"),
  "SRV records, as HAProxy and nginx use them": ({ resolver }) => resolver.resolveSrv("shop.service.consul"),
  "PTR records": async ({ resolver }) => {
    const named = ({ host }: InstanceDefinition) =>
      resolver.resolvePtr(`${host!.split(".").reverse().join(".")}.in-addr.arpa`).then(
        () => host,
        () => undefined,
      );
    return Promise.all(Object.values(INSTANCES).map(named));
  },
  "Consul's catalog/service": consul("/v1/catalog/service/shop"),
  "Consul's health/service": consul("/v1/health/service/shop"),
  "Consul's health/checks": consul("/v1/health/checks/shop"),
  "Consul's health/state": consul("/v1/health/state/any"),
  ...Object.fromEntries(
    ["catalog/node", "catalog/node-services", "health/node"].map((route): [string, Way] => [
      `Consul's ${route}`,
      (transport) => Promise.all(Object.values(INSTANCES).map(({ host }) => consul(`/v1/${route}/${host}`)(transport))),
    ]),
  ),
};

describe.each(["server", "client"])("at a %s node", (role) => {
  test.each(Object.entries(FOR_THIS_MACHINE))("%s adds the local instances of the caller's machine", async (_, way) => {
    expect(await idsIn(way, transports[role]!)).toEqual(["open", "here"]);
  });

  test.each(Object.entries(FOR_ANY_MACHINE))("%s: local and absent instances are left out", async (_, way) => {
    expect(await idsIn(way, transports[role]!)).toEqual(["open"]);
  });

  test("the service lists all instances", async () => {
    expect(await idsIn(get("/api/v1/services/shop"), transports[role]!)).toEqual(Object.keys(INSTANCES));
  });
});

test("machines with the same loopback address are no duplicates, and callers elsewhere learn what to do", async () => {
  const { client } = server();
  const at = (local: string) => ({ ...passing, host: "127.0.0.1", port: 3000, local });
  await client.services.replace({ name: "same", instances: [at("203.0.113.1"), at("203.0.113.2")] });
  expect(await get("/api/v1/services/same/balance")(server())).toContain(`2 ${ADVICE}`);
  await expect(client.fetch("http://same/")).rejects.toThrow(`2 ${ADVICE}`);

  await client.services.register({ name: "same", instances: [at("127.0.0.1")] });
  await client.services.register({ name: "same", instances: [at("203.0.113.3")] });
  expect(await get("/api/v1/services/same/balance")(server())).toContain('"id":"127.0.0.1:3000"');
  await client.services.report({ name: "same", id: "203.0.113.2:3000", status: "critical" });
  const { instances } = (await client.services.get("same"))!;
  expect(instances.map(({ id, state, member }) => [id, state, member])).toEqual([
    ["203.0.113.1:3000", "unknown", undefined],
    ["203.0.113.2:3000", "critical", undefined],
    ["127.0.0.1:3000", "unknown", undefined],
    ["203.0.113.3:3000", "unknown", undefined],
  ]);
});

test.each([
  [{ host: "203.0.113.1" }, "a loopback address, required by local"],
  [{ checks: [{ type: "tcp" }] }, "unless all checks have the type ttl"],
  [{ local: "vm1" }, "the IP address of its machine"],
] as const)("a local instance with %j is refused", async (fields, message) => {
  const instances = [{ ...INSTANCES.elsewhere, ...fields }];
  await expect(server().client.services.replace({ name: "refused", instances })).rejects.toThrow(message);
});

describe("an installed instance", () => {
  async function install(name: string, ttlMs: number, { node, client }: Transport = server(), more = {}) {
    const headers = { "content-type": "application/json" };
    const reply = await fetch(`${node.url}/api/v1/leases`, {
      method: "POST",
      headers,
      body: JSON.stringify({ ttlMs }),
    });
    const lease: number = JSON.parse(await reply.text()).id;
    const instance = { ...passing, id: "vm1", host: "127.0.0.1", port: 1, installed: true, lease, ...more } as const;
    await client.services.register({ name, instances: [instance] });
    return () => fetch(`${node.url}/api/v1/leases/${lease}`, { method: "DELETE" });
  }
  function outcomeOf(balancer: Balancer): unknown {
    try {
      return balancer.pick();
    } catch (error) {
      return (error as Error).message;
    }
  }
  const instanceOf = async (name: string) => (await server().client.services.get(name))!.instances[0]!;

  test.each([
    ["is the last resort of a balancer", {}, expect.objectContaining({ id: "vm1", lastResort: true })],
    ["is not used on another machine if it is local", { local: "203.0.113.1" }, expect.stringContaining("1 absent")],
  ])("whose lease has expired %s", async (title, more, expected) => {
    const name = title.replaceAll(" ", "-");
    const { client } = server();
    await install(name, 3_600_000, server(), more);
    using balancer = await client.balancer(name);
    await install(name, 1_000, server(), more);
    await expect.poll(() => outcomeOf(balancer)).toEqual(expected);
    expect(await instanceOf(name)).toMatchObject({ state: "absent", inUse: false, installed: true });
  });

  test.each(["server", "client"])("that has left a %s node is absent until it is removed", async (role) => {
    const { client } = server();
    const name = `left-${role}`;
    const release = await install(name, 3_600_000, transports[role]!);
    using balancer = await client.balancer(name);
    await client.services.report({ name, id: "vm1" });
    await release();
    const absent = await instanceOf(name);
    expect(absent).toMatchObject({ state: "absent", since: expect.any(String) });
    expect(absent.lease).toBeUndefined();
    await expect.poll(() => outcomeOf(balancer)).toContain("1 absent");
    // `dister run` tells from this field that it must register again.
    await expect(client.services.report({ name, id: "vm1" })).rejects.toMatchObject({
      message: expect.stringContaining("an absent instance"),
      details: { field: "id" },
    });
    expect((await client.services.checks(name)).instances).toMatchObject([{ state: "absent", checks: [] }]);

    await client.services.replace((await client.services.get(name))!);
    const drained = await client.services.setMode(
      { name, id: "vm1", mode: "draining" },
      { waitMs: 60_000, minWaitMs: 0 },
    );
    expect(drained.propagation?.pending).toEqual([]);
    expect(await instanceOf(name)).toEqual(absent);

    await client.services.removeInstances({ name, id: "vm1" });
    expect(await client.services.get(name)).toBeUndefined();
  });
});
