import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClientOptions, connect, type StandardSchema } from "@dister/client";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { startTestCluster, startTestNode } from "../src/testing/index.ts";

const node = await startTestNode();
const { kv } = node.client;
afterAll(() => node.stop());

function schemaOf<Input, Output>(convert: (input: Input) => Output | Promise<Output>): StandardSchema<Output, Input> {
  const validate = async (input: unknown) =>
    input === "bad" ? { issues: [{ message: "a good value" }] } : { value: await convert(input as Input) };
  return { "~standard": { version: 1, vendor: "test", validate } };
}
const TEXT = schemaOf((text: string) => text);

/** A client as that of a new process, with the messages of its errors. */
function start(options: ClientOptions = {}, platform: ClientOptions["platform"] = {}) {
  const errors: string[] = [];
  const client = connect({
    urls: node.url,
    onError: ({ message }) => errors.push(message),
    ...options,
    platform,
  });
  onTestFinished(() => client.close());
  return { client, errors };
}

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "dister-config-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

describe("update", () => {
  test("changes the stored JSON, with its unknown fields, lease, and flags", async () => {
    await using lease = await node.client.lease();
    await kv.set("update", '{"secs":2,"newer":1}', { lease: lease.id, flags: "7" });
    const schema = schemaOf(({ secs }: { secs: number }) => ({ secs: secs * 1_000 }));
    const config = await start().client.config("update", schema);
    await config.update((stored) => ({ ...stored, secs: stored.secs + 1 }));
    expect(config.value).toEqual({ secs: 3_000 });
    expect(await kv.record("update")).toMatchObject({ value: '{"secs":3,"newer":1}', lease: lease.id, flags: "7" });
  });

  test("starts from the initial value, loses no concurrent change, and writes nothing invalid", async () => {
    const config = await start().client.config("count", TEXT, { initial: "" });
    await Promise.all(Array.from({ length: 5 }, () => config.update((text) => `${text}x`)));
    await expect(config.update(() => "bad")).rejects.toThrow("invalid value of count: a good value");
    expect([config.value, await kv.getJson("count")]).toEqual(["xxxxx", "xxxxx"]);
  });
});

describe("a running configuration and a new one have the same value", () => {
  const STEPS = {
    one: (key: string) => kv.setJson(key, "one"),
    two: (key: string) => kv.setJson(key, "two"),
    bad: (key: string) => kv.setJson(key, "bad"),
    malformed: (key: string) => kv.set(key, "{"),
    bytes: (key: string) => kv.set(key, Buffer.from('"bytes"')),
    throws: (key: string) => kv.setJson(key, null),
    delete: (key: string) => kv.delete(key),
    async expire(key: string) {
      await kv.setJson(key, "leased", { ttlMs: LIMITS.leaseTtlMsMin });
      for await (const event of node.client.watch({ key })) if (event.type === "expire") return;
    },
  };
  const schema = schemaOf((text: string) => text.toString());

  test.each<[(keyof typeof STEPS)[], string | undefined, string, number]>([
    [["two", "bad", "malformed", "bytes", "throws"], undefined, "two", 4],
    [["two", "bad"], "initial", "two", 1],
    [["delete"], "initial", "initial", 0],
    [["expire"], "initial", "initial", 0],
    [["delete"], undefined, "one", 1],
    [["delete", "bad"], undefined, "one", 2],
  ])("after %j with the initial value %s: %s", async (steps, initial, expected, reports) => {
    const key = `same/${steps.join()}/${initial}`;
    await STEPS.one(key);
    const running = start();
    const later = start();
    const config = await running.client.config(key, schema, { initial });
    for (const step of steps) await STEPS[step](key);
    await until(() => running.errors.length === reports && config.value === expected);
    const fresh = await later.client.config(key, schema, { initial });
    expect([fresh.value, fresh.stale, later.errors]).toEqual([expected, false, running.errors.slice(-1)]);
  });

  test("except that a new one rejects if a deleted key returns with a bad value", async () => {
    await STEPS.one("returned");
    const running = start();
    const config = await running.client.config("returned", schema, { initial: "initial" });
    for (const step of [STEPS.delete, STEPS.bad]) await step("returned");
    await until(() => running.errors.length === 1 && config.value === "initial");
    await expect(start().client.config("returned", schema, { initial: "initial" })).rejects.toThrow("a guess");
  });

  test("after changes that the history of watches no longer has", async () => {
    await STEPS.one("compacted");
    // Requests for changes fail until all changes are made.
    let isCut = true;
    const isBlocked = (url: unknown) => isCut && String(url).includes("from=");
    const { client } = start({
      fetch: (url, init) => (isBlocked(url) ? Promise.reject(new Error("cut")) : fetch(url, init)),
    });
    const config = await client.config("compacted", schema);
    await STEPS.two("compacted");
    await STEPS.bad("compacted");
    const changes = vi.fn();
    config.onChange(changes);
    for (const round of [1, 2, 3]) {
      await kv.set(Array.from({ length: LIMITS.keysPerWriteMax }, (_, n) => [`filler/${round}/${n}`, ""] as const));
    }
    isCut = false;
    await until(() => changes.mock.calls.length > 0);
    expect(changes.mock.calls).toEqual([["two"]]);
  });
});

