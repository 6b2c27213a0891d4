import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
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
  directory = await mkdtemp(join(tmpdir(), "dister-cli-"));
});
afterEach(async () => {
  await api.close();
  await rm(directory, { recursive: true });
});

const dister = (...argv: string[]): Promise<number> => run(argv, io);

const NODE = {
  name: "alpha",
  group: "default.group.dister",
  id: "00000000000000AA",
  ip: "10.0.0.1",
  status: "alive",
  role: "server",
  raftRole: "leader",
  logId: 20_007,
  serviceLogId: 0,
  version: "0.0.0",
  ports: { raft: 4166, repl: 4167, api: 4168 },
  cluster: "0000000000000C00",
  stateVersion: 1,
  boot: "00000000000000B0",
  voter: true,
};

describe("nodes", () => {
  test("prints the right-aligned table of the original system", async () => {
    const beta = {
      ...NODE,
      name: "beta",
      id: "00000000000000BB",
      ip: "10.0.0.2",
      status: "dead",
      role: "monitor",
      raftRole: "follower",
    };
    api.onList("GET /api/v1/members", [NODE, beta]);
    expect(await dister("nodes")).toBe(0);
    expect(io.out).toBe(
      [
        "              Id                      Name                     Group              Ip         Type         Role     Status",
        "00000000000000AA                     alpha      default.group.dister        10.0.0.1       server       leader      alive",
        "00000000000000BB                      beta      default.group.dister        10.0.0.2      monitor     follower       dead",
        "",
      ].join("\n"),
    );
  });

  test("prints the names and numbers of the original system with --json", async () => {
    api.onList("GET /api/v1/members", [NODE]);
    expect(await dister("nodes", "--json")).toBe(0);
    expect(JSON.parse(io.out).data).toMatchObject([{ status: 1, role: 0, raft: 2, logid: 20_007, serviceid: 0 }]);
  });

  test("escapes control characters in names", async () => {
    api.onList("GET /api/v1/members", [{ ...NODE, name: "a\u001b[2Jb\u0085" }]);
    await dister("nodes");
    expect(io.out).toContain(" a\\u001b[2Jb\\u0085 ");
  });
});

describe("addnode and delnode", () => {
  test("send the parts of a list and print ok", async () => {
    api.on("POST /api/v1/batch/add-members", null).on("DELETE /api/v1/members/-", null);
    expect(await dister("addnode", "10.0.0.1,,db.local:4266")).toBe(0);
    expect(await dister("delnode", " alpha , beta")).toBe(0);
    expect(io.out).toBe("ok\nok\n");
    expect(api.requests.map(({ method, url, body }) => [method, url, body])).toEqual([
      ["POST", "/api/v1/batch/add-members", { addresses: ["10.0.0.1", "db.local:4266"] }],
      ["DELETE", "/api/v1/members/-?name=alpha&name=beta", undefined],
    ]);
  });

  test("print a rejection to standard error and exit with 1", async () => {
    api.fail("DELETE /api/v1/members/x", 409, "DISTER_ERR_MEMBERSHIP", "membership change rejected: no member 'x'");
    expect(await dister("delnode", "x")).toBe(1);
    expect([io.out, io.err]).toEqual(["", "ERROR: membership change rejected: no member 'x'\n"]);
  });

  test("reject an empty list as wrong usage", async () => {
    expect(await dister("delnode", ",")).toBe(2);
    expect(api.requests).toEqual([]);
  });
});

describe("kvs", () => {
  const page = (pairs: object) => ({
    items: Object.entries(pairs).map(([key, value]) => ({ key, value })),
    next: null,
  });

  test("aligns keys and truncates values at 100 characters", async () => {
    api.on("GET /api/v1/keys", page({ a: "1", longest: "x".repeat(150), line: "one\ntwo", "😀": "😀".repeat(101) }));
    expect(await dister("kvs")).toBe(0);
    expect(io.out).toBe(
      [
        "K       : V",
        "a       : 1",
        `longest : ${"x".repeat(100)}…`,
        "line    : one\\ntwo",
        `😀      : ${"😀".repeat(100)}…`,
        "",
      ].join("\n"),
    );
  });

  test("reports an empty store", async () => {
    api.on("GET /api/v1/keys", page({}));
    expect(await dister("kvs")).toBe(0);
    expect(io.out).toBe("it's empty\n");
  });

  test("X4: prints a key named __proto__ like any other", async () => {
    api.on("GET /api/v1/keys", page({ ["__proto__"]: "x" }));
    expect(await dister("kvs", "--json")).toBe(0);
    expect(io.out).toBe('{"result":1,"message":"ok","data":{"__proto__":"x"}}\n');
  });
});

