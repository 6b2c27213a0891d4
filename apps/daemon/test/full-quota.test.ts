// The requests with which programs elect a leader, when data has filled the quota of their token, or the whole state.

import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { type Caller, securedPair } from "./secured-pair.ts";

const STATE_BYTES_MAX = 1_048_576;

const pair = await securedPair(undefined, { bytesMax: STATE_BYTES_MAX });
afterAll(() => pair.close());

async function callerWithQuota(name: string, bytes: number): Promise<Caller> {
  const { secret } = await pair.root.client.tokens.create({
    name,
    rules: ["kv:read", "kv:write", "service:write", "service:read"],
    quota: { bytes },
  });
  return pair.callerWith(secret);
}

const filler = await callerWithQuota("filler", 2 * STATE_BYTES_MAX);
beforeEach(async () => void (await filler.client.kv.delete("data")));

async function fillQuota({ client }: Caller): Promise<void> {
  await client.kv.set("data", "");
  const { used, quota } = (await client.tokens.self()).usage;
  await client.kv.set("data", "x".repeat(quota.bytes - used.bytes));
}

/** Takes the state one byte beyond its limit. A refusal tells how large the value must be for that. */
async function fillState(): Promise<void> {
  const { kv } = filler.client;
  await kv.set("data", "x".repeat(STATE_BYTES_MAX));
  const { bytes, allowed } = await kv.set("data", "").catch((error) => error.details);
  await kv.delete("data");
  await kv.set("data", "x".repeat(STATE_BYTES_MAX - (bytes - allowed) + 1));
}

async function put(caller: Caller, path: string, body?: unknown) {
  const { status, text } = await caller.send(`PUT /v1/${path}`, body);
  expect(status, text).toBe(200);
  return text && JSON.parse(text);
}

const sessionOf = async (caller: Caller): Promise<string> => (await put(caller, "session/create", { TTL: "1h" })).ID;

describe.each([
  { full: "quota", fill: fillQuota, refusal: { status: 429 } },
  { full: "state", fill: fillState, refusal: { text: expect.stringContaining("the state is full") } },
])("at a full $full", ({ full, fill, refusal }) => {
  async function filled(name: string, prepare?: (caller: Caller) => Promise<unknown>): Promise<Caller> {
    const caller = await callerWithQuota(`${name}-${full}`, 100_000);
    await prepare?.(caller);
    await fill(caller);
    return caller;
  }

  test("Vault takes its lock and advertises its leader, but cannot store a secret", async () => {
    const register = (caller: Caller, Tags: string[]) =>
      put(caller, "agent/service/register", { Name: `vault-${full}`, Port: 8200, Tags, Check: { TTL: "1h" } });
    const vault = await filled("vault", (caller) => register(caller, ["standby"]));
    const Session = await sessionOf(vault);
    expect(await put(vault, `kv/${full}/core/lock?acquire=${Session}`, 1234)).toBe(true);
    const guarded = (key: string) => [
      { KV: { Verb: "check-session", Key: `${full}/core/lock`, Session } },
      { KV: { Verb: "set", Key: `${full}/${key}`, Value: Buffer.alloc(1_500, 0xff).toString("base64") } },
    ];
    await put(vault, "txn", guarded("core/leader/1234"));
    await register(vault, ["active", "initialized"]);
    expect(await vault.send("PUT /v1/txn", guarded("logical/secret"))).toMatchObject(refusal);
    expect(await put(vault, `kv/${full}/core/lock?release=${Session}`, 1234)).toBe(true);
  });

  test("Patroni takes its leader key, and names the synchronous standby", async () => {
    const patroni = await filled("patroni", ({ client }) => client.kv.set(`${full}/sync`, "{}"));
    expect(await put(patroni, `kv/${full}/leader?acquire=${await sessionOf(patroni)}`, "pg1")).toBe(true);
    const [{ ModifyIndex }] = JSON.parse((await patroni.send(`GET /v1/kv/${full}/sync`)).text);
    expect(await put(patroni, `kv/${full}/sync?cas=${ModifyIndex}`, { leader: "pg1", sync_standby: null })).toBe(true);
  });

  test("a contender enters a semaphore", async () => {
    const worker = await filled("worker");
    const session = await sessionOf(worker);
    const flags = "flags=16210313421097356768";
    expect(await put(worker, `kv/${full}/${session}?acquire=${session}&${flags}`)).toBe(true);
    expect(await put(worker, `kv/${full}/.lock?cas=0&${flags}`, { Limit: 2, Holders: { [session]: true } })).toBe(true);
  });

  test("a program takes a lock of dister", async () => {
    const job = await filled("job");
    expect((await job.send(`POST /api/v1/locks/nightly-${full}`, { ttlMs: 60_000 })).status).toBe(200);
  });
});

test.each(["mayUseReserve", "viaConsul"])("a transaction of dister's own API cannot have the mark %s", async (mark) => {
  const txn = { then: [{ op: "put", key: "marked", value: "v" }] };
  expect((await filler.send("POST /api/v1/transactions", txn)).status).toBe(200);
  expect((await filler.send("POST /api/v1/transactions", { ...txn, [mark]: true })).status).toBe(400);
});
