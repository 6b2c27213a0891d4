import { sampleOf, sampleSize, until } from "@dister/testing/internal";
import { newTokenSecret, type OperationName, PREFIX_RIGHTS, RIGHTS, ROUTES, type Rule } from "@dister/types/internal";
import { OPERATIONS } from "@dister/types/internal/api";
import { systemRng } from "@dister/types/system";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { isOriginalUrl } from "../src/transport/original/exchange.ts";
import { ORIGINAL_ROUTES } from "../src/transport/original/routes.ts";
import { Router } from "../src/transport/router.ts";
import { bearer, securedCluster, type TestToken } from "./secured-cluster.ts";
import { Connection } from "./socket-connection.ts";

/**
 * The model: each need has a rule of its right with the same name, or with a prefix of that name. In a need, `|` separates
 * alternatives, `*` is any name, and `a...` is all names that begin with `a`.
 */
function isAllowed(rules: readonly string[], needs: readonly string[]): boolean {
  const covers = (rule: string, need: string): boolean => {
    const [right, granted = "*"] = rule.split(" ");
    const [needed, name = ""] = need.split(" ");
    const isCovered = /[*-]$/.test(granted) ? name.startsWith(granted.replace("*", "")) : name === granted;
    return right === needed && (name === "*" || isCovered);
  };
  return needs.every((need) => need.split("|").some((one) => rules.some((rule) => covers(rule, one))));
}

const { cluster, nodes, client, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());

type Row = readonly [call: string, needs: readonly string[], body?: unknown];

/** Requests for the names `x` and `y` and the lease of another owner, each with its documented needs. */
function keyRows(x: string, y: string, lease: number): Row[] {
  const read = `kv:read ${x}`;
  const write = `kv:write ${x}`;
  return [
    ...["keys/", "keys/-?key=", "values/", "history/", "values/-?from=1&waitMs=1&key="].map(
      (path): Row => [`GET /api/v1/${path}${x}`, [read]],
    ),
    ...["prefix", "separator=/&prefix", "contains=a&prefix"].map(
      (name): Row => [`GET /api/v1/keys?${name}=${x}`, [`${read}...`]],
    ),
    ...["key", "lock"].map((name): Row => [`GET /api/v1/watch?${name}=${x}`, [read]]),
    ...["prefix", "locks"].map((name): Row => [`GET /api/v1/watch?${name}=${x}`, [`${read}...`]]),
    [`GET /api/v1/values/${x}?consistency=local`, [read]],
    [`GET /api/v1/watch/state?prefix=${x}`, [`${read}...`]],
    [`GET /api/v1/subscribers?key=${x}`, [read]],
    [`GET /api/v1/keys?after=${x}`, ["kv:read"]],
    [`GET /api/v1/watch/changes?prefix=${x}&from=0&waitMs=0`, [`${read}...`]],
    ["POST /api/v1/batch/set-keys", [write, `kv:write ${y}`], { [x]: "", [y]: "" }],
    ["POST /api/v1/batch/set-keys?ifAbsent=true", [write, read], { [x]: "" }],
    [`POST /api/v1/batch/set-keys?fence=${y}:1`, [write, `kv:read ${y}`], { [x]: "" }],
    [`POST /api/v1/batch/set-keys?lease=${lease}`, [write, "admin"], { [x]: "" }],
    ["POST /api/v1/batch/delete-keys", [write, `kv:write ${y}`], [x, y]],
    [`PUT /api/v1/keys/${x}`, [write], "v"],
    [`DELETE /api/v1/keys/${x}?ifModifyIndex=0`, [write, read]],
    ["POST /api/v1/batch/purge-keys", [write], [x]],
    [`POST /api/v1/counters/${x}`, [write, read], {}],
    [
      "POST /api/v1/transactions",
      [read, `kv:write ${y}`],
      { compare: [{ key: x, exists: true }], else: [{ op: "delete", key: y }] },
    ],
    [
      "POST /api/v1/transactions",
      [read, `kv:write ${y}...`],
      {
        then: [
          { op: "get", key: x },
          { op: "deletePrefix", prefix: y },
        ],
      },
    ],
    ["POST /api/v1/transactions", [write, "admin"], { then: [{ op: "put", key: x, value: "", lease }] }],
    ["POST /api/v1/transactions", ["kv:write *|service:write *"], { ttlMs: 1_000 }],
    ["POST /api/v1/transactions", ["kv:write *|service:write *"], {}],
    ["POST /api/v1/leases", ["kv:write *|service:write *"], { ttlMs: 1_000 }],
    ["GET /api/v1/leases", ["observe"]],
    [`GET /api/v1/leases/${lease}`, ["admin"]],
    [`POST /api/v1/leases/${lease}/renew`, ["admin"]],
    ["POST /api/v1/batch/renew-leases", ["admin"], [lease]],
    [`DELETE /api/v1/leases/${lease + 1e12}`, ["admin"]],
    [`GET /api/v1/locks?prefix=${x}`, [`${read}...`]],
    [`GET /api/v1/locks/-?name=${x}`, [read]],
    ["GET /api/v1/locks", ["kv:read"]],
    [`GET /api/v1/locks/${x}`, [read]],
    [`POST /api/v1/locks/${x}`, [write], { ttlMs: 1_000 }],
    [`POST /api/v1/locks/${x}`, [write, "admin"], { lease }],
    [`DELETE /api/v1/locks/${x}?lease=${lease}`, [write, "admin"]],
  ];
}

