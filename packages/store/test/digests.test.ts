import { expect, test } from "vitest";
import { commandEntry, open, setEntry, transfer } from "./harness.ts";

const entries = Array.from({ length: 1_100 }, (_, at) => setEntry(at + 1, [`k${at % 90}`, String(at)]));

test("digests are equal for any batches, also after a restore, and depend on the state", async () => {
  const [one, other, restored, different] = [await open(), await open(), await open(), await open()];
  for (const entry of entries.slice(0, 700)) await one.apply([entry]);
  await transfer(one, restored);
  for (const store of [one, restored]) await store.apply(entries.slice(700));
  await other.apply(entries);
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
    const services = [{ name: "web", slowstart: String(at), node: [] }];
    await store.apply([commandEntry(1, { type: "serviceSet", services }), ...entries.slice(1, 600)]);
    await expect.poll(() => store.digests()).toHaveLength(1);
  }
  expect(stores[0]!.digests()).not.toEqual(stores[1]!.digests());
});
