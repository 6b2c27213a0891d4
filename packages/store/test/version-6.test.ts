// The rules of state version 6 for the history of keys, for the removal of an owner, for the delays of locks, for removed
// client nodes, and for conditional writes.

import { type ChangeEvent, type Command, ENTRY_KIND, ROLE, type ServiceSpec } from "@dister/types";
import {
  ANONYMOUS,
  encodeMembership,
  type InstanceConfig,
  membershipOf,
  NEW_LEASE,
  type TxnCommand,
} from "@dister/types/internal";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Store, stateHash } from "../src/index.ts";
import { instanceRevision, roleRevision, serviceRevision } from "../src/internal.ts";
import { addToken, run } from "./callers.ts";
import { open, transfer } from "./harness.ts";

async function start(stateVersion = 6): Promise<Store> {
  const store = await open();
  const payload = encodeMembership(membershipOf([], stateVersion));
  await store.apply([{ index: 1, term: 1, r: 0, kind: ENTRY_KIND.membership, payload }]);
  for (const name of ["alice", "bob"]) await addToken(store, name);
  return store;
}

const txn = (then: TxnCommand["then"], more: Partial<TxnCommand> = {}): Command => ({
  type: "txn",
  compare: [],
  then,
  else: [],
  ...more,
});
const put = (value: string, more?: Partial<TxnCommand>) => txn([{ type: "put", key: "k", value }], more);
const leased = (value: string) => txn([{ type: "put", key: "k", value, lease: NEW_LEASE }], { ttlMs: 1_000 });
const VIA_CONSUL = { viaConsul: true } as const;
const earlier = (store: Store) => store.kvVersions("k").map(({ value }) => value);

const instance = (more: Partial<InstanceConfig> = {}): InstanceConfig => ({ id: "a", weight: 1, checks: [], ...more });
const register = (...instances: InstanceConfig[]): Command => ({
  type: "instanceSet",
  services: [{ name: "web", instances }],
});

describe("the history of a key", () => {
  const DELETIONS: Record<string, (store: Store) => Command> = {
    kvDelete: () => ({ type: "kvDelete", keys: ["k"] }),
    "a delete": () => txn([{ type: "delete", key: "k" }]),
    "a deletePrefix": () => txn([{ type: "deletePrefix", prefix: "k" }]),
    "the removal of its owner": () => ({ type: "ownerRemove", owner: "alice", keys: ["k"] }),
  };
  const expiry = (store: Store): Command => ({ type: "leaseEnd", leases: [store.kv("k")!.lease!], isExpiry: true });

  test.each(Object.entries({ ...DELETIONS, "an expiry": expiry }))(
    "loses its leased values with %s",
    async (_name, deletion) => {
      for (const [version, kept] of [
        [6, ["lasting"]],
        [5, ["lasting", "first", "second"]],
      ] as const) {
        const store = await start(version);
        for (const command of [put("lasting"), leased("first"), leased("second")]) await run(store, "alice", command);
        await run(store, "bob", deletion(store));
        expect([store.kv("k"), earlier(store)]).toEqual([undefined, kept]);
      }
    },
  );

  test.each(Object.entries(DELETIONS))("names the caller of %s, also after a transfer", async (_name, deletion) => {
    const [store, copy] = [await start(), await open()];
    await run(store, "alice", put("v"));
    await run(store, "bob", deletion(store));
    await transfer(store, copy);
    expect(copy.kvVersions("k")).toMatchObject([{ author: "alice", deletedBy: "bob" }]);
  });

  test("keeps a value unless Consul's API has both written and replaced or deleted it", async () => {
    const store = await start();
    const commands = [put("ours"), put("a", VIA_CONSUL), put("b", VIA_CONSUL), put("ours again"), put("c", VIA_CONSUL)];
    for (const command of [...commands, txn([{ type: "delete", key: "k" }], VIA_CONSUL)])
      await run(store, "alice", command);
    expect(earlier(store)).toEqual(["ours", "b", "ours again"]);
  });

  test("keeps no value of Consul's API when a session releases its key", async () => {
    const store = await start();
    const { logId: lease } = await run(store, "alice", { type: "leaseAdd", lease: { ttlMs: 0, keepsKeys: true } });
    await run(store, "alice", txn([{ type: "put", key: "k", value: "a", lease, lockIndex: 1 }], VIA_CONSUL));
    await run(store, undefined, { type: "leaseEnd", leases: [lease], isExpiry: true });
    await run(store, "alice", put("b", VIA_CONSUL));
    expect(earlier(store)).toEqual([]);
  });

  test("keeps the values of Consul's API for a token whose quota names versions", async () => {
    const store = await start();
    await addToken(store, "archivist", { quota: { versions: 100 } });
    for (const value of ["a", "b"]) await run(store, "archivist", put(value, VIA_CONSUL));
    expect(earlier(store)).toEqual(["a"]);
  });
});

