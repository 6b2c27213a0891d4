import { until } from "@dister/testing/internal";
import type { ServiceView } from "@dister/types/internal";
import { requestTarget } from "@dister/types/internal";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { Backend } from "./backend.ts";
import { LogLines } from "./log-lines.ts";
import { MemoryCluster, type Reply, request, type TestClient, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let lines: LogLines;
let nodes: TestNode[];
let client: TestClient;
let follower: TestNode;

beforeAll(async () => {
  lines = new LogLines();
  cluster = new MemoryCluster({ loggerOf: () => lines.logger });
  nodes = await cluster.bootstrap(3, () => ({ dampingMs: 0 }));
  client = await cluster.startClient(9, { peers: [2] });
  await until(() => client.node.notReady === undefined);
  follower = nodes.find((node) => node !== cluster.leader)!;
});
afterAll(() => cluster.close());
afterEach(async () => {
  await Backend.closeAll();
  const { body } = await request<{ items: ServiceView[] }>(
    follower,
    "GET",
    "/api/v1/services?consistency=linearizable",
  );
  for (const { name } of body.items) await request(follower, "DELETE", `/api/v1/services/${name}`);
});

type Api = { readonly url: string };
const every = (intervalMs: number) => ({ checks: [{ type: "tcp", intervalMs }] });
/** A closed port with a check interval beyond the duration of a test. */
const unreachable = { host: "127.0.0.1", port: 1, ...every(60_000) };
const tcp = (name: string, ...instances: object[]): object => ({ name, instances });
const register = (node: Api, ...services: object[]): Promise<Reply> =>
  request(node, "POST", "/api/v1/batch/set-services?replace=true", services);
const add = (node: Api, ...services: object[]): Promise<Reply> =>
  request(node, "POST", "/api/v1/batch/set-services", services);
const remove = (node: Api, ...instances: object[]): Promise<Reply> =>
  request(node, "POST", "/api/v1/batch/delete-instances", instances);
const setMode = (node: Api, id: string | string[], mode: string): Promise<Reply> =>
  request(node, "PUT", requestTarget("instance.setMode", { name: "web", id }).path, { mode });
const shown = async (name: string, node: Api = follower): Promise<ServiceView> =>
  (await request<ServiceView>(node, "GET", `/api/v1/services/${name}?consistency=linearizable`)).body;
const idsOf = async (name: string): Promise<string[]> => (await shown(name)).instances.map(({ id }) => id);
const statuses = async (name: string): Promise<string> =>
  (await shown(name)).instances.map(({ state }) => state).join();

/** Registers `web` with an instance `a` that is passing and `b` that is critical. */
async function oneOfTwoPassing(): Promise<void> {
  const { port } = await Backend.open();
  const a = { ...unreachable, id: "a", port, ...every(100) };
  const b = { ...unreachable, id: "b", ...every(100) };
  await register(follower, tcp("web", a, b));
  await until(async () => (await statuses("web")) === "passing,critical");
}

describe("single instances", () => {
  it("can be registered on any node, create their service, and do not change other instances", async () => {
    expect((await add(follower, tcp("web", { ...unreachable, id: "a" }))).body).toMatchObject({ changed: 1 });
    expect(
      (await add(client, tcp("web", { ...unreachable, id: "b" }, { ...unreachable, port: 2 }))).body,
    ).toMatchObject({
      changed: 2,
    });
    expect(
      (
        await request(cluster.leader!, "PUT", "/api/v1/services/web/instances/a", {
          ...unreachable,
          weight: 7,
        })
      ).status,
    ).toBe(200);
    expect(await idsOf("web")).toEqual(["a", "b", "127.0.0.1:2"]);
    expect((await shown("web")).instances.map(({ weight }) => weight)).toEqual([7, 100, 100]);
  });

  it("can be removed by id on any node; unknown ones are ignored, and the last one removes its service", async () => {
    await register(
      follower,
      tcp("web", { ...unreachable, id: "a" }, { ...unreachable, id: "b" }, { ...unreachable, id: "c" }),
    );
    expect(
      (await remove(client, { name: "web", id: "b" }, { name: "web", id: "x" }, { name: "none", id: "b" })).body,
    ).toMatchObject({ changed: 1 });
    expect(await idsOf("web")).toEqual(["a", "c"]);
    expect((await remove(cluster.leader!, { name: "web", id: "a" }, { name: "web", id: "c" })).body).toMatchObject({
      changed: 2,
    });
    expect((await request(follower, "GET", "/api/v1/services/web?consistency=linearizable")).status).toBe(404);
  });

  it("are written once per request id, also through another node (C3)", async () => {
    const headers = { "idempotency-key": "instance-1" };
    const body = [tcp("web", { ...unreachable, id: "a" })];
    const first = await request(follower, "POST", "/api/v1/batch/set-services", body, headers);
    await remove(follower, { name: "web", id: "a" });
    expect((await request(cluster.leader!, "POST", "/api/v1/batch/set-services", body, headers)).body).toEqual(
      first.body,
    );
    expect((await request(follower, "GET", "/api/v1/services/web?consistency=linearizable")).status).toBe(404);
  });

  it("keep their status after a new registration of them or of others", async () => {
    const backend = await Backend.open();
    const live = { id: "a", host: "127.0.0.1", port: backend.port, ...every(100) };
    await register(follower, tcp("web", live));
    await until(async () => (await statuses("web")) === "passing");
    const { since } = (await shown("web")).instances[0]!;
    await add(follower, tcp("web", { ...unreachable, id: "b", start: "passing" }));
    await register(client, tcp("web", { ...live, weight: 5, tags: ["new"] }, { ...unreachable, id: "b" }));
    expect((await shown("web")).instances[0]).toMatchObject({ state: "passing", since, weight: 5, tags: ["new"] });
    // The check of the new address updates the status.
    await register(client, tcp("web", { ...unreachable, id: "a", ...every(1_000) }));
    expect((await shown("web")).instances[0]).toMatchObject({ state: "passing", since, inUse: true });
    await until(async () => (await statuses("web")) === "critical");
  });

  it("keep their status after a leader change", async () => {
    await oneOfTwoPassing();
    const before = await shown("web");
    const next = nodes.find((node) => node !== cluster.leader)!;
    await request(next, "POST", "/api/v1/cluster/transfer", { to: next.id });
    await until(() => nodes.every(({ node }) => node.status?.leader === next.id));
    expect(await shown("web")).toEqual(before);
  });
});

describe("validation errors name the service, instance, and field", () => {
  it.each<[string, () => Promise<Reply>, string]>([
    [
      "an invalid port",
      () => add(follower, tcp("fine", unreachable), tcp("web", unreachable, { ...unreachable, id: "b", port: "http" })),
      'invalid 1.instances.1.port (service "web", instance "b"): got "http", expected a port from 1 to 65535, as a number without quotes',
    ],
    [
      "a missing field of an instance without an id",
      () => register(client, tcp("web", { host: "db-1" })),
      'invalid 0.instances.0.port (service "web", instance "db-1"): got nothing, expected a value for the default TCP check, or other checks. "checks": [] means no check',
    ],
    [
      "a duplicate id",
      () => register(follower, tcp("web", { ...unreachable, id: "a" }, { ...unreachable, id: "a" })),
      'invalid 0.instances.1.id (service "web", instance "a"): got "a", expected a unique id',
    ],
    [
      "an id with a space",
      () => add(follower, tcp("web", { ...unreachable, id: "a b" })),
      'invalid 0.instances.0.id (service "web", instance "a b"): got "a b", expected text without spaces and control characters',
    ],
    [
      "a single instance without an id and address",
      () =>
        add(follower, {
          name: "web",
          instances: [
            { id: "a", checks: [{ type: "custom", script: "/x" }] },
            { checks: [{ type: "custom", script: "/y" }] },
          ],
        }),
      'invalid 0.instances.1.id (service "web"): got nothing, expected an id or a host',
    ],
    [
      "an invalid start",
      () => add(follower, tcp("web", { ...unreachable, start: "alive" })),
      'invalid 0.instances.0.start (service "web", instance "127.0.0.1:1"): got "alive", expected critical or passing',
    ],
    [
      "stars for an unknown password",
      () => add(follower, tcp("web", { ...unreachable, id: "new", checks: [{ type: "redis", pass: "******" }] })),
      "invalid service web, instance new, check 1, pass: got ******, expected the actual value: ****** requires a stored value for the same id, address, and user",
    ],
    [
      "a setting that is no boolean",
      () => register(follower, { name: "web", lastResort: "off", instances: [unreachable] }),
      'invalid 0.lastResort (service "web"): got "off", expected true or false',
    ],
  ])("%s", async (_what, call, message) => {
    const { status, body } = await call();
    expect([status, body.code, body.detail]).toEqual([400, "DISTER_ERR_INVALID", message]);
    expect((await request(follower, "GET", "/api/v1/services/web?consistency=linearizable")).status).toBe(404);
  });

  it("a field of a check outside `checks` is rejected without a change", async () => {
    await register(follower, tcp("web", { ...unreachable, id: "a" }));
    const instances = [{ ...unreachable, id: "b" }];
    for (const service of [tcp("web", { ...instances[0], url: "/up" }), { name: "web", type: "redis", instances }]) {
      const { status, body } = await add(client, service);
      expect([status, body.detail]).toEqual([400, expect.stringContaining("belongs to a check of an instance")]);
    }
    expect(await idsOf("web")).toEqual(["a"]);
  });
});

describe("secrets (X11)", () => {
  const SECRETS = ["hunter2", "Bearer 0ff1ce"];
  const services = [
    tcp("db", { ...unreachable, id: "a", checks: [{ type: "redis", user: "u", pass: "hunter2", intervalMs: 100 }] }),
    {
      name: "site",
      instances: [
        {
          id: "a",
          checks: [
            { type: "http", url: "http://127.0.0.1:1/", headers: "authorization: Bearer 0ff1ce", intervalMs: 100 },
          ],
        },
      ],
    },
  ];
  const stored = () =>
    nodes.map(({ state }) => [
      state.service("db")?.instances[0]?.checks[0]?.pass,
      state.service("site")?.instances[0]?.checks[0]?.headers,
    ]);
  const secrets = ["hunter2", "authorization: Bearer 0ff1ce"];

  it("never appear in replies, metrics, and log lines, also after failed checks", async () => {
    await register(client, ...(services as object[]));
    await until(async () => (await statuses("db")) === "critical" && (await statuses("site")) === "critical");
    const paths = [
      ...[
        "/api/v1/services",
        "/api/v1/services/db",
        "/api/v1/services/site",
        "/api/v1/services/db/checks",
        "/api/v1/services/site/checks",
      ],
      ...[
        "/api/v1/services/db/balance",
        "/api/v1/services/db/balance/explain",
        "/metrics",
        "/api/v1/cluster/status",
        "/api/v1/members",
        "/health/ready",
      ],
    ];
    for (const node of [...nodes, client]) {
      for (const path of paths) {
        const text = await (await fetch(`${node.url}${path}`)).text();
        for (const secret of SECRETS) expect([path, text.includes(secret)]).toEqual([path, false]);
      }
    }
    const logged = JSON.stringify(lines.all, (_key, value: unknown) => (value instanceof Error ? value.stack : value));
    expect(logged).toContain("instance changed");
    for (const secret of SECRETS) expect(logged).not.toContain(secret);
  });

  it("are preserved if a definition is written back with stars, for services and instances", async () => {
    await register(follower, ...(services as object[]));
    for (const node of [client, follower, cluster.leader!]) {
      for (const path of ["/api/v1/batch/set-services?replace=true", "/api/v1/batch/set-services"]) {
        const back = await Promise.all([shown("db", node), shown("site", node)]);
        expect(back.map(({ instances: [one] }) => [one!.checks[0]!.pass, one!.checks[0]!.headers])).toEqual([
          ["******", undefined],
          [undefined, "******"],
        ]);
        expect((await request(node, "POST", path, back)).status).toBe(200);
        await until(() => stored().every((found) => found.join() === secrets.join()));
      }
    }
  });

  it("cannot be copied: stars are rejected for another address, user, id, or service", async () => {
    await register(follower, ...(services as object[]));
    const [one] = (await shown("db")).instances;
    const asRoot = { checks: [{ ...one!.checks[0], user: "root" }] };
    for (const changed of [{ host: "127.0.0.2" }, { port: 2 }, asRoot, { id: "b" }]) {
      expect((await add(follower, tcp("db", { ...one, ...changed }))).body.code).toBe("DISTER_ERR_INVALID");
    }
    expect((await add(follower, tcp("other", { ...one }))).body.code).toBe("DISTER_ERR_INVALID");
    expect(stored()).toEqual([secrets, secrets, secrets]);
  });
});

describe("modes", () => {
  it("remove an instance from use and restore it on any node, regardless of checks", async () => {
    const backends = await Backend.some(2);
    await register(
      follower,
      tcp("web", ...backends.map(({ port }, at) => ({ id: `i${at}`, host: "127.0.0.1", port, ...every(100) }))),
    );
    await until(async () => (await statuses("web")) === "passing,passing");
    expect((await setMode(client, "i0", "maintenance")).body).toMatchObject({
      changed: 1,
    });
    expect((await shown("web")).instances[0]).toMatchObject({ state: "maintenance", inUse: false });
    await backends[0]!.close();
    await until(() => nodes.every(({ state }) => state.service("web")!.instances[0]!.health === "critical"));
    expect((await shown("web")).instances[0]!.state).toBe("maintenance");
    const picks = await request<{ items: { id: string }[] }>(
      follower,
      "GET",
      "/api/v1/services/web/balance/many?count=10",
    );
    expect(picks.body.items.map(({ id }) => id)).toEqual(["i1"]);
    await setMode(cluster.leader!, "i0", "active");
    expect((await shown("web")).instances[0]!.state).toBe("critical");
  });

  it("are preserved by a new registration of the service", async () => {
    await register(follower, tcp("web", { ...unreachable, id: "a" }));
    await setMode(follower, "a", "draining");
    await register(follower, tcp("web", { ...unreachable, id: "a", weight: 3 }));
    expect(await statuses("web")).toBe("draining");
  });

  it("are changed atomically, and only for existing instances", async () => {
    await register(follower, tcp("web", { ...unreachable, id: "a" }));
    const { status, body } = await setMode(client, ["a", "b"], "draining");
    expect([status, body.code]).toEqual([404, "DISTER_ERR_INSTANCE_NOT_FOUND"]);
    expect(body.detail).toContain("web");
    expect(body.detail).toContain("b");
    expect(await statuses("web")).toBe("unknown");
  });

  it.each([
    ["an invalid mode", "a/mode", "off", 'invalid mode: got "off", expected active, draining, maintenance'],
    [
      "no id",
      "/mode",
      "active",
      "invalid path: got /api/v1/services/web/instances//mode, expected a name after the slash",
    ],
    [
      "an invalid wait",
      "a/mode?waitMs=soon",
      "active",
      'invalid waitMs: got "soon", expected an integer from 0 to 60000',
    ],
    [
      "a wait of minutes",
      "a/mode?waitMs=60001",
      "active",
      'invalid waitMs: got "60001", expected an integer from 0 to 60000',
    ],
  ])("are rejected with %s", async (_what, end, mode, message) => {
    const reply = await request(follower, "PUT", `/api/v1/services/web/instances/${end}`, { mode });
    expect([reply.status, reply.body.detail]).toEqual([400, message]);
  });
});

describe("GET /api/v1/services/{name}/checks", () => {
  it("returns the observers, results, and latencies of all instances on any node", async () => {
    await oneOfTwoPassing();
    for (const node of [...nodes, client]) {
      const { body } = await request(node, "GET", "/api/v1/services/web/checks");
      const observer = { node: cluster.leader!.id, checks: expect.any(Number) };
      expect(body).toMatchObject({
        name: "web",
        instances: [
          {
            id: "a",
            state: "passing",
            inUse: true,
            checks: [{ observers: [{ ...observer, state: "passing", latencyMs: expect.any(Number) }] }],
          },
          {
            id: "b",
            state: "critical",
            inUse: false,
            checks: [
              { observers: [{ ...observer, state: "critical", output: "connect ECONNREFUSED", latencyMs: null }] },
            ],
          },
        ],
      });
    }
  });

  it("returns 404 for an unknown service and 400 without a name on any node", async () => {
    for (const node of [...nodes, client]) {
      const none = await request(node, "GET", "/api/v1/services/unknown/checks");
      expect([none.status, none.body.code]).toEqual([404, "DISTER_ERR_SERVICE_NOT_FOUND"]);
      expect((await request(node, "GET", "/api/v1/services//checks")).body.detail).toBe(
        "invalid path: got /api/v1/services//checks, expected a name after the slash",
      );
    }
  });
});

describe("the state of an instance before its first check", () => {
  it("is unknown, and the instance is in use only with start=passing", async () => {
    const patient = { ...unreachable, checks: [{ type: "tcp", intervalMs: 60_000, fall: 100 }] };
    await register(follower, tcp("web", { ...patient, id: "a", start: "passing" }, { ...patient, id: "b" }));
    expect((await shown("web")).instances.map(({ state, inUse, since }) => [state, inUse, since])).toEqual([
      ["unknown", true, undefined],
      ["unknown", false, undefined],
    ]);
    const picks = await request<{ items: { id: string }[] }>(
      follower,
      "GET",
      "/api/v1/services/web/balance/many?count=10",
    );
    expect(picks.body.items.map(({ id }) => id)).toEqual(["a"]);
  });
});
