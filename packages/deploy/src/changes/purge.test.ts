import { expect, test, vi } from "vitest";
import { head, refusal, version, WrittenShop } from "../../test/written-shop.ts";
import { type PurgeOptions, purge } from "./purge.ts";

const erased = (number: number) => version(number, { variables: {}, isPurged: true });

function purgeOf(shop: WrittenShop, options: PurgeOptions = {}) {
  return shop.finish(purge(shop.client, "shop", { ...shop.parts, ...options }));
}

test("a purge erases the earlier versions that still have variables, in the list and in the head", async () => {
  const shop = new WrittenShop(erased(1), version(2), version(3), version(4));
  const onPlan = vi.fn();
  const lost = [erased(2), erased(3)];
  expect(await purgeOf(shop, { onPlan })).toEqual(lost);
  expect(onPlan.mock.calls).toEqual([[lost]]);
  expect([2, 3, 4].map((number) => shop.get(`versions/00000000${number}`))).toEqual([...lost, version(4)]);
  expect(shop.get("now/head")).toEqual(head(version(4), { revision: 2, previous: erased(3), purgedBelow: 4 }));
});

test("a purge makes the servers clear their files, also when it is repeated", async () => {
  const shop = new WrittenShop(erased(1), version(2));
  const purgeKeys = vi.spyOn(shop.client.kv, "purge");
  await purgeOf(shop);
  expect(purgeKeys).toHaveBeenCalledOnce();
});

test("a purge after a rollback leaves the change rolled back", async () => {
  const shop = new WrittenShop(version(1));
  shop.store(version(2), { previous: undefined, isRolledBack: true });
  await purgeOf(shop);
  expect(shop.get("now/head")).toEqual(head(version(2), { revision: 2, isRolledBack: true, purgedBelow: 2 }));
});

test("a dry run of a purge names the versions, and erases nothing", async () => {
  const shop = new WrittenShop(version(1), version(2));
  const onPlan = vi.fn();
  expect([await purgeOf(shop, { dryRun: true, onPlan }), shop.writes]).toEqual([[erased(1)], []]);
  expect(onPlan).toHaveBeenCalledOnce();
});

test("a purge that races with a deploy keeps the new version current, and erases the one that it replaced", async () => {
  const shop = new WrittenShop(version(1), version(2));
  shop.beforeFirstWrite = () => shop.store(version(3));
  expect(await purgeOf(shop)).toEqual([erased(1), erased(2)]);
  expect(shop.get("now/head")).toMatchObject({ current: version(3), purgedBelow: 3 });
});

test("a purge is refused without a stored version, and during a rollout", async () => {
  const shop = new WrittenShop();
  const details = { name: "shop" };
  await expect(purgeOf(shop)).rejects.toMatchObject({ ...refusal("SERVICE_NOT_FOUND", "no stored version"), details });
  shop.store(version(1));
  shop.startRollout(2);
  await expect(purgeOf(shop)).rejects.toMatchObject({ ...refusal("LOCK_HELD", "Repeat the purge"), details });
});