async function removeOwner(store: Store, owner: string, keys: string[]): Promise<void> {
  await run(store, "bob", { type: "ownerRemove", owner, keys });
  while ((await run(store, "bob", { type: "ownerRemove", owner, keys: [] })).changed > 0);
}

describe("the delay of a lock", () => {
  const claim = (delayMs: number, ttlMs = 1_000) =>
    txn([{ type: "lock", name: "l", lease: NEW_LEASE, value: "", delayMs, waits: true }], { ttlMs });
  const end = (lease: number, isExpiry = false): Command => ({ type: "leaseEnd", leases: [lease], isExpiry });
  const isGranted = (store: Store) => store.lock("l")!.claims[0]!.token > 0;

  /** Returns a store in which `holder` has the lock, and bob waits for it. */
  async function contended({ version = 6, holder = "alice", delayMs = 6_000, ttlMs = 1_000 }) {
    const store = await start(version);
    const { logId: lease } = await run(store, holder, claim(delayMs, ttlMs));
    await run(store, "bob", claim(0));
    return { store, lease };
  }

  const LOSSES: Record<string, (store: Store, lease: number) => Promise<unknown>> = {
    "another name ends its lease": (store, lease) => run(store, "bob", end(lease)),
    "its owner is removed": (store) => removeOwner(store, "alice", []),
    "its owner is removed after an expiry": async (store, lease) => {
      await run(store, undefined, end(lease, true));
      await removeOwner(store, "alice", []);
    },
  };

  test.each(Object.entries(LOSSES))("protects a holder if %s, from state version 6", async (_name, lose) => {
    for (const version of [5, 6]) {
      const { store, lease } = await contended({ version });
      await lose(store, lease);
      expect([version, isGranted(store)]).toEqual([version, version === 5]);
    }
  });

  test.each([
    ["alice", "alice"],
    [ANONYMOUS, "alice"],
  ])("does not start if a lease of %s is ended by %s, who can be its holder", async (holder, caller) => {
    const { store, lease } = await contended({ holder });
    await run(store, caller, end(lease));
    expect(isGranted(store)).toBe(true);
  });

  const TAKINGS: Record<string, (lease: number) => Command> = {
    "a forced release": (lease) => txn([{ type: "unlock", name: "l", lease, isForced: true }]),
    "the end of its lease by another name": (lease) => end(lease),
    "the removal of its owner": () => ({ type: "ownerRemove", owner: "alice", keys: [] }),
  };

  test.each(Object.entries(TAKINGS))("includes the holder's TTL, up to a minute, after %s", async (_name, take) => {
    for (const [ttlMs, delayMs, totalMs] of [
      [15_000, 0, 15_000],
      [15_000, 6_000, 21_000],
      [3_600_000, 0, 60_000],
    ] as const) {
      const { store, lease } = await contended({ ttlMs, delayMs });
      await run(store, "bob", take(lease));
      expect([isGranted(store), store.lock("l")!.delayedUntilMs]).toEqual([false, store.logTimeMs() + totalMs]);
    }
  });

  test.each(Object.entries(TAKINGS))(
    "does not include the TTL below state version 6, after %s",
    async (_name, take) => {
      const { store, lease } = await contended({ version: 5, delayMs: 0 });
      await run(store, "bob", take(lease));
      expect(isGranted(store)).toBe(true);
    },
  );

  test.each<[string, (lease: number) => Command]>([
    ["a release", (lease) => txn([{ type: "unlock", name: "l", lease }])],
    ["the end of the lease by its owner", (lease) => end(lease)],
    ["an expiry", (lease) => end(lease, true)],
  ])("does not include the TTL after %s", async (_name, release) => {
    const { store, lease } = await contended({ delayMs: 0 });
    await run(store, "alice", release(lease));
    expect(isGranted(store)).toBe(true);
  });

  test("begins after the TTL if its owner is removed, because a holder without a valid token hears nothing", async () => {
    const { store } = await contended({});
    await run(store, "bob", { type: "ownerRemove", owner: "alice", keys: [] });
    expect(store.lock("l")!.delayedUntilMs).toBe(store.logTimeMs() + 1_000 + 6_000);
  });

  test("lasts at most a minute after the removal of its owner, and counts for nobody", async () => {
    const { store } = await contended({ delayMs: 86_400_000 });
    await removeOwner(store, "alice", []);
    const leftMs = store.lock("l")!.delayedUntilMs - store.logTimeMs();
    expect(leftMs).toBeGreaterThan(55_000);
    expect(leftMs).toBeLessThanOrEqual(60_000);
    expect([...store.owners()]).not.toContain("alice");
  });
});