function serviceRows(x: string, y: string, lease: number): Row[] {
  const read = `service:read ${x}`;
  const write = `service:write ${x}`;
  const service = (more: object = {}, name = x) => ({ name, instances: [{ host: "a.invalid", port: 1, ...more }] });
  const http = (url: string) => ({ checks: [{ type: "http", url }] });
  const script = { checks: [{ type: "custom", script: "/bin/true" }] };
  const reads = [
    ...["", "/checks", "/balance", "/balance/many", "/balance/explain", "/balance/corrections"].map(
      (below) => `services/${x}${below}`,
    ),
    ...["prometheus/targets?name", "watch?service"].map((path) => `${path}=${x}`),
  ];
  const instancePath = `/api/v1/services/${x}/instances/${y}`;
  return [
    ...reads.map((path): Row => [`GET /api/v1/${path}`, [read]]),
    ...["services", "prometheus/targets"].map((path): Row => [`GET /api/v1/${path}?prefix=${x}`, [`${read}...`]]),
    [`GET /api/v1/subscribers?service=${x}`, [read]],
    [`POST /api/v1/subscribers/acknowledge?service=${x}&name=a&subscriber=1&logId=0`, [read]],
    ...["/api/v1/services", "/api/v1/prometheus/targets?name=", "/api/v1/watch?service=*"].map(
      (path): Row => [`GET ${path}`, ["service:read"]],
    ),
    [
      "POST /api/v1/batch/set-services?replace=true",
      [write, `service:write ${y}2`],
      [service(), service({ checks: [{ type: "ttl", ttlMs: 9_000 }] }, `${y}2`)],
    ],
    ["POST /api/v1/batch/set-services?replace=true", [write], [service(http("http://a.invalid:1/up"))]],
    ["POST /api/v1/batch/set-services?replace=true", [write, "checks"], [service(http("http://a.invalid:2/up"))]],
    [
      "POST /api/v1/batch/set-services?replace=true",
      [write, "checks"],
      [service({ host: undefined, ...http("http://127.0.0.1:1/up") })],
    ],
    ["POST /api/v1/batch/set-services", [write, "checks"], [service(script)]],
    ["POST /api/v1/batch/set-services?replace=true", [write], [service({ checks: [{ type: "tcp" }] })]],
    [
      "POST /api/v1/batch/set-services?replace=true",
      [write, "checks"],
      [service({ checks: [{ type: "tcp" }, { type: "tcp", port: 2 }] })],
    ],
    [
      "POST /api/v1/batch/set-services?replace=true",
      [write, "checks"],
      [service({ checks: [{ type: "custom", script: "/bin/true" }] })],
    ],
    ["POST /api/v1/batch/set-services", [write, "admin"], [service({ lease })]],
    [`PUT /api/v1/services/${x}`, [write], { slowStartMs: 1_000 }],
    [`PUT /api/v1/services/${x}`, [write, "checks"], service(script)],
    [`PUT /api/v1/services/${x}?replace=true`, [write, "admin"], service({ lease })],
    [`PUT ${instancePath}`, [write], { checks: [] }],
    [`PUT ${instancePath}`, [write, "checks"], script],
    [`PUT ${instancePath}`, [write, "admin"], { checks: [], lease }],
    [`PUT ${instancePath}/mode`, [write, "admin"], { mode: "draining", lease }],
    [`DELETE ${instancePath}`, [write]],
    [`DELETE /api/v1/services/-?name=${x}&name=${y}`, [write, `service:write ${y}`]],
    ["POST /api/v1/batch/delete-instances", [write], [{ name: x, id: y }]],
    [`PUT /api/v1/services/${x}/instances/${y}/mode`, [write], { mode: "active" }],
    [`POST /api/v1/services/${x}/instances/${y}/report`, [write], { status: "passing" }],
  ];
}

