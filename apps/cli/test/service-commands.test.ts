import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { originalInstance } from "@dister/model/original-names";
import type { InstanceView } from "@dister/types/internal";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";
import { FakeApi } from "./fake-api.ts";

let api: FakeApi;
let io: Capture;
let directory: string;

beforeEach(async () => {
  api = await FakeApi.start();
  io = new Capture({ DISTER_URL: api.url });
  directory = await mkdtemp(join(tmpdir(), "dister-services-"));
});
afterEach(async () => {
  await api.close();
  await rm(directory, { recursive: true, force: true });
});

const dister = (...argv: string[]): Promise<number> => run(argv, io);
const document = (): unknown => JSON.parse(io.out);
const lines = (): string[] => io.out.split("\n");

const SINCE = "2026-11-22T10:00:00.123Z";
const instance = (id: string, state: string, more: object = {}) => ({
  id,
  host: "10.0.0.5",
  port: 80,
  weight: 100,
  checks: [{ type: "tcp" }],
  inUse: state === "passing",
  state,
  since: SINCE,
  ...more,
});
const WEB = {
  name: "web",
  instances: [
    instance("a", "passing", { tags: ["blue", "canary"] }),
    instance("b", "draining", { host: "::1" }),
    instance("c", "critical", {
      lastResort: true,
      checks: [{ type: "http", url: "https://c.example/up" }],
      host: "c.example",
      port: 443,
    }),
    instance("d", "warning", { inUse: true }),
    instance("e\u001b[2J", "unknown", { since: undefined, host: undefined, port: undefined }),
    instance("f", "maintenance"),
  ],
};
const DB = { name: "db", instances: [instance("x", "passing"), instance("y", "critical")] };