describe("the removal of an owner", () => {
  test("hands over what another name has written last, and removes the rest", async () => {
    const store = await start();
    await run(store, "alice", {
      type: "kvSet",
      pairs: [
        ["k", "first"],
        ["own", "v"],
      ],
    });
    await run(store, "alice", register(instance(), instance({ id: "own" })));
    await run(store, "bob", put("second"));
    await run(store, "bob", register(instance({ weight: 2 })));
    await removeOwner(store, "alice", ["k", "own"]);
    expect([store.kv("k"), earlier(store), store.kv("own")]).toMatchObject([
      { value: "second", owner: "bob" },
      ["first"],
      undefined,
    ]);
    expect(store.service("web")).toMatchObject({ owner: "bob", instances: [{ id: "a", owner: "bob" }] });
    expect(Object.values(store.usage("alice").used).filter((amount) => amount !== 0)).toEqual([]);
  });

  test("tells copies of a key and of a service about the new owner", async () => {
    const store = await start();
    for (const name of ["alice", "bob"]) {
      await run(store, name, put(name));
      await run(store, name, register(instance({ weight: name.length })));
    }
    const [key, service] = [store.kv("k")!, store.service("web")!];
    const events: ChangeEvent[] = [];
    store.onChange((event) => void events.push(event));
    await removeOwner(store, "alice", ["k"]);
    expect(events).toMatchObject([
      { type: "kv", record: { owner: "bob", value: "bob", version: key.version }, previous: key },
      { type: "service", service: { owner: "bob" }, instances: [{ instance: { owner: "bob" } }] },
    ]);
    expect(store.kv("k")!.modifyIndex).toBeGreaterThan(key.modifyIndex);
    expect(store.service("web")!.modifyIndex).toBeGreaterThan(service.modifyIndex);
  });

  test.each([
    { version: 6, writers: ["alice", "bob"], kept: ["alice", "bob"] },
    { version: 6, writers: ["alice", "bob", "alice"], kept: [] },
    { version: 5, writers: ["alice", "bob"], kept: [] },
  ])("keeps $kept of a deleted key that $writers wrote, at state version $version", async (one) => {
    const store = await start(one.version);
    for (const name of one.writers) await run(store, name, put(name));
    await run(store, "bob", { type: "kvDelete", keys: ["k"] });
    await removeOwner(store, "alice", []);
    expect([earlier(store), store.usage("bob").used.versions]).toEqual([one.kept, one.kept.length]);
    expect([...store.owners()]).not.toContain("alice");
  });

  test("removes all of it below state version 6", async () => {
    const store = await start(5);
    await run(store, "alice", put("first"));
    await run(store, "bob", put("second"));
    await removeOwner(store, "alice", ["k"]);
    expect([store.kv("k"), earlier(store)]).toEqual([undefined, []]);
  });

  test("leaves the same versions to evict on a member that has loaded its state since", async () => {
    const writes = fc.array(fc.tuple(fc.constantFrom("alice", "carol"), fc.constantFrom("a", "b", "c", "d")), {
      maxLength: 30,
    });
    const deletions = fc.subarray(["a", "b", "c", "d"]);
    const property = fc.asyncProperty(writes, deletions, writes, async (before, deleted, after) => {
      const [store, copy] = [await start(), await open()];
      await addToken(store, "carol", { quota: { versions: 6 } });
      for (const [name, key] of before) await run(store, name, { type: "kvSet", pairs: [[key, name]] });
      for (const key of deleted) await run(store, "carol", { type: "kvDelete", keys: [key] });
      await removeOwner(store, "alice", ["a", "b", "c", "d"]);
      await transfer(store, copy);
      for (const one of [store, copy])
        for (const [, key] of after) await run(one, "carol", { type: "kvSet", pairs: [[key, "v"]] });
      expect([await stateHash(copy), copy.usage("carol")]).toEqual([await stateHash(store), store.usage("carol")]);
    });
    await fc.assert(property, { numRuns: 40, seed: 1 });
  });
});

