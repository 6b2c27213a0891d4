// What all operations on an application promise alike.

import { expect, test } from "vitest";
import { abortRollout, deploy, type OperationOptions, purge, reconcile, rollback, scale } from "../src/index.ts";
import { refusal, version, WrittenShop } from "./written-shop.ts";

const OPERATIONS = {
  deploy: ({ client }, options) => deploy(client, { service: "shop", release: "v3" }, options),
  rollback: ({ client }, options) => rollback(client, "shop", options),
  scale: ({ client }, options) => scale(client, "shop", { web: 2 }, options),
  purge: ({ client }, options) => purge(client, "shop", options),
  reconcile: ({ client }, options) => reconcile(client, "shop", "cluster", options),
  abort: ({ client }, options) => abortRollout(client, "shop", options),
} satisfies Record<string, (shop: WrittenShop, options: OperationOptions) => Promise<unknown>>;

test.for(["deploy", "rollback", "scale", "purge"] as const)(
  "%s changes nothing while a machine has drifted",
  async (name) => {
    const shop = new WrittenShop(version(1), version(2));
    shop.listDrifted("vm1");
    const operation = shop.finish<unknown>(OPERATIONS[name](shop, shop.parts));
    await expect(operation).rejects.toMatchObject(refusal("DRIFTED", "dister reconcile shop"));
    expect(shop.writes).toEqual([]);
  },
);

test.for(Object.entries(OPERATIONS))("the signal of %s can cancel each of its reads", async ([name, operation]) => {
  const shop = new WrittenShop(version(1), version(2));
  if (name === "reconcile") shop.listDrifted("vm1");
  if (name === "abort") shop.startRollout(3);
  const { signal } = new AbortController();
  await shop.finish<unknown>(operation(shop, { ...shop.parts, signal }));
  expect(new Set(shop.reads.map((options) => options?.signal === signal))).toEqual(new Set([true]));
});
