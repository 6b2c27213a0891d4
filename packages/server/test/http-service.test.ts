import { until } from "@dister/testing/internal";
import type { InstanceView, ServiceView, StatusChange } from "@dister/types/internal";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { Backend } from "./backend.ts";
import { MemoryCluster, type Reply, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let nodes: TestNode[];
let leader: TestNode;
let follower: TestNode;

beforeAll(async () => {
  cluster = new MemoryCluster();
  nodes = await cluster.bootstrap(3, () => ({ dampingMs: 0 }));
  leader = cluster.leader!;
  follower = nodes.find((node) => node !== leader)!;
});
afterAll(() => cluster.close());

/** A closed port. */
const dead = { host: "127.0.0.1", port: 1 };
const withCheck = (fields: object) => ({ ...dead, checks: [{ type: "tcp", ...fields }] });

const register = (services: unknown, node = follower): Promise<Reply> =>
  request(node, "POST", "/api/v1/batch/set-services?replace=true", services);
const one = async (name: string, node = leader): Promise<ServiceView> =>
  (await request<ServiceView>(node, "GET", `/api/v1/services/${name}?consistency=linearizable`)).body;

describe("/api/v1/services", () => {
  it("returns a registered service with its id and state", async () => {
    const reply = await register([{ name: "db", instances: [{ ...withCheck({ intervalMs: 5000 }), weight: 7 }] }]);
    expect(reply.body).toMatchObject({ changed: 1 });
    expect(await one("db")).toEqual({
      name: "db",
      instances: [
        {
          host: "127.0.0.1",
          port: 1,
          weight: 7,
          inUse: false,
          id: "127.0.0.1:1",
          member: follower.id,
          state: "unknown",
          checks: [{ type: "tcp", intervalMs: 5000 }],
        },
      ],
    });
  });

  it("returns all services by name, including special property names of JavaScript (X4)", async () => {
    await register([
      { name: "__proto__", instances: [dead] },
      { name: "constructor", instances: [dead] },
    ]);
    const { items } = (
      await request<{ items: ServiceView[] }>(leader, "GET", "/api/v1/services?consistency=linearizable")
    ).body;
    expect(items.slice(0, 2)).toMatchObject([{ name: "__proto__" }, { name: "constructor" }]);
    // The API of 2018 has the names as the keys of an object.
    const text = await (await fetch(`${leader.url}/service`)).text();
    expect(text).toContain('"__proto__":{"name":"__proto__"');
    const listed = JSON.parse(text) as { data: Record<string, ServiceView> };
    expect(listed.data["constructor"]).toMatchObject({ name: "constructor", type: "tcp" });
    expect((await one("__proto__")).name).toBe("__proto__");
    expect(
      (await request(follower, "DELETE", "/api/v1/services/-?name=__proto__&name=constructor")).body,
    ).toMatchObject({
      changed: 2,
    });
  });

  it("returns 404 with the name of an unknown service", async () => {
    const { status, body } = await request(follower, "GET", "/api/v1/services/unknown");
    expect([status, body]).toEqual([
      404,
      {
        title: "Not Found",
        status: 404,
        detail: "no service named 'unknown'",
        details: { name: "unknown" },
        code: "DISTER_ERR_SERVICE_NOT_FOUND",
      },
    ]);
  });

  it("removes services by name and ignores unknown ones", async () => {
    await register([{ name: "going", instances: [dead] }]);
    expect((await request(leader, "DELETE", "/api/v1/services/-?name=going&name=never")).body).toMatchObject({
      changed: 1,
    });
    expect((await request(follower, "GET", "/api/v1/services/going?consistency=linearizable")).status).toBe(404);
    expect((await request(follower, "GET", "/api/v1/services/going/balance")).status).toBe(404);
  });

  it("never returns passwords, and keeps them if stars are written back for the same address (X11)", async () => {
    await register([
      { name: "secretive", instances: [{ ...dead, checks: [{ type: "redis", user: "u", pass: "hunter2" }] }] },
    ]);
    const replies = await Promise.all(
      ["/api/v1/services", "/api/v1/services/secretive", "/metrics", "/api/v1/cluster/status", "/api/v1/members"].map(
        async (path) => (await fetch(`${leader.url}${path}`)).text(),
      ),
    );
    for (const text of replies) expect(text).not.toContain("hunter2");
    const shown = await one("secretive");
    expect(shown.instances[0]!.checks[0]!.pass).toBe("******");
    expect((await register([shown])).status).toBe(200);
    expect(follower.state.service("secretive")!.instances[0]!.checks[0]!.pass).toBe("hunter2");
    const elsewhere = await register([{ ...shown, instances: [{ ...shown.instances[0]!, host: "127.0.0.66" }] }]);
    expect([elsewhere.status, elsewhere.body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(elsewhere.body.detail).toMatch(
      /^invalid service secretive, instance 127\.0\.0\.1:1, check 1, pass: got \*{6}, expected the actual value/,
    );
  });

  it("applies a repeated request id once (C3)", async () => {
    const headers = { "idempotency-key": "reg-1" };
    const body = [{ name: "again", instances: [dead] }];
    const first = await request(leader, "POST", "/api/v1/batch/set-services?replace=true", body, headers);
    expect((await request(follower, "POST", "/api/v1/batch/set-services?replace=true", body, headers)).body).toEqual(
      first.body,
    );
  });
});

/** Removes the service and instance from an error message. */
function withoutOwner(message = ""): string {
  return message.replace(/ \(service "[^)]*\): /, ": ");
}

describe("an invalid service prevents the complete write", () => {
  const good = { name: "bystander", instances: [dead] };
  it.each<[string, unknown, RegExp]>([
    ["no list", good, /^invalid body: got an object, expected array/],
    ["an empty list", [], /^invalid body: got a list of 0/],
    ["no body", undefined, /^invalid body: got nothing/],
    ["an invalid service", [good, 5], /^invalid 1: got 5, expected object/],
    ["no name", [good, { instances: [dead] }], /^invalid 1\.name: got nothing, expected string/],
    [
      "a name with a slash",
      [{ ...good, name: "a/b" }],
      /^invalid 0\.name: got "a\/b", expected letters, digits and _ \. : @ % -$/,
    ],
    ["a name that is too long", [{ ...good, name: "n".repeat(129) }], /^invalid 0\.name: /],
    [
      "an unknown type",
      [good, { ...good, instances: [withCheck({ type: "ftp" })] }],
      /^invalid 1\.instances\.0\.checks\.0\.type: got "ftp"/,
    ],
    ["no instances", [{ ...good, instances: [] }], /^invalid 0\.instances: got a list of 0/],
    [
      "an invalid instance",
      [good, { ...good, instances: [dead, null] }],
      /^invalid 1\.instances\.1: got null, expected object/,
    ],
    [
      "an invalid port",
      [good, { ...good, instances: [dead, dead, { ...dead, port: "http" }] }],
      /^invalid 1\.instances\.2\.port: got "http", expected a port from 1 to 65535, as a number without quotes$/,
    ],
    ["port 0", [{ ...good, instances: [{ ...dead, port: 0 }] }], /^invalid 0\.instances\.0\.port: got 0/],
    ["port 65536", [{ ...good, instances: [{ ...dead, port: 65_536 }] }], /^invalid 0\.instances\.0\.port: got 65536/],
    [
      "no port",
      [{ ...good, instances: [{ host: "a" }] }],
      /^invalid 0\.instances\.0\.port: got nothing, expected a value for the default TCP check/,
    ],
    [
      "an http check without url",
      [{ ...good, instances: [withCheck({ type: "http" })] }],
      /^invalid 0\.instances\.0\.checks\.0\.url: got nothing, expected a value, required by type http$/,
    ],
    [
      "an invalid url",
      [{ name: "w", instances: [{ checks: [{ type: "http", url: "nope" }] }] }],
      /^invalid 0\.instances\.0\.checks\.0\.url: got "nope"/,
    ],
    [
      "a file url (X9)",
      [{ name: "w", instances: [{ checks: [{ type: "http", url: "file:///etc/passwd" }] }] }],
      /^invalid 0\.instances\.0\.checks\.0\.url: /,
    ],
    [
      "a host with a space",
      [{ ...good, instances: [{ ...dead, host: "a b" }] }],
      /^invalid 0\.instances\.0\.host: got "a b", expected a host name/,
    ],
    [
      "NUL in a text",
      [{ ...good, instances: [withCheck({ user: "a\u0000" })] }],
      /^invalid 0\.instances\.0\.checks\.0\.user: .* without NUL$/,
    ],
    [
      "half a surrogate pair in a text",
      [{ ...good, instances: [withCheck({ database: "\ud800" })] }],
      /^invalid 0\.instances\.0\.checks\.0\.database: /,
    ],
    [
      "an unknown field",
      [{ ...good, colour: "red" }],
      /^invalid 0\.colour: got "red", expected a known field: name, .*instances/,
    ],
    [
      "an unknown field of an instance",
      [{ ...good, instances: [{ ...dead, hots: "a" }] }],
      /^invalid 0\.instances\.0\.hots: /,
    ],
    [
      "an invalid inUse",
      [{ ...good, instances: [{ ...dead, inUse: 2 }] }],
      /^invalid 0\.instances\.0\.inUse: got 2, expected boolean$/,
    ],
    [
      "a duplicate service",
      [good, { ...good, name: "other" }, { ...good, instances: [dead] }],
      /^invalid 2\.name: got "bystander", expected a unique name, with all instances of the service in one definition$/,
    ],
    ["too many services", Array.from({ length: 1_001 }, () => good), /^invalid body: got a list of 1001/],
    [
      "too many instances",
      Array.from({ length: 3 }, () => ({ ...good, instances: Array.from({ length: 3_334 }, () => 1) })),
      /^invalid body: .* at most 10000 instances in all services together, and as many checks$/,
    ],
  ])("%s", async (_name, body, message) => {
    const reply = await register(body, leader);
    expect([reply.status, reply.body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(withoutOwner(reply.body.detail)).toMatch(message);
    expect((await request(leader, "GET", "/api/v1/services/bystander")).status).toBe(404);
  });

  it.each([0, 99, 86_400_001, "2000", "2000abc", "1e3", "0x7d0", "", " ", "NaN", "1e309", 1.5, -5, true, null, [2000]])(
    "interval %j (X13)",
    async (intervalMs) => {
      const reply = await register([{ ...good, instances: [withCheck({ intervalMs })] }]);
      expect([reply.status, reply.body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
      expect(withoutOwner(reply.body.detail)).toMatch(
        /^invalid 0\.instances\.0\.checks\.0\.intervalMs: got .*, expected milliseconds from 100 to 86400000(, as a number without quotes)?$/,
      );
    },
  );

  it("an infinite interval (X13)", async () => {
    const reply = await register(
      '[{"name":"x","instances":[{"host":"a","port":1,"checks":[{"type":"tcp","intervalMs":1e309}]}]}]',
    );
    expect([reply.status, withoutOwner(reply.body.detail)]).toEqual([
      400,
      "invalid 0.instances.0.checks.0.intervalMs: got Infinity, expected milliseconds from 100 to 86400000",
    ]);
  });

  it("errors never include misplaced secrets (X11)", async () => {
    for (const body of [
      [{ ...good, instances: { ...dead, pass: "hunter2" } }],
      [{ ...good, instances: [{ ...dead, pass: "hunter2" }] }],
      [{ ...good, instances: [withCheck({ pass: ["hunter2"] })] }],
      [{ ...good, instances: [{ ...dead, password: "hunter2" }] }],
      [{ name: "w", instances: [{ checks: [{ type: "http", url: "ftp://me:hunter2@host/" }] }] }],
      '[{"name":"x","pass":"hunter2"',
    ]) {
      const reply = await register(body);
      expect(reply.status).toBe(400);
      expect(JSON.stringify(reply.body)).not.toContain("hunter2");
    }
  });

  it.each(["", "-?name=", "字".repeat(200), "%ed%a0%80"])(
    "DELETE /api/v1/services/{name} with the invalid name %#",
    async (name) => {
      const reply = await request(leader, "DELETE", `/api/v1/services/${name}`);
      expect([reply.status, reply.body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    },
  );

  it.each<[string, unknown]>([
    ["no list", { name: "a" }],
    ["numbers", [1]],
    ["an empty name", [""]],
    ["a name that is too long", ["字".repeat(200)]],
    ["half a surrogate pair", ["\ud800"]],
  ])("DELETE /service of 2018 with %s", async (_name, body) => {
    const reply = await request(leader, "DELETE", "/service", body);
    expect([reply.status, reply.body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
  });
});

describe("health checks and balancing", () => {
  afterEach(async () => {
    await Backend.closeAll();
    const { body } = await request<{ items: ServiceView[] }>(
      leader,
      "GET",
      "/api/v1/services?consistency=linearizable",
    );
    for (const { name } of body.items) await request(leader, "DELETE", `/api/v1/services/${name}`);
  });

  const entry = (port: number, check = {}): object => ({
    ...withCheck({ intervalMs: 100, timeoutMs: 500, ...check }),
    port,
  });
  const statuses = (name: string) =>
    nodes.map(({ state }) =>
      state
        .service(name)
        ?.instances.map(({ health }) => Number(health === "passing"))
        .join(),
    );
  const everywhere = (name: string, wanted: string): Promise<unknown> =>
    until(() => statuses(name).every((found) => found === wanted), `status ${wanted} of ${name} on every node`);
  const balance = (name: string, more = "", node = follower): Promise<Reply<InstanceView>> =>
    request<InstanceView>(node, "GET", `/api/v1/services/${name}/balance${more}`);

  it("follow the state of a backend on every node", async () => {
    const backend = await Backend.open();
    await register([{ name: "live", instances: [entry(backend.port)] }]);
    await everywhere("live", "1");
    for (const node of nodes) {
      const { status, body } = await balance("live", "", node);
      expect([status, body.port]).toEqual([200, backend.port]);
    }
    await backend.close();
    await everywhere("live", "0");
    for (const node of nodes) {
      const { status, body } = await balance("live", "", node);
      expect([status, body]).toEqual([
        503,
        {
          title: "Service Unavailable",
          status: 503,
          detail: "service 'live' has no eligible instance: 1 critical",
          details: { name: "live", reason: "1 critical" },
          code: "DISTER_ERR_NO_HEALTHY_INSTANCE",
        },
      ]);
    }
    await backend.open();
    await everywhere("live", "1");
  });

  it("write no log entries without a status change", async () => {
    const backend = await Backend.open();
    await register([{ name: "quiet", instances: [entry(backend.port), entry(1)] }]);
    await everywhere("quiet", "1,0");
    await until(() =>
      nodes.every(({ state }) => state.service("quiet")!.instances.every(({ health }) => health !== "unknown")),
    );
    // Four rounds of checks within one term, because a new leader appends an entry.
    for (let term = -1; term !== leader.node.status!.term;) {
      const before = leader.node.status!;
      term = before.term;
      await new Promise((resolve) => setTimeout(resolve, 450));
      if (leader.node.status!.term === term) expect(leader.node.status!.lastIndex).toBe(before.lastIndex);
    }
  });

  it("continue on a new leader", async () => {
    const backend = await Backend.open();
    await register([{ name: "moved", instances: [entry(backend.port)] }]);
    await everywhere("moved", "1");
    const next = nodes.find((node) => node !== cluster.leader)!.id;
    expect((await request(nodes[0]!, "POST", "/api/v1/cluster/transfer", { to: next })).status).toBe(200);
    await until(() => nodes.every(({ node }) => node.status?.leader === next));
    await backend.close();
    await everywhere("moved", "0");
  });

  it("keep the status of unchanged instances in a new definition", async () => {
    const first = await Backend.open();
    const second = await Backend.open();
    await register([{ name: "kept", instances: [entry(first.port)] }]);
    await everywhere("kept", "1");
    const replaced = await register([
      { name: "kept", instances: [entry(second.port, { intervalMs: 60_000, timeoutMs: 60_000 }), entry(first.port)] },
    ]);
    expect(replaced.status).toBe(200);
    const found = follower.state.service("kept")!.instances;
    expect(found.map(({ port }) => port)).toEqual([second.port, first.port]);
    expect(found[1]!.health).toBe("passing");
  });

  it("ignore results for an older definition", async () => {
    await register([{ name: "old", instances: [entry(1, { intervalMs: 60_000 })] }]);
    const old = follower.state.service("old")!.instances[0]!.definedIndex;
    await register([{ name: "old", instances: [entry(1, { intervalMs: 60_000, tls: true })] }]);
    const current = follower.state.service("old")!.instances[0]!.definedIndex;
    expect(current).toBeGreaterThan(old);
    const write = (changes: StatusChange[]) => follower.node.write({ type: "serviceStatus", changes });
    const change = {
      service: "old",
      id: follower.state.service("old")!.instances[0]!.id,
      check: "1",
      status: "passing" as const,
    };
    const late = await write([{ ...change, definedIndex: old }]);
    expect(late.changed).toBe(0);
    expect(follower.state.service("old")!.instances[0]!.health).not.toBe("passing");
    const now = await write([{ ...change, definedIndex: current }]);
    expect(now.changed).toBe(1);
  });

  it("distribute requests by weight over healthy instances, never over weight 0", { tags: "slow" }, async () => {
    const heavy = await Backend.open();
    const light = await Backend.open();
    const none = await Backend.open();
    await register([
      {
        name: "weighted",
        instances: [
          { ...entry(heavy.port), weight: 9 },
          { ...entry(light.port), weight: 1 },
          { ...entry(none.port), weight: 0 },
          { ...entry(1), weight: 1_000 },
        ],
      },
    ]);
    await everywhere("weighted", "1,1,1,0");
    const picks = await Promise.all(Array.from({ length: 300 }, () => balance("weighted")));
    const count = (port: number): number => picks.filter(({ body }) => body.port === port).length;
    expect(count(heavy.port) + count(light.port)).toBe(300);
    // Expected: 270 with a standard deviation of 5.2. The tolerance is eight deviations.
    expect(Math.abs(count(heavy.port) - 270)).toBeLessThan(42);
  });

  it("distribute requests exactly by weight with policy=round-robin", async () => {
    const two = await Backend.open();
    const single = await Backend.open();
    await register([
      {
        name: "turns",
        instances: [
          { ...entry(two.port), weight: 2 },
          { ...entry(single.port), weight: 1 },
        ],
      },
    ]);
    await everywhere("turns", "1,1");
    const ports: number[] = [];
    for (let turn = 0; turn < 6; turn++) ports.push((await balance("turns", "?policy=round-robin")).body.port!);
    expect(ports.filter((port) => port === two.port)).toHaveLength(4);
    expect(ports.slice(0, 3)).toEqual(ports.slice(3));
    await two.close();
    await everywhere("turns", "0,1");
    const left = await Promise.all([1, 2, 3].map(() => balance("turns", "?policy=round-robin")));
    expect(left.map(({ body }) => body.port)).toEqual([1, 2, 3].map(() => single.port));
  });

  it("never return passwords", async () => {
    const backend = await Backend.open();
    // A registration would refuse a password for this type, but 0.6.0 has stored it.
    const checks = [{ type: "tcp" as const, intervalMs: 100, pass: "hunter2" }];
    const instances = [{ id: "a", host: "127.0.0.1", port: backend.port, weight: 100, member: follower.id, checks }];
    await follower.node.write({ type: "serviceSet", services: [{ name: "shy", instances }] });
    await everywhere("shy", "1");
    expect((await balance("shy")).body.checks[0]!.pass).toBe("******");
  });

  it.each([
    ["/api/v1/services//balance", /^invalid path: .* expected a name after the slash$/],
    ["/api/v1/services/-/balance?name=", /^invalid name: got ""/],
    ["/api/v1/services/x/balance?policy=fastest", /^invalid policy: got "fastest"/],
    ["/api/v1/services/x/balance?colour=red", /^invalid colour: /],
  ])("reject GET %s", async (path, message) => {
    const { status, body } = await request(follower, "GET", path);
    expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(body.detail).toMatch(message);
  });
});