test.each([
  { version: 6, role: ROLE.client, joinedMs: 1, isRemoved: true },
  { version: 5, role: ROLE.client, joinedMs: 1, isRemoved: false },
  { version: 6, role: ROLE.server, joinedMs: 1, isRemoved: false },
  { version: 6, role: ROLE.client, joinedMs: 0, isRemoved: false },
])("the deletion of a token is remembered only for a client node, from state version 6: %o", async (one) => {
  const [store, copy] = [await start(one.version), await open()];
  const node = { role: one.role, joinedMs: one.joinedMs };
  const token = { id: "id", hash: "h", name: "node:web", rules: [], roles: [], expiresMs: 0, node };
  await run(store, "bob", { type: "tokenAdd", token, isFirst: false });
  await run(store, "bob", { type: "tokenDelete", ids: ["id"] });
  const recentCounts = [90, 91].map((day) => store.sizes(day * 86_400_000).recentRemovalCount);
  expect(recentCounts).toEqual([Number(one.isRemoved), 0]);
  await transfer(store, copy);
  expect(copy.isRemovedNode({ name: "web", tokenId: "id" })).toBe(one.isRemoved);
  await run(copy, "bob", { type: "tokenAdd", token, isFirst: false });
  expect(copy.isRemovedNode({ name: "web", tokenId: "id" })).toBe(false);
});

