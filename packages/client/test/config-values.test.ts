import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { ClientOptions, ConfigOptions, StandardSchema } from "../src/index.ts";
import { type Received, scriptedClient, URLS } from "./scripted-platform.ts";

const schemaOf = (validate: StandardSchema<number>["~standard"]["validate"]): StandardSchema<number> => ({
  "~standard": { version: 1, vendor: "test", validate },
});
const NUMBER = schemaOf((value) => (typeof value === "number" ? { value } : { issues: [{ message: "not a number" }] }));
const KEY = "shop/limit";
const INVALID = { code: "DISTER_ERR_INVALID" };

/** A cluster in which the key has had these values. It leaves the answers to writes to the test. */
function scenario(values: string[], options: ClientOptions = {}) {
  const records = () =>
    values
      .map((value, at) => ({ key: KEY, value, createIndex: 1, modifyIndex: at + 1, version: at + 1, lease: 7 }))
      .reverse();
  const logId = () => values.length * 10_000;
  const events = () => [{ type: "put", ...records()[0], logId: logId() }];
  const cluster = { hasLeader: true };
  const respond = (call: Received): void => {
    const [current, ...versions] = records();
    if (call.op === "kv.get") call.reply(current);
    if (call.op === "kv.history") call.reply({ current, versions });
    if (call.op === "watch.state" && cluster.hasLeader)
      call.reply({ events: events(), logId: logId(), next: null, cluster: "A" });
  };
  const errors: Error[] = [];
  const scripted = scriptedClient(respond, { onError: (error) => void errors.push(error), ...options });
  const put = async (value: string): Promise<void> => {
    await scripted.pass();
    values.push(value);
    scripted.calls("watch.follow")[0]!.push(events(), logId());
    await scripted.pass();
  };
  return { ...scripted, cluster, errors, put };
}

test("listeners get neither an invalid nor an unchanged value, and nothing after the close", async () => {
  const { client, put, errors } = scenario(["1"]);
  const config = await client.config(KEY, NUMBER);
  const seen: number[] = [];
  config.onChange((value) => seen.push(value));
  for (const value of ["2", "true", "2", "3"]) await put(value);
  expect([seen, config.stale, errors]).toMatchObject([[2, 3], false, [INVALID]]);
  config.close();
  await put("4");
  expect([seen, config.value, config.stale]).toEqual([[2, 3], 3, true]);
});

test("a process that starts with an invalid value uses the value that running processes have", async () => {
  const start = async (...values: string[]) =>
    (await scenario(values).client.config(KEY, NUMBER, { initial: 9 })).value;
  expect(await start("1", "2", "{", "true")).toBe(2);
});

describe.each([
  ["no node answers", ["1"], URLS, "DISTER_ERR_PEER_UNREACHABLE"],
  ["no version is valid", ["true"], [], "DISTER_ERR_INVALID"],
])("if %s", (_, values, down, code) => {
  async function start(options: ConfigOptions<number>) {
    const scripted = scenario([...values]);
    for (const url of down) scripted.refusing.add(url);
    const starting = scripted.client.config(KEY, NUMBER, { ...options, timeoutMs: 3_000 }).catch((error) => error);
    await scripted.pass(3_050);
    return await starting;
  }

  test("a start does not use the initial value, and says what to write instead", async () => {
    expect(await start({ initial: 9 })).toMatchObject({ code, message: expect.stringMatching(/cacheDir.*guess/) });
  });

  test("a start uses the guess, which is stale", async () => {
    expect(await start({ initial: 9, guess: 8 })).toMatchObject({ value: 8, stale: true });
  });
});

test("a guess is no longer stale when the key gets the same value", async () => {
  const { client, put } = scenario(["true"]);
  const config = await client.config(KEY, NUMBER, { guess: 8 });
  await put("8");
  expect(config).toMatchObject({ value: 8, stale: false });
});

test("a start fails if the key has never had a valid value", async () => {
  await expect(scenario(["true"]).client.config(KEY, NUMBER)).rejects.toThrow(
    "invalid value of shop/limit: not a number",
  );
});