test("a start without any valid value rejects, and names the key", async () => {
  const { client, errors } = start();
  await expect(client.config("absent", TEXT)).rejects.toThrow("key 'absent' does not exist");
  await expect(client.config("absent", TEXT, { initial: "bad" })).rejects.toThrow("invalid value of absent");
  await kv.setJson("never valid", "bad");
  await expect(client.config("never valid", TEXT)).rejects.toThrow("invalid value of never valid");
  expect(errors).toEqual([]);
});

test("outputs without JSON change, and listeners that fail are reported and stop nothing", async () => {
  const { client, errors } = start();
  const schema = schemaOf((numbers: string[]) => new Set(numbers.map(BigInt)));
  const config = await client.config("set", schema, { initial: [] });
  const seen: Set<bigint>[] = [];
  config.onChange(() => JSON.parse("{"));
  config.onChange(() => Promise.reject(new Error("later")));
  const remove = config.onChange((value) => seen.push(value));
  for (const numbers of [["1"], ["1"], ["2"]]) await config.update(() => numbers);
  remove();
  await config.update(() => ["3"]);
  expect([seen, config.value]).toEqual([[new Set([1n]), new Set([2n])], new Set([3n])]);
  await until(() => errors.length === 6);
});

test("a configuration outlasts the signal of its start, keeps no process alive, and ends with close", async () => {
  let holds = 0;
  const keepAlive = () => {
    holds++;
    return () => void holds--;
  };
  const { client } = start({}, { keepAlive });
  const started = new AbortController();
  const config = await client.config("idle", TEXT, { initial: "", signal: started.signal });
  started.abort();
  await kv.setJson("idle", "followed");
  await until(() => config.value === "followed");
  expect([holds, config.stale]).toEqual([0, false]);
  config.close();
  await config.update(() => "closed");
  expect([config.value, config.stale]).toEqual(["followed", true]);
});

test("the file has only the last good value, for this user, and an unusable directory is only reported", async () => {
  const cacheDir = join(temporaryDirectory(), "new");
  const { client, errors } = start({ cacheDir });
  await kv.setJson("../a", "one");
  await client.config("../a", TEXT);
  for (const value of ["two", "bad"]) await kv.setJson("../a", value);
  await until(() => errors.length === 1);
  await client.close();
  const file = join(cacheDir, "..%2Fa.json");
  expect(readdirSync(cacheDir)).toEqual(["..%2Fa.json"]);
  expect([statSync(file).mode & 0o777, readFileSync(file, "utf8")]).toEqual([
    0o600,
    '{"key":"../a","value":"\\"two\\""}',
  ]);

  const other = start({ cacheDir: file });
  expect((await other.client.config("../a", TEXT)).value).toBe("two");
  await until(() => other.errors.length === 3);
});

test("a directory that other users can write is neither read nor written", async () => {
  const cacheDir = temporaryDirectory();
  writeFileSync(join(cacheDir, "planted.json"), JSON.stringify({ key: "planted", value: '"forged"' }));
  chmodSync(cacheDir, 0o777);
  const { client, errors } = start({ cacheDir });
  await kv.setJson("planted", "bad");
  expect(await client.config("planted", TEXT).then(({ value }) => value, String)).not.toBe("forged");
  await kv.setJson("unsaved", "one");
  await client.config("unsaved", TEXT);
  await client.close();
  expect(readdirSync(cacheDir)).toEqual(["planted.json"]);
  expect(String(errors)).toContain("every user can write");
});

test("a program starts with all nodes down, serves its last configuration, and follows it when they return", async () => {
  await using cluster = await startTestCluster(3);
  const options = { urls: cluster.urls, cacheDir: temporaryDirectory() };
  const open = (key: string, more = {}) =>
    start({ ...options, ...more }).client.config(key, TEXT, { initial: "initial", guess: "guess" });
  await cluster.client.kv.set({ kept: '"saved"', deleted: '"saved"', damaged: '"saved"' });
  const first = start(options).client;
  const earlier = await Promise.all(
    ["deleted", "damaged", "kept"].map((key) => first.config(key, TEXT, { initial: "initial" })),
  );
  await cluster.client.kv.delete("deleted");
  await until(() => earlier[0]!.value === "initial");
  await first.close();
  writeFileSync(join(options.cacheDir, "damaged.json"), '{"key":');
  await cluster.client.kv.setJson("kept", "newer");
  await cluster.client.kv.setJson("kept", "bad");
  await connect({ urls: cluster.urls[2]! }).kv.get("kept");

  for (const number of [0, 1]) await cluster.kill(number);
  const alone = await open("kept", { cacheDir: undefined });
  expect([alone.value, alone.stale]).toEqual(["newer", true]);

  await cluster.kill(2);
  const configs = await Promise.all(["kept", "deleted", "damaged"].map((key) => open(key)));
  expect(configs.map(({ value, stale }) => [value, stale])).toEqual([
    ["saved", true],
    ["initial", true],
    ["guess", true],
  ]);
  await expect(
    start(options).client.config("unknown", TEXT, { initial: "initial", timeoutMs: 3_000 }),
  ).rejects.toMatchObject({
    code: "DISTER_ERR_PEER_UNREACHABLE",
  });

  await cluster.restart(0, 1, 2);
  await until(() => [alone, ...configs].every(({ stale }) => !stale));
  expect(configs.map(({ value }) => value)).toEqual(["newer", "initial", "saved"]);
  await cluster.client.kv.setJson("kept", "newest");
  await until(() => alone.value === "newest" && configs[0]!.value === "newest");
  for (const number of [0, 1, 2]) await cluster.kill(number);
  await until(() => alone.stale);
});