describe("a write with a revision", () => {
  const revisionIn = (store: Store, id = "a") => instanceRevision("web", store.instance({ service: "web", id })!);
  const conditionOf = async (store: Store, command: Command) =>
    (await run(store, "bob", command)).error?.details["condition"];

  test("has the same revisions in every release", () => {
    expect(roleRevision({ name: "shop", rules: ["kv:read"] })).toMatchInlineSnapshot(`"242fbd41e303e5ec2a5f"`);
    const stored = {
      ...instance({ meta: { b: "1", a: "2" } }),
      checkStates: [],
      health: "passing",
      mode: "active",
    } as const;
    const times = { definedIndex: 1, position: 0, sinceMs: 0, statusChangedAtMs: 0 };
    expect(instanceRevision("web", { ...stored, ...times })).toMatchInlineSnapshot(`"0d9c6e4dd265f70e8b4c"`);
    const service = { settings: { name: "web", forgetMs: 60_000 }, instances: [{ id: "b" }, { id: "a" }] };
    expect(serviceRevision(service)).toMatchInlineSnapshot(`"40eec6ae1941e1a666ba6ecb060473ef2dc0d324"`);
  });

  test.each(["instanceSet", "serviceSet"] as const)(
    "fails as %s after another change, and is not stored",
    async (type) => {
      const store = await start();
      const write = (more: Partial<InstanceConfig>) =>
        conditionOf(store, { type, services: [{ name: "web", instances: [instance(more)] }] });
      await write({ revision: "none" });
      const revision = revisionIn(store);
      await run(store, "alice", { type: "instanceMode", changes: [{ service: "web", id: "a", mode: "draining" }] });
      expect(await write({ weight: 2, revision })).toBeUndefined();
      expect(await write({ weight: 2, revision })).toBeUndefined();
      expect([await write({ weight: 3, revision }), await write({ weight: 3, revision: "none" })]).toEqual([
        "revision",
        "revision",
      ]);
      expect(store.instance({ service: "web", id: "a" })).toMatchObject({ weight: 2 });
      expect(store.instance({ service: "web", id: "a" })).not.toHaveProperty("revision");
    },
  );

  test("brings back no removed instance, but takes a copy as a template, and creates a missing service", async () => {
    const store = await start();
    await run(store, "alice", register(instance(), instance({ id: "other" })));
    const revision = revisionIn(store);
    expect(await conditionOf(store, register(instance({ id: "new", revision })))).toBeUndefined();
    await run(store, "alice", { type: "instanceDelete", instances: [{ service: "web", id: "a" }] });
    expect(await conditionOf(store, register(instance({ revision })))).toBe("revision");
    await run(store, "alice", { type: "serviceDelete", names: ["web"] });
    expect(await conditionOf(store, register(instance({ revision })))).toBeUndefined();
  });

  describe("of a service", () => {
    const web = (ids: string, more: Partial<ServiceSpec> = {}): ServiceSpec[] => [
      { name: "web", instances: ids.split("").map((id) => instance({ id })), ...more },
    ];
    const read = { slowStartMs: 1 };
    const later = { slowStartMs: 2 };

    test.each([
      ["keeps later settings", "instanceSet", web("ab", later), web("ab", read), "revision"],
      ["keeps later settings that it leaves out", "serviceSet", web("ab", later), web("ab"), "revision"],
      ["keeps a later instance", "serviceSet", web("c"), web("ab", read), "revision"],
      ["changes the settings beside a later instance", "instanceSet", web("c"), web("ab", later), undefined],
      ["registers beside later settings", "instanceSet", web("", later), web("c"), undefined],
      ["repeats a later change", "serviceSet", web("c", later), web("abc", later), undefined],
      ["removes an instance that its reader has seen", "serviceSet", web("ab"), web("a"), undefined],
    ] as const)("%s", async (_name, type, meanwhile, edited, condition) => {
      const store = await start();
      await run(store, "alice", { type: "serviceSet", services: web("ab", read) });
      const { instances, ...settings } = store.service("web")!;
      const revision = serviceRevision({ settings, instances });
      await run(store, "alice", { type: "instanceSet", services: meanwhile });
      const before = store.service("web");
      expect(await conditionOf(store, { type, services: [{ ...edited[0]!, revision }] })).toBe(condition);
      if (condition !== undefined) expect(store.service("web")).toEqual(before);
      expect(store.service("web")).not.toHaveProperty("revision");
    });
  });

  test("reveals nothing about the password of a check", async () => {
    const revisions = ["one", "another"].map(async (pass) => {
      const store = await start();
      await run(
        store,
        "alice",
        register(instance({ host: "db", port: 1, checks: [{ type: "mysql", user: "u", pass }] })),
      );
      return revisionIn(store);
    });
    expect(new Set(await Promise.all(revisions)).size).toBe(1);
  });

  test("of a role fails after another change", async () => {
    const store = await start();
    const set = (rule: "observe" | "checks" | "operate", revision: string) =>
      conditionOf(store, { type: "roleSet", role: { name: "r", rules: [rule], revision } });
    expect([await set("observe", "none"), await set("checks", "none")]).toEqual([undefined, "revision"]);
    const revision = roleRevision(store.access().roles.get("r")!);
    expect([await set("checks", revision), await set("operate", revision)]).toEqual([undefined, "revision"]);
    expect(store.access().roles.get("r")).toEqual({ name: "r", rules: ["checks"] });
  });
});
