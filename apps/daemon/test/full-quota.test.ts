// The requests with which programs elect a leader, from a token whose data has filled its quota.

import { afterAll, expect, test } from "vitest";
import { type Caller, securedPair } from "./secured-pair.ts";

const pair = await securedPair();
afterAll(() => pair.close());

async function atQuota(name: string, prepare?: (caller: Caller) => Promise<unknown>): Promise<Caller> {
  const { secret } = await pair.root.client.tokens.create({
    name,
    rules: ["kv:read", "kv:write", "service:write", "service:read"],
    quota: { bytes: 100_000 },
  });
  const caller = pair.callerWith(secret);
  await prepare?.(caller);
  await caller.client.kv.set(name, "");
  const { used, quota } = (await caller.client.tokens.self()).usage;
  await caller.client.kv.set(name, "x".repeat(quota.bytes - used.bytes));
  return caller;
}

async function put(caller: Caller, path: string, body?: unknown) {
  const { status, text } = await caller.send(`PUT /v1/${path}`, body);
  expect(status, text).toBe(200);
  return text && JSON.parse(text);
}

const sessionOf = async (caller: Caller): Promise<string> => (await put(caller, "session/create", { TTL: "1h" })).ID;

test("Vault takes its lock and advertises its leader, but cannot store a secret", async () => {
  const register = (caller: Caller, Tags: string[]) =>
    put(caller, "agent/service/register", { Name: "vault", Port: 8200, Tags, Check: { TTL: "1h" } });
  const vault = await atQuota("vault", (caller) => register(caller, ["standby"]));
  const Session = await sessionOf(vault);
  expect(await put(vault, `kv/vault/core/lock?acquire=${Session}`, 1234)).toBe(true);
  const guarded = (Key: string) => [
    { KV: { Verb: "check-session", Key: "vault/core/lock", Session } },
    { KV: { Verb: "set", Key, Value: Buffer.alloc(1_500, 0xff).toString("base64") } },
  ];
  await put(vault, "txn", guarded("vault/core/leader/1234"));
  await register(vault, ["active", "initialized"]);
  expect((await vault.send("PUT /v1/txn", guarded("vault/logical/secret"))).status).toBe(429);
});

test("Patroni takes its leader key, and names the synchronous standby", async () => {
  const patroni = await atQuota("patroni", ({ client }) => client.kv.set("orders/sync", "{}"));
  expect(await put(patroni, `kv/orders/leader?acquire=${await sessionOf(patroni)}`, "pg1")).toBe(true);
  const [{ ModifyIndex }] = JSON.parse((await patroni.send("GET /v1/kv/orders/sync")).text);
  expect(await put(patroni, `kv/orders/sync?cas=${ModifyIndex}`, { leader: "pg1", sync_standby: null })).toBe(true);
});

test("a contender enters a semaphore", async () => {
  const worker = await atQuota("worker");
  const session = await sessionOf(worker);
  const flags = "flags=16210313421097356768";
  expect(await put(worker, `kv/slots/${session}?acquire=${session}&${flags}`)).toBe(true);
  expect(await put(worker, `kv/slots/.lock?cas=0&${flags}`, { Limit: 2, Holders: { [session]: true } })).toBe(true);
});

test("a program takes a lock of dister", async () => {
  const job = await atQuota("job");
  expect((await job.send("POST /api/v1/locks/nightly", { ttlMs: 60_000 })).status).toBe(200);
});
