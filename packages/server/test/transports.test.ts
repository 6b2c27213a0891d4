import { sampleOf, until } from "@dister/testing/internal";
import { type ErrorCode, type Logger, NO_LOGGER } from "@dister/types";
import {
  NUMBERED_ID_HEADER,
  type OperationBody,
  type OperationName,
  type OperationQuery,
  ROUTES,
  requestTarget,
} from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { afterAll, describe, expect, it } from "vitest";
import { request, type TestClient, type TestNode } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";
import { type Sent, TRANSPORTS } from "./transports.ts";

const errors: string[] = [];
const logger: Logger = { ...NO_LOGGER, error: (message) => void errors.push(message) };
const { cluster, nodes, client, root, asRoot, tokenWith } = await securedCluster({ loggerOf: () => logger });
afterAll(() => cluster.close());
const member = nodes.find((one) => one !== cluster.leader)!;
// A change of a mode waits for this one.
await nodes.find((one) => one !== cluster.leader && one !== member)!.kill();
await asRoot("PUT", "/api/v1/roles/nothing", { rules: [] });
const powerless = await tokenWith([], { name: "powerless", roles: ["nothing"] });

const instance = {
  id: "a",
  host: "127.0.0.1",
  checks: [{ type: "ttl" as const, ttlMs: 3_600_000 }],
  start: "passing" as const,
};
const web = { name: "web", instances: [instance] };
const newLease = async () => (await asRoot<{ id: number }>("POST", "/api/v1/leases", { ttlMs: 3_600_000 })).body.id;
const lease = await newLease();
await asRoot("POST", "/api/v1/batch/set-keys", { "app/color": "red" });
await asRoot("POST", "/api/v1/batch/set-keys", { "app/color": "blue" });
await asRoot("POST", "/api/v1/batch/set-services?replace=true", [web]);
await asRoot("POST", "/api/v1/services/web/instances/a/report", {});
await member.node.write({ type: "machineSet", name: "far", address: "far.invalid", meta: { zone: "east" } });
await asRoot("POST", "/api/v1/locks/held", { lease });
await until(() => (member.state.service("web")?.instances[0]?.health ?? "unknown") !== "unknown");

interface Sample<Name extends OperationName> {
  readonly query?: OperationQuery<Name>;
  readonly body?: OperationBody<Name>;
  /** Expected error, where a success would change the cluster for the other tests. */
  readonly code?: ErrorCode;
  /** Changes with which the call waits for a minute. */
  readonly waiting?: Pick<Sample<Name>, "query" | "body">;
}

/** A log id that this cluster has not reached. */
const FUTURE = 2 ** 50;
/** Stands for the log id of the state when the call is sent. */
const CURRENT = -1;
/** A read with these parameters, which can also wait for a change. */
const poll = <const Query extends object>(query: Query) => ({
  query,
  waiting: { query: { ...query, from: CURRENT } },
});
const other = { ...web, name: "other" };