describe("getkv, addkv and delkv", () => {
  test("getkv prints the unchanged value", async () => {
    api.on("GET /api/v1/keys/-?key=a%26b", { key: "a&b", value: "one\ntwo" });
    expect(await dister("getkv", "a&b")).toBe(0);
    expect(io.out).toBe("one\ntwo\n");
  });

  test("getkv exits with 4 for a missing key", async () => {
    api.fail("GET /api/v1/keys/a", 404, "DISTER_ERR_KEY_NOT_FOUND", "no key named 'a'");
    expect(await dister("getkv", "a")).toBe(4);
    expect(io.err).toBe("ERROR: data not found: key 'a' does not exist\n");
  });

  test("addkv sets one pair, and delkv deletes a list of keys", async () => {
    api
      .on("POST /api/v1/batch/set-keys", { logId: 10_001, changed: 1 })
      .on("POST /api/v1/batch/delete-keys", { logId: 20_001, changed: 2 });
    expect(await dister("addkv", "name", "john, smith")).toBe(0);
    expect(await dister("delkv", "name1,name2")).toBe(0);
    expect(io.out).toBe("ok\nok\n");
    expect(api.requests.map(({ body }) => body)).toEqual([{ name: "john, smith" }, ["name1", "name2"]]);
  });

  test.each(["-h", "--help", "--version", "--json", "--api", "-x", "-Xmx1g", "--"])(
    "addkv stores the value %s",
    async (value) => {
      api.on("POST /api/v1/batch/set-keys", { logId: 10_001, changed: 1 });
      expect(await dister("addkv", "name", value)).toBe(0);
      expect(await dister("addkv", "name", "--", value)).toBe(0);
      expect(await dister("addkv", "--", "name", value)).toBe(0);
      expect(api.requests.map(({ body }) => body)).toEqual(Array(3).fill({ name: value }));
    },
  );

  test("addkv takes global options before its key and after its value", async () => {
    api.on("POST /api/v1/batch/set-keys", { logId: 10_001, changed: 1 });
    expect(await dister("--request-id", "addkv", "addkv", "--timeout", "5s", "name", "-h", "--json")).toBe(0);
    expect([api.requests[0]?.body, JSON.parse(io.out).data.changed]).toEqual([{ name: "-h" }, 1]);
  });

  test("a missing argument is wrong usage, and no request is sent", async () => {
    expect(await dister("addkv", "name")).toBe(2);
    expect(io.err).toMatch(/^ERROR: missing required argument 'value'\n/);
    expect(await dister("getkv", "")).toBe(2);
    expect(api.requests).toEqual([]);
  });
});

