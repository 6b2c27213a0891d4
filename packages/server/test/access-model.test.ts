import { sampleOf, sampleSize, until } from "@dister/testing/internal";
import {
  newTokenSecret,
  type OperationName,
  operationsByRoute,
  PREFIX_RIGHTS,
  RIGHTS,
  type Rule,
} from "@dister/types/internal";
import { OPERATIONS } from "@dister/types/internal/api";
import { systemRng } from "@dister/types/internal/system";
import fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { bearer, securedCluster, type TestToken } from "./secured-cluster.ts";
import { Connection } from "./socket-connection.ts";

/** The model: each need has a rule of its right whose prefix starts its name. `|` separates alternatives, `*` is any prefix. */
function isAllowed(rules: readonly string[], needs: readonly string[]): boolean {
  const covers = (rule: string, need: string): boolean => {
    const [right, prefix = ""] = rule.split(" ");
    const [needed, name = ""] = need.split(" ");
    return right === needed && (name === "*" || name.startsWith(prefix));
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
    ...["k", "meta=1&k", "history=2&k", "prefix", "separator=/&prefix", "contains=a&prefix", "index=1&wait=1&k"].map(
      (name): Row => [`GET /kv?${name}=${x}`, [read]],
    ),
    ...["k", "prefix", "lock", "locks"].map((name): Row => [`GET /watch?${name}=${x}`, [read]]),
    [`GET /kv?k=${x}&consistency=local`, [read]],
    [`GET /watch?prefix=${x}&wait=0`, [read]],
    [`GET /follower?k=${x}`, [read]],
    [`GET /kv?after=${x}`, ["kv:read"]],
    [`GET /kv/${x}`, [read]],
    ["POST /kv", [write, `kv:write ${y}`], { [x]: "", [y]: "" }],
    ["PUT /kv?ifAbsent=1", [write, read], { [x]: "" }],
    [`POST /kv?fence=${y}:1`, [write, `kv:read ${y}`], { [x]: "" }],
    [`POST /kv?lease=${lease}`, [write, "admin"], { [x]: "" }],
    ["DELETE /kv", [write, `kv:write ${y}`], [x, y]],
    [`PUT /kv/${x}`, [write], "v"],
    [`DELETE /kv/${x}?ifVersion=0`, [write, read]],
    ["POST /purge", [write], [x]],
    ["POST /counter", [write, read], { key: x }],
    ["POST /txn", [read, `kv:write ${y}`], { compare: [{ key: x, exists: true }], else: [{ op: "delete", key: y }] }],
    [
      "POST /txn",
      [read, `kv:write ${y}`],
      {
        then: [
          { op: "get", key: x },
          { op: "deletePrefix", prefix: y },
        ],
      },
    ],
    ["POST /txn", [write, "admin"], { then: [{ op: "put", key: x, value: "", lease }] }],
    ["POST /txn", ["kv:write *|service:write *"], { ttlMs: 1_000 }],
    ["POST /txn", ["kv:write *|service:write *"], {}],
    ["POST /lease", ["kv:write *|service:write *"], { ttlMs: 1_000 }],
    ["GET /lease", ["observe"]],
    [`GET /lease?id=${lease}`, ["admin"]],
    ["POST /lease/renew", ["admin"], [lease]],
    ["DELETE /lease", ["admin"], [lease + 1e12]],
    [`GET /lock?prefix=${x}`, [read]],
    [`GET /lock?prefix=${y}&name=${x}`, [read]],
    ["GET /lock", ["kv:read"]],
    [`GET /lock?name=${x}`, [read]],
    ["POST /lock", [write], { name: x, ttlMs: 1_000 }],
    ["POST /lock", [write, "admin"], { name: x, lease }],
    ["DELETE /lock", [write, "admin"], [{ name: x, lease }]],
  ];
}

function serviceRows(x: string, y: string, lease: number): Row[] {
  const read = `service:read ${x}`;
  const write = `service:write ${x}`;
  const service = (type: string, more: object = {}, name = x) => ({
    name,
    type,
    instances: [{ host: "a.invalid", port: 1, ...more }],
  });
  const reads = ["/service?name", "/service?prefix", "/service/checks?name", "/balance?name", "/watch?service"];
  return [
    ...reads.map((path): Row => [`GET ${path}=${x}`, [read]]),
    [`GET /follower?service=${x}`, [read]],
    [`GET /follower/acknowledge?service=${x}&name=a&subscriber=1&logid=0`, [read]],
    ...["/service", "/service?name=", "/watch?service=*"].map((path): Row => [`GET ${path}`, ["service:read"]]),
    ["POST /service", [write, `service:write ${y}2`], [service("tcp"), service("ttl", { ttlMs: 9_000 }, `${y}2`)]],
    ["PUT /service", [write], [service("web", { url: "http://a.invalid:1/up" })]],
    ["PUT /service", [write, "checks"], [service("web", { url: "http://a.invalid:2/up" })]],
    ["PUT /service", [write, "checks"], [service("web", { host: "", url: "http://127.0.0.1:1/up" })]],
    ["POST /service/instance", [write, "checks"], [service("custom", { script: "/bin/true" })]],
    ["PUT /service", [write], [service("ttl", { checks: [{ type: "tcp" }] })]],
    ["PUT /service", [write, "checks"], [service("ttl", { checks: [{ type: "tcp" }, { type: "tcp", port: 2 }] })]],
    ["PUT /service", [write, "checks"], [service("ttl", { checks: [{ type: "custom", script: "/bin/true" }] })]],
    ["PUT /service/instance", [write, "admin"], [service("tcp", { lease })]],
    ["DELETE /service", [write, `service:write ${y}`], [x, y]],
    ["DELETE /service/instance", [write], [{ name: x, id: y }]],
    ["POST /service/mode", [write], [{ name: x, id: y, mode: "active" }]],
    ["POST /service/report", [write], [{ name: x, id: y, status: 1 }]],
  ];
}

