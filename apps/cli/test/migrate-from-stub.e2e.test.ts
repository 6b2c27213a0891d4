import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

let node: TestNode;

beforeAll(async () => {
  node = await startTestNode();
  return node.stop;
});

function key(Key: string, value: string | Buffer, more = {}) {
  return { Key, Value: Buffer.from(value).toString("base64") || null, Flags: 0, ...more };
}

/** The read routes of Consul 1.7. A number is a status, a text is sent as it is. */
async function startConsul(given: Record<string, unknown> = {}, token?: string) {
  const replies: Record<string, unknown> = {
    "catalog/services": { consul: [], web: [] },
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

test("migrate reports what is refused or not copied, and copies all else unless it is a dry run", async () => {
  const keys = [
    key(`a/${"x".repeat(1_024)}`, "long"),
    key("a/bytes", Buffer.from([255, 0]), { Flags: "MAX" }),
    key("a/empty", ""),
    key("a/leader", "old1", { Session: "s" }),
  ];
  const { migrate } = await startConsul({
    "kv/": JSON.stringify(keys).replace('"MAX"', "18446744073709551615"),
    "session/list": [{}],
    query: [{}, {}],
    "acl/tokens": [{}, {}, {}],
  });
  const dry = await migrate(["--dry-run"]);
  expect(dry.exitCode).toBe(12);
  expect(dry.out).toMatch(/^Refused:\n {2}key a\/x+…: its name has 1026 bytes/);
  expect(dry.out).toContain("1 service to register with dister: web\n");
  expect(await records("a/")).toEqual([]);

  const { exitCode, data } = await migrate(["--json"]);
  expect(exitCode).toBe(12);
  expect(data).toMatchObject({
    keys: { added: 2 },
    notCopied: { services: ["web"], sessions: 1, lockedKeys: ["a/leader"], tokens: 3, preparedQueries: 2 },
  });
  const [bytes, ...others] = await records("a/");
  expect([[...Buffer.from(bytes!.value)], bytes!.flags]).toEqual([[255, 0], "18446744073709551615"]);
  expect(others).toMatchObject([{ key: "a/empty", value: "" }]);
  expect(await node.client.services.get("web")).toBeUndefined();
});

test("a repetition of migrate writes only the difference, and keeps what is in use in dister", async () => {
  const { replies, migrate } = await startConsul({
    "kv/": ["b/changed", "b/locked", "b/same", "b/written"].map((name) => key(name, "1")),
  });
  expect((await migrate()).exitCode).toBe(0);
  expect((await migrate(["--json"])).data).toMatchObject({ keys: { added: 0, changed: 0, unchanged: 4 } });

  const lease = await node.client.lease({ ttlMs: 600_000 });
  await node.client.txn({ then: [{ op: "put", key: "b/locked", value: "holder", lease: lease.id }] });
  await node.client.txn({ then: [{ op: "put", key: "b/written", value: "newer" }] });
  replies["kv/"] = [key("b/changed", "2"), key("b/locked", "2"), key("b/same", "1"), key("b/written", "2")];
  const { exitCode, data } = await migrate(["--json"]);
  expect(exitCode).toBe(0);
  expect(data.keys).toEqual({ added: 0, changed: 1, unchanged: 1, kept: ["b/locked", "b/written"] });
  expect((await records("b/")).map(({ value, version }) => [value, version])).toEqual([
    ["2", 2],
    ["holder", 2],
    ["1", 1],
    ["newer", 2],
  ]);
});

test("migrate takes the token for Consul from the environment or a file", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-migrate-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "token");
  writeFileSync(file, "secret\n");
  const { migrate } = await startConsul({ "acl/tokens": 403 }, "secret");
  expect((await migrate(["--dry-run"])).exitCode).toBe(9);
  for (const env of [{ CONSUL_HTTP_TOKEN: "secret" }, { CONSUL_HTTP_TOKEN_FILE: file }]) {
    expect((await migrate(["--dry-run"], env)).exitCode).toBe(0);
  }
  expect((await migrate(["--dry-run", "--consul-token-file", file])).out).toContain("this token cannot read");
  expect((await migrate(["--consul-token-file", join(directory, "missing")])).exitCode).toBe(2);
});

test.each([
  ["catalog/services", 500, 1],
  ["session/list", "<html>", 1],
  ["kv/", 403, 9],
])("migrate writes nothing if %s answers %j", async (path, reply, exitCode) => {
  const { migrate } = await startConsul({ "kv/": [key("c/new", "1")], [path]: reply });
  expect((await migrate()).exitCode).toBe(exitCode);
  expect(await records("c/")).toEqual([]);
});