describe("services, getservice and balance", () => {
  const timing = { interval: 2000, timeout: 2000, rise: 1, fall: 2 };
  const db = {
    name: "db",
    type: "tcp",
    node: [{ host: "127.0.0.1", port: 3306, priority: 100, ...timing, status: 1 }],
  };
  const instance = { host: "127.0.0.1", port: 3306, weight: 100, checks: [{ type: "tcp" }], inUse: true };
  /** The same service as the node sends it. */
  const sent = { name: "db", instances: [instance] };

  test("services prints an object by name, indented by four spaces", async () => {
    api.onList("GET /api/v1/services", [sent]);
    expect(await dister("services")).toBe(0);
    expect(io.out).toBe(`${JSON.stringify({ db }, null, 4)}\n`);
    expect(io.out).toContain('\n    "db": {\n        "name": "db",');
  });

  test("getservice prints one service, and exits with 4 for a missing one", async () => {
    api.on("GET /api/v1/services/db", sent);
    api.fail("GET /api/v1/services/x", 404, "DISTER_ERR_SERVICE_NOT_FOUND", "no service named 'x'");
    expect(await dister("getservice", "db")).toBe(0);
    expect(io.out).toBe(`${JSON.stringify(db, null, 4)}\n`);
    expect(await dister("getservice", "x")).toBe(4);
    expect(io.err).toBe("ERROR: no service named 'x'\n");
  });

  test("balance prints the chosen instance and sends the policy", async () => {
    api
      .on("GET /api/v1/services/db/balance", instance)
      .on("GET /api/v1/services/db/balance?policy=round-robin", instance);
    expect(await dister("balance", "db")).toBe(0);
    expect(io.out).toBe(`${JSON.stringify(db.node[0], null, 4)}\n`);
    expect(await dister("balance", "db", "--policy", "round-robin")).toBe(0);
    expect(await dister("balance", "db", "--policy", "magic")).toBe(2);
  });

  test("balance sends key, count, and tags", async () => {
    api.on("GET /api/v1/services/db/balance?tags=a%2Cb&meta=zone%3Deu%2Ctier%3D1", instance);
    expect(await dister("balance", "db", "--tag", "a", "--tag", "b", "--meta", "zone=eu", "--meta", "tier=1")).toBe(0);
    api.on("GET /api/v1/services/db/balance?policy=first&prefer=blue%2Cgreen", instance);
    expect(await dister("balance", "db", "--policy", "first", "--prefer", "blue,green")).toBe(0);
    io.out = "";
    api.on("GET /api/v1/services/db/balance?policy=hash&key=a%20b", instance);
    expect(await dister("balance", "db", "--policy", "hash", "--key", "a b")).toBe(0);
    expect(io.out).toBe(`${JSON.stringify(db.node[0], null, 4)}\n`);
    api.on("GET /api/v1/services/db/balance/many?count=2", { items: [instance] });
    expect(await dister("balance", "db", "--count", "2", "--json")).toBe(0);
    expect(JSON.parse(io.out.trimEnd().split("\n").at(-1)!)).toMatchObject({ data: [instance] });
  });

  test.each([
    [["--policy", "hash"], "--policy hash requires --key"],
    [["--policy", "hash", "--key", ""], "--policy hash requires --key"],
    [["--key", "k"], "--key requires --policy hash, got weighted"],
    [["--policy", "first", "--key", "k"], "--key requires --policy hash, got first"],
    [["--meta", "a=1", "--meta", "a=2"], "Expected name=value, each name once."],
    [["--prefer", "a"], "--prefer requires --policy first, got weighted"],
    [["--policy", "first", "--prefer", ","], "Expected at least one value."],
    [["--count", "0"], "Expected an integer from 1 to 100."],
    [["--count", "many"], "Expected an integer from 1 to 100."],
  ])("balance with %j is wrong usage, and no request is sent", async (flags, message) => {
    expect(await dister("balance", "db", ...flags)).toBe(2);
    expect(io.err).toContain(message);
    expect(api.requests).toEqual([]);
  });

  test("balance --explain shows every candidate with its weight and result", async () => {
    const chosen = { ...instance, host: "::1" };
    const explanation = {
      policy: "weighted",
      chosen: [chosen],
      candidates: [
        {
          id: "six",
          host: "::1",
          port: 3306,
          weight: 100,
          effectiveWeight: 100,
          excluded: null,
          chosen: 1,
          summary: "eligible",
        },
        {
          id: "b:3306",
          host: "b",
          port: 3306,
          weight: 9,
          effectiveWeight: 0,
          excluded: "critical",
          chosen: null,
          summary: "excluded: critical",
        },
        {
          id: "instance-2",
          host: null,
          port: null,
          weight: 1,
          effectiveWeight: 0.123,
          excluded: null,
          chosen: null,
          summary: "eligible",
        },
      ],
      totalWeight: 100.123,
      draws: ["Candidate \u001b[2Jx was chosen."],
    };
    api.on("GET /api/v1/services/db/balance/explain", explanation);
    expect(await dister("balance", "db", "--explain")).toBe(0);
    expect(io.out.split("\n")).toEqual([
      "Id          Address     Weight  Effective  Result (weighted)",
      "six         [::1]:3306     100        100  eligible",
      "b:3306      b:3306           9          0  excluded: critical",
      "instance-2  -                1       0.12  eligible",
      "",
      "Candidate \\u001b[2Jx was chosen.",
      "",
    ]);
    expect(await dister("--json", "balance", "db", "--explain")).toBe(0);
    expect(JSON.parse(io.out.trimEnd().split("\n").at(-1)!)).toEqual({ result: 1, message: "ok", data: explanation });
  });

  test("balance --explain exits with 1 if no instance is eligible", async () => {
    const explanation = {
      policy: "first",
      chosen: [],
      candidates: [],
      totalWeight: 0,
      draws: ["No candidate was chosen."],
    };
    api.on("GET /api/v1/services/db/balance/explain?policy=first&count=2", explanation);
    expect(await dister("balance", "db", "--policy", "first", "--count", "2", "--explain")).toBe(1);
    expect(io.out).toContain("No candidate was chosen.");
  });
});

