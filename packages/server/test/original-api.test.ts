// What the four routes of 2018 answer to the calls of the original. Programs rely on these replies, so this file must never
// change: if a test fails, correct the product. For that reason it shares no types, constants, or request helpers.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { MemoryCluster } from "./memory-cluster.ts";

const JSON_TYPE = "application/json; charset=utf-8";
const NUMBER = expect.any(Number);
const RANDOM_ID = expect.stringMatching(/^[0-9A-F]{16}$/);
const TIME = expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/);
const SERVER_ID = "0001000000000000";
const PATIENCE = { timeout: 20_000 };
/** The original names a node by its IP address alone. The node with this number listens on the default raft port. */
const AT_DEFAULT_PORT = 4166 - 10_000;

const ok = (data: unknown) => ({ status: 200, type: JSON_TYPE, body: { result: 1, message: "ok", data } });
const written = (changed: number) => ok({ logid: NUMBER, changed });

function failed(status: number, code: string, message: unknown, details?: object) {
  return { status, type: JSON_TYPE, body: { result: 0, message, data: null, code, details } };
}

/** A validation error. The path of the field is fixed, but the wording is not. */
function invalid(path: string) {
  const field = expect.stringMatching(new RegExp(`^${path.replaceAll(".", "\\.")}($| \\()`));
  const details = { field, got: expect.any(String), allowed: expect.any(String) };
  return failed(400, "DISTER_ERR_INVALID", expect.stringContaining(path), details);
}

const BAD_BODY = failed(400, "DISTER_ERR_BODY", expect.any(String), { reason: expect.any(String) });
const noKey = (key: string) => failed(404, "DISTER_ERR_KEY_NOT_FOUND", "data not found", { key });
const noService = (name: string) => failed(404, "DISTER_ERR_SERVICE_NOT_FOUND", `no service named '${name}'`, { name });

const backend = createServer((_request, response) => response.end("ok"));
await once(backend.listen(0, "127.0.0.1"), "listening");
afterAll(() => backend.close().closeAllConnections());

const host = "127.0.0.1";
const { port } = backend.address() as AddressInfo;
const url = `http://${host}:${port}/health`;
const AS_TEXT = { priority: "200", interval: "300" };
const SETTINGS = { priority: 200, interval: 300, timeout: 2000, rise: 1, fall: 2, since: TIME };
const TO_LIVE = { ...AS_TEXT, host, port: String(port) };
const TO_DEAD = { ...AS_TEXT, host, port: "1" };

const SERVER = {
  name: "node1",
  group: "test",
  id: SERVER_ID,
  ip: "127.0.0.1",
  status: 1,
  role: 0,
  raft: 2,
  logid: NUMBER,
  serviceid: NUMBER,
  version: "0.0.0",
  stateVersion: NUMBER,
  boot: RANDOM_ID,
  ports: { raft: 10001, repl: 20001, api: NUMBER },
  cluster: RANDOM_ID,
  voter: true,
  lag: 0,
  silentMs: 0,
  mark: null,
};

