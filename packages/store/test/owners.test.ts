import type { Command, LogEntry } from "@dister/types";
import { expect, test } from "vitest";
import { decode } from "../src/codec/codec.ts";
import { encodeCommand, type Store } from "../src/index.ts";
import { REQUEST_TABLE } from "../src/requests/table.ts";
import { RecordSplitter } from "../src/snapshot/records.ts";
import { commandEntry, drain, open, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const set = (key: string): Command => ({ type: "kvSet", pairs: [[key, "v"]] });

/** Applies a command with the token of this name, whose id is `id-<name>`. */
async function run(store: Store, command: Command, name?: string): Promise<number> {
  const { index } = store.applied();
  const authorization = name === undefined ? undefined : { token: `id-${name}`, rulesIndex: 1 };
  const payload = encodeCommand({ requestId: `r${index}`, timeMs: 0, wallMs: 0, authorization, command });
  const entry: LogEntry = { ...commandEntry(index + 1, command), payload };
  const [outcome] = await store.apply([entry]);
  expect(outcome!.error).toBeUndefined();
  return outcome!.logId;
}

async function withTokens(path?: string): Promise<Store> {
  const store = await open(path);
  for (const name of ["ann", "bob"]) {
    const token = { id: `id-${name}`, hash: "h", name, rules: ["admin"], roles: [], expiresMs: 0 } as const;
    await run(store, { type: "tokenAdd", token, isFirst: false });
  }
  return store;
}

/** Owner and author of each version of a key, oldest first. */
const namesOf = (store: Store, key: string): string[] =>
  [...store.kvVersions(key), store.kv(key)!].map(({ owner = "-", author = "-" }) => `${owner} ${author}`);

test("the owner of a key is its first writer with a token, and each version has its author", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await withTokens(path);
  const copy = await open();
  for (const name of [undefined, "ann", "bob", undefined]) await run(store, set("k"), name);
  await run(store, { type: "kvDelete", keys: ["k"] }, "ann");
  await run(store, { type: "txn", compare: [], then: [{ type: "put", key: "k", value: "" }], else: [] }, "bob");
  const expected = ["- -", "ann ann", "ann bob", "ann -", "bob bob"];
  expect(namesOf(store, "k")).toEqual(expected);
  await transfer(store, copy);
  await store.close();
  for (const other of [copy, await open(path)]) expect(namesOf(other, "k")).toEqual(expected);
});

test("a message stays with its version, and counts towards the quota of the owner", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await withTokens(path);
  const copy = await open();
  const put = (key: string, more: { message?: string; lease?: number }) =>
    run(store, { type: "txn", compare: [], then: [{ type: "put", key, value: "1", ...more }], else: [] }, "ann");
  const lease = await run(store, { type: "leaseAdd", lease: { ttlMs: 0, keepsKeys: true } }, "ann");
  const laterWrites: Command[] = [
    set("k"),
    { type: "kvAdd", key: "k", by: 1 },
    { type: "leaseEnd", leases: [lease], isExpiry: false },
  ];
  for (const command of laterWrites) {
    await put("k", { message: command.type, lease });
    await run(store, command, "ann");
  }
  const { bytes } = store.usage("ann").used;
  await put("k", { message: "last" });
  const usage = store.usage("ann");
  expect(usage.used.bytes).toBe(bytes + 4);
  await transfer(store, copy);
  await store.close();
  for (const other of [copy, await open(path)]) {
    const messages = [...other.kvVersions("k"), other.kv("k")!].map(({ message = "-" }) => message);
    expect([messages.join(" "), other.usage("ann")]).toEqual(["kvSet - kvAdd - leaseEnd - last", usage]);
  }
});

test("a key that outlives its lease keeps its owner, and a restart finds the keys of a lease", async () => {
  const path = temporaryDirectory().file("state.db");
  const first = await withTokens(path);
  const lease = await run(first, { type: "leaseAdd", lease: { ttlMs: 0, keepsKeys: true } }, "bob");
  await run(first, { type: "txn", compare: [], then: [{ type: "put", key: "k", value: "", lease }], else: [] }, "ann");
  await run(first, set("other"), "ann");
  await first.close();
  const store = await open(path);
  expect([store.lease(lease)!.owner, store.leaseKeyCount(lease)]).toEqual(["bob", 1]);
  await run(store, { type: "leaseEnd", leases: [lease], isExpiry: true });
  expect(namesOf(store, "k")).toEqual(["ann ann", "ann -"]);
});

test("the outcomes of requests belong to the name of their token", async () => {
  const store = await withTokens();
  const copy = await open();
  await run(store, set("k"), "bob");
  await transfer(store, copy);
  const [chunk] = await drain(await copy.snapshot());
  const rows = [...new RecordSplitter().split(chunk!)].filter(({ tag }) => tag === REQUEST_TABLE.tag);
  expect(rows.map(({ body }) => decode(REQUEST_TABLE.codec, body).owner)).toEqual(["bob", undefined, undefined]);
});
