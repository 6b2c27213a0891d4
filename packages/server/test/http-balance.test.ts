import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { reservePorts, until } from "@dister/testing/internal";
import type { BalanceExplanation, InstanceView, ServiceView } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, type Reply, request, type TestClient, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let nodes: TestNode[];
let leader: TestNode;
let follower: TestNode;
let client: TestClient;

/** Healthy backends in the order of their ports. */
let listeners: Server[];

beforeAll(async () => {
  listeners = await Promise.all((await reservePorts(4)).map(webServer));
  listeners.sort((a, b) => portOfServer(a) - portOfServer(b));
  cluster = new MemoryCluster();
  nodes = await cluster.bootstrap(3);
  leader = cluster.leader!;
  follower = nodes.find((node) => node !== leader)!;
  client = await cluster.startClient(9, { peers: [2] });
  await until(() => client.node.notReady === undefined);
});
afterAll(async () => {
  await cluster.close();
  await Promise.all(listeners.map(closed));
});

type AnyNode = TestNode | TestClient;
const balance = (name: string, query = "", node: AnyNode = follower): Promise<Reply<InstanceView>> =>
  request(node, "GET", `/api/v1/services/${name}/balance?${query}`);
const many = (name: string, query: string, node: AnyNode = follower) =>
  request<{ items: InstanceView[] }>(node, "GET", `/api/v1/services/${name}/balance/many?${query}`);
const explain = async (name: string, query = "", node: AnyNode = follower): Promise<BalanceExplanation> =>
  (await request<BalanceExplanation>(node, "GET", `/api/v1/services/${name}/balance/explain?${query}`)).body;
const portOf = ({ body }: Reply<InstanceView>): number | undefined => body.port;

/** Registers instances of type tcp. Those that are `up` have the address of a listener, the others a closed port. */
async function registered(name: string, list: readonly { up?: boolean; [field: string]: unknown }[]): Promise<void> {
  let listener = 0;
  const wanted = list.map(({ up = true }) => Number(up)).join();
  const instances = list.map(({ up = true, ...fields }) => {
    const port = up ? portOfServer(listeners[listener++]!) : 1;
    return { host: "127.0.0.1", port, checks: [{ type: "tcp", intervalMs: 100 }], ...fields };
  });
  expect(
    (await request(follower, "POST", "/api/v1/batch/set-services?replace=true", [{ name, instances }])).status,
  ).toBe(200);
  await everywhere(name, wanted);
}

async function everywhere(name: string, wanted: string): Promise<void> {
  for (const node of [...nodes, client]) {
    await until(async () => {
      const { status, body } = await request<ServiceView>(node, "GET", `/api/v1/services/${name}`);
      if (status !== 200 || body.instances.some(({ state }) => state === "unknown")) return false;
      return body.instances.map(({ inUse }) => Number(inUse)).join() === wanted;
    }, `status ${wanted} of ${name}`);
  }
}