test("the error of a schema never reveals the value of an environment", async () => {
  const quoting = schemaOf((value) => ({ issues: [{ message: JSON.stringify(value) }] }));
  const throwing = schemaOf((value) => Promise.reject(new Error(JSON.stringify(value))));
  for (const schema of [quoting, throwing]) {
    const options = { initial: { PASSWORD: "hunter2" } as never };
    const error = await scenario([])
      .client.config("shop/env", schema, options)
      .catch((thrown) => thrown);
    expect(error).toMatchObject(INVALID);
    expect(inspect(error)).not.toContain("hunter2");
  }
});

test("without a leader, a start uses the last valid value of a node, and not the initial value", async () => {
  const { client, cluster, pass } = scenario(["1", "true"]);
  cluster.hasLeader = false;
  const starting = client.config(KEY, NUMBER, { initial: 9 });
  await pass(2_050);
  expect(await starting).toMatchObject({ value: 1, stale: true });
});

test("an update starts over after a conflict, keeps the lease, and returns when its value is visible", async () => {
  const { client, calls, put, pass } = scenario(["1"]);
  const config = await client.config(KEY, NUMBER);
  const onUpdated = vi.fn();
  void config.update((value) => value + 1).then(() => onUpdated(config.value));
  await put("10");
  calls("kv.setMany")[0]!.fail("DISTER_ERR_CONFLICT");
  await pass();
  const second = calls("kv.setMany")[1]!;
  expect(second).toMatchObject({ query: { ifModifyIndex: 2, lease: 7 }, body: { [KEY]: "11" } });
  second.reply({ logId: 30_000, changed: 1 });
  await put("11");
  expect(onUpdated).toHaveBeenCalledWith(11);
});

test("an update does not write a value that fails the schema", async () => {
  const { client, calls } = scenario(["1"]);
  using config = await client.config(KEY, NUMBER);
  await expect(config.update(() => "text" as never)).rejects.toMatchObject(INVALID);
  expect(calls("kv.setMany")).toEqual([]);
});

describe("the cache directory", () => {
  /** Runs a client until the key's last valid value is 3. Returns its directory. */
  async function filledCache(): Promise<string> {
    const cacheDir = mkdtempSync(join(tmpdir(), "dister-config-"));
    onTestFinished(() => rmSync(cacheDir, { recursive: true }));
    const { client, put } = scenario(["1"], { cacheDir });
    await client.config(KEY, NUMBER);
    for (const value of ["2", "3", "true"]) await put(value);
    await client.close();
    return cacheDir;
  }

  async function valueWithoutCluster(cacheDir: string): Promise<number> {
    const { client, refusing, pass } = scenario([], { cacheDir });
    for (const url of URLS) refusing.add(url);
    const starting = client.config(KEY, NUMBER, { initial: 9, guess: 8 });
    await pass(2_050);
    return (await starting).value;
  }

  test("a start without a cluster uses the last valid value, which other users cannot read", async () => {
    const cacheDir = await filledCache();
    expect(await valueWithoutCluster(cacheDir)).toBe(3);
    expect(readdirSync(cacheDir).map((name) => statSync(join(cacheDir, name)).mode & 0o777)).toEqual([0o600]);
  });

  test.each(["{", '{"key":"other","value":"3"}', `{"key":"${KEY}","value":"true"}`])(
    "a file with %s is ignored",
    async (content) => {
      const cacheDir = await filledCache();
      writeFileSync(join(cacheDir, readdirSync(cacheDir)[0]!), content);
      expect(await valueWithoutCluster(cacheDir)).toBe(8);
    },
  );

  test("a file that says that the key was missing gives the initial value", async () => {
    const cacheDir = await filledCache();
    writeFileSync(join(cacheDir, readdirSync(cacheDir)[0]!), JSON.stringify({ key: KEY, value: null }));
    expect(await valueWithoutCluster(cacheDir)).toBe(9);
  });

  test("a guess is never saved", async () => {
    const cacheDir = mkdtempSync(join(tmpdir(), "dister-config-"));
    onTestFinished(() => rmSync(cacheDir, { recursive: true }));
    const { client } = scenario(["true"], { cacheDir });
    await client.config(KEY, NUMBER, { guess: 8 });
    await client.close();
    expect(readdirSync(cacheDir)).toEqual([]);
  });
});
