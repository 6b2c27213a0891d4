// An owner whose data has filled its quota can still pass its locks on.

import { type Command, ENTRY_KIND, type LeaseId } from "@dister/types";
import {
  encodeMembership,
  type InstanceConfig,
  membershipOf,
  NEW_LEASE,
  type PutOperation,
  type TxnCommand,
} from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import type { Store } from "../src/index.ts";
import { addToken, run } from "./callers.ts";
import { someNode, someService } from "./check.ts";
import { open } from "./harness.ts";

const QUOTA_BYTES = 100_000;
const MARKED = { mayUseReserve: true } as const;

interface Full {
  readonly store: Store;
  readonly lease: LeaseId;
}
type Write = (full: Full, name: string) => Command;

const txn = (then: TxnCommand["then"], more: Partial<TxnCommand> = {}): Command => ({
  type: "txn",
  compare: [],
  then,
  else: [],
  ...more,
});
const put = (key: string, more: Partial<PutOperation> = {}): PutOperation => ({
  type: "put",
  key,
  value: "vv",
  ...more,
});
const claim = (name: string, lease: LeaseId) =>
  ({ type: "lock", name, lease, value: "", delayMs: 0, waits: true }) as const;

const register = (more: Partial<InstanceConfig>): Command => ({
  type: "instanceSet",
  services: [{ name: "db", instances: [{ ...someNode(1), ...more }] }],
});

async function filled(stateVersion = 6): Promise<Full> {
  const store = await open();
  const payload = encodeMembership(membershipOf([], stateVersion));
  await store.apply([{ index: 1, term: 1, r: 0, kind: ENTRY_KIND.membership, payload }]);
  await addToken(store, "bank");
  await addToken(store, "shop", { quota: { bytes: QUOTA_BYTES } });
  const { logId: lease } = await run(store, "shop", { type: "leaseAdd", lease: { ttlMs: 0 } });
  await run(store, "shop", txn([put("plain", { value: "v" })]));
  await run(store, "shop", register({}));
  await run(store, "shop", txn([put("data", { value: "" })]));
  const value = "x".repeat(QUOTA_BYTES - store.usage("shop").used.bytes);
  await run(store, "shop", txn([put("data", { value })]));
  expect(store.usage("shop").used.bytes).toBe(QUOTA_BYTES);
  return { store, lease };
}

/** These can be repeated under new names. */
const NEW_LOCK_RECORDS: Record<string, Write> = {
  "a lease or a session": () => ({ type: "leaseAdd", lease: { ttlMs: 0, name: "Vault Lock" } }),
  "a lease of a transaction": () => txn([], { ttlMs: 1_000 }),
  "a lock": ({ lease }, name) => txn([claim(name, lease)]),
  "a lock with a TTL": (_full, name) => txn([claim(name, NEW_LEASE)], { ttlMs: 1_000 }),
  "a key of a marked transaction": (_full, name) => txn([put(name)], MARKED),
};

const LOCK_WRITES: Record<string, Write> = {
  ...NEW_LOCK_RECORDS,
  "the tag of a new role": () => register({ tags: ["primary"] }),
  "short metadata of an instance": () => register({ meta: { role: "primary" } }),
  "a longer value in a marked transaction": () => txn([put("plain")], MARKED),
};

const DATA_WRITES: Record<string, Write> = {
  "a key": () => ({ type: "kvSet", pairs: [["new", "v"]] }),
  "an instance": () => register({ id: "new", tags: ["primary"] }),
  "long metadata of an instance": () => register({ meta: { a: "x".repeat(200) } }),
  "an instance that is smaller than a small change": () => ({
    type: "instanceSet",
    services: [{ name: "db", instances: [{ id: "new", weight: 1, checks: [] }] }],
  }),
  "a long tag": () => register({ tags: ["x".repeat(200)] }),
  "a counter": () => ({ type: "kvAdd", key: "new", by: 1 }),
  "a service": () => ({ type: "serviceSet", services: [someService("web", [1])] }),
  "a key with a TTL": () => txn([put("new", { lease: NEW_LEASE })], { ttlMs: 1_000 }),
  "a key beside a lock": ({ lease }) => txn([claim("l", lease), put("new")]),
  "a key of Consul without the mark": ({ lease }) => txn([put("new", { lease, lockIndex: 1 })], { viaConsul: true }),
};

describe("an owner whose data has filled its quota", () => {
  test.each(Object.entries(LOCK_WRITES))("can write %s", async (_what, write) => {
    const full = await filled();
    expect((await run(full.store, "shop", write(full, "new"))).error).toBeUndefined();
    expect(full.store.usage("shop").used.bytes).toBeGreaterThan(QUOTA_BYTES);
  });

  test.each(Object.entries(LOCK_WRITES))("is refused %s in state version 5", async (_what, write) => {
    const full = await filled(5);
    expect((await run(full.store, "shop", write(full, "new"))).error?.details).toMatchObject({ limit: QUOTA_BYTES });
  });

  test.each(Object.entries(DATA_WRITES))("is refused %s", async (_what, write) => {
    const full = await filled();
    expect((await run(full.store, "shop", write(full, "new"))).error?.details).toMatchObject({ limit: QUOTA_BYTES });
  });

  test.each(Object.entries(NEW_LOCK_RECORDS))("is refused %s at a tenth above the quota", async (_what, write) => {
    const full = await filled();
    for (let at = 0; at < 50; at++) await run(full.store, "shop", write(full, `new${at}`));
    expect((await run(full.store, "shop", write(full, "the-last"))).error?.details).toMatchObject({ limit: 110_000 });
    expect(full.store.usage("shop").used.bytes).toBeLessThanOrEqual(110_000);
  });

  test("keeps its reserve from other callers", async () => {
    const { store } = await filled();
    const { error } = await run(store, "bank", txn([put("plain")], MARKED));
    expect(error?.details).toMatchObject({ owner: "shop", limit: QUOTA_BYTES / 2 });
  });
});
