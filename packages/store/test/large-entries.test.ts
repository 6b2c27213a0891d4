import { type ChangeEvent, type Command, entryLogId, LIMITS } from "@dister/types";
import { NEW_LEASE, type TxnOperation } from "@dister/types/internal";
import { expect, test } from "vitest";
import type { Store } from "../src/index.ts";
import { commandEntry, drain, open, setEntry, transfer, writeAll } from "./harness.ts";

const KEYS = Array.from({ length: LIMITS.keysPerWriteMax }, (_, at) => `p/${String(at).padStart(5, "0")}`);
const txn = (...then: TxnOperation[]): Command => ({ type: "txn", compare: [], then, else: [] });

/** Entry 1 creates the lease of all keys. */
const FIRST = commandEntry(1, {
  type: "txn",
  compare: [],
  then: KEYS.map((key) => ({ type: "put", key, value: "old", lease: NEW_LEASE })),
  else: [],
  ttlMs: 60_000,
});
const LEASE = entryLogId(FIRST);
const SET: Command = { type: "kvSet", pairs: KEYS.map((key) => [key, "new"]) };

async function filled(): Promise<Store> {
  const store = await open();
  await store.apply([FIRST]);
  return store;
}

const readAll = (store: Store) => store.kvPage({ prefix: "p/", after: "", limit: 2 * KEYS.length });

test.each<[string, Command]>([
  ["a write", SET],
  ["a deletion", { type: "kvDelete", keys: KEYS }],
  ["the deletion of a prefix", txn({ type: "deletePrefix", prefix: "p/" })],
  ["the end of a lease", { type: "leaseEnd", leases: [LEASE], isExpiry: true }],
])("%s of the most keys is visible as a whole in the turn of the call", async (_name, command) => {
  const store = await filled();
  const seen = new Set<number>();
  store.onChange(({ logId }: ChangeEvent) => seen.add(store.appliedLogId() - logId));
  const applied = store.apply([commandEntry(2, command)]);
  expect(readAll(store).filter(({ value }) => value === "old")).toEqual([]);
  expect([...seen], "listeners read the state of their event").toEqual([0]);
  expect((await applied)[0]!.changed).toBeGreaterThan(0);
});

test("a checkpoint directly after a large entry has all of it", { tags: "slow" }, async () => {
  const store = await filled();
  const applied = store.apply([commandEntry(2, SET)]);
  expect((await store.checkpoint()).index).toBe(2);
  await applied;
  const copy = await open();
  await transfer(store, copy);
  expect(readAll(copy)).toEqual(readAll(store));
});

test("a snapshot that arrives together with a large entry replaces it as a whole", async () => {
  const store = await filled();
  const ahead = await open();
  await ahead.apply([1, 2, 3].map((index) => setEntry(index, ["k", ""])));
  const source = await ahead.snapshot();
  const sink = await store.restore(source.position, source.membership);
  const chunks = await drain(source);
  const seen = new Set<string>();
  store.onChange(() => seen.add("change"));
  store.onReset(() => seen.add("reset"));
  await Promise.all([store.apply([commandEntry(2, SET)]), writeAll(sink, chunks)]);
  expect([...seen, store.applied().index, store.kvCount()]).toEqual(["change", "reset", 3, 1]);
});
