import { globSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { reportsMeta } from "@dister/model";
import { afterAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";
import { FakeApi } from "./fake-api.ts";

const node = await startTestNode();
const root = (await node.client.tokens.bootstrap()).secret;
const admin = connect({ urls: node.url, token: root }, { env: {} });
const { secret } = await admin.tokens.create({ name: "writer", rules: ["kv:read shop/", "kv:write shop/"] });
const writer = connect({ urls: node.url, token: secret }, { env: {} });
const consul = await FakeApi.start();
afterAll(async () => {
  await Promise.all([admin.close(), writer.close(), consul.close()]);
  await node.stop();
});

const KEY = "shop/limit";
const meta = reportsMeta([{ key: KEY, startId: "a" }]);
await admin.services.registerInstances({ name: "shop", instances: [{ id: "vm1", checks: [], meta }] });
for (const path of ["catalog/services", "session/list", "query"]) consul.answers.set(`GET /v1/${path}`, { body: [] });
consul.answers.set("GET /v1/kv/", { body: [{ Key: KEY, Value: btoa("3"), Flags: 0 }] });

beforeEach(async () => {
  for (const value of ["1", "2"]) await writer.kv.set(KEY, value, { message: "copied from Consul" });
});

function start(line: string, { input = "", isTTY = false, token = root } = {}) {
  const io = new Capture({ DISTER_URL: node.url, DISTER_TOKEN: token, EDITOR: "/bin/echo {} >" });
  io.stdin = Object.assign(Readable.from([Buffer.from(input)]), { isTTY });
  Object.assign(io.stderr, { isTTY });
  return Object.assign(io, { ended: run(line.replace("CONSUL", consul.url).split(" "), io) });
}

/** Every command that writes or deletes keys of a running cluster without a rollout, and the file that sends its write. */
const WRITERS = [
  { line: `kv put ${KEY} N=3`, file: "kv/kv.ts", isOneValue: true },
  { line: `addkv ${KEY} N=3`, file: "kv/kv.ts", isOneValue: true },
  { line: `kv edit ${KEY}`, file: "kv/edit.ts", isOneValue: true },
  { line: `kv rollback ${KEY}`, file: "kv/history.ts", isOneValue: true },
  { line: "kv import", file: "kv/import.ts", input: JSON.stringify({ key: KEY, value: "3" }) },
  { line: "migrate --from-consul CONSUL", file: "kv/import.ts" },
  { line: `kv incr ${KEY}`, file: "kv/commands.ts" },
  { line: `kv rm other ${KEY}`, file: "kv/kv.ts" },
  { line: `delkv ${KEY}`, file: "kv/kv.ts" },
  { line: "kv rm --prefix shop/", file: "kv/delete-prefix.ts" },
  { line: "txn", file: "kv/txn.ts", input: `{"then":[{"op":"put","key":"${KEY}","value":"3"}]}` },
  { line: "txn -", file: "kv/txn.ts", input: '{"then":[{"op":"deletePrefix","prefix":"sh"}]}' },
  { line: "owner end writer", file: "access/owner-commands.ts" },
];

test("the list of commands covers every file that writes keys", () => {
  const cwd = join(import.meta.dirname, "../src");
  const write = /\.(kv\.(set|setJson|delete|increment)|txn|owners\.end)\(/;
  const files = globSync("**/*.ts", { cwd }).filter((file) => write.test(readFileSync(join(cwd, file), "utf8")));
  // A rollout is no plain write, and no service follows a public key.
  expect(new Set(files)).toEqual(
    new Set([...WRITERS.map(({ file }) => file), "rollout/rollout.ts", "setup/keypair-commands.ts"]),
  );
});

test.for(WRITERS)("in a script, $line writes, and says that the service changes at once", async ({ line, ...rest }) => {
  const io = start(line, rest);
  expect(await io.ended, io.err).toBe(0);
  expect(io.err).toMatch(/warning: .* all instances of shop at once.*"dister rollout shop\/limit --file FILE"/);
  expect(await admin.kv.get(KEY)).not.toBe("2");
});

test.for(WRITERS.filter(({ isOneValue }) => isOneValue))("on a terminal, $line offers a rollout", async ({ line }) => {
  // Only an environment can be rolled out.
  for (const value of ["N=1", "N=2"]) await writer.kv.set(KEY, value);
  const accepted = start(line, { isTTY: true, input: "\n" });
  await accepted.seen(/prepare/);
  accepted.signal();
  const cancelled = start(line, { isTTY: true, input: "c\n" });
  expect([await accepted.ended, await cancelled.ended, await admin.kv.get(KEY)]).toEqual([11, 1, "N=2"]);
  const kept = [accepted, cancelled].flatMap(({ err }) => /edit is kept.*--file (\S+)/s.exec(err)?.[1] ?? []);
  expect(kept).toHaveLength(line.includes("edit") ? 2 : 0);
  for (const file of kept) rmSync(dirname(file), { recursive: true });
  expect(await start(line, { isTTY: true, input: "w\n" }).ended).toBe(0);
  expect(await admin.kv.get(KEY)).not.toBe("N=2");
});

test.for(["--yes", "--json", "--ttl 1h"])("with %s, a terminal is not asked", async (option) => {
  expect(await start(`kv put ${KEY} N=3 ${option}`, { isTTY: true, input: "c\n" }).ended).toBe(0);
});

test("a restore says what happens to running services", async () => {
  const io = start("snapshot restore missing.backup");
  await io.ended;
  expect(io.err).toContain("at once, without a rollout");
});

test("there is no warning for another key, for a read, or for a token that cannot read services", async () => {
  const read = start("txn", { input: `{"then":[{"op":"get","key":"${KEY}"}]}` });
  for (const io of [start(`kv put ${KEY}s 3`), read, start(`kv put ${KEY} 3`, { token: secret })]) {
    expect([await io.ended, io.err]).toEqual([0, ""]);
  }
});

test("a write goes ahead if the search for services gets no answer", async () => {
  const api = (await FakeApi.start()).on("POST /kv", { logid: 1, changed: 1 });
  onTestFinished(() => api.close());
  api.answers.set("GET /token/self", "silence");
  expect(await start(`kv put a 1 --timeout 1h --api ${api.url}`).ended).toBe(0);
});
