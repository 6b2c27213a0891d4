// Every way to give a key a new value, with a key that has a TTL and flags, and with one that a session of Consul holds.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { reservePorts } from "@dister/testing/internal";
import { afterAll, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const [port] = await reservePorts(1);
const node = await startTestNode({ Consul: { host: "127.0.0.1", port: port! } });
const { kv } = node.client;
const directory = mkdtempSync(join(tmpdir(), "dister-kept-"));
let token: string | undefined;
afterAll(async () => {
  await node.stop();
  rmSync(directory, { recursive: true });
});

async function dister(...argv: string[]): Promise<void> {
  const io = new Capture({
    DISTER_URL: node.url,
    DISTER_TOKEN: token,
    EDITOR: "sed -i s/old/new/",
    PATH: process.env["PATH"],
  });
  expect(await run(argv, io), io.err).toBe(0);
}

async function consul(path: string, body = ""): Promise<unknown> {
  return (await fetch(`http://127.0.0.1:${port}/v1/${path}`, { method: "PUT", body })).json();
}

const newSession = async () => ((await consul("session/create", '{"LockDelay":"0s"}')) as { ID: string }).ID;

/** Each writes "new" to a key whose value is "old", and was "new" before. */
const COMMANDS = Object.entries<(key: string) => Promise<unknown>>({
  put: (key) => dister("kv", "put", key, "new"),
  edit: (key) => dister("kv", "edit", key, "--yes"),
  rollback: (key) => dister("kv", "rollback", key),
  import(key) {
    const source = mkdtempSync(join(directory, "keys-"));
    writeFileSync(join(source, key), "new");
    return dister("kv", "import", source, "--yes");
  },
});

const PLAIN_WRITES = Object.entries<(key: string) => Promise<unknown>>({
  library: (key) => kv.set(key, "new"),
  http: (key) => fetch(`${node.url}/api/v1/keys/${key}`, { method: "PUT", body: "new" }),
  transaction: (key) => node.client.txn({ then: [{ op: "put", key, value: "new" }] }),
  original: (key) =>
    fetch(`${node.url}/kv`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ [key]: "new" }),
    }),
});

test.for(COMMANDS)("kv %s keeps the lease and the flags of a key", async ([name, write]) => {
  const key = `leased-${name}`;
  await kv.set(key, "new", { flags: "7" });
  const { lease } = await kv.set(key, "old", { ttlMs: 600_000, flags: "7" });
  await write(key);
  expect(await kv.record(key)).toMatchObject({ value: "new", lease, flags: "7" });
});

test.for(PLAIN_WRITES)("a plain write by %s makes a key permanent", async ([name, write]) => {
  const key = `plain-${name}`;
  await kv.set(key, "old", { ttlMs: 600_000 });
  await write(key);
  expect(await kv.record(key)).toSatisfy(({ value, lease }) => value === "new" && lease === undefined);
});

test.for([...COMMANDS, ...PLAIN_WRITES])("a write by %s does not free the lock of a session", async ([name, write]) => {
  const key = `lock-${name}`;
  const [holder, other] = [await newSession(), await newSession()];
  await kv.set(key, "new");
  expect(await consul(`kv/${key}?acquire=${holder}`, "old")).toBe(true);
  await write(key);
  expect(await kv.get(key)).toBe("new");
  expect(await consul(`kv/${key}?acquire=${other}`)).toBe(false);
  expect(await consul(`kv/${key}?release=${holder}`)).toBe(true);
  expect(await consul(`kv/${key}?acquire=${other}`)).toBe(true);
});

test("a held lock gets no TTL, and is free when its session ends", async () => {
  const holder = await newSession();
  await consul(`kv/held?acquire=${holder}`, "old");
  await expect(kv.set("held", "new", { ttlMs: 1_000 })).rejects.toMatchObject({ details: { condition: "unlocked" } });
  await kv.set("held", "new");
  await consul(`session/destroy/${holder}`);
  expect(await consul(`kv/held?acquire=${await newSession()}`)).toBe(true);
});

test("kv put with a TTL gives a key a new lease, and keeps its flags", async () => {
  const { lease } = await kv.set("renewed", "old", { ttlMs: 600_000, flags: "7" });
  await dister("kv", "put", "renewed", "new", "--ttl", "1h");
  expect(await kv.record("renewed")).toSatisfy((record) => record.flags === "7" && record.lease > lease!);
});

test("kv put keeps the count of a released lock", async () => {
  const session = await newSession();
  await consul(`kv/counted?acquire=${session}`, "old");
  await consul(`kv/counted?release=${session}`, "old");
  await dister("kv", "put", "counted", "new");
  expect(await kv.record("counted")).toMatchObject({ value: "new", lockIndex: 1 });
});

test("a secret that Consul's API has written and deleted is not in the history", async () => {
  for (const value of ["first", "second"]) await consul("kv/vault/secret", value);
  await fetch(`http://127.0.0.1:${port}/v1/kv/vault/secret`, { method: "DELETE" });
  expect(await kv.history("vault/secret")).toEqual({ current: null, versions: [] });
});

// This test comes last, because it turns tokens on.
test("each command keeps the lease of another token, or refuses", async () => {
  await using root = connect({ urls: node.url, token: (await node.client.tokens.bootstrap()).secret });
  token = (await root.tokens.create({ name: "other", rules: ["kv:read", "kv:write"] })).secret;
  for (const [name, write] of COMMANDS) {
    const key = `foreign-${name}`;
    await root.kv.set(key, "new");
    const { lease } = await root.kv.set(key, "old", { ttlMs: 600_000 });
    // `kv edit` names the lease, because it keeps it also below state version 6.
    if (name === "edit") await expect(write(key)).rejects.toThrow("lacks the ownership of lease");
    else await write(key);
    expect(await root.kv.record(key)).toMatchObject({ value: name === "edit" ? "old" : "new", lease });
  }
});
