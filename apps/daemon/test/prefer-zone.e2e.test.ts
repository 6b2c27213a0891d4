// Walks every way in which a node or the library chooses an instance, on a server and on client nodes in another zone.

import { Resolver } from "node:dns/promises";
import { type Balancer, type Client, connect } from "@dister/client";
import { reservePorts } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";

const ZONES = ["east", "west"] as const;
type Zone = (typeof ZONES)[number];
const HOSTS: Readonly<Record<Zone, string[]>> = { east: ["127.0.1.1", "127.0.1.2"], west: ["127.0.2.1", "127.0.2.2"] };
const ALL = [...HOSTS.east, ...HOSTS.west];

/** A node, and a program on its machine that runs through all tests. */
interface Machine {
  readonly resolver: Resolver;
  readonly client: Client;
  readonly balancer: Balancer;
}

let cluster: DaemonCluster;
const machines: Machine[] = [];

beforeAll(async () => {
  const ports = await reservePorts(3);
  const inZone = (zone: Zone, i: number) => ({ Meta: { zone }, PreferZone: true, Dns: { port: ports[i]! } });
  cluster = await DaemonCluster.start(1, [], {}, inZone("east", 0));
  await cluster.add({ ...inZone("west", 1), Role: "client" });
  // Without a cache, this node forwards every choice to the server in the other zone.
  await cluster.add({ ...inZone("west", 2), Role: "client", Cache: { bytes: 0 } });
  const checks = [{ type: "ttl", ttlMs: 3_600_000 }];
  const instances = ZONES.flatMap((zone) =>
    HOSTS[zone].map((host) => ({ id: host, host, port: 80, meta: { zone }, checks, start: "passing" })),
  );
  expect(await api(cluster.url(0), "PUT", "/api/v1/services/web", { instances })).toMatchObject({ status: 200 });
  for (const [i, port] of ports.entries()) {
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${port}`]);
    const client = connect({ urls: [cluster.url(i)], token: "", onError: () => undefined });
    const balancer = await client.balancer("web", { policy: "round-robin" });
    machines.push({ resolver, client, balancer });
  }
});

afterAll(async () => {
  for (const { client } of machines) await client.close();
  await cluster.close();
});

function repeated(way: () => unknown): Promise<unknown> {
  return Array.fromAsync({ length: 2 * ALL.length }, way);
}

const WAYS: Record<string, (machine: Machine) => unknown> = {
  "A records": ({ resolver }) => resolver.resolve4("web.service.dister"),
  balance: ({ client }) => repeated(() => client.balance("web", { policy: "round-robin" })),
  "balance with count": ({ client }) => client.balanceMany("web", 9),
  "balance with explain": async ({ client }) => (await client.explainBalance("web", { count: 9 })).chosen,
  "a balancer": ({ balancer }) => repeated(() => balancer.pick()),
  "the list of a balancer": ({ balancer }) => balancer.instances,
  fetch: ({ client }) => {
    const send = client.createFetch({ policy: "round-robin", fetch: async (url) => Response.json(url) });
    return repeated(async () => (await send("http://web/")).text());
  },
};

function hostsIn(answer: unknown): string[] {
  return ALL.filter((host) => JSON.stringify(answer).includes(host));
}

async function expectHosts(i: number, hosts: string[]): Promise<void> {
  for (const [name, way] of Object.entries(WAYS)) {
    await expect.poll(async () => hostsIn(await way(machines[i]!)), { message: `${name} at node ${i}` }).toEqual(hosts);
  }
}

test("callers stay in the zone of their node, leave it with its instances, and return", async () => {
  const setWest = async (mode: "draining" | "active"): Promise<void> => {
    for (const id of HOSTS.west) await machines[0]!.client.services.setMode({ name: "web", id, mode });
  };
  await expectHosts(0, HOSTS.east);
  for (const i of [1, 2]) await expectHosts(i, HOSTS.west);
  await setWest("draining");
  for (const i of [1, 2]) await expectHosts(i, HOSTS.east);
  await setWest("active");
  for (const i of [1, 2]) await expectHosts(i, HOSTS.west);
});

test("a call can name a zone or none, at every kind of node", async () => {
  for (const { client } of machines) {
    for (const zone of ZONES) expect(hostsIn(await client.balanceMany("web", 9, { zone }))).toEqual(HOSTS[zone]);
    expect(hostsIn(await client.balanceMany("web", 9, { zone: "*" }))).toEqual(ALL);
    expect((await client.explainBalance("web", { zone: "east" })).zone).toMatchObject({ stays: true, weight: 200 });
  }
});

test("a running program follows its node into another zone, and out of the preference", async () => {
  const slot = cluster.slots[1]!;
  for (const [change, hosts] of [
    [{ Meta: { zone: "east" } }, HOSTS.east],
    [{ PreferZone: false }, ALL],
  ] as const) {
    await cluster.kill(1, "SIGTERM");
    slot.config = { ...slot.config, ...change };
    cluster.run(1);
    await cluster.ready([1]);
    await expectHosts(1, [...hosts]);
  }
});