/** Requests to the routes of 2018, which exist only over HTTP. */
function originalRows(x: string, y: string, lease: number): Row[] {
  const writesKeys = [`kv:write ${x}`, `kv:write ${y}`];
  const write = `service:write ${x}`;
  const service = (type: string, more: object = {}, name = x) => ({
    name,
    type,
    node: [{ host: "a.invalid", port: 1, ...more }],
  });
  return [
    [`GET /kv?k=${x}`, [`kv:read ${x}`]],
    ["GET /kv", ["kv:read"]],
    ["DELETE /kv", writesKeys, [x, y]],
    ...["POST", "PUT"].flatMap((method): Row[] => [
      [`${method} /kv`, writesKeys, { [x]: "", [y]: "" }],
      [`${method} /service`, [write, `service:write ${y}2`], [service("tcp"), service("tcp", {}, `${y}2`)]],
      [`${method} /service`, [write, "checks"], [service("web", { url: "http://a.invalid:2/up" })]],
      [`${method} /service`, [write, "checks"], [service("custom", { script: "/bin/true" })]],
      [`${method} /service`, [write, "admin"], [service("tcp", { lease })]],
    ]),
    [`GET /service?name=${x}`, [`service:read ${x}`]],
    ["GET /service", ["service:read"]],
    ["GET /service?name=", ["service:read"]],
    ["DELETE /service", [write, `service:write ${y}`], [x, y]],
    [`GET /balance?name=${x}`, [`service:read ${x}`]],
    ["GET /node", ["observe"]],
    ["POST /node", ["operate"], ["127.0.0.1:1"]],
    ["DELETE /node", ["operate"], ["missing"]],
  ];
}

const OTHER_ROWS: readonly Row[] = [
  ...[
    "/metrics",
    "/api/v1/cluster/status",
    "/api/v1/cluster/clients",
    "/api/v1/members",
    "/api/v1/machines",
    "/api/v1/owners",
    "/api/v1/watch?members=true",
  ].map((path): Row => [`GET ${path}`, ["observe"]]),
  ["PUT /api/v1/machines/missing/mode", ["operate|agent missing"], { mode: "active" }],
  ["GET /api/v1/zones", ["observe"]],
  ["PUT /api/v1/zones/missing/mode", ["operate"], { mode: "active" }],
  ["POST /api/v1/cluster/upgrade", ["operate"]],
  ["POST /api/v1/cluster/transfer", ["operate"], { to: "missing" }],
  ["POST /api/v1/batch/add-members", ["operate"], { addresses: ["127.0.0.1:1"] }],
  ["DELETE /api/v1/members/missing", ["operate"]],
  ...["/api/v1/cluster/snapshot", "/api/v1/tokens", "/api/v1/roles", "/api/v1/audit"].map(
    (path): Row => [`GET ${path}`, ["admin"]],
  ),
  ["GET /api/v1/tokens/self", []],
  ["POST /api/v1/tokens", ["admin"], { name: "more", rules: ["operate"] }],
  ["DELETE /api/v1/tokens/0000000000000000", ["admin"]],
  ["PUT /api/v1/roles/more", ["admin"], { rules: [] }],
  ["DELETE /api/v1/owners/missing", ["admin"]],
  ["DELETE /api/v1/roles/more", ["admin"]],
  ["POST /api/v1/invitations", ["admin"], {}],
  ["POST /api/v1/certificates/rotate", ["admin"]],
  // No rule allows these.
  ["POST /api/v1/invitations/use", ["an-invitation"], { name: "n", role: "client", secret: newTokenSecret(systemRng) }],
  ["POST /api/v1/machines/leave", ["a-node"], {}],
  ["POST /api/v1/tokens/server", ["a-node"]],
  ["POST /api/v1/certificates?key=k", ["a-node"]],
];

const rowsOf = (x: string, y: string, lease: number, isSocket = false) => [
  ...keyRows(x, y, lease),
  ...serviceRows(x, y, lease),
  ...OTHER_ROWS,
  ...(isSocket ? [] : originalRows(x, y, lease)),
];

const router = new Router();

/** Returns the route and the operation of a row. */
function targetOf([call]: Row): { route: string; operation: OperationName } {
  const [method, url] = call.split(" ") as [string, string];
  if (!isOriginalUrl(url)) return router.find(method, url)!;
  const route = call.split("?")[0]!;
  return { route, operation: ORIGINAL_ROUTES.get(route)!.call(url.split("=")[1]).operation };
}

/** Sends all requests to a node, and returns their statuses. */
async function send(rows: readonly Row[], url: string, isSocket: boolean, token?: TestToken): Promise<number[]> {
  const calls = rows.map(([call, , body], id) => ({
    id,
    method: call.split(" ")[0]!,
    path: call.split(" ")[1]!,
    body,
  }));
  if (isSocket) {
    const socket = await Connection.open(url);
    if (token) socket.send({ id: "auth", method: "AUTH", token: token.secret });
    for (const call of calls) socket.send(call);
    const replies = [];
    for (const { id } of calls) replies.push(await socket.of(id));
    socket.close();
    return replies.map(([reply]) => Number(reply!["status"] ?? 200));
  }
  return Promise.all(
    calls.map(async ({ method, path, body }) => {
      const headers = {
        ...(token && bearer(token)),
        ...(body !== undefined && { "content-type": "application/json" }),
      };
      const response = await fetch(url + path, { method, headers, body: JSON.stringify(body) });
      await response.body?.cancel();
      return response.status;
    }),
  );
}