const SAMPLES: { readonly [Name in OperationName]: Sample<Name> } = {
  "kv.history": poll({ key: "app/color", limit: 1 }),
  "kv.get": poll({ key: "app/color" }),
  "kv.value": poll({ key: "app/color" }),
  "kv.list": poll({ prefix: "app/" }),
  "kv.setMany": { body: { "new/é": "1" } },
  "kv.purge": { body: ["count"] },
  "counter.add": { query: { key: "count" }, body: { by: 0 } },
  "kv.deleteMany": { body: ["missing"] },
  "kv.set": { query: { key: "new/path" }, body: "text" },
  "kv.delete": { query: { key: "missing" } },
  "txn.run": {
    body: {
      then: [
        { op: "delete", key: "app/missing" },
        { op: "get", key: "app/color" },
      ],
    },
  },
  "watch.changes": {
    query: { key: "app/color", from: 0, waitMs: 0 },
    waiting: { query: { key: "quiet", from: CURRENT, waitMs: 60_000 } },
  },
  "watch.state": { query: { key: "app/color" } },
  "watch.follow": { query: { key: "app/color" }, waiting: { query: { key: "quiet", from: CURRENT } } },
  "subscriber.list": { query: { key: "app/color" } },
  "subscriber.acknowledge": {
    query: { service: "web", name: "shop", subscriber: "1", logId: 0, leave: true },
    waiting: { query: { service: "web", name: "shop", subscriber: "1", logId: 0, leave: true, waitMs: 60_000 } },
  },
  "lease.get": { query: { id: lease } },
  "lease.list": {},
  "lease.create": { body: { ttlMs: 3_600_000 } },
  "lease.renewMany": { body: [lease] },
  "lease.renew": { query: { id: lease } },
  "lease.end": { query: { id: lease } },
  "lock.get": { query: { name: "held" } },
  "lock.list": {},
  "lock.acquire": {
    query: { name: "held" },
    body: { lease },
    waiting: { query: { name: "held", waitMs: 60_000 }, body: { ttlMs: 3_600_000 } },
  },
  "lock.release": { query: { name: "free", lease } },
  "service.targets": { query: { name: "web" } },
  "service.get": poll({ name: "web" }),
  "service.list": poll({ limit: 1, prefix: "web" }),
  "service.set": { query: { name: "other", replace: true }, body: other },
  "service.delete": { query: { name: ["missing", "absent"] } },
  "service.setMany": { body: [other] },
  "instance.deleteMany": { body: [{ name: "web", id: "missing" }] },
  "instance.set": { query: { name: "other", id: "a" }, body: instance },
  "instance.delete": { query: { name: "web", id: "missing" } },
  "instance.setMode": {
    query: { name: "web", id: "a" },
    body: { mode: "active" },
    waiting: { query: { name: "web", id: "a", waitMs: 60_000 } },
  },
  "check.list": { query: { name: "web" } },
  "check.report": { query: { name: "web", id: "a" } },
  "balance.corrections": { query: { name: "web" } },
  "balance.explain": { query: { name: "web" } },
  "balance.pickMany": { query: { name: "web", count: 2 } },
  "balance.pick": { query: { name: "web", policy: "hash", key: "user" } },
  "token.bootstrap": { code: "DISTER_ERR_FORBIDDEN" },
  "token.forServer": { code: "DISTER_ERR_DENIED" },
  "token.create": { body: { name: "more", rules: ["operate"] } },
  "token.list": {},
  "token.self": {},
  "token.revoke": { query: { id: "0000000000000000" } },
  "role.list": {},
  "role.set": { query: { name: "more" }, body: { rules: [] } },
  "role.delete": { query: { name: "missing" } },
  "audit.list": {},
  "owner.list": {},
  "owner.remove": { query: { name: "missing" } },
  "invitation.create": { body: { role: "client" }, code: "DISTER_ERR_CONFLICT" },
  "invitation.use": { body: { name: "n", role: "client", secret: root.secret }, code: "DISTER_ERR_DENIED" },
  "certificate.issue": { query: { key: "k" }, code: "DISTER_ERR_DENIED" },
  "certificate.rotate": { code: "DISTER_ERR_CONFLICT" },
  "machine.list": {},
  "zone.list": {},
  "zone.setMode": {
    query: { name: "east" },
    body: { mode: "active" },
    waiting: { query: { name: "east", waitMs: "60000" } },
  },
  "machine.leave": { body: {}, code: "DISTER_ERR_DENIED" },
  "machine.setMode": {
    query: { name: "node1" },
    body: { mode: "active" },
    waiting: { query: { name: "node1", waitMs: "60000" } },
  },
  "member.list": poll({}),
  "member.add": { body: { addresses: ["127.0.0.1:1"] }, code: "DISTER_ERR_PEER_UNREACHABLE" },
  "member.remove": { query: { name: "missing" }, code: "DISTER_ERR_INVALID" },
  "cluster.upgrade": { code: "DISTER_ERR_STATE_VERSION" },
  "cluster.transfer": { body: { to: "missing" }, code: "DISTER_ERR_INVALID" },
  "cluster.status": {},
  "cluster.clients": {},
  "cluster.snapshot": {},
  "node.live": {},
  "node.ready": {},
  "node.metrics": {},
  "node.openapi": {},
};

/** Their replies are about the node that answers, or change with time. */
const VARYING: readonly OperationName[] = [
  "cluster.status",
  "cluster.clients",
  "node.metrics",
  "audit.list",
  "member.list",
  "cluster.snapshot",
];
/** A client node answers these itself, after a server has verified the right with another read. */
const VERIFIED_BY_READ: Partial<Record<OperationName, string>> = {
  "node.metrics": "GET /api/v1/members",
  "watch.follow": "GET /api/v1/watch/state",
};
/** It answers these from its cache, whose subscription a server refuses without a valid token. */
const CACHED = /^(?:service\.get|balance\.)/;

