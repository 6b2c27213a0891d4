import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { reservePort } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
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
  directory = mkdtempSync(join(tmpdir(), "dister-commands-"));
});
afterEach(async () => {
  await api.close();
  rmSync(directory, { recursive: true, force: true });
});

const dister = (...argv: string[]): Promise<number> => run(argv, io);
const document = (): unknown => JSON.parse(io.out);

describe("kv", () => {
  test("get, set, and del send one request each", async () => {
    api
      .on("GET /api/v1/keys/a", { key: "a", value: "1" })
      .on("POST /api/v1/batch/set-keys", { logId: 10_001, changed: 1 });
    api.on("POST /api/v1/batch/delete-keys", { logId: 20_001, changed: 2 });
    expect(await dister("kv", "get", "a")).toBe(0);
    expect(await dister("kv", "set", "a", "")).toBe(0);
    expect(await dister("kv", "del", "a,b", "c")).toBe(0);
    expect(io.out).toBe("1\nok\nok\n");
    expect(api.requests.slice(1).map(({ body }) => body)).toEqual([{ a: "" }, ["a,b", "c"]]);
  });

  test("set accepts negative numbers, and any value after --", async () => {
    api.on("POST /api/v1/batch/set-keys", { logId: 10_001, changed: 1 });
    expect(await dister("kv", "set", "t", "-5")).toBe(0);
    expect(await dister("kv", "set", "t", "--", "--json")).toBe(0);
    expect(io.out).toBe("ok\nok\n");
    expect(api.requests.map(({ body }) => body)).toEqual([{ t: "-5" }, { t: "--json" }]);
    expect(await dister("kv", "set", "t", "-x")).toBe(2);
  });

  test("set reads a file or standard input without changes", async () => {
    api.on("POST /api/v1/batch/set-keys", { logId: 10_001, changed: 1 });
    const file = join(directory, "value");
    writeFileSync(file, "\ufeffgrün\n");
    expect(await dister("kv", "set", "f", `@${file}`)).toBe(0);
    // Split within a character.
    io.stdin = Readable.from([Buffer.from("gr\xc3", "latin1"), Buffer.from("\xbcn", "latin1")]);
    expect(await dister("kv", "set", "s", "-")).toBe(0);
    expect(await dister("addkv", "original", "@x")).toBe(0);
    expect(api.requests.map(({ body }) => body)).toEqual([{ f: "\ufeffgrün\n" }, { s: "grün" }, { original: "@x" }]);
  });

  test.each(["put", "set"])("%s reads @FILE, and stores a doubled @ as a single one", async (command) => {
    api.on("POST /api/v1/batch/set-keys", { logId: 10_001, changed: 1 });
    const file = join(directory, "value");
    writeFileSync(file, "@content");
    for (const value of [[`@${file}`], ["--file", file], ["@@alice"], ["@@@"], ["a@@b"]]) {
      expect(await dister("kv", command, "k", ...value), io.err).toBe(0);
    }
    const stored = ["@content", "@content", "@alice", "@@", "a@@b"];
    expect(api.requests.map(({ body }) => body)).toEqual(stored.map((k) => ({ k })));
  });

  test("set rejects too many bytes and an unreadable file, and sends no request", async () => {
    io.stdin = Readable.from([Buffer.alloc(LIMITS.valueBytesMax + 1, "a")]);
    expect(await dister("kv", "set", "a", "-")).toBe(2);
    expect(io.err).toContain(
      "invalid value: got more than 1048576 bytes from standard input, expected at most 1048576",
    );
    expect(await dister("kv", "set", "a", `@${join(directory, "none")}`)).toBe(2);
    expect(io.err).toMatch(/cannot read the file \S*none \(ENOENT\)/);
    expect(api.requests).toEqual([]);
  });

  test("ls reads all pages", async () => {
    const a = { key: "k/a", value: "1" };
    const b = { key: "k/b", value: "2" };
    api.on("GET /api/v1/keys?prefix=k%2F", { items: [a], next: "k/a" });
    api.on("GET /api/v1/keys?prefix=k%2F&after=k%2Fa", { items: [b], next: null });
    expect(await dister("kv", "ls", "k/")).toBe(0);
    expect(io.out).toBe("K   : V\nk/a : 1\nk/b : 2\n");
    io.out = "";
    expect(await dister("kv", "ls", "k/", "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data: [a, b] });
  });

  test("a write has the request id of --request-id", async () => {
    api.on("POST /api/v1/batch/set-keys", { logId: 10_001, changed: 1 });
    expect(await dister("kv", "set", "a", "1", "--request-id", "mine")).toBe(0);
    expect(api.requests[0]!.requestId).toBe("mine");
    expect(await dister("kv", "set", "a", "1", "--request-id", "not mine")).toBe(2);
    expect(api.requests).toHaveLength(1);
  });
});

describe("node and service", () => {
  test("accept several arguments", async () => {
    api
      .on("POST /api/v1/batch/add-members", null)
      .on("DELETE /api/v1/members/-", null)
      .on("DELETE /api/v1/services/-", { logId: 1, changed: 2 });
    for (const name of ["db", "web"]) api.on(`GET /api/v1/services/${name}`, { name, instances: [] });
    expect(await dister("node", "add", "10.0.0.1", "[::1]:4266")).toBe(0);
    expect(await dister("node", "rm", "a", "b")).toBe(0);
    expect(await dister("service", "rm", "db,web")).toBe(0);
    expect(api.requests.filter(({ method }) => method !== "GET").map(({ url, body }) => [url, body])).toEqual([
      ["/api/v1/batch/add-members", { addresses: ["10.0.0.1", "[::1]:4266"] }],
      ["/api/v1/members/-?name=a&name=b", undefined],
      ["/api/v1/services/-?name=db&name=web", undefined],
    ]);
  });

  test("service ls --json and service get print the data of the API", async () => {
    const db = { name: "db", instances: [] };
    api
      .onList("GET /api/v1/services", [db])
      .on("GET /api/v1/services/db", db)
      .onList("GET /api/v1/members", [])
      .onList("GET /api/v1/machines", []);
    expect(await dister("service", "ls", "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data: { db } });
    expect(await dister("service", "get", "db")).toBe(0);
    expect(await dister("node", "ls")).toBe(0);
    expect(io.out).toMatch(/ Id .* Version\n\nMachine .* Services\n$/);
  });
});

describe("--json", () => {
  test("is accepted at any position and prints one document in one line", async () => {
    api.on("GET /api/v1/keys/a", { key: "a", value: "one\ntwo" });
    for (const argv of [
      ["--json", "getkv", "a"],
      ["getkv", "--json", "a"],
      ["kv", "get", "a", "--json"],
    ]) {
      io.out = "";
      expect(await dister(...argv)).toBe(0);
      expect(io.out).toBe('{"result":1,"message":"ok","data":"one\\ntwo"}\n');
    }
  });

  test("prints errors to standard output", async () => {
    api.fail("GET /api/v1/keys/a", 404, "DISTER_ERR_KEY_NOT_FOUND", "no key named 'a'");
    expect(await dister("kv", "get", "a", "--json")).toBe(4);
    expect(io.out).toBe(
      '{"result":0,"message":"data not found: key \'a\' does not exist","code":"DISTER_ERR_KEY_NOT_FOUND"}\n',
    );
    expect(io.err).toBe("");
  });

  test.each([
    [["--json", "nodez"], 2],
    [["kv", "--json"], 2],
    [["addservice", "--json"], 2],
    [["help", "--json"], 0],
    [["--version", "--json"], 0],
    [["kv", "set", "--help", "--json"], 0],
    [["up", "--json", "--base-port", "65530"], 2],
  ])("%j prints exactly one document", async (argv, exitCode) => {
    expect(await dister(...argv)).toBe(exitCode);
    const { result, code } = document() as { result: number; code?: string };
    expect([result, code]).toEqual(exitCode === 0 ? [1, undefined] : [0, "DISTER_ERR_INVALID"]);
    expect(io.out.indexOf("\n")).toBe(io.out.length - 1);
    expect(io.err).toBe("");
  });
});

describe("wrong usage exits with 2 and sends no request", () => {
  test.each([
    [["servces"], "ERROR: unknown command 'servces' (Did you mean services?)"],
    [["kv", "pot"], "ERROR: unknown command 'pot'"],
    [["kvs", "--jsn"], "ERROR: unknown option '--jsn' (Did you mean --json?)"],
    [["kvs", "more"], "ERROR: too many arguments"],
    [["kvs", "--timeout", "soon"], "ERROR: option '--timeout <duration>' argument 'soon' is invalid."],
    [["kvs", "--api", "ftp://x"], "ERROR: option '--api <url>' argument 'ftp://x' is invalid."],
    [["up", "--nodes", "0"], "ERROR: option '--nodes <count>' argument '0' is invalid."],
    [[], "Usage: dister [options] [command]"],
    [["kv"], "Usage: dister kv [options] [command]"],
  ])("%j", async (argv, text) => {
    expect(await dister(...argv)).toBe(2);
    expect(io.err).toContain(text);
    expect(io.out).toBe("");
    expect(api.requests).toEqual([]);
  });

  test("an invalid DISTER_URL is reported without its value", async () => {
    io.env["DISTER_URL"] = "http://user:secret@x";
    expect(await dister("kvs")).toBe(2);
    expect(io.err).toMatch(/^ERROR: environment variable DISTER_URL: /);
    expect(io.err).not.toContain("secret");
  });
});

describe("an unreachable node", () => {
  test("exits with 3 and the message of the original system", async () => {
    const url = api.url;
    await api.close();
    expect(await dister("kvs")).toBe(3);
    expect([io.out, io.err.split("\n").slice(0, 2)]).toEqual([
      "",
      ["ERROR: connect to local dister api failed", `no answer from ${url}: ECONNREFUSED`],
    ]);
    expect(await dister("addkv", "a", "1", "--json")).toBe(3);
    expect(document()).toEqual({
      result: 0,
      message: "connect to local dister api failed",
      code: "DISTER_ERR_PEER_UNREACHABLE",
    });
    api = await FakeApi.start();
  });

  test("is replaced by the next address", async () => {
    const closedUrl = `http://127.0.0.1:${(await reservePort()).port}`;
    api.on("GET /api/v1/keys", { items: [], next: null });
    expect(await dister("kvs", "--api", `${closedUrl},${api.url}`)).toBe(0);
    expect(await dister("kvs", "--api", closedUrl, "--api", api.url.replace("http://", ""))).toBe(0);
  });

  test("is also one that does not answer in time", async () => {
    api.answers.set("GET /api/v1/keys", "silence");
    expect(await dister("kvs", "--timeout", "50ms")).toBe(3);
    expect(io.err).toBe(
      'ERROR: GET /api/v1/keys took longer than 50 ms\nThe node may be overloaded, or the cluster may have no leader. Check with "dister status".\n',
    );
  });

  test("is not reported if a node answers that it cannot reach another one", async () => {
    const message = "peer 10.0.0.9:4166 is not reachable: ECONNREFUSED";
    api.fail("POST /api/v1/batch/add-members", 503, "DISTER_ERR_PEER_UNREACHABLE", message);
    expect(await dister("addnode", "10.0.0.9")).toBe(1);
    expect(io.err).toBe(`ERROR: ${message}\n`);
  });
});

describe("a write of unknown outcome", () => {
  test("exits with 5 and prints the request id for a retry", async () => {
    api.answers.set("POST /api/v1/batch/set-keys", "hang up");
    expect(await dister("kv", "set", "a", "1", "--request-id", "mine")).toBe(5);
    expect(io.err).toBe(
      "ERROR: request mine may or may not have been applied; it is safe to repeat it with the same request id\nTo find out, repeat the command with this id as --request-id.\n",
    );
    expect(new Set(api.requests.map(({ requestId }) => requestId))).toEqual(new Set(["mine"]));
  });

  test("is not reported for a transaction that only reads", async () => {
    api.answers.set("POST /api/v1/transactions", "silence");
    io.stdin = Readable.from([Buffer.from('{"then":[{"op":"get","key":"a"}]}')]);
    expect(await dister("txn", "--timeout", "50ms")).toBe(3);
    expect(io.err).toMatch(
      /^POST \/api\/v1\/transactions took longer than 50 ms\n.*the cluster may have no leader.*\n$/,
    );
  });

  test("is the result of an internal error, which only fails a read", async () => {
    for (const call of ["POST /api/v1/batch/set-keys", "GET /api/v1/keys"])
      api.fail(call, 500, "DISTER_ERR_INTERNAL", "internal error");
    expect(await dister("addkv", "a", "1")).toBe(5);
    expect(await dister("kvs")).toBe(1);
    expect(io.err).toBe("ERROR: internal error\n".repeat(2));
  });
});

test.each([
  ["--address", "a b", 'Got "a b", expected an address or a DNS name'],
  ["--address", "10.0.0.256", "expected an address or a DNS name"],
  ["--group", "", "1 to 128 characters"],
])("init rejects %s '%s' as wrong usage", async (option, value, message) => {
  expect(await dister("init", "--dir", directory, option, value)).toBe(2);
  expect(io.err).toContain(message);
});