const OTHER_ROWS: readonly Row[] = [
  ...["/metrics", "/cluster/status", "/node", "/machine", "/owner", "/watch?members=1"].map(
    (path): Row => [`GET ${path}`, ["observe"]],
  ),
  ["POST /machine/mode", ["operate|agent missing"], { name: "missing", mode: "active" }],
  ["POST /cluster/upgrade", ["operate"]],
  ["POST /cluster/transfer", ["operate"], { to: "missing" }],
  ["POST /node", ["operate"], ["127.0.0.1:1"]],
  ["DELETE /node", ["operate"], ["missing"]],
  ...["/cluster/snapshot", "/token", "/role", "/audit"].map((path): Row => [`GET ${path}`, ["admin"]]),
  ["GET /token/self", []],
  ["POST /token", ["admin"], { name: "more", rules: ["operate"] }],
  ["DELETE /token", ["admin"], ["0000000000000000"]],
  ["POST /role", ["admin"], { name: "more", rules: [] }],
  ["DELETE /owner", ["admin"], { name: "missing" }],
  ["DELETE /role", ["admin"], ["more"]],
  ["POST /invitation", ["admin"], {}],
  ["POST /certificate/rotate", ["admin"]],
  // No rule allows these.
  ["POST /invitation/use", ["an-invitation"], { name: "n", role: "client", secret: newTokenSecret(systemRng) }],
  ["POST /machine/leave", ["a-node"], {}],
  ["POST /token/server", ["a-node"]],
  ["GET /certificate?key=k", ["a-node"]],
];

const rowsOf = (x: string, y: string, lease: number) => [
  ...keyRows(x, y, lease),
  ...serviceRows(x, y, lease),
  ...OTHER_ROWS,
];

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

test("the table of this test has every route that is not public", () => {
  const guarded = [...operationsByRoute()].filter(([, [name]]) => OPERATIONS[name!].needs !== "public");
  const routes = rowsOf("*", "", 1).map(([call]) => call.split("?")[0]);
  expect(new Set(routes)).toEqual(new Set(guarded.map(([route]) => route)));
});

test("the description of each route's rights names the rights that the table of this test has", () => {
  const routes = new Map<string, readonly OperationName[]>(operationsByRoute());
  for (const [call, needs] of rowsOf("*", "", 1)) {
    const described = routes
      .get(call.split("?")[0]!)!
      .map((name) => OPERATIONS[name].rights)
      .join();
    const words = needs.flatMap((need) => need.split(/[ |]/));
    for (const right of RIGHTS.filter((one) => words.includes(one))) expect(described, call).toContain(`\`${right}\``);
  }
});

test("no request passes without a token, or with a wrong secret for a known id", async () => {
  const { id, secret } = await tokenWith(RIGHTS);
  const rows = rowsOf("a", "b", 1);
  for (const token of [{ id, secret: `${secret.slice(0, -8)}AAAAAAAA` }, undefined]) {
    // A socket without a valid token has one call at a time, and is closed after `LIMITS.socketAuthMsMax`.
    for (let from = 0; from < rows.length; from += 8) {
      const some = rows.slice(from, from + 8);
      for (const way of sampleOf(ways, 2, from)) expect(await send(some, ...way, token)).toEqual(some.map(() => 401));
    }
  }
});

test("exactly the requests that the model allows pass, by HTTP and WebSocket, at every member and at a client node", async () => {
  const lease = (await asRoot<{ id: number }>("POST", "/lease", { ttlMs: 3_600_000 })).body.data.id;
  const name = fc.constantFrom("a", "ab", "abc", "b");
  const limited = fc.tuple(fc.constantFrom(...PREFIX_RIGHTS), name).map((parts) => parts.join(" ") as Rule);
  const rules = fc.array(fc.oneof(fc.constantFrom<Rule>(...RIGHTS), limited), { maxLength: 5 });
  let run = 0;
  const property = fc.asyncProperty(rules, rules, name, name, async (own, ofRole, x, y) => {
    expect((await asRoot("POST", "/role", { name: "random", rules: ofRole })).status).toBe(200);
    const token = await tokenWith(own, { roles: ["random"] });
    const rows = rowsOf(x, y, lease);
    const allowed = rows.map(([, needs]) => isAllowed([...own, ...ofRole], needs));
    const way = ways[run++ % ways.length]!;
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
