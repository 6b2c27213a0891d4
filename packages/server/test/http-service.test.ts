import { until } from "@dister/testing/internal";
import type { StatusChange } from "@dister/types/internal";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { Backend } from "./backend.ts";
import { MemoryCluster, type Reply, request, type TestNode } from "./memory-cluster.ts";

interface NodeView {
  readonly host: string;
  readonly port: number;
  readonly status: number;
  readonly weight: string;
  readonly pass?: string;
}
interface Shown {
  readonly name: string;
  readonly type: string;
  readonly instances: NodeView[];
}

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

const register = (services: unknown, node = follower): Promise<Reply> => request(node, "POST", "/service", services);
const one = async (name: string, node = leader): Promise<Shown> =>
  (await request<Shown>(node, "GET", `/service?name=${name}&consistency=linearizable`)).body.data;

describe("POST /service/report", () => {
  const worker = { host: "worker-1", port: 7, intervalMs: 100, ttlMs: 60_000, fall: 1 };
  const report = (reports: unknown, node = follower): Promise<Reply> =>
    request(node, "POST", "/service/report", reports);
  const status = async (): Promise<number> => (await one("workers")).instances[0]!.status;

  it("sets the status of an instance of type ttl through any node", async () => {
    await register([{ name: "workers", type: "ttl", instances: [worker, { ...worker, port: 8 }] }]);
    expect((await report([{ name: "workers", host: "worker-1", port: "7" }])).body).toMatchObject({
      result: 1,
      data: { taken: 1 },
    });
    await until(async () => (await status()) === 1, "the report counts");
    await report([{ name: "workers", host: "worker-1", port: 7, status: 0 }], leader);
    await until(async () => (await status()) === 0, "the second report counts");
    expect((await one("workers")).instances[1]!.status).toBe(0);
  });

  it.each([
    ["an unknown service", [{ name: "unknown", host: "h" }], "DISTER_ERR_SERVICE_NOT_FOUND"],
    ["an unknown instance", [{ name: "workers", host: "worker-1" }], "DISTER_ERR_INVALID"],
    ["an invalid status", [{ name: "workers", host: "worker-1", port: 7, status: 2 }], "DISTER_ERR_INVALID"],
    [
      "a list that is too long",
      Array.from({ length: 1_001 }, () => ({ name: "workers", host: "h" })),
      "DISTER_ERR_INVALID",
    ],
    ["no list", { name: "workers" }, "DISTER_ERR_INVALID"],
  ])("rejects %s on any node", async (_what, body, code) => {
    expect((await report(body)).body).toMatchObject({ result: 0, code });
    expect((await report(body, leader)).body).toMatchObject({ result: 0, code });
  });

  it("rejects reports about instances with other checks", async () => {
    await register([{ name: "probed", type: "tcp", instances: [dead] }]);
    const { body } = await report([{ name: "probed", host: dead.host, port: dead.port }]);
    expect(body.message).toBe(
      "cannot accept the report (0.host): it matches an instance of type tcp. Reports are only for registered instances with a check of type ttl",
    );
    await request(follower, "DELETE", "/service", ["probed", "workers"]);
  });
});

