import { connect, type Value, type WatchEvent } from "@dister/client";
import { LIMITS } from "@dister/types";
import { afterAll, expect, test } from "vitest";
import { securedCluster } from "../../../../packages/server/test/secured-cluster.ts";

const { cluster, nodes, root } = await securedCluster();
const client = connect({ urls: nodes[0]!.url, token: root.secret });
afterAll(() => cluster.close());

const BYTES = Uint8Array.of(0, 255);
const BASE64 = "AP8=";

async function firstPut(events: AsyncIterable<WatchEvent>) {
  for await (const event of events) if (event.type === "put") return event;
  throw new Error("the watch has ended");
}

/** Every way in which a value reaches an application. The key has been written twice. */
const READS: Record<string, (key: string) => Promise<Value | undefined>> = {
  record: async (key) => (await client.kv.record(key))?.value,
  page: async (key) => (await client.kv.page(key)).items[0]?.value,
  list: async (key) => (await client.kv.list(key).next()).value?.value,
  "history, current": async (key) => (await client.kv.history(key)).current?.value,
  "history, earlier": async (key) => (await client.kv.history(key)).versions[0]?.value,
  watch: async (key) => (await firstPut(client.watch({ key }))).value,
  "watch, previous": async (key) => {
    const { logId } = await client.kv.set("elsewhere", "");
    await client.kv.set(key, "next");
    return (await firstPut(client.watch({ key }, { from: logId, previous: true }))).previous?.value;
  },
  txn: async (key) => (await client.txn({ then: [{ op: "get", key }] })).results[0]?.value,
};

test.each(Object.entries(READS))("%s returns bytes as bytes, and their base64 text as text", async (key, read) => {
  for (const value of [BYTES, BASE64, new Uint8Array(0), ""]) {
    await client.kv.set(key, value);
    await client.txn({ then: [{ op: "put", key, value }] });
    expect(await read(key)).toStrictEqual(value);
  }
});

test("get and getJson refuse bytes, and getBytes returns text in UTF-8", async () => {
  await client.kv.set({ bytes: Buffer.from("-12").subarray(1) });
  await client.kv.set("text", "ü");
  await expect(client.kv.get("bytes")).rejects.toThrow(
    "invalid value of bytes: got bytes, expected text; use getBytes",
  );
  await expect(client.kv.getJson("bytes")).rejects.toThrow("invalid value of bytes: got bytes, expected JSON");
  expect(await client.kv.getBytes("bytes")).toEqual(Uint8Array.of(0x31, 0x32));
  expect(await client.kv.getBytes("text")).toEqual(Uint8Array.of(0xc3, 0xbc));
  expect(await client.kv.getBytes("missing")).toBeUndefined();
});

test("the largest value of bytes is unchanged", async () => {
  const value = Uint8Array.from({ length: LIMITS.valueBytesMax }, (_, position) => position % 251);
  await client.kv.set("large", value);
  expect(Buffer.compare((await client.kv.getBytes("large"))!, value)).toBe(0);
});

test("getJson returns what setJson has written, and does not quote malformed text", async () => {
  await client.kv.setJson("json", { on: [null] });
  expect(await client.kv.getJson("json")).toEqual({ on: [null] });
  expect(await client.kv.getJson("missing")).toBeUndefined();
  await client.kv.set("json", "secret");
  await expect(client.kv.getJson("json")).rejects.toThrow(/^invalid value of json: got malformed text, expected JSON$/);
});

test.each<[Value, "=" | "<" | ">", Value]>([
  [BYTES, "=", BYTES],
  [BYTES, "<", BASE64],
  [BASE64, ">", BYTES],
  ["ü", "=", Uint8Array.of(0xc3, 0xbc)],
  [Uint8Array.of(0xff), ">", Uint8Array.of(0)],
  [new Uint8Array(4), ">", new Uint8Array(3)],
  ["aaa🔑", ">", "aa"],
])("a transaction compares values by their bytes: %o %s %o", async (stored, relation, value) => {
  await client.kv.set("compared", stored);
  for (const is of ["=", "<", ">"] as const) {
    const { succeeded } = await client.txn({
      compare: [{ key: "compared", is, value }],
      then: [{ op: "delete", key: "x" }],
    });
    expect(succeeded, is).toBe(is === relation);
  }
});

test("ttlMs of a transaction creates a lease for its keys", async () => {
  const { lease } = await client.txn({ then: [{ op: "put", key: "leased", value: "" }], ttlMs: 60_000 });
  expect(await client.kv.record("leased")).toMatchObject({ lease: lease! });
});