const ways = [...nodes, client].flatMap(({ url }) => [false, true].map((isSocket) => [url, isSocket] as const));

test("the table of this test has every route of both APIs that is not public", () => {
  const guarded = (Object.keys(ROUTES) as OperationName[]).filter((name) => OPERATIONS[name].needs !== "public");
  const routes = rowsOf("a", "b", 1).map((row) => targetOf(row).route);
  expect(new Set(routes)).toEqual(new Set([...guarded.map((name) => ROUTES[name].route), ...ORIGINAL_ROUTES.keys()]));
});

test("the description of each route's rights names the rights that the table of this test has", () => {
  for (const row of rowsOf("a", "b", 1)) {
    const [call, needs] = row;
    const described = OPERATIONS[targetOf(row).operation].rights;
    const words = needs.flatMap((need) => need.split(/[ |]/));
    for (const right of RIGHTS.filter((one) => words.includes(one))) expect(described, call).toContain(`\`${right}\``);
  }
});

test("no request passes without a token, or with a wrong secret for a known id", async () => {
  const { id, secret } = await tokenWith(RIGHTS);
  const rows = rowsOf("a", "b", 1, true);
  const original = originalRows("a", "b", 1);
  for (const token of [{ id, secret: `${secret.slice(0, -8)}AAAAAAAA` }, undefined]) {
    for (const { url } of [nodes[0]!, client])
      expect(await send(original, url, false, token)).toEqual(original.map(() => 401));
    // A socket without a valid token has one call at a time, and is closed after `LIMITS.socketAuthMsMax`.
    for (let from = 0; from < rows.length; from += 8) {
      const some = rows.slice(from, from + 8);
      for (const way of sampleOf(ways, 2, from)) expect(await send(some, ...way, token)).toEqual(some.map(() => 401));
    }
  }
});

test("exactly the requests that the model allows pass, by HTTP and WebSocket, at every member and at a client node", async () => {
  const lease = (await asRoot<{ id: number }>("POST", "/api/v1/leases", { ttlMs: 3_600_000 })).body.id;
  const name = fc.constantFrom("a", "ab", "a-b", "b");
  const limited = fc
    .tuple(fc.constantFrom(...PREFIX_RIGHTS), name, fc.constantFrom("", "*", "-"))
    .map(([right, granted, end]): Rule => `${right} ${granted}${end}`);
  const rules = fc.array(fc.oneof(fc.constantFrom<Rule>(...RIGHTS), limited), { maxLength: 5 });
  let run = 0;
  const property = fc.asyncProperty(rules, rules, name, name, async (own, ofRole, x, y) => {
    expect((await asRoot("PUT", "/api/v1/roles/random", { rules: ofRole })).status).toBe(200);
    const token = await tokenWith(own, { roles: ["random"] });
    const way = ways[run++ % ways.length]!;
    const rows = rowsOf(x, y, lease, way[1]);
    const allowed = rows.map(([, needs]) => isAllowed([...own, ...ofRole], needs));
    let statuses: number[] = [];
    // On a busy machine a member may decide nothing: it is behind the changes of roles among these requests (503), or its read
    // barrier for the current rules takes too long (504). Any other answer to a forbidden request fails the test.
    await until(async () => {
      statuses = await send(rows, ...way, token);
      return statuses.every((status, at) => ![503, 504].includes(status) || allowed[at]);
    }, "a decision for each request");
    expect(statuses).not.toContain(401);
    expect(rows.filter((_, at) => allowed[at] === (statuses[at] === 403))).toEqual([]);
  });
  await fc.assert(property, { numRuns: sampleSize(8, 1) * ways.length, endOnFailure: true });
});

test.for([
  ["an exact name", "a", "a"],
  ["an exact name", "a", "ab"],
  ["a star", "a*", "ab"],
  ["a separator", "a-", "a-b"],
  ["a separator", "a-", "a"],
] as const)("rules with %s, %s, allow what the model says for the name %s", async ([, granted, name]) => {
  const rules = PREFIX_RIGHTS.map((right): Rule => `${right} ${granted}`);
  const token = await tokenWith(rules);
  const rows = rowsOf(name, name, 1e15);
  for (const { url } of [nodes[0]!, client]) {
    const statuses = await send(rows, url, false, token);
    expect(rows.filter(([, needs], at) => isAllowed(rules, needs) === (statuses[at] === 403))).toEqual([]);
  }
});