describe.each(["server", "client node"])("the calls of 2018 at a %s", { timeout: 60_000 }, (role) => {
  // A loopback address is checked by the node at which it was registered.
  const checker = role === "server" ? { member: SERVER_ID } : { agent: RANDOM_ID };
  const LIVE = { ...SETTINGS, id: `${host}:${port}`, host, port, ...checker, status: 1, state: "passing" };
  const DEAD = { ...SETTINGS, id: `${host}:1`, host, port: 1, ...checker, status: 0, state: "critical" };
  /** What each case shows, the type of its service, a node as it is sent, and that node as it is returned. */
  const NODES = [
    ["tcp", "tcp", TO_LIVE, LIVE],
    ["tcp with numbers", "tcp", { host, port, priority: 200, interval: 300 }, LIVE],
    ["web", "web", { ...AS_TEXT, url }, { ...LIVE, url }],
    [
      "mysql",
      "mysql",
      { ...TO_DEAD, user: "root", pass: "secret", database: "test" },
      { ...DEAD, user: "root", pass: "******", database: "test" },
    ],
    [
      "mysql with empty strings",
      "mysql",
      { ...TO_DEAD, user: "root", pass: "", database: "" },
      { ...DEAD, user: "root", pass: "******", database: "" },
    ],
    [
      "custom",
      "custom",
      { ...AS_TEXT, script: "/bin/false" },
      { ...SETTINGS, id: "instance-0", script: "/bin/false", status: 0, state: "critical" },
    ],
  ] as const;

  let cluster: MemoryCluster;
  let base: string;

  async function call(method: string, path: string, sent?: unknown) {
    const text = typeof sent === "string" ? sent : JSON.stringify(sent);
    const content = sent === undefined ? {} : { body: text, headers: { "content-type": "application/json" } };
    const response = await fetch(base + path, { method, ...content });
    const whole = (await response.json()) as Record<string, unknown>;
    const { result, message, data } = whole;
    // A client node can answer these reads from its cache, and then adds fields that the original did not have.
    const mayBeCached = role === "client node" && response.ok && method === "GET" && /^\/(service|balance)/.test(path);
    const body = mayBeCached ? { result, message, data } : whole;
    return { status: response.status, type: response.headers.get("content-type"), body };
  }
  const get = (path: string) => call("GET", path);
  const becomes = (path: string, reply: object) => expect.poll(() => get(path), PATIENCE).toEqual(reply);
  const deleteAtEnd = (path: string, names: string[]) =>
    onTestFinished(async () => {
      await call("DELETE", path, names);
    });

  beforeAll(async () => {
    cluster = new MemoryCluster({ ipOf: (number) => (number === AT_DEFAULT_PORT ? "127.0.0.2" : "127.0.0.1") });
    const [server] = await cluster.bootstrap(1);
    base = role === "server" ? server!.url : (await cluster.startClient(9, { peers: [1] })).url;
    while ((await get("/kv")).status !== 200) await new Promise((resolve) => setTimeout(resolve, 20));
  }, 60_000);
  afterAll(() => cluster.close());

  it.each(["POST", "PUT"])("%s /kv sets keys, GET reads them, and DELETE removes them", async (method) => {
    expect(await get("/kv")).toEqual(ok({}));
    expect(await call(method, "/kv", { a: "1", empty: "", "名/b c": "值" })).toEqual(written(3));
    expect(await call(method, "/kv", { a: "2" })).toEqual(written(1));
    expect(await get("/kv")).toEqual(ok({ a: "2", empty: "", "名/b c": "值" }));
    expect(await get("/kv?k=a")).toEqual(ok("2"));
    expect(await get("/kv?k=empty")).toEqual(ok(""));
    expect(await get("/kv?k=%E5%90%8D%2Fb+c")).toEqual(ok("值"));
    expect(await get("/kv?k=")).toEqual(noKey(""));
    expect(await call("DELETE", "/kv", ["a", "empty", "名/b c", "missing"])).toEqual(written(3));
    expect(await call("DELETE", "/kv", ["a"])).toEqual(written(0));
    expect(await get("/kv?k=a")).toEqual(noKey("a"));
  });

  it("GET /kv returns at most 1,000 keys", async () => {
    const pairs = Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`k${at}`, "v"]));
    deleteAtEnd("/kv", [...Object.keys(pairs), "more"]);
    expect(await call("POST", "/kv", pairs)).toEqual(written(1000));
    expect(await get("/kv")).toEqual(ok(pairs));
    await call("POST", "/kv", { more: "v" });
    const message = "too large data size, need a key, a prefix or a page to search";
    expect(await get("/kv")).toEqual(failed(400, "DISTER_ERR_TOO_MANY_KEYS", message));
  });

  it.each(NODES)("a service of type %s can be set, read, and written back", async (_case, type, sent, shown) => {
    deleteAtEnd("/service", ["s"]);
    const service = { name: "s", type, node: [shown] };
    expect(await call("POST", "/service", [{ name: "s", type, node: [sent] }])).toEqual(written(1));
    await becomes("/service?name=s", ok(service));
    await becomes("/service", ok({ s: service }));
    await becomes("/service?name=", ok({ s: service }));
    const message = "service 's' has no eligible instance: 1 critical";
    const noneAlive = failed(503, "DISTER_ERR_NO_HEALTHY_NODE", message, { name: "s", reason: "1 critical" });
    await becomes("/balance?name=s", shown.status === 1 ? ok(shown) : noneAlive);

    const read = await get("/service?name=s");
    expect(await call("POST", "/service", [read.body.data])).toEqual(written(1));
    expect(await get("/service?name=s")).toEqual(read);
  });

  it.each(["POST", "PUT"])("%s /service replaces the nodes of a service, and DELETE removes it", async (method) => {
    const tcp = (name: string, ...node: object[]) => ({ name, type: "tcp", node });
    expect(await call(method, "/service", [tcp("a", TO_DEAD, TO_LIVE), tcp("b", TO_LIVE)])).toEqual(written(2));
    await becomes("/service?name=a", ok(tcp("a", DEAD, LIVE)));
    for (let turn = 0; turn < 10; turn++) expect(await get("/balance?name=a")).toEqual(ok(LIVE));
    expect(await call(method, "/service", [tcp("a", TO_DEAD)])).toEqual(written(1));
    await becomes("/service", ok({ a: tcp("a", DEAD), b: tcp("b", LIVE) }));
    expect(await call("DELETE", "/service", ["a", "b", "missing"])).toEqual(written(2));
    expect(await call("DELETE", "/service", ["a"])).toEqual(written(0));
    await becomes("/service", ok({}));
    await becomes("/service?name=a", noService("a"));
    await becomes("/balance?name=a", noService("a"));
  });

  it.each(["/kv", "/service", "/node"])("%s refuses a body that is not JSON, or has the wrong shape", async (path) => {
    for (const method of ["POST", "DELETE"]) {
      expect(await call(method, path, "{")).toEqual(BAD_BODY);
      // The code for an empty body is fixed only at a server.
      const refused = failed(400, expect.any(String), expect.any(String), expect.any(Object));
      expect(await call(method, path, "")).toEqual(role === "server" ? BAD_BODY : refused);
      expect(await call(method, path, {})).toEqual(invalid("body"));
    }
  });

  it("/kv refuses invalid keys and values", async () => {
    expect(await call("POST", "/kv", [])).toEqual(BAD_BODY);
    expect(await call("POST", "/kv", { a: 1 })).toEqual(invalid("value of a"));
    expect(await call("POST", "/kv", { "": "v" })).toEqual(invalid("key"));
    expect(await call("DELETE", "/kv", [])).toEqual(invalid("body"));
  });

  it.each([
    ["0.name", { name: undefined }],
    ["0.type", { type: "unknown" }],
    ["0.node", { node: [] }],
    ["0.node.0.host", { node: [{ ...TO_DEAD, host: "" }] }],
    ["0.node.1.port", { node: [TO_LIVE, { ...TO_DEAD, port: "x" }] }],
    ["0.node.0.priority", { node: [{ ...TO_DEAD, priority: "" }] }],
    ["0.node.0.interval", { node: [{ ...TO_DEAD, interval: "x" }] }],
    ["0.node.0.url", { type: "web", node: [AS_TEXT] }],
  ])("POST /service refuses an invalid %s", async (path, fields) => {
    expect(await call("POST", "/service", [{ name: "x", type: "tcp", node: [TO_DEAD], ...fields }])).toEqual(
      invalid(path),
    );
    expect(await get("/service?name=x")).toEqual(noService("x"));
  });

  it.each(["/balance", "/balance?name="])("GET %s needs a name", async (path) => {
    expect(await get(path)).toEqual(invalid("name"));
  });

  it("/node refuses to add an absent node, and to remove an unknown node or the last one", async () => {
    const details = { peer: "127.0.0.9:4166", reason: "no reply", sent: false };
    expect(await call("POST", "/node", ["127.0.0.9"])).toEqual(
      failed(503, "DISTER_ERR_PEER_UNREACHABLE", "peer 127.0.0.9:4166 is not reachable: no reply", details),
    );
    expect(await call("DELETE", "/node", ["127.0.0.9"])).toEqual(invalid("node"));
    const reason = "the last voter cannot be removed";
    expect(await call("DELETE", "/node", ["127.0.0.1"])).toEqual(
      failed(409, "DISTER_ERR_MEMBERSHIP", `membership change rejected: ${reason}`, { reason }),
    );
  });

  it("GET /node lists the members, POST adds one, and DELETE removes it", async () => {
    await becomes("/node", ok([SERVER]));
    await cluster.start(AT_DEFAULT_PORT, { name: "second", minNode: 3 });
    const id = "0036000000000000";
    expect(await call("POST", "/node", ["127.0.0.2"])).toEqual(ok(null));
    const ports = { raft: 4166, repl: 14166, api: NUMBER };
    await becomes(
      "/node",
      ok([SERVER, { ...SERVER, name: "second", id, ip: "127.0.0.2", raft: 0, ports, silentMs: NUMBER }]),
    );
    expect(await call("DELETE", "/node", ["127.0.0.2"])).toEqual(ok(null));
    await becomes("/node", ok([SERVER]));
  });
});
