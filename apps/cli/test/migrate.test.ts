import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let node: TestNode;

beforeAll(async () => {
  node = await startTestNode();
  return node.stop;
});
beforeEach(async () => {
  await node.client.services.remove(["web", "consul.nodes"]);
});

const MACHINE = { Node: "old1", Address: "old1.invalid", Datacenter: "dc1", Meta: { rack: "7" } };

function key(Key: string, value: string | Buffer, more = {}) {
  return { Key, Value: Buffer.from(value).toString("base64") || null, Flags: 0, ...more };
}

function entry(ID: string, Status = "passing", more = {}) {
  const check = { Node: "old1", CheckID: `service:${ID}`, ServiceID: ID, Type: "http", Status };
  const Service = { ID, Service: "web", Port: 80, Proxy: { MeshGateway: {}, Expose: {} }, Connect: {}, ...more };
  return { Node: MACHINE, Service, Checks: [check] };
}

/** The read routes of Consul 1.7. A number is a status, a text is sent as it is. */
async function startConsul(given: Record<string, unknown> = {}, token?: string) {
  const replies: Record<string, unknown> = {
    "catalog/nodes": [MACHINE],
    "catalog/services": { consul: [], web: [] },
    "health/service/consul": [entry("consul", "passing", { Service: "consul" })],
    "health/service/web": [],
    "health/state/any": [{ Node: "old1", CheckID: "serfHealth", Status: "passing" }],
    "kv/": 404,
    "session/list": [],
    query: [],
    "acl/tokens": 401,
    ...given,
  };
  const server = createServer(({ url, headers }, response) => {
    const reply = headers["x-consul-token"] === token ? replies[url!.slice("/v1/".length).split("?")[0]!] : 403;
    response.statusCode = typeof reply === "number" ? reply : 200;
    response.end(typeof reply === "string" ? reply : JSON.stringify(reply));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const migrate = async (args: string[] = [], env = {}) => {
    const io = new Capture({ DISTER_URL: node.url, ...env });
    const exitCode = await run(["migrate", "--timeout", "50s", "--from-consul", address, ...args], io);
    return { exitCode, out: io.out, data: args.includes("--json") ? JSON.parse(io.out).data : undefined };
  };
  return { replies, migrate };
}

async function records(prefix: string) {
  const all = [];
  for await (const record of node.client.kv.list(prefix)) all.push(record);
  return all;
}

async function states() {
  const service = await node.client.services.get("web");
  return Object.fromEntries(service?.instances.map(({ id, state }) => [id, state]) ?? []);
}

test("migrate reports what is refused or not copied, and copies all else unless it is a dry run", async () => {
  const keys = [
    key(`a/${"x".repeat(1_024)}`, "long"),
    key("a/bytes", Buffer.from([255, 0]), { Flags: "MAX" }),
    key("a/empty", ""),
    key("a/leader", "old1", { Session: "s" }),
  ];
  const { migrate } = await startConsul({
    "kv/": JSON.stringify(keys).replace('"MAX"', "18446744073709551615"),
    "health/service/web": [
      entry("up"),
      entry("down", "critical"),
      entry("proxy", "passing", { Kind: "connect-proxy" }),
      entry("bad", "passing", { Port: 70_000 }),
    ],
    "session/list": [{}],
    query: [{}, {}],
    "acl/tokens": [{}, {}, {}],
  });
  const dry = await migrate(["--dry-run"]);
  expect(dry.exitCode).toBe(12);
  expect(dry.out).toMatch(
    /^Refused:\n {2}key a\/x+…: its name has 1026 bytes.*\n {2}instance bad of web on old1: .*port/i,
  );
  expect([await records("a/"), await states()]).toEqual([[], {}]);

  const { exitCode, data } = await migrate(["--json"]);
  expect(exitCode).toBe(12);
  expect(data).toMatchObject({
    ...{ keys: { added: 2 }, nodes: { added: 1 }, instances: { added: 2 } },
    notCopied: { sessions: 1, lockedKeys: ["a/leader"], checks: 2, tokens: 3, preparedQueries: 2, mesh: 1 },
  });
  const [bytes, ...others] = await records("a/");
  expect([[...Buffer.from(bytes!.value)], bytes!.flags]).toEqual([[255, 0], "18446744073709551615"]);
  expect(others).toMatchObject([{ key: "a/empty", value: "" }]);
  expect(await states()).toEqual({ "up@old1": "passing", "down@old1": "critical" });
});

test("a repetition of migrate writes only the difference, and keeps what is in use in dister", async () => {
  const { replies, migrate } = await startConsul({
    "kv/": ["b/changed", "b/locked", "b/same", "b/written"].map((name) => key(name, "1")),
    "health/service/web": ["fails", "gone", "moved", "moved-and-gone", "same"].map((id) => entry(id)),
  });
  expect((await migrate()).exitCode).toBe(0);
  const unchanged = { added: 0, changed: 0, removed: 0 };
  expect((await migrate(["--json"])).data).toMatchObject({ keys: unchanged, nodes: unchanged, instances: unchanged });

  const lease = await node.client.lease({ ttlMs: 600_000 });
  await node.client.txn({ then: [{ op: "put", key: "b/locked", value: "holder", lease: lease.id }] });
  await node.client.txn({ then: [{ op: "put", key: "b/written", value: "newer" }] });
  const instances = ["moved@old1", "moved-and-gone@old1"].map((id) => ({ id, host: "new.invalid", checks: [] }));
  await node.client.services.registerInstances({ name: "web", instances });
  replies["kv/"] = [key("b/changed", "2"), key("b/locked", "2"), key("b/same", "1"), key("b/written", "2")];
  replies["health/service/web"] = [entry("fails", "critical"), entry("moved", "critical"), entry("same")];
  const { exitCode, data } = await migrate(["--json"]);
  expect(exitCode).toBe(0);
  expect(data.keys).toEqual({ added: 0, changed: 1, removed: 0, unchanged: 1, kept: ["b/locked", "b/written"] });
  expect(data.instances).toEqual({ added: 0, changed: 1, removed: 1, unchanged: 1, kept: ["moved@old1 of web"] });
  expect((await records("b/")).map(({ value, version }) => [value, version])).toEqual([
    ["2", 2],
    ["holder", 2],
    ["1", 1],
    ["newer", 2],
  ]);
  expect(await states()).toEqual({
    "fails@old1": "critical",
    "moved@old1": "passing",
    "moved-and-gone@old1": "passing",
    "same@old1": "passing",
  });
});

test("a copy does not replace an instance that was registered after migrate had read it", async () => {
  const register = (meta: Record<string, string>) =>
    node.client.services.registerInstances({
      name: "web",
      instances: [{ id: "a", meta, host: "a.invalid", checks: [] }],
    });
  await register({});
  await expect(register({ "consul.copy": "dc1 0" })).rejects.toMatchObject({ code: "DISTER_ERR_CONFLICT" });
});

test("migrate takes the token for Consul from the environment or a file", async () => {
  const folder = mkdtempSync(join(tmpdir(), "dister-migrate-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "token");
  writeFileSync(file, "secret\n");
  const { migrate } = await startConsul({ "acl/tokens": 403 }, "secret");
  expect((await migrate(["--dry-run"])).exitCode).toBe(9);
  for (const env of [{ CONSUL_HTTP_TOKEN: "secret" }, { CONSUL_HTTP_TOKEN_FILE: file }]) {
    expect((await migrate(["--dry-run"], env)).exitCode).toBe(0);
  }
  expect((await migrate(["--dry-run", "--consul-token-file", file])).out).toContain("this token cannot read");
  expect((await migrate(["--consul-token-file", join(folder, "missing")])).exitCode).toBe(2);
});

test.each([
  ["catalog/nodes", [], 9],
  ["health/service/web", 500, 1],
  ["health/state/any", "<html>", 1],
  ["kv/", 403, 9],
])("migrate removes no copy if %s answers %j", async (path, reply, exitCode) => {
  const { replies, migrate } = await startConsul({ "health/service/web": [entry("a")] });
  await migrate();
  Object.assign(replies, { "health/service/web": [] }, { [path]: reply });
  expect((await migrate()).exitCode).toBe(exitCode);
  expect(await states()).toEqual({ "a@old1": "passing" });
});