const CASES = Object.entries(TRANSPORTS).flatMap(([transport, start]) => [
  { name: `${transport}, at a member`, start, at: member },
  { name: `${transport}, at a client node`, start, at: client },
]);
type Transport = (typeof CASES)[number];

/** Only HTTP at a member carries a stream of bytes. */
const carries = (transport: Transport, operation: OperationName): boolean =>
  operationNamed(operation).stream !== "bytes" || transport === CASES[0];

async function openAt(nodes: readonly (TestNode | TestClient)[]): Promise<number> {
  const texts = nodes.map(({ node }) => node.metrics.registry.getSingleMetricAsString("dister_requests_open"));
  return (await Promise.all(texts)).reduce((sum, text) => sum + Number(text.split(" ").at(-1)), 0);
}

function openRequests(): Promise<number> {
  return openAt([client, ...cluster.nodes.values()]);
}

/** Waits until no node works on a request. A request that a client node has forwarded is open nowhere while it is in transit. */
async function allEnded(what: string): Promise<void> {
  await until(async () => (await openRequests()) === 0, what);
  await cluster.network.delivered();
  await until(async () => (await openRequests()) === 0, what);
}

/** Sends one call, and returns its reply and everything that it has left. */
async function observe(transport: Transport, sent: Sent) {
  const [method, route] = ROUTES[sent.operation].route.split(" ");
  const counted = async (): Promise<Map<string, number>> => {
    const start = `dister_http_request_seconds_count{method="${method}",route="${route}",status="`;
    const lines = (await transport.at.node.metrics.text()).split("\n").filter((line) => line.startsWith(start));
    const byStatus = Map.groupBy(lines, (line) => line.slice(start.length, start.length + 3));
    const sumOf = (series: string[]): number => series.reduce((sum, line) => sum + Number(line.split(" ")[1]), 0);
    return new Map(Array.from(byStatus, ([status, series]) => [status, sumOf(series)]));
  };
  const before = await counted();
  const auditFrom = cluster.audit.length;
  const call = await transport.start(transport.at.url, sent);
  const received = await call.received;
  call.leave();
  await allEnded(`the end of ${sent.operation} over ${transport.name}`);
  const statuses = [...(await counted())].flatMap(([status, count]) =>
    Array(count - (before.get(status) ?? 0)).fill(Number(status)),
  );
  const audit = cluster.audit
    .slice(auditFrom)
    .map(({ token, call, names, outcome }) => ({ token, call, name: names[0], outcome }));
  return { received, statuses, audit };
}

/** Replaces {@link CURRENT} in a query. */
function atPosition(query: Sent["query"] = {}, logId = cluster.state.appliedLogId()): Sent["query"] {
  return Object.fromEntries(Object.entries(query).map(([name, value]) => [name, value === CURRENT ? logId : value]));
}

/** Without the numbers and ids that differ between two equal calls. */
const comparable = (value: unknown): string =>
  JSON.stringify(value).replaceAll(/dister_[\w-]{60}|[\dA-F]{16}|\d+/g, "0");