describe("GET /api/v1/services/{name}/balance", () => {
  it("with policy=hash selects the same instance for a key on every node, and uses all instances", async () => {
    await registered("sticky", [{}, {}, {}]);
    const seen = new Set<number>();
    for (let nth = 0; nth < 30; nth++) {
      const query = `policy=hash&key=user-${nth}`;
      const given = await Promise.all(
        [...nodes, client].map(async (node) => portOf(await balance("sticky", query, node))),
      );
      expect(new Set(given).size).toBe(1);
      seen.add(given[0]!);
    }
    expect(seen).toEqual(new Set(ports(0, 1, 2)));
  });

  it("with policy=hash moves only the keys of a failed instance", { tags: "slow" }, async () => {
    await registered("moving", [{}, {}, {}, {}]);
    const queries = Array.from({ length: 40 }, (_, nth) => `policy=hash&key=k${nth}`);
    const before = await Promise.all(queries.map(async (query) => portOf(await balance("moving", query))));
    const dying = listeners.pop()!;
    const gone = portOfServer(dying);
    await closed(dying);
    await everywhere("moving", "1,1,1,0");
    const after = await Promise.all(queries.map(async (query) => portOf(await balance("moving", query))));
    expect(before).toContain(gone);
    expect(after).toEqual(before.map((port, at) => (port === gone ? after[at] : port)));
    expect(after).not.toContain(gone);
    listeners.push(await webServer(Number(gone)));
  });

  it("with policy=first selects the first healthy instance", async () => {
    await registered("ordered", [{ up: false }, { weight: 0 }, {}, { weight: 1_000 }]);
    expect(portOf(await balance("ordered", "policy=first"))).toBe(ports(1)[0]);
  });

  it("with count returns up to this number of distinct instances as a list", async () => {
    await registered("several", [{}, { up: false }, {}, {}]);
    for (const policy of ["weighted", "round-robin", "first", "hash&key=k"]) {
      const two = await many("several", `policy=${policy}&count=2`);
      expect(new Set(two.body.items.map(({ port }) => port)).size).toBe(2);
      const all = await many("several", `policy=${policy}&count=9`);
      expect(all.body.items).toHaveLength(3);
      expect(new Set(all.body.items.map(({ port }) => port))).toEqual(new Set(ports(0, 1, 2)));
    }
    expect((await many("several", "policy=first&count=1")).body.items).toHaveLength(1);
  });

  it("returns 503 without an eligible instance, with every policy", async () => {
    await registered("dead", [{ up: false }, { weight: 0 }]);
    const picks = ["", "policy=first", "policy=hash&key=k", "policy=round-robin"].map((query) =>
      balance("dead", query),
    );
    for (const { status, body } of await Promise.all([...picks, many("dead", "count=2")])) {
      expect([status, body.code]).toEqual([503, "DISTER_ERR_NO_HEALTHY_INSTANCE"]);
    }
  });

  it.each(["weighted", "round-robin", "first", "hash&key=k"])(
    "with policy=%s returns only instances with all tags and meta values, on every node",
    async (policy) => {
      await registered("filtered", [
        { id: "old", tags: ["v1", "eu"], meta: { zone: "a" } },
        { id: "new", tags: ["v2", "eu"], meta: { zone: "a", note: "x=1,y" } },
        { id: "far", tags: ["v2"], meta: { zone: "b" } },
        { id: "broken", tags: ["v3"], up: false },
      ]);
      for (const node of [...nodes, client]) {
        const chosen = async (filter: string) => {
          const { body } = await many("filtered", `policy=${policy}&count=9&${filter}`, node);
          return body.items?.map(({ id }) => id).sort() ?? body.detail;
        };
        expect(await chosen("tags=v2")).toEqual(["far", "new"]);
        expect(await chosen("tags=v2,eu")).toEqual(["new"]);
        expect(await chosen("meta=zone=a")).toEqual(["new", "old"]);
        expect(await chosen("meta=zone=a,note=x=1%252Cy")).toEqual(["new"]);
        expect(await chosen("tags=v2&meta=zone=b")).toEqual(["far"]);
        expect(await chosen("tags=v3")).toBe("service 'filtered' has no eligible instance: 1 critical, 3 filtered out");
        const { candidates } = await explain("filtered", `policy=${policy}&tags=eu`, node);
        expect(candidates.map(({ excluded }) => excluded)).toEqual([null, null, "filtered out", "filtered out"]);
      }
    },
  );

  it("explains a choice by the address and weight of each instance or why it is excluded", async () => {
    const [one, two, three] = ports(0, 1, 2);
    await registered("explained", [{ weight: 30 }, { up: false }, { weight: 0 }, {}]);
    const body = await explain("explained", "policy=first&count=2");
    expect(body).toMatchObject({
      policy: "first",
      chosen: [{ port: one }, { port: three }],
      totalWeight: 130,
      draws: [
        `Candidate 127.0.0.1:${one} was chosen: first in the list.`,
        `Candidate 127.0.0.1:${three} was chosen: next in the list.`,
      ],
    });
    expect(body.candidates).toEqual([
      {
        id: `127.0.0.1:${one}`,
        host: "127.0.0.1",
        port: one,
        weight: 30,
        effectiveWeight: 30,
        excluded: null,
        chosen: 1,
        summary: "eligible with weight 30; chosen",
      },
      {
        id: "127.0.0.1:1",
        host: "127.0.0.1",
        port: 1,
        weight: 100,
        effectiveWeight: 0,
        excluded: "critical",
        chosen: null,
        summary: "excluded: critical",
      },
      {
        id: `127.0.0.1:${two}`,
        host: "127.0.0.1",
        port: two,
        weight: 0,
        effectiveWeight: 0,
        excluded: "weight 0",
        chosen: null,
        summary: "excluded: weight 0",
      },
      {
        id: `127.0.0.1:${three}`,
        host: "127.0.0.1",
        port: three,
        weight: 100,
        effectiveWeight: 100,
        excluded: null,
        chosen: 2,
        summary: "eligible with weight 100; chosen as number 2",
      },
    ]);
  });

  it("explains why no instance is eligible instead of an error", async () => {
    await registered("none", [{ up: false }, { up: false }]);
    const { chosen, candidates, draws } = await explain("none");
    expect(chosen).toEqual([]);
    expect(candidates.map(({ excluded }) => excluded)).toEqual(["critical", "critical"]);
    expect(draws).toEqual(["No candidate was chosen: 0 of 2 are eligible."]);
  });

  it("explains exclusions by state: unknown before the first check, draining although dead", async () => {
    await registered("states", [
      { id: "a", up: false },
      { id: "b", up: false },
    ]);
    await request(follower, "PUT", "/api/v1/services/states/instances/b/mode", { mode: "draining" });
    const silent = {
      name: "silent",
      instances: [{ id: "c", host: "h", checks: [{ type: "ttl", ttlMs: 86_400_000 }] }],
    };
    await request(follower, "POST", "/api/v1/batch/set-services?replace=true", [silent]);
    const reported = [...(await explain("states")).candidates, ...(await explain("silent")).candidates];
    expect(reported.map(({ id, excluded, summary }) => [id, excluded, summary])).toEqual([
      ["a", "critical", "excluded: critical"],
      ["b", "draining", "excluded: draining"],
      ["c", "unknown", "excluded: unknown"],
    ]);
  });

  it("explains choices without user and password (X11)", async () => {
    // A registration would refuse a login for this type, but 0.6.0 has stored it.
    const checks = [{ type: "tcp" as const, intervalMs: 100, user: "admiral", pass: "hunter2" }];
    const instances = [portOfServer(listeners[0]!), 1].map((port) => ({
      id: String(port),
      host: "127.0.0.1",
      port,
      weight: 100,
      member: follower.id,
      checks,
    }));
    await follower.node.write({ type: "serviceSet", services: [{ name: "secret", instances }] });
    await everywhere("secret", "1,0");
    for (const more of ["", "count=2", "policy=hash&key=k"]) {
      const body = await explain("secret", more);
      expect(body.candidates).toHaveLength(2);
      expect(JSON.stringify(body)).not.toContain("hunter2");
      expect(JSON.stringify([body.candidates, body.draws])).not.toContain("admiral");
    }
  });

  it("counts instances with the same address as one", async () => {
    await registered(
      "twins",
      [0, 0, 0].map(() => ({ port: ports(0)[0] })),
    );
    for (const policy of ["hash&key=k", "round-robin"]) {
      expect((await many("twins", `policy=${policy}&count=3`)).body.items).toHaveLength(1);
    }
  });

  it.each([
    ["policy=fastest", /^invalid policy: got "fastest", expected .*weighted.*round-robin.*hash.*first/],
    ["policy=hash", /^invalid key: got nothing, expected text, required by policy=hash$/],
    ["policy=hash&key=", /^invalid key: got "", expected text of 1 to 1024 characters$/],
    ["key=a", /^invalid key: got "a", expected no value with policy=weighted: only policy=hash uses a key$/],
    ["count=0", /^invalid count: got "0", expected an integer from 1 to 100$/],
    ["count=-1", /^invalid count: got "-1"/],
    ["count=1e3", /^invalid count: got "1e3"/],
    ["count=101", /^invalid count: got "101"/],
    ["count=1&count=2", /^invalid count: got a list of 2/],
    ["policy=first&prefer=", /^invalid prefer: got "", expected comma-separated tags, 1 to 1024 characters$/],
    ["prefer=eu", /^invalid prefer: got "eu", expected no value with policy=weighted: only policy=first has/],
    ["policy=first&tag=v2", /^invalid tag: got "v2", expected a known field, such as tags$/],
    ["tags=", /^invalid tags: got "", expected comma-separated tags/],
    ["meta=zone", /^invalid meta: got "zone", expected comma-separated name=value, each name once$/],
    ["meta=zone=a,zone=b", /^invalid meta: got "zone=a,zone=b", expected comma-separated name=value, each name once$/],
    ["explain=yes", /^invalid explain: got "yes", expected a known field/],
  ])("%s returns 400 with the expected value", async (query, message) => {
    const { status, body } = await (query.startsWith("count") ? many : balance)("x", query);
    expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(body.detail).toMatch(message);
  });
});

it("GET /api/v1/services/{name}/balance returns 400 for a key that is too long", async () => {
  const { status, body } = await balance("x", `policy=hash&key=${"x".repeat(1_025)}`);
  expect(status).toBe(400);
  expect(body.detail).toMatch(/^invalid key: got "x+\.\.\., expected text of 1 to 1024 characters$/);
});

async function webServer(port: number): Promise<Server> {
  const server = createServer((_question, answer) => answer.end("ok"));
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  return server;
}

async function closed(server: Server): Promise<void> {
  await new Promise((resolve) => server.close(resolve));
}

function portOfServer(server: Server): number {
  return (server.address() as AddressInfo).port;
}

/** Ports of listeners by position. */
function ports(...at: number[]): number[] {
  return at.map((listener) => portOfServer(listeners[listener]!));
}