describe("/service", () => {
  it("returns a registered service with numbers and defaults", async () => {
    const reply = await register([
      { name: "db", type: "TCP", instances: [{ ...dead, weight: 7, intervalMs: "5000" }] },
    ]);
    expect(reply.body).toMatchObject({ result: 1, message: "ok", data: { changed: 1 } });
    expect(await one("db")).toEqual({
      name: "db",
      type: "tcp",
      instances: [
        {
          host: "127.0.0.1",
          port: 1,
          weight: 7,
          intervalMs: 5000,
          timeoutMs: 2000,
          rise: 1,
          fall: 2,
          status: 0,
          id: "127.0.0.1:1",
          member: follower.id,
          state: "unknown",
        },
      ],
    });
  });

  it("returns all services by name, including special property names of JavaScript (X4)", async () => {
    await register([
      { name: "__proto__", type: "tcp", instances: [dead] },
      { name: "constructor", type: "tcp", instances: [dead] },
    ]);
    const text = await (await fetch(`${leader.url}/service?consistency=linearizable`)).text();
    expect(text).toContain('"__proto__":{"name":"__proto__"');
    const listed = JSON.parse(text) as { data: Record<string, Shown> };
    expect(listed.data["constructor"]).toMatchObject({ name: "constructor", type: "tcp" });
    expect((await one("__proto__")).name).toBe("__proto__");
    expect((await request(follower, "DELETE", "/service", ["__proto__", "constructor"])).body.data).toMatchObject({
      changed: 2,
    });
  });

  it("returns 404 with the name of an unknown service", async () => {
    const { status, body } = await request(follower, "GET", "/service?name=unknown");
    expect([status, body]).toEqual([
      404,
      {
        result: 0,
        message: "no service named 'unknown'",
        details: { name: "unknown" },
        data: null,
        code: "DISTER_ERR_SERVICE_NOT_FOUND",
      },
    ]);
  });

  it("removes services by name and ignores unknown ones", async () => {
    await register([{ name: "going", type: "tcp", instances: [dead] }]);
    expect((await request(leader, "DELETE", "/service", ["going", "never"])).body.data).toMatchObject({ changed: 1 });
    expect((await request(follower, "GET", "/service?name=going&consistency=linearizable")).status).toBe(404);
    expect((await request(follower, "GET", "/balance?name=going")).status).toBe(404);
  });

  it("never returns passwords, and keeps them if stars are written back for the same address (X11)", async () => {
    await register([{ name: "secretive", type: "tcp", instances: [{ ...dead, user: "u", pass: "hunter2" }] }]);
    const replies = await Promise.all(
      ["/service", "/service?name=secretive", "/metrics", "/cluster/status", "/node"].map(async (path) =>
        (await fetch(`${leader.url}${path}`)).text(),
      ),
    );
    for (const text of replies) expect(text).not.toContain("hunter2");
    const shown = await one("secretive");
    expect(shown.instances[0]!.pass).toBe("******");
    expect((await register([shown])).status).toBe(200);
    expect(follower.state.service("secretive")!.instances[0]!.pass).toBe("hunter2");
    const elsewhere = await register([{ ...shown, instances: [{ ...shown.instances[0]!, host: "127.0.0.66" }] }]);
    expect([elsewhere.status, elsewhere.body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(elsewhere.body.message).toMatch(
      /^invalid service secretive, instance 127\.0\.0\.1:1, pass: got \*{6}, expected the actual value/,
    );
  });

  it("applies a repeated request id once (C3)", async () => {
    const headers = { "idempotency-key": "reg-1" };
    const body = [{ name: "again", type: "tcp", instances: [dead] }];
    const first = await request(leader, "POST", "/service", body, headers);
    expect((await request(follower, "POST", "/service", body, headers)).body).toEqual(first.body);
  });
});

/** Removes the service and instance from an error message. */
function withoutOwner(message: string): string {
  return message.replace(/ \(service "[^)]*\): /, ": ");
}

describe("an invalid service prevents the complete write", () => {
  const good = { name: "bystander", type: "tcp", instances: [dead] };
  it.each<[string, unknown, RegExp]>([
    ["no list", good, /^invalid body: got an object, expected array/],
    ["an empty list", [], /^invalid body: got a list of 0/],
    ["no body", undefined, /^invalid body: got nothing/],
    ["an invalid service", [good, 5], /^invalid 1: got 5, expected object/],
    ["no name", [good, { type: "tcp", instances: [dead] }], /^invalid 1\.name: got nothing, expected string/],
    [
      "a name with a slash",
      [{ ...good, name: "a/b" }],
      /^invalid 0\.name: got "a\/b", expected letters, digits and _ \. : @ % -$/,
    ],
    ["a name that is too long", [{ ...good, name: "n".repeat(129) }], /^invalid 0\.name: /],
    ["an unknown type", [good, { ...good, type: "ftp" }], /^invalid 1\.type: got "ftp"/],
    ["no nodes", [{ ...good, instances: [] }], /^invalid 0\.node: got a list of 0/],
    [
      "an invalid instance",
      [good, { ...good, instances: [dead, null] }],
      /^invalid 1\.node\.1: got null, expected object/,
    ],
    [
      "an invalid port",
      [good, { ...good, instances: [dead, dead, { ...dead, port: "http" }] }],
      /^invalid 1\.node\.2\.port: got "http", expected a port from 1 to 65535$/,
    ],
    ["port 0", [{ ...good, instances: [{ ...dead, port: 0 }] }], /^invalid 0\.node\.0\.port: got 0/],
    ["port 65536", [{ ...good, instances: [{ ...dead, port: "65536" }] }], /^invalid 0\.node\.0\.port: got "65536"/],
    [
      "no port",
      [{ ...good, instances: [{ host: "a" }] }],
      /^invalid 0\.node\.0\.port: got nothing, expected a value, required by type tcp$/,
    ],
    [
      "a web service without url",
      [{ ...good, type: "http" }],
      /^invalid 0\.node\.0\.url: got nothing, expected a value, required by type web$/,
    ],
    [
      "an invalid url",
      [{ name: "w", type: "http", instances: [{ url: "nope" }] }],
      /^invalid 0\.node\.0\.url: got "nope"/,
    ],
    [
      "a file url (X9)",
      [{ name: "w", type: "http", instances: [{ url: "file:///etc/passwd" }] }],
      /^invalid 0\.node\.0\.url: /,
    ],
    [
      "a host with a space",
      [{ ...good, instances: [{ ...dead, host: "a b" }] }],
      /^invalid 0\.node\.0\.host: got "a b", expected a host name/,
    ],
    [
      "NUL in a text",
      [{ ...good, instances: [{ ...dead, user: "a\u0000" }] }],
      /^invalid 0\.node\.0\.user: .* without NUL$/,
    ],
    [
      "half a surrogate pair in a text",
      [{ ...good, instances: [{ ...dead, database: "\ud800" }] }],
      /^invalid 0\.node\.0\.database: /,
    ],
    ["an unknown field", [{ ...good, colour: "red" }], /^invalid 0\.colour: got "red", expected a known field$/],
    [
      "an unknown field of an instance",
      [{ ...good, instances: [{ ...dead, hots: "a" }] }],
      /^invalid 0\.node\.0\.hots: /,
    ],
    [
      "an invalid status",
      [{ ...good, instances: [{ ...dead, status: 2 }] }],
      /^invalid 0\.node\.0\.status: got 2, expected 0 or 1$/,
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
      /^invalid body: .* at most 10000 nodes in all services together, and as many checks$/,
    ],
  ])("%s", async (_name, body, message) => {
    const reply = await register(body, leader);
    expect([reply.status, reply.body.result, reply.body.code]).toEqual([400, 0, "DISTER_ERR_INVALID"]);
    expect(withoutOwner(reply.body.message)).toMatch(message);
    expect((await request(leader, "GET", "/service?name=bystander")).status).toBe(404);
  });

  it.each([
    "0",
    "-1",
    "99",
    "86400001",
    "2000abc",
    "1e3",
    "0x7d0",
    "",
    " ",
    "NaN",
    "1e309",
    1.5,
    -5,
    true,
    null,
    [2000],
  ])("interval %j (X13)", async (intervalMs) => {
    const reply = await register([{ ...good, instances: [{ ...dead, intervalMs }] }]);
    expect([reply.status, reply.body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(withoutOwner(reply.body.message)).toMatch(
      /^invalid 0\.node\.0\.interval: got .*, expected milliseconds from 100 to 86400000$/,
    );
  });

  it("an infinite interval (X13)", async () => {
    const reply = await register('[{"name":"x","type":"tcp","node":[{"host":"a","port":1,"interval":1e309}]}]');
    expect([reply.status, withoutOwner(reply.body.message)]).toEqual([
      400,
      "invalid 0.node.0.interval: got Infinity, expected milliseconds from 100 to 86400000",
    ]);
  });

  it("errors never include misplaced secrets (X11)", async () => {
    for (const body of [
      [{ ...good, node: { ...dead, pass: "hunter2" } }],
      [{ ...good, instances: [{ ...dead, pass: ["hunter2"] }] }],
      [{ ...good, instances: [{ ...dead, password: "hunter2" }] }],
      [{ name: "w", type: "http", instances: [{ url: "ftp://me:hunter2@host/" }] }],
      '[{"name":"x","pass":"hunter2"',
    ]) {
      const reply = await register(body);
      expect(reply.status).toBe(400);
      expect(JSON.stringify(reply.body)).not.toContain("hunter2");
    }
  });

  it.each<[string, unknown]>([
    ["no list", { name: "a" }],
    ["numbers", [1]],
    ["an empty name", [""]],
    ["a name that is too long", ["字".repeat(200)]],
    ["half a surrogate pair", ["\ud800"]],
  ])("DELETE /service with %s", async (_name, body) => {
    const reply = await request(leader, "DELETE", "/service", body);
    expect([reply.status, reply.body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
  });
});

describe("health checks and /balance", () => {
  afterEach(async () => {
    await Backend.closeAll();
    const { body } = await request<object>(leader, "GET", "/service?consistency=linearizable");
    await request(leader, "DELETE", "/service", Object.keys(body.data));
  });

  const entry = (port: number, more = {}): object => ({
    host: "127.0.0.1",
    port,
    intervalMs: 100,
    timeoutMs: 500,
    ...more,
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
  const balance = (name: string, more = "", node = follower): Promise<Reply<NodeView>> =>
    request<NodeView>(node, "GET", `/balance?name=${name}${more}`);

  it("follow the state of a backend on every node", async () => {
    const backend = await Backend.open();
    await register([{ name: "live", type: "tcp", instances: [entry(backend.port)] }]);
    await everywhere("live", "1");
    for (const node of nodes) {
      const { status, body } = await balance("live", "", node);
      expect([status, body.data.port]).toEqual([200, backend.port]);
    }
    await backend.close();
    await everywhere("live", "0");
    for (const node of nodes) {
      const { status, body } = await balance("live", "", node);
      expect([status, body]).toEqual([
        503,
        {
          result: 0,
          message: "service 'live' has no eligible instance: 1 critical",
          details: { name: "live", reason: "1 critical" },
          data: null,
          code: "DISTER_ERR_NO_HEALTHY_INSTANCE",
        },
      ]);
    }
    await backend.open();
    await everywhere("live", "1");
  });

  it("write no log entries without a status change", async () => {
    const backend = await Backend.open();
    await register([{ name: "quiet", type: "tcp", instances: [entry(backend.port), entry(1)] }]);
    await everywhere("quiet", "1,0");
    await until(() =>
      nodes.every(({ state }) => state.service("quiet")!.instances.every(({ health }) => health !== "unknown")),
    );
    // Four rounds of checks within one term, because a new leader appends an entry.
    for (let term = -1; term !== leader.node.status!.term; ) {
      const before = leader.node.status!;
      term = before.term;
      await new Promise((resolve) => setTimeout(resolve, 450));
      if (leader.node.status!.term === term) expect(leader.node.status!.lastIndex).toBe(before.lastIndex);
    }
  });

  it("continue on a new leader", async () => {
    const backend = await Backend.open();
    await register([{ name: "moved", type: "tcp", instances: [entry(backend.port)] }]);
    await everywhere("moved", "1");
    const next = nodes.find((node) => node !== cluster.leader)!.id;
    expect((await request(nodes[0]!, "POST", "/cluster/transfer", { to: next })).status).toBe(200);
    await until(() => nodes.every(({ node }) => node.status?.leader === next));
    await backend.close();
    await everywhere("moved", "0");
  });

  it("keep the status of unchanged instances in a new definition", async () => {
    const first = await Backend.open();
    const second = await Backend.open();
    await register([{ name: "kept", type: "tcp", instances: [entry(first.port)] }]);
    await everywhere("kept", "1");
    const replaced = await register([
      {
        name: "kept",
        type: "tcp",
        instances: [entry(second.port, { interval: 60_000, timeout: 60_000 }), entry(first.port)],
      },
    ]);
    expect(replaced.status).toBe(200);
    const found = follower.state.service("kept")!.instances;
    expect(found.map(({ port }) => port)).toEqual([String(second.port), String(first.port)]);
    expect(found[1]!.health).toBe("passing");
  });

  it("ignore results for an older definition", async () => {
    await register([{ name: "old", type: "tcp", instances: [entry(1, { intervalMs: 60_000 })] }]);
    const old = follower.state.service("old")!.instances[0]!.definedIndex;
    await register([{ name: "old", type: "tcp", instances: [entry(1, { intervalMs: 60_000, user: "u" })] }]);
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
        type: "tcp",
        instances: [
          entry(heavy.port, { weight: 9 }),
          entry(light.port, { weight: 1 }),
          entry(none.port, { weight: 0 }),
          entry(1, { weight: 1_000 }),
        ],
      },
    ]);
    await everywhere("weighted", "1,1,1,0");
    const picks = await Promise.all(Array.from({ length: 300 }, () => balance("weighted")));
    const count = (port: number): number => picks.filter(({ body }) => body.data.port === port).length;
    expect(count(heavy.port) + count(light.port)).toBe(300);
    // Expected: 270 with a standard deviation of 5.2. The tolerance is eight deviations.
    expect(Math.abs(count(heavy.port) - 270)).toBeLessThan(42);
  });

  it("distribute requests exactly by weight with policy=round-robin", async () => {
    const two = await Backend.open();
    const single = await Backend.open();
    await register([
      { name: "turns", type: "tcp", instances: [entry(two.port, { weight: 2 }), entry(single.port, { weight: 1 })] },
    ]);
    await everywhere("turns", "1,1");
    const ports: number[] = [];
    for (let turn = 0; turn < 6; turn++) ports.push((await balance("turns", "&policy=round-robin")).body.data.port);
    expect(ports.filter((port) => port === two.port)).toHaveLength(4);
    expect(ports.slice(0, 3)).toEqual(ports.slice(3));
    await two.close();
    await everywhere("turns", "0,1");
    const left = await Promise.all([1, 2, 3].map(() => balance("turns", "&policy=round-robin")));
    expect(left.map(({ body }) => body.data.port)).toEqual([1, 2, 3].map(() => single.port));
  });

  it("never return passwords", async () => {
    const backend = await Backend.open();
    await register([{ name: "shy", type: "tcp", instances: [entry(backend.port, { pass: "hunter2" })] }]);
    await everywhere("shy", "1");
    expect((await balance("shy")).body.data.pass).toBe("******");
  });

  it.each([
    ["/balance", /^invalid name: got nothing, expected the name of a service$/],
    ["/balance?name=", /^invalid name: got ""/],
    ["/balance?name=x&policy=fastest", /^invalid policy: got "fastest"/],
    ["/balance?name=x&colour=red", /^invalid colour: /],
  ])("reject GET %s", async (path, message) => {
    const { status, body } = await request(follower, "GET", path);
    expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
    expect(body.message).toMatch(message);
  });
});