describe.each(Object.keys(ROUTES) as OperationName[])("%s", (operation) => {
  const { code, waiting, ...input } = SAMPLES[operation] as Sample<never>;
  const { needs, reply, waitMs, stream } = operationNamed(operation);
  const { effect, route } = ROUTES[operation];
  // The sample has one transport of each kind of node, and differs between the operations.
  const seed = Object.keys(ROUTES).indexOf(operation);
  const transports = [member, client].flatMap((node, nth) =>
    sampleOf(
      CASES.filter(({ at }) => at === node),
      1,
      2 * seed + nth,
    ),
  );
  const sent = (secret: string | undefined, more = {}): Sent => ({ operation, ...input, ...more, secret });

  it("has the same reply, audit line, and metric at every transport", async () => {
    const outcomes = new Set<string>();
    for (const transport of transports) {
      const more = operation === "lease.end" ? { query: { id: await newLease() } } : {};
      const { received, statuses, audit } = await observe(transport, sent(root.secret, more));
      expect(received.code, transport.name).toBe(carries(transport, operation) ? code : "DISTER_ERR_ROUTE");
      expect(statuses, transport.name).toEqual([received.status]);
      if (received.code === undefined) expect(reply.safeParse(received.data).error, transport.name).toBeUndefined();
      const isAdministrative = /^(?:token.list|role.list|audit.list|cluster.snapshot|certificate.issue)$/.test(
        operation,
      );
      const isAudited = effect === "command" || effect === "once" || isAdministrative;
      expect(audit, transport.name).toMatchObject(
        isAudited ? [{ token: root.id, call: route, outcome: received.code ?? "ok" }] : [],
      );
      if (!VARYING.includes(operation)) outcomes.add(comparable({ received, audit }));
    }
    expect([...outcomes].slice(1)).toEqual([]);
  });

  if (needs !== "public")
    it("is denied, recorded, and counted in the same way at every transport", async () => {
      const callers = [
        { secret: undefined, token: null, status: 401, code: "DISTER_ERR_TOKEN" },
        { secret: powerless.secret, token: powerless.id, status: 403, code: "DISTER_ERR_DENIED" },
      ];
      for (const { secret, token, status, code } of operation === "token.self" ? callers.slice(0, 1) : callers) {
        for (const transport of sampleOf(transports, 1, seed + status)) {
          const cached = CACHED.test(operation) && token === null ? "GET /api/v1/watch" : route;
          const atClient = VERIFIED_BY_READ[operation] ?? cached;
          const call = transport.at === client ? atClient : route;
          expect(await observe(transport, sent(secret)), transport.name).toMatchObject({
            received: { status, code, data: undefined, hasLogId: false },
            statuses: [status],
            audit: [{ token, call, outcome: code }],
          });
        }
      }
    });

  if (effect === "command")
    it("is refused with the id of another write", async () => {
      // The first sample of a lock needs no write, because its lease holds that lock.
      const { query, body } = { ...input, ...waiting } as Pick<Sent, "query" | "body">;
      const { method, path } = requestTarget(operation, query);
      for (const id of [{ "idempotency-key": operation }, { [NUMBERED_ID_HEADER]: `${operation}~1~1` }]) {
        const headers = { ...bearer(root), ...id };
        expect((await request(member, "PUT", "/api/v1/keys/first", "1", headers)).status).toBe(200);
        for (const node of [member, client])
          expect((await request(node, method, path, body, headers)).body.code).toBe(
            "DISTER_ERR_IDEMPOTENCY_KEY_REUSED",
          );
      }
    });

  const waitingQuery: Sent["query"] = waiting?.query;
  if (Object.values(waitingQuery ?? {}).includes(CURRENT))
    it("does not wait at a position of another cluster, at any transport", async () => {
      const isWatch = operation.startsWith("watch.");
      const future = atPosition(waitingQuery, FUTURE);
      const queries = isWatch ? [future, { ...atPosition(waitingQuery), cluster: "0123456789ABCDEF" }] : [future];
      for (const transport of transports) {
        for (const query of queries) {
          const { received } = await observe(transport, sent(root.secret, { query }));
          expect(received.status, transport.name).toBe(200);
          if (isWatch) expect(JSON.stringify(received.data), transport.name).toMatch(/"compacted":true|:"compacted"/);
        }
        if (isWatch) continue;
        const ahead = sent(root.secret, { query: { ...atPosition(input.query), minLogId: FUTURE } });
        expect((await observe(transport, ahead)).received.code, transport.name).toBe("DISTER_ERR_INVALID");
      }
    });

  if (waitMs !== undefined || stream === "events")
    it("leaves nothing when its caller disconnects during the wait", async () => {
      const leases = [...cluster.state.leases()].length;
      for (const transport of transports) {
        const call = await transport.start(
          transport.at.url,
          sent(root.secret, { ...waiting, query: atPosition(waiting?.query) }),
        );
        const held = transport.at === client ? 2 : 1;
        await until(async () => (await openRequests()) === held, `the wait over ${transport.name}`);
        call.leave();
        // The waits are longer than this.
        await expect.poll(openRequests, { timeout: stream === undefined ? 50_000 : 9_000 }).toBe(0);
        expect([...cluster.state.leases()], transport.name).toHaveLength(leases);
        expect(cluster.state.lock("held")?.claims, transport.name).toHaveLength(1);
      }
      expect(errors).toEqual([]);
    });
});

it("the waits of a client node end when it is cut off", async () => {
  const call = await TRANSPORTS.HTTP(client.url, {
    operation: "kv.value",
    query: { key: "a", from: cluster.state.appliedLogId(), waitMs: 600_000 },
    secret: root.secret,
  });
  await until(async () => (await openRequests()) === 2);
  for (const { id } of nodes) {
    cluster.network.cut(client.id, id);
    cluster.network.reset(client.id, id);
  }
  await until(async () => (await openAt([...cluster.nodes.values()])) === 0);
  call.leave();
});
