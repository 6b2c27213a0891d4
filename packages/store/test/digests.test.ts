import { ENTRY_KIND, type LogEntry } from "@dister/types";
import { expect, test } from "vitest";
import { commandEntry, open, setEntry, transfer } from "./harness.ts";

const entries = Array.from({ length: 1_100 }, (_, at) => setEntry(at + 1, [`k${at % 90}`, String(at)]));

test("digests are equal for any batches, also after a restore, and depend on the state", async () => {
  const one = await open();
  const other = await open();
  const restored = await open();
  const different = await open();
  for (const entry of entries.slice(0, 700)) await one.apply([entry]);
  await other.apply(entries.slice(0, 1_000));
  // A store skips a digest while it still computes the previous one.
  await expect.poll(() => [one, other].map((store) => store.digests().length)).toEqual([1, 1]);
  await transfer(one, restored);
  for (const store of [one, restored]) await store.apply(entries.slice(700));
  await other.apply(entries.slice(1_000));
  await different.apply([setEntry(1, ["only here", "x"]), ...entries.slice(1, 600)]);
  await expect
    .poll(() => [one, other, restored, different].map((store) => store.digests().length))
    .toEqual([2, 2, 1, 1]);
  expect(one.digests().map(({ index }) => index)).toEqual([512, 1_024]);
  expect(other.digests()).toEqual(one.digests());
  expect(restored.digests()).toEqual(one.digests().slice(1));
  expect(different.digests()[0]!.hash).not.toBe(one.digests()[0]!.hash);
});

test("digests depend on the settings of a service without instances", async () => {
  const stores = [await open(), await open()];
  for (const [at, store] of stores.entries()) {
    const services = [{ name: "web", slowStartMs: at, instances: [] }];
    await store.apply([commandEntry(1, { type: "serviceSet", services }), ...entries.slice(1, 600)]);
    await expect.poll(() => store.digests()).toHaveLength(1);
  }
  expect(stores[0]!.digests()).not.toEqual(stores[1]!.digests());
});

/** Two histories that differ only in one table. Their first entry creates the lease 10,001. */
const lock = (value: string) => ({ type: "lock", name: "l", lease: 10_001, value, delayMs: 0, waits: true }) as const;
const DIFFERENCES: [table: string, entriesOf: (text: string) => LogEntry[]][] = [
  ["leases", (name) => [commandEntry(2, { type: "leaseAdd", lease: { ttlMs: 0, name } })]],
  ["locks", (value) => [commandEntry(2, { type: "txn", compare: [], then: [lock(value)], else: [] })]],
  ["earlier versions", (value) => [setEntry(2, ["k", value]), setEntry(3, ["k", "same"])]],
  ["request ids", (requestId) => [commandEntry(2, { type: "kvDelete", keys: [] }, { requestId })]],
  ["roles", (name) => [commandEntry(2, { type: "roleSet", role: { name, rules: [] } })]],
];

test.each(DIFFERENCES)("digests depend on %s", async (_table, entriesOf) => {
  const hashes: number[] = [];
  for (const text of ["a", "a", "b"]) {
    const store = await open();
    await store.apply([commandEntry(1, { type: "leaseAdd", lease: { ttlMs: 0 } }), ...entriesOf(text)]);
    for (let index = store.applied().index + 1; index <= 256; index++) {
      await store.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.empty, payload: new Uint8Array() }]);
    }
    await expect.poll(() => store.digests()).toHaveLength(1);
    hashes.push(store.digests()[0]!.hash);
  }
  expect(hashes.map((hash) => hash === hashes[0])).toEqual([true, true, false]);
});
