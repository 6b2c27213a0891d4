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
const SEMAPHORE_FLAGS = "16210313421097356768";

interface Full {
  readonly store: Store;
  /** A session that holds the key `held`, with the value `me`. */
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

/** A write of Consul's API that requires these keys to be unchanged. */
function viaConsul(store: Store, then: TxnCommand["then"], ...unchanged: string[]): Command {
  const compare = unchanged.map(
    (name) => ({ field: "modifyIndex", name, is: "=", to: store.kv(name)?.modifyIndex ?? 0 }) as const,
  );
  return txn(then, { compare, viaConsul: true });
}

async function filled(stateVersion = 6): Promise<Full> {
  const store = await open();
  const payload = encodeMembership(membershipOf([], stateVersion));
  await store.apply([{ index: 1, term: 1, r: 0, kind: ENTRY_KIND.membership, payload }]);
  await addToken(store, "bank");
  await addToken(store, "shop", { quota: { bytes: QUOTA_BYTES } });
  const { logId: lease } = await run(store, "shop", { type: "leaseAdd", lease: { ttlMs: 0 } });
  await run(store, "shop", txn([put("held", { value: "me", lease, lockIndex: 1 }), put("plain", { value: "v" })]));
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
  "a key that a session acquires": ({ store, lease }, name) => viaConsul(store, [put(name, { lease, lockIndex: 1 })]),
  "the list of a new semaphore": ({ store }, name) => viaConsul(store, [put(name, { flags: SEMAPHORE_FLAGS })], name),
  "a key that is named after the holder of a lock": ({ store }, name) => viaConsul(store, [put(`${name}/me`)], "held"),
};

const LOCK_WRITES: Record<string, Write> = {
  ...NEW_LOCK_RECORDS,
  "the tag of a new role": () => register({ tags: ["primary"] }),
  "a release with a longer value": ({ store }) => viaConsul(store, [put("held", { value: "free", lockIndex: 1 })]),
  "a check-and-set of a small key": ({ store }) => viaConsul(store, [put("plain")], "plain"),
};

const DATA_WRITES: Record<string, Write> = {
  "a key": () => ({ type: "kvSet", pairs: [["new", "v"]] }),
  "an instance": () => register({ id: "new", tags: ["primary"] }),
  "the metadata of an instance": () => register({ meta: { a: "b" } }),
  "a long tag": () => register({ tags: ["x".repeat(200)] }),
  "a counter": () => ({ type: "kvAdd", key: "new", by: 1 }),
  "a service": () => ({ type: "serviceSet", services: [someService("web", [1])] }),
  "a key with a TTL": () => txn([put("new", { lease: NEW_LEASE })], { ttlMs: 1_000 }),
  "a key beside a lock": ({ lease }) => txn([claim("l", lease), put("new")]),
  "a key beside an acquired key": ({ store, lease }) =>
    viaConsul(store, [put("l", { lease, lockIndex: 1 }), put("new")]),
  "a key under the guard of a lock": ({ store }) => viaConsul(store, [put("new")], "held"),
  "a key that is named after a value without a lock": ({ store }) => viaConsul(store, [put("new/v")], "plain"),
  "a longer value": ({ store }) => viaConsul(store, [put("plain")]),
  "a check-and-set of a new key": ({ store }) => viaConsul(store, [put("new")], "new"),
  "a large key that a session acquires": ({ store, lease }) =>
    viaConsul(store, [put("new", { value: "x".repeat(9_000), lease, lockIndex: 1 })]),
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
    const { error } = await run(store, "bank", viaConsul(store, [put("plain")], "plain"));
    expect(error?.details).toMatchObject({ owner: "shop", limit: QUOTA_BYTES / 2 });
  });
});
