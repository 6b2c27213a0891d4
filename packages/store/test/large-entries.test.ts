import { setImmediate as nextTurn } from "node:timers/promises";
import { type ChangeEvent, type Command, entryLogId, NEW_LEASE, type TxnOperation } from "@dister/types";
import { expect, test } from "vitest";
import { KEYS_PER_TURN } from "../src/apply.ts";
import type { Store } from "../src/index.ts";
import { commandEntry, drain, open, setEntry, transfer, writeAll } from "./harness.ts";

const PARTS = 4;
const KEYS = Array.from({ length: PARTS * KEYS_PER_TURN }, (_, at) => `p/${String(at).padStart(5, "0")}`);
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

function readAll(store: Store) {
  const query = { prefix: "", after: "", limit: 2 * KEYS.length };
  return {
    positions: [store.applied(), store.appliedLogId(), store.outcome("r3")],
    sizes: [store.kvCount(), store.stateBytes(), store.kvModifyIndex("p/", KEYS.length)],
    first: [store.kv(KEYS[0]!), store.kvVersions(KEYS[0]!)],
    pages: JSON.stringify([store.kvPage(query), store.kvFrozen("").kvPage(query)]),
    others: [[...store.leases()], store.locks()],
    changes: store.changesSince(LEASE, 1),
  };
}

/** Applies entries 2 and 3 together. Expects the state of entry 2 in each pause, and returns their number. */
async function pausesOf(command: Command): Promise<number> {
  const [store, behind] = [await filled(), await filled()];
  const small = setEntry(2, ["other", "1"]);
  await behind.apply([small]);
  const seen = new Set<number>();
  store.onChange(({ logId }: ChangeEvent) => seen.add(store.appliedLogId() - logId));
  let isDone = false;
  const applied = store.apply([small, commandEntry(3, command)]).finally(() => {
    isDone = true;
  });
  let pauses = 0;
  for (; !isDone; await nextTurn()) {
    expect(readAll(store)).toEqual(readAll(behind));
    pauses++;
  }
  expect((await applied)[1]).toMatchObject({ changed: expect.toSatisfy((changed: number) => changed > 0) });
  expect(store.kvPage({ prefix: "p/", after: "", limit: 1e6 }).filter(({ value }) => value === "old")).toEqual([]);
  expect([...seen], "listeners read the state of their event").toEqual([0]);
  return pauses;
}

test.each<[string, Command]>([
  ["a write", SET],
  ["a deletion", { type: "kvDelete", keys: KEYS }],
  ["the deletion of a prefix", txn({ type: "deletePrefix", prefix: "p/" })],
  ["the end of a lease", { type: "leaseEnd", leases: [LEASE], isExpiry: true }],
])("%s of many keys takes several turns, in which readers see none of it", async (_name, command) => {
  expect(await pausesOf(command)).toBeGreaterThanOrEqual(PARTS);
});

test("an entry does not pause after it has changed a lock, which readers would see", async () => {
  const lock: TxnOperation = { type: "lock", name: "l", lease: LEASE, value: "", delayMs: 0, waits: false };
  expect(await pausesOf(txn(lock, { type: "deletePrefix", prefix: "p/" }))).toBe(1);
});

test("a checkpoint during a large entry waits for its end", async () => {
  const store = await filled();
  const applied = store.apply([commandEntry(2, SET)]);
  await nextTurn();
  expect((await store.checkpoint()).index).toBe(2);
  await applied;
  const copy = await open();
  await transfer(store, copy);
  expect(readAll(copy).pages).toBe(readAll(store).pages);
});

test("a snapshot that arrives during a large entry waits for its end", async () => {
  const [store, ahead] = [await filled(), await open()];
  await ahead.apply([1, 2, 3].map((index) => setEntry(index, ["k", ""])));
  const source = await ahead.snapshot();
  const [sink, chunks] = [await store.restore(source.position, source.membership), await drain(source)];
  const seen = new Set<string>();
  store.onChange(() => seen.add("change"));
  store.onReset(() => seen.add("reset"));
  await Promise.all([store.apply([commandEntry(2, SET)]), writeAll(sink, chunks)]);
  expect([...seen, store.applied().index, store.kvCount()]).toEqual(["change", "reset", 3, 1]);
});