describe("addservice and delservice", () => {
  test("addservice sends the service of the file", async () => {
    const file = join(directory, "service.json");
    const service = { name: "db", type: "tcp", node: [{ host: "127.0.0.1", port: 3306 }] };
    await writeFile(file, `\uFEFF${JSON.stringify(service)}`);
    api.on("POST /api/v1/batch/set-services?replace=true", { logId: 10_001, changed: 1 });
    expect(await dister("addservice", file)).toBe(0);
    expect(io.out).toBe("ok\n");
    expect(api.requests[0]!.body).toEqual([
      { name: "db", instances: [{ ...service.node[0], checks: [{ type: "tcp" }] }] },
    ]);
  });

  test("addservice names a wrong field as the file does", async () => {
    const file = join(directory, "service.json");
    await writeFile(file, JSON.stringify({ name: "db", type: "tcp", node: [{ host: "h", port: 1, interval: 5 }] }));
    const details = { field: "0.instances.0.checks.0.intervalMs", got: "5", allowed: "more" };
    const message = `invalid ${details.field}: got 5, expected more`;
    api.fail("POST /api/v1/batch/set-services?replace=true", 400, "DISTER_ERR_INVALID", message, details);
    expect(await dister("addservice", file)).toBe(1);
    expect(io.err).toBe("ERROR: invalid 0.node.0.interval: got 5, expected more\n");
  });

  test("addservice without a path is wrong usage", async () => {
    expect(await dister("addservice")).toBe(2);
    expect([io.out, io.err]).toEqual(["", "please specify the service config file path\n"]);
  });

  test("addservice reports a missing file", async () => {
    expect(await dister("addservice", join(directory, "none.json"))).toBe(1);
    expect(io.err).toBe("service config file does not exist\n");
  });

  test("addservice reports the name of an invalid file", async () => {
    const file = join(directory, "bad.json");
    for (const text of ["{ // comment }", "17"]) {
      await writeFile(file, text);
      expect(await dister("addservice", file)).toBe(1);
      expect(io.err).toContain(`ERROR: cannot use ${file}: `);
    }
    expect(await dister("addservice", directory)).toBe(1);
    expect(api.requests).toEqual([]);
  });

  test("addservice does not print passwords of an invalid file (X11)", async () => {
    const file = join(directory, "bad.json");
    await writeFile(file, '{"name":"db",\n"node":[{"pass": hunter2}]}');
    expect(await dister("addservice", file)).toBe(1);
    expect(io.err).toBe(`ERROR: cannot use ${file}: invalid JSON in line 2, column 18: invalid symbol\n`);
  });

  test("delservice sends a list of names", async () => {
    api.on("DELETE /api/v1/services/-", { logId: 10_001, changed: 2 });
    expect(await dister("delservice", "db,web")).toBe(0);
    expect(api.requests[0]!.url).toBe("/api/v1/services/-?name=db&name=web");
  });
});

describe("help", () => {
  test.each(["help", "?", "--help"])("%s lists every command of the original system", async (word) => {
    expect(await dister(word)).toBe(0);
    expect(io.out.trim().split("\n").slice(-2).join(" ")).toBe(
      "Aliases from the original dister: nodes, addnode, delnode, kvs, getkv, addkv, delkv, services, getservice, addservice, delservice, balance",
    );
    expect(io.out).toMatch(/^ {2}help\|\? /ms);
  });

  test("help shows the arguments of a command and rejects an unknown one", async () => {
    expect(await dister("?", "kv", "set")).toBe(0);
    expect(io.out).toContain("Usage: dister kv put|set [options] <key> [value]");
    expect(await dister("help", "kv", "pot")).toBe(2);
    expect(io.err).toContain("ERROR: unknown command 'kv pot'");
  });
});
