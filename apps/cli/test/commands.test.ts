import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { reservePort } from "@dister/testing/system";
import { byResource, LIMITS } from "@dister/types";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";
import { FakeApi } from "./fake-api.ts";

let api: FakeApi;
let io: Capture;
let folder: string;

beforeEach(async () => {
  api = await FakeApi.start();
  io = new Capture({ DISTER_URL: api.url });
  folder = mkdtempSync(join(tmpdir(), "dister-commands-"));
});
afterEach(async () => {
  await api.close();
  rmSync(folder, { recursive: true, force: true });
});

const dister = (...argv: string[]): Promise<number> => run(argv, io);
const document = (): unknown => JSON.parse(io.out);

describe("kv", () => {
  test("get, set, and del send one request each", async () => {
    api.on("GET /kv?k=a&meta=1", { key: "a", value: "1" }).on("POST /kv", { logid: 10_001, changed: 1 });
    api.on("DELETE /kv", { logid: 20_001, changed: 2 });
    expect(await dister("kv", "get", "a")).toBe(0);
    expect(await dister("kv", "set", "a", "")).toBe(0);
    expect(await dister("kv", "del", "a,b", "c")).toBe(0);
    expect(io.out).toBe("1\nok\nok\n");
    expect(api.requests.slice(1).map(({ body }) => body)).toEqual([{ a: "" }, ["a,b", "c"]]);
  });

  test("set accepts negative numbers, and any value after --", async () => {
    api.on("POST /kv", { logid: 10_001, changed: 1 });
    expect(await dister("kv", "set", "t", "-5")).toBe(0);
    expect(await dister("kv", "set", "t", "--", "--json")).toBe(0);
    expect(io.out).toBe("ok\nok\n");
    expect(api.requests.map(({ body }) => body)).toEqual([{ t: "-5" }, { t: "--json" }]);
    expect(await dister("kv", "set", "t", "-x")).toBe(2);
  });

  test("set reads a file or standard input without changes", async () => {
    api.on("POST /kv", { logid: 10_001, changed: 1 });
    const file = join(folder, "value");
    writeFileSync(file, "\ufeffgrün\n");
    expect(await dister("kv", "set", "f", `@${file}`)).toBe(0);
    // Split within a character.
    io.stdin = Readable.from([Buffer.from("gr\xc3", "latin1"), Buffer.from("\xbcn", "latin1")]);
    expect(await dister("kv", "set", "s", "-")).toBe(0);
    expect(await dister("addkv", "original", "@x")).toBe(0);
    expect(api.requests.map(({ body }) => body)).toEqual([{ f: "\ufeffgrün\n" }, { s: "grün" }, { original: "@x" }]);
  });

  test.each(["put", "set"])("%s reads @FILE, and stores a doubled @ as a single one", async (command) => {
    api.on("POST /kv", { logid: 10_001, changed: 1 });
    const file = join(folder, "value");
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
    expect(await dister("kv", "set", "a", `@${join(folder, "none")}`)).toBe(2);
    expect(io.err).toMatch(/cannot read the file \S*none \(ENOENT\)/);
    expect(api.requests).toEqual([]);
  });

  test("ls reads all pages", async () => {
    const [a, b] = [
      { key: "k/a", value: "1" },
      { key: "k/b", value: "2" },
    ];
    api.on("GET /kv?prefix=k%2F&meta=1", { items: [a], next: "k/a" });
    api.on("GET /kv?prefix=k%2F&after=k%2Fa&meta=1", { items: [b], next: null });
    expect(await dister("kv", "ls", "k/")).toBe(0);
    expect(io.out).toBe("K   : V\nk/a : 1\nk/b : 2\n");
    io.out = "";
    expect(await dister("kv", "ls", "k/", "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data: [a, b] });
  });

  test("a write has the request id of --request-id", async () => {
    api.on("POST /kv", { logid: 10_001, changed: 1 });
    expect(await dister("kv", "set", "a", "1", "--request-id", "mine")).toBe(0);
    expect(api.requests[0]!.requestId).toBe("mine");
    expect(await dister("kv", "set", "a", "1", "--request-id", "not mine")).toBe(2);
    expect(api.requests).toHaveLength(1);
  });
});

describe("node and service", () => {
  test("accept several arguments", async () => {
    api.on("POST /node", null).on("DELETE /node", null).on("DELETE /service", { logid: 1, changed: 2 });
    expect(await dister("node", "add", "10.0.0.1", "[::1]:4266")).toBe(0);
    expect(await dister("node", "rm", "a", "b")).toBe(0);
    expect(await dister("service", "rm", "db,web")).toBe(0);
    expect(api.requests.map(({ body }) => body)).toEqual([
      ["10.0.0.1", "[::1]:4266"],
      ["a", "b"],
      ["db", "web"],
    ]);
  });

  test("service ls --json and service get print the data of the API", async () => {
    const db = { name: "db", type: "tcp", node: [] };
    api.on("GET /service", { db }).on("GET /service?name=db", db).on("GET /node", []).on("GET /machine", []);
    expect(await dister("service", "ls", "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data: { db } });
    expect(await dister("service", "get", "db")).toBe(0);
    expect(await dister("node", "ls")).toBe(0);
    expect(io.out).toMatch(/ Id .* Version\n\nMachine .* Services\n$/);
  });
});

const [A, B, C] = ["00000000000000AA", "00000000000000BB", "00000000000000CC"];
const PORTS = { raft: 4166, repl: 4167, api: 4168 };
const shown = (id: string, name: string, more: object = {}) => ({
  ...{ id, name, ip: "10.0.0.1", ports: PORTS, role: 0, raft: 0, status: 1, voter: true, version: "1.2.3" },
  ...{ group: "g", logid: 200_001, lag: 0, silentMs: 40, mark: null, stateVersion: 1 },
  ...more,
});
const MEMBERS = [
  shown(A!, "alpha", { raft: 2, silentMs: 0 }),
  shown(B!, "beta", { lag: 3 }),
  shown(C!, "gamma", { role: 2, voter: false, status: 0, lag: 20, silentMs: 75_000 }),
];
const LED = { name: "alpha", leader: A, term: 7, since: "2026-11-22T10:00:00.000Z", reason: "silence of the leader" };
const FORMER = {
  ...{ name: "beta", leader: B, term: 6, since: "2026-11-21T10:00:00.000Z", reason: "only voter" },
  ended: { until: "2026-11-22T09:59:59.000Z", reason: "higher term" },
};
const STATUS = {
  node: { id: A, name: "alpha", version: "1.2.3" },
  cluster: "0000000000000C00",
  waitingFor: null,
  raft: {
    ...{ role: "leader", term: 7, leader: A, lastIndex: 20, commitIndex: 19, appliedIndex: 18, stateVersion: 1 },
    ...{ scoreCount: 2, score: 1_500, comparison: null },
  },
  leadership: { ...LED, ended: null, forMs: 12_345 },
  leaderless: null,
  leaders: [{ ...LED, ended: null }, FORMER],
  members: MEMBERS,
  appliedLogId: 180_042,
  keys: 3,
  services: 1,
  owners: [],
  callers: [],
  disk: { folder: "/d/dister.db", logBytes: 8_388_608, stateBytes: 4_096, freeBytes: 3 * 2 ** 30, totalBytes: 2 ** 33 },
};
const TABLE = [
  "Name   Id                Api            Role     Status  Lag    Contact  Version",
  "alpha  00000000000000AA  10.0.0.1:4168  leader   alive     0    0 s ago  1.2.3",
  "beta   00000000000000BB  10.0.0.1:4168  voter    alive     3  40 ms ago  1.2.3",
  "gamma  00000000000000CC  10.0.0.1:4168  monitor  dead     20  1 min ago  1.2.3",
];

describe("status", () => {
  beforeEach(() => void api.on("GET /token/self", { rules: ["service:read"] }).on("GET /service", {}));

  test("shows the current and previous leaders, the log, the disk, and the members", async () => {
    api.on("GET /cluster/status", STATUS);
    expect(await dister("status")).toBe(0);
    expect(io.out.split("\n")).toEqual([
      "cluster  0000000000000C00, 3 members",
      "leader   alpha (00000000000000AA), term 7, since 2026-11-22T10:00:00.000Z (12.3 s); elected: silence of the leader",
      "previous beta, term 6, 2026-11-21T10:00:00.000Z to 2026-11-22T09:59:59.000Z; elected: only voter; lost: higher term",
      "node     alpha (00000000000000AA), leader",
      "log      last index 20, committed 19, applied 18 (log id 180042)",
      "data     3 keys, 1 service",
      "disk     log 8.0 MiB, database 4.0 KiB; 3.0 GiB of 8.0 GiB free (/d/dister.db)",
      "",
      ...TABLE,
      "",
    ]);
  });

  test.each([
    [{}, "upgrade  state version 1; version 2 needs the new release on beta\n"],
    [{ stateVersion: 2, status: 0 }, "upgrade  state version 1; version 2 needs the new release on beta\n"],
    [{ stateVersion: 2 }, "upgrade  state version 1; `dister upgrade finish` raises it to 2\n"],
  ])("shows the next step of an upgrade with a member %j", async (beta, line) => {
    const members = [shown(A!, "alpha", { stateVersion: 2 }), shown(B!, "beta", beta)];
    api.on("GET /cluster/status", { ...STATUS, members });
    expect(await dister("status")).toBe(0);
    expect(io.out).toContain(line);
  });

  test("shows the last comparison round", async () => {
    const peers = [
      { id: B, responseUs: 850, last: { index: 20, term: 7 }, scoreCount: 2, score: 1_900 },
      { id: C, responseUs: null, last: null, scoreCount: null, score: null },
    ];
    const comparison = { decides: false, endedForMs: 4_000, peers };
    api.on("GET /cluster/status", { ...STATUS, raft: { ...STATUS.raft, comparison } });
    expect(await dister("status")).toBe(0);
    expect(io.out.split("\n").slice(-5)).toEqual([
      "last comparison round: 4 s ago (measurement); this node reached 2 peers in 1.50 ms",
      "Peer   Response  Peers    Total  Index  Term",
      "beta    0.85 ms      2  1.90 ms     20     7",
      "gamma         -      -        -      -     -",
      "",
    ]);
  });

  test("shows the fullest shares, and the largest callers of the resources that are in use", async () => {
    const owners = [{ owner: "shop", used: { ...byResource(() => 0), leases: 9 }, share: byResource(() => 10) }];
    const callers = [
      { caller: "(all)", resource: "waitBytes", used: 3_072, allowed: 8_192 },
      { caller: "bank", resource: "waitBytes", used: 1_024, allowed: 4_096 },
      { caller: "shop", resource: "waitBytes", used: 2_048, allowed: 4_096 },
      ...["(all)", "root"].map((caller) => ({ caller, resource: "connections", used: 1, allowed: 1_000 })),
    ];
    api.on("GET /cluster/status", { ...STATUS, owners, callers });
    expect(await dister("status")).toBe(0);
    expect(io.out).toMatch(/\nshop +90 % +0 B \/ 10 B +9 \/ 10 /);
    expect(io.out).toMatch(/Its use\nWait bytes +3.0 KiB \/ 8.0 KiB +shop +2.0 KiB \/ 4.0 KiB\n$/);
  });

  test("marks members with a damaged log or lost data", async () => {
    const members = [MEMBERS[0], shown(B!, "beta", { mark: "damaged" }), shown(C!, "gamma", { mark: "lost data" })];
    api.on("GET /cluster/status", { ...STATUS, members });
    expect(await dister("status")).toBe(0);
    expect(io.out).toMatch(/alpha .* alive .*\nbeta .* damaged .*\ngamma .* lost data /);
  });

  test("without a leader, shows the duration and the reason, and exits with 6", async () => {
    const raft = { ...STATUS.raft, role: "follower", leader: null };
    const leaderless = { since: "2026-11-22T10:00:00.000Z", forMs: 400_000, reason: "lost touch with a majority" };
    const otherClusters = [
      { cluster: "00000000000000DD", nodes: [{ name: "zeta", host: "10.0.0.9", raftPort: 4166 }] },
    ];
    const waitingFor = "no leader: 1 of 3 voters reachable, 2 needed; unreachable: beta, gamma";
    api.on("GET /cluster/status", { ...STATUS, raft, leadership: null, leaderless, waitingFor, otherClusters });
    expect(await dister("status")).toBe(6);
    expect(io.out).toContain("\nleader   none since 2026-11-22T10:00:00.000Z (6 min): lost touch with a majority\n");
    expect(io.out).toContain(`\nwaiting  ${waitingFor}\n`);
    expect(io.out).toContain(
      "\nconflict cluster 00000000000000DD has the same group (zeta at 10.0.0.9:4166); clusters do not merge",
    );
    io.out = "";
    expect(await dister("status", "--json")).toBe(6);
    expect(document()).toMatchObject({ result: 1, data: { leaderless, waitingFor } });
  });

  test("of a node that has a leader but is not ready, shows the reason and exits with 6", async () => {
    api.on("GET /cluster/status", { ...STATUS, waitingFor: "the state is 5000 ms old" });
    expect(await dister("status")).toBe(6);
    expect(io.out).toContain("\nwaiting  the state is 5000 ms old\n");
  });

  test("of a node without a cluster, shows the reason and exits with 6", async () => {
    api.on("GET /cluster/status", { ...STATUS, raft: null, leadership: null, waitingFor: "2 more servers" });
    expect(await dister("status")).toBe(6);
    expect(io.out).toBe("alpha (00000000000000AA) belongs to no cluster yet: 2 more servers\n");
  });

  test("of a client node, shows its servers and the age of its cache, and exits with 6 without a leader", async () => {
    const servers = [{ id: A, name: "alpha" }];
    const asClient = { following: A, leader: A, ageMs: 250, servers, cache: { keys: 2, bytes: 2_048 } };
    const report = {
      node: { id: C, name: "app" },
      cluster: "0000000000000C00",
      waitingFor: null,
      raft: null,
      services: 3,
      callers: [],
    };
    api.on("GET /cluster/status", { ...report, members: MEMBERS, client: asClient });
    expect(await dister("status")).toBe(0);
    expect(io.out.split("\n")).toEqual([
      "cluster  0000000000000C00",
      "leader   alpha (00000000000000AA)",
      "node     app (00000000000000CC), client",
      "servers  alpha",
      "source   alpha; up to date 250 ms ago",
      "cache    2 keys (2.0 KiB), 3 services",
      "",
      ...TABLE,
      "",
    ]);
    io.out = "";
    const lost = { ...asClient, following: null, leader: null, ageMs: null, servers: [] };
    api.on("GET /cluster/status", { ...report, members: [], waitingFor: "no server", client: lost });
    expect(await dister("status")).toBe(6);
    expect(io.out).toContain("source   none; no data yet\n");
    expect(io.out).toContain("waiting  no server\n");
  });

  test("--json prints the complete reply", async () => {
    api.on("GET /cluster/status", STATUS);
    expect(await dister("status", "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data: { ...STATUS, problems: [] } });
  });

  test("says so if it cannot read the services, and still shows the cluster", async () => {
    api.on("GET /cluster/status", STATUS).fail("GET /service", 403, "DISTER_ERR_DENIED", "denied");
    expect(await dister("status")).toBe(0);
    expect(io.out).toMatch(/^cluster .*\nCould not check the services for problems: denied\n$/s);
  });
});

describe("node ls", () => {
  test("shows role, lag, and version; nodes prints the table of the original system", async () => {
    api.on("GET /node", MEMBERS);
    expect(await dister("node", "ls")).toBe(0);
    expect(io.out.split("\n")).toEqual([...TABLE, "", expect.stringMatching(/^Could not list the other machines/), ""]);
    io.out = "";
    expect(await dister("nodes")).toBe(0);
    expect(io.out).toMatch(/^ *Id +Name +Group +Ip +Type +Role +Status\n/);
  });
});

test("upgrade finish shows the active state version", async () => {
  api.on("POST /cluster/upgrade", { stateVersion: 2 });
  expect(await dister("upgrade", "finish")).toBe(0);
  expect(io.out).toBe("the state version is 2\n");
});

describe("leader transfer", () => {
  test("accepts an id, a name, or no argument", async () => {
    api.on("POST /cluster/transfer", { to: B });
    api.on("GET /node", [
      { id: A, name: "alpha" },
      { id: B, name: "beta" },
    ]);
    expect(await dister("leader", "transfer")).toBe(0);
    expect(await dister("leader", "transfer", B!.toLowerCase())).toBe(0);
    expect(await dister("leader", "transfer", "beta")).toBe(0);
    expect(io.out).toBe(`leadership transfer to ${B} started\n`.repeat(3));
    const bodies = api.requests.filter(({ method }) => method === "POST").map(({ body }) => body);
    expect(bodies).toEqual([{}, { to: B }, { to: B }]);
  });

  test("rejects an unknown or ambiguous name without a transfer request", async () => {
    api.on("GET /node", [
      { id: A, name: "twin" },
      { id: B, name: "twin" },
    ]);
    expect(await dister("leader", "transfer", "omega")).toBe(1);
    expect(await dister("leader", "transfer", "twin")).toBe(1);
    expect(io.err).toBe('ERROR: no member is named "omega"\nERROR: several members are named "twin"\n');
    expect(api.requests.every(({ method }) => method === "GET")).toBe(true);
  });
});

describe("--json", () => {
  test("is accepted at any position and prints one document in one line", async () => {
    api.on("GET /kv", { key: "a", value: "one\ntwo" });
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
    api.fail("GET /kv", 404, "DISTER_ERR_KEY_NOT_FOUND", "data not found");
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
    api.on("GET /kv", { items: [], next: null });
    expect(await dister("kvs", "--api", `${closedUrl},${api.url}`)).toBe(0);
    expect(await dister("kvs", "--api", closedUrl, "--api", api.url.replace("http://", ""))).toBe(0);
  });

  test("is also one that does not answer in time", async () => {
    api.answers.set("GET /kv", "silence");
    expect(await dister("kvs", "--timeout", "50ms")).toBe(3);
    expect(io.err).toBe(
      'ERROR: GET /kv took longer than 50 ms\nThe node may be overloaded, or the cluster may have no leader. Check with "dister status".\n',
    );
  });

  test("is not reported if a node answers that it cannot reach another one", async () => {
    const message = "peer 10.0.0.9:4166 is not reachable: ECONNREFUSED";
    api.fail("POST /node", 503, "DISTER_ERR_PEER_UNREACHABLE", message);
    expect(await dister("addnode", "10.0.0.9")).toBe(1);
    expect(io.err).toBe(`ERROR: ${message}\n`);
  });
});

describe("a write of unknown outcome", () => {
  test("exits with 5 and prints the request id for a retry", async () => {
    api.answers.set("POST /kv", "hang up");
    expect(await dister("kv", "set", "a", "1", "--request-id", "mine")).toBe(5);
    expect(io.err).toBe(
      "ERROR: request mine may or may not have been applied; it is safe to repeat it with the same request id\nTo find out, repeat the command with this id as --request-id.\n",
    );
    expect(new Set(api.requests.map(({ requestId }) => requestId))).toEqual(new Set(["mine"]));
  });

  test("is not reported for a transaction that only reads", async () => {
    api.answers.set("POST /txn", "silence");
    io.stdin = Readable.from([Buffer.from('{"then":[{"op":"get","key":"a"}]}')]);
    expect(await dister("txn", "--timeout", "50ms")).toBe(3);
    expect(io.err).toMatch(/^POST \/txn took longer than 50 ms\n.*the cluster may have no leader.*\n$/);
  });

  test("is the result of an internal error, which only fails a read", async () => {
    for (const call of ["POST /kv", "GET /kv"]) api.fail(call, 500, "DISTER_ERR_INTERNAL", "internal error");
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
  expect(await dister("init", "--dir", folder, option, value)).toBe(2);
  expect(io.err).toContain(message);
});