describe("service ls", () => {
  test("shows the number of instances in each state", async () => {
    api.onList("GET /api/v1/services", [DB, WEB]);
    expect(await dister("service", "ls")).toBe(0);
    expect(lines()).toEqual([
      "Service  Checks     Instances  Passing  Warning  Critical  Unknown  Draining  Maintenance  Absent",
      "db       tcp                2        1        0         1        0         0            0       0",
      "web      http, tcp          6        1        1         1        1         1            1       0",
      "",
    ]);
  });

  test("prints the data of the API with --json", async () => {
    api.onList("GET /api/v1/services", [DB]);
    expect(await dister("service", "ls", "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data: { db: DB } });
  });

  test("reports that there are no services", async () => {
    api.onList("GET /api/v1/services", []);
    expect(await dister("service", "ls")).toBe(0);
    expect(io.out).toBe("no services\n");
  });
});

describe("service get", () => {
  test("prints the definition as JSON that service add accepts", async () => {
    api.on("GET /api/v1/services/db", DB);
    expect(await dister("service", "get", "db")).toBe(0);
    expect(io.out).toBe(`${JSON.stringify(DB, null, 4)}\n`);
  });

  test("--table does not count instances of weight 0 as eligible", async () => {
    const instances = DB.instances.map((instance) => ({ ...instance, inUse: true, state: "passing", weight: 0 }));
    api.on("GET /api/v1/services/db", { ...DB, instances });
    expect(await dister("service", "get", "db", "--table")).toBe(0);
    expect(lines()[0]).toContain(`: 0 of ${instances.length} eligible`);
  });

  test("--table shows a weight from Consul in the unit of the others", async () => {
    const instances = DB.instances.map((instance) => ({ ...instance, weight: 1, consul: {} }));
    api.on("GET /api/v1/services/db", { ...DB, instances });
    expect(await dister("service", "get", "db", "--table")).toBe(0);
    expect(io.out).toContain("100 (1 in Consul's unit)");
  });

  test("--table has a row per instance and marks last resorts and other instances in use that do not pass", async () => {
    api.on("GET /api/v1/services/web", WEB);
    expect(await dister("service", "get", "web", "--table")).toBe(0);
    expect(lines()).toEqual([
      "web: 1 of 6 eligible; 1 more at the same address, which only a filter can select",
      "",
      "Id          Address        State                   Weight  Tags          Since",
      "a           10.0.0.5:80    passing                    100  blue, canary  2026-11-22T10:00:00Z",
      "b           [::1]:80       draining                   100  -             2026-11-22T10:00:00Z",
      "c           c.example:443  critical (last resort)     100  -             2026-11-22T10:00:00Z",
      "d           10.0.0.5:80    warning (in use)           100  -             2026-11-22T10:00:00Z",
      "e\\u001b[2J  -              unknown                    100  -             -",
      "f           10.0.0.5:80    maintenance                100  -             2026-11-22T10:00:00Z",
      "",
    ]);
  });

  test.each([[["--table"]], [["--json"]]])("with %j exits with 4 for a missing service", async (flags) => {
    api.fail("GET /api/v1/services/x", 404, "DISTER_ERR_SERVICE_NOT_FOUND", "no service named 'x'");
    expect(await dister("service", "get", "x", ...flags)).toBe(4);
    expect(io.out + io.err).toContain("no service named 'x'");
  });
});

describe("stale data", () => {
  const STALE = "stale data: no leader has confirmed the state of this node for 1.5 s\n";
  const metadata = { stale: true, ageMs: 1_500, logId: 10_001 };
  const headers = { "x-dister-stale": "1500", "x-dister-logid": "10001" };
  const explanation = { policy: "first", chosen: [{}], candidates: [], draws: [] };

  test.each([
    [["service", "ls"], "GET /api/v1/services", { items: [DB], next: null }, { db: DB }],
    [["service", "get", "db", "--table"], "GET /api/v1/services/db", DB, DB],
    [["balance", "db", "--explain"], "GET /api/v1/services/db/balance/explain", explanation, explanation],
  ])("is reported below the table of %j, and next to the data with --json", async (argv, call, body, data) => {
    api.on(call, body, headers);
    expect(await dister(...argv)).toBe(0);
    expect(io.out.endsWith(`\n\n${STALE}`)).toBe(true);
    io.out = "";
    expect(await dister(...argv, "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data, ...metadata });
  });

  test("is reported on standard error if the output is JSON", async () => {
    api.on("GET /api/v1/services/db", DB, headers);
    expect(await dister("service", "get", "db")).toBe(0);
    expect([JSON.parse(io.out), io.err]).toEqual([DB, STALE]);
  });

  test.each([
    [[], "balance", DB.instances[0], DB.instances[0]],
    [["--count", "2"], "balance/many", { items: DB.instances }, DB.instances],
  ])("is reported on standard error by balance with %j", async (flags, path, body, data) => {
    api.on(`GET /api/v1/services/db/${path}`, body, headers);
    expect(await dister("balance", "db", ...flags)).toBe(0);
    expect([[JSON.parse(io.out)].flat(), io.err]).toEqual([
      [data].flat().map((one) => originalInstance(one as InstanceView)),
      STALE,
    ]);
    io.out = "";
    expect(await dister("balance", "db", ...flags, "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data, ...metadata });
  });
});

describe("service balance", () => {
  const instances = [{ id: "a", host: "10.0.0.1", port: 80 }, { id: "b", host: "::1", port: 81 }, { id: "worker" }];

  test("prints only the address of the chosen instance", async () => {
    api.on("GET /api/v1/services/db/balance", instances[0]);
    expect([await dister("service", "balance", "db"), io.out]).toEqual([0, "10.0.0.1:80\n"]);
  });

  test("prints a line for each of several instances, and the id of one without an address", async () => {
    api.on("GET /api/v1/services/db/balance/many", { items: instances });
    await dister("service", "balance", "db", "--count", "3");
    expect(io.out).toBe("10.0.0.1:80\n[::1]:81\nworker\n");
  });
});

describe("service checks", () => {
  const observer = (node: string, more: object = {}) => ({
    node,
    state: "passing",
    output: "connected",
    latencyMs: 1.234,
    checks: 12,
    ...more,
  });
  const oneCheck = (state: string, observers: object[], since?: string) => [
    { id: "1", type: "tcp", state, since, observers },
  ];
  const CHECKS = {
    name: "web",
    instances: [
      {
        id: "a",
        state: "passing",
        inUse: true,
        since: SINCE,
        checks: oneCheck(
          "passing",
          [
            observer("00000000000000AA"),
            observer("00000000000000BB", { state: "critical", output: "connect\u0007 ECONNREFUSED", latencyMs: null }),
          ],
          SINCE,
        ),
      },
      { id: "b", state: "unknown", inUse: false, checks: oneCheck("unknown", []) },
    ],
  };
  const TABLE = [
    "Id         State    Since                 Observer          Result    Latency  Checks  Output",
    "a 1 (tcp)  passing  2026-11-22T10:00:00Z  alpha             passing   1.23 ms      12  connected",
    "a 1 (tcp)  passing  2026-11-22T10:00:00Z  00000000000000BB  critical        -      12  connect\\u0007 ECONNREFUSED",
    "b 1 (tcp)  unknown  -                     -                 -               -       -  not checked yet",
  ];

  test("has a row per observer, with its name, or with its id if the name is unknown", async () => {
    api
      .on("GET /api/v1/services/web/checks", CHECKS)
      .onList("GET /api/v1/members", [{ id: "00000000000000AA", name: "alpha" }]);
    expect(await dister("service", "checks", "web")).toBe(0);
    expect(lines()).toEqual(["web", "", ...TABLE, ""]);
    io.out = "";
    expect(await dister("--json", "service", "checks", "web")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data: CHECKS });
  });

  test("marks a last resort, and works if the members cannot be listed", async () => {
    const one = {
      id: "a",
      state: "critical",
      inUse: false,
      lastResort: true,
      checks: oneCheck("critical", [observer("00000000000000AA")]),
    };
    api.on("GET /api/v1/services/web/checks", { ...CHECKS, instances: [one] });
    api.fail("GET /api/v1/members", 500, "DISTER_ERR_INTERNAL", "internal error");
    expect(await dister("service", "checks", "web")).toBe(0);
    expect(io.out).toContain("critical (last resort)  -      00000000000000AA");
  });

  test.each([
    [{ machineChecks: "critical" }, "a check of its machine does not pass: see dister service checks consul.checks"],
    [{ away: true }, "the node on its machine does not answer: see dister node ls"],
  ])("says why an instance with %j is critical", async (fields, reason) => {
    const one = { id: "a", state: "critical", inUse: false, checks: [], ...fields };
    api.on("GET /api/v1/services/web/checks", { ...CHECKS, instances: [one] });
    expect(await dister("service", "checks", "web")).toBe(0);
    expect(lines()).toContain(`a is critical because ${reason}`);
  });
});

describe("service add, rm, and drain", () => {
  test("add sends the instances of a file; --replace sends the complete service", async () => {
    const file = join(directory, "web.json");
    const service = { name: "web", instances: [{ id: "a", host: "h", port: 1 }] };
    await writeFile(file, JSON.stringify(service));
    api
      .on("POST /api/v1/batch/set-services?replace=true", { logId: 1, changed: 1 })
      .on("POST /api/v1/batch/set-services", { logId: 2, changed: 1 });
    expect(await dister("service", "add", file)).toBe(0);
    expect(await dister("service", "add", file, "--replace")).toBe(0);
    expect(api.requests.map(({ url, body }) => [url, body])).toEqual([
      ["/api/v1/batch/set-services", [service]],
      ["/api/v1/batch/set-services?replace=true", [service]],
    ]);
    expect(await dister("service", "add", "--replace")).toBe(2);
    expect(await dister("service", "add", `${file}.not`)).toBe(1);
  });

  test("rm removes instances by id and reports how many existed", async () => {
    api
      .on("POST /api/v1/batch/delete-instances", { logId: 1, changed: 1 })
      .on("GET /api/v1/services/web", { name: "web", instances: [] });
    expect(await dister("service", "rm", "web", "--instance", "a", "--instance", "b", "--instance", "a")).toBe(0);
    expect(await dister("service", "rm", "--instance", "a", "web")).toBe(0);
    expect(io.out).toBe("ok, 1 of 2 existed\nok\n");
    expect(api.requests.filter(({ method }) => method !== "GET").map(({ body }) => body)).toEqual([
      [
        { name: "web", id: "a" },
        { name: "web", id: "b" },
      ],
      [{ name: "web", id: "a" }],
    ]);
  });

  test.each([
    [["rm", "web,db", "--instance", "a"], "--instance requires exactly one service name"],
    [["rm", "web", "web-1"], "too many arguments"],
    [["rm", "web", "--instance", ""], "Expected a non-empty value."],
    [["drain", "web"], "missing required argument 'id'"],
    [["drain", "web", ""], "Expected a non-empty value."],
    [["drain", "web", "a", "--wait", "60001ms"], "Expected a duration from 0 to 1m."],
    [["drain", "web", "a", "--wait", "soon"], "Expected a duration with a unit"],
    [["drain", "web", "a", "--off", "--maintenance"], "cannot be used with option '--off'"],
    [["get", ""], "Expected a non-empty value."],
    [["checks"], "missing required argument 'name'"],
  ])("service %j is wrong usage, and no request is sent", async (argv, message) => {
    expect(await dister("service", ...argv)).toBe(2);
    expect(io.err).toContain(message);
    expect(api.requests).toEqual([]);
  });
});

describe("service drain", () => {
  const result = (pending: string[], acknowledged = 3) => ({
    logId: 1,
    changed: 1,
    propagation: { acknowledged, pending },
  });

  test.each([
    [[], "draining", "a of web is draining (acknowledged by 3 of 3 nodes and callers)\n"],
    [["--maintenance"], "maintenance", "a of web is in maintenance (acknowledged by 3 of 3 nodes and callers)\n"],
    [
      ["--off"],
      "active",
      "a of web is back in service, subject to health checks (acknowledged by 3 of 3 nodes and callers)\n",
    ],
  ])("with %j sets the mode %s and waits for all nodes", async (flags, mode, text) => {
    api.on("PUT /api/v1/services/web/instances/a/mode?waitMs=15000", result([]));
    expect(await dister("service", "drain", "web", "a", ...flags)).toBe(0);
    expect(io.out).toBe(text);
    expect(api.requests[0]!.body).toEqual({ mode });
  });

  test("lists nodes that have not acknowledged in time, and exits with 7", async () => {
    api.on("PUT /api/v1/services/web/instances/a/mode?waitMs=100", result(["two", "th\u001bree"], 1));
    expect(await dister("service", "drain", "web", "a", "--wait", "100ms")).toBe(7);
    expect(io.out).toBe(
      "a of web is draining (acknowledged by 1 of 3 nodes and callers; pending after 100ms: two, th\\u001bree)\n",
    );
    io.out = "";
    expect(await dister("service", "drain", "web", "a", "--wait", "100ms", "--json")).toBe(7);
    expect(document()).toEqual({ result: 1, message: "ok", data: result(["two", "th\u001bree"], 1) });
  });

  test("names only ten of thousands of pending callers", async () => {
    const propagation = { acknowledged: 0, pending: Array(3_000).fill("x"), omitted: 2_000 };
    api.on("PUT /api/v1/services/web/instances/a/mode?waitMs=100", { logId: 1, changed: 1, propagation });
    expect(await dister("service", "drain", "web", "a", "--wait", "100ms")).toBe(7);
    expect(io.out).toContain(`pending after 100ms: ${"x, ".repeat(10)}4990 more)`);
  });

  test("passes on --min-wait, and counts the callers that are not listed", async () => {
    const propagation = { acknowledged: 3, pending: ["shop at 127.0.0.7"], omitted: 2 };
    api.on("PUT /api/v1/services/web/instances/a/mode?minWaitMs=50&waitMs=100", { logId: 1, changed: 1, propagation });
    expect(await dister("service", "drain", "web", "a", "--wait", "100ms", "--min-wait", "50ms")).toBe(7);
    expect(io.out).toContain("3 of 6 nodes and callers; pending after 100ms: shop at 127.0.0.7, 2 more)");
  });

  test("with --wait 0 does not wait, and reports an unchanged mode", async () => {
    api.on("PUT /api/v1/services/web/instances/a/mode", { logId: 1, changed: 0 });
    expect(await dister("service", "drain", "web", "a", "--wait", "0")).toBe(0);
    expect(io.out).toBe("a of web was already draining\n");
    expect(api.requests[0]!.url).toBe("/api/v1/services/web/instances/a/mode");
  });

  test("exits with 4 for a missing instance", async () => {
    api.fail(
      "PUT /api/v1/services/web/instances/z/mode",
      404,
      "DISTER_ERR_INSTANCE_NOT_FOUND",
      "service 'web' has no instance 'z'",
    );
    expect(await dister("service", "drain", "web", "z")).toBe(4);
    expect(io.err).toBe("ERROR: service 'web' has no instance 'z'\n");
  });

  test("exits with 5 without a reply, because the outcome is unknown", async () => {
    api.answers.set("PUT /api/v1/services/web/instances/a/mode", "hang up");
    expect(await dister("service", "drain", "web", "a", "--timeout", "100ms")).toBe(5);
    expect(io.err).toContain("--request-id");
  });
});

test.each([
  ["service", "service"],
  ["kv", "key"],
])("%s get --subscribers lists them, and the members whose subscribers are missing", async (subject, parameter) => {
  const shop = { name: "shop", token: null, address: "127.0.0.7", node: "one", behind: 2 };
  const subscribers = [{ ...shop, connected: false, acknowledges: true }];
  api.on(`GET /api/v1/subscribers?${parameter}=web`, { subscribers, omitted: 0, unreachable: ["two"] });
  expect(await dister(subject, "get", "web", "--subscribers")).toBe(0);
  expect(io.out).toMatch(/^shop +- +127.0.0.7 +one \(disconnected\) +2 +yes\n\ntwo is unreachable/m);
});
