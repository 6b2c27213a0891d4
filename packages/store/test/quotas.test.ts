import { sampleSize } from "@dister/testing/internal";
import { type Command, type CommandOutcome, LIMITS } from "@dister/types";
import {
  type Amounts,
  ANONYMOUS,
  NEW_LEASE,
  RESOURCES,
  type Resource,
  type TxnOperation,
} from "@dister/types/internal";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Store, stateHash } from "../src/index.ts";
import { addToken, run } from "./callers.ts";
import { someNode, someService } from "./check.ts";
import { open, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const set = (key: string, value = "v"): Command => ({ type: "kvSet", pairs: [[key, value]] });
const txn = (then: TxnOperation[], ttlMs?: number): Command => ({
  type: "txn",
  compare: [],
  then,
  else: [],
  ...(ttlMs && { ttlMs }),
});
const put = (key: string, lease?: number): TxnOperation => ({
  type: "put",
  key,
  value: "v",
  ...(lease !== undefined && { lease }),
});
const lock = (name: string, lease: number, delayMs = 0): TxnOperation => ({
  type: "lock",
  name,
  lease,
  value: "",
  delayMs,
  waits: false,
});
const LEASE: Command = { type: "leaseAdd", lease: { ttlMs: 0 } };

/** A store with the tokens `bank` and `shop`, which has this quota. */
async function withQuota(quota: Partial<Amounts>, path?: string): Promise<Store> {
  const store = await open(path);
  await addToken(store, "bank");
  await addToken(store, "shop", { quota });
  return store;
}

const allUsage = (store: Store) => new Map(store.owners().map((owner) => [owner, store.usage(owner)]));
const leaseCount = (store: Store) => [...store.leases()].length;

describe("an owner at its quota", () => {
  test.each<[string, Resource, number, (name: string) => Command]>([
    ["kvSet", "bytes", 5_000, set],
    ["kvAdd", "bytes", 5_000, (key) => ({ type: "kvAdd", key, by: 1 })],
    ["put", "bytes", 5_000, (key) => txn([put(key)])],
    ["serviceSet", "bytes", 9_000, (name) => ({ type: "serviceSet", services: [someService(name, [1])] })],
    [
      "instanceSet",
      "bytes",
      9_000,
      (id) => ({ type: "instanceSet", services: [{ name: id[0]!, instances: [{ ...someNode(1), id }] }] }),
    ],
    ["the name of a lease", "bytes", 9_000, () => ({ type: "leaseAdd", lease: { ttlMs: 0, name: "n".repeat(2_000) } })],
    ["the name of a lock", "bytes", 9_000, (name) => txn([lock(name.padEnd(1_000), NEW_LEASE)], 1_000)],
    [
      "a check of the type of a service",
      "probes",
      100,
      (name) => ({
        type: "serviceSet",
        services: [{ name, instances: [{ ...someNode(1), checks: [{ type: "tcp", intervalMs: 2000 }] }] }],
      }),
    ],
    [
      "a check of an instance",
      "probes",
      100,
      (name) => ({
        type: "instanceSet",
        services: [{ name, instances: [{ ...someNode(1), checks: [{ type: "tcp", intervalMs: 2000 }] }] }],
      }),
    ],
    ["leaseAdd", "leases", 3, () => LEASE],
    ["a transaction with a TTL", "leases", 3, () => txn([], 1_000)],
    ["lock", "claims", 3, (name) => txn([lock(name, NEW_LEASE)], 1_000)],
  ])("is refused more %s (%s) without an effect, and another owner is not", async (_what, resource, limit, command) => {
    const store = await withQuota({ [resource]: limit });
    let error = undefined as CommandOutcome["error"];
    let before = 0;
    for (let at = 0; at < 30 && error === undefined; at++) {
      before = store.usage("shop").used[resource];
      ({ error } = await run(store, "shop", command(`s${at}`)));
    }
    expect(error).toMatchObject({
      code: "DISTER_ERR_QUOTA",
      details: { owner: "shop", resource, used: before, limit },
    });
    expect([before > 0, before <= limit, store.usage("shop").used[resource]]).toEqual([true, true, before]);
    expect((await run(store, "bank", command("b"))).error).toBeUndefined();
  });

  test("can overwrite, shrink, move, renew, release, and delete, also with request ids without a number", async () => {
    const store = await withQuota({});
    const service: Command = { type: "instanceSet", services: [someService("web", [1, 2])] };
    const { logId: lease } = await run(store, "shop", txn([], 5_000));
    const before = [
      set("a", "long"),
      set("n", "1"),
      txn([put("beat", NEW_LEASE)], 1_000),
      txn([lock("l", lease)]),
      service,
    ];
    for (const command of before) await run(store, "shop", command);
    await addToken(store, "shop", { id: "low", quota: { bytes: 0, leases: 0, claims: 0, requestBytes: 0 } });
    const writes: Command[] = [
      ...before,
      set("a", "v"),
      { type: "kvAdd", key: "n", by: 1 },
      txn([{ type: "delete", key: "a" }, put("b")]),
      { type: "serviceSet", services: [someService("web", [3])] },
    ];
    for (const command of writes) expect((await run(store, "shop", command)).error).toBeUndefined();
    expect((await run(store, "shop", set("b", "longer"))).error?.code).toBe("DISTER_ERR_QUOTA");
    const removals: Command[] = [
      { type: "leaseRenew", leases: [lease] },
      txn([{ type: "unlock", name: "l", lease }]),
      { type: "leaseEnd", leases: [lease], isExpiry: false },
      { type: "serviceDelete", names: ["web"] },
      txn([{ type: "deletePrefix", prefix: "" }]),
    ];
    for (const [at, command] of removals.entries())
      expect((await run(store, "shop", command, { id: `r${at}` })).error).toBeUndefined();
    expect(store.usage("shop").used).toMatchObject({ bytes: 0, leases: 0, claims: 0 });
  });

  test("is refused request ids and results, and loses only its own oldest sessions", async () => {
    const store = await withQuota({ requestBytes: 10_000 });
    await run(store, "bank", set("k", "x".repeat(1_000)), { id: "early" });
    const read = txn([{ type: "get", key: "k" }]);
    for (let at = 0; at < 100; at++) await run(store, "shop", read, { id: `c${at}~1~1`, timeMs: at * 8_000 });
    expect(store.usage("shop").used.requestBytes).toBeLessThan(16_000);
    expect(["bank early", "shop c0~1~1", "shop c99~1~1"].map((id) => store.outcome(id) !== undefined)).toEqual([
      true,
      false,
      true,
    ]);
    await addToken(store, "poor", { quota: { requestBytes: 500 } });
    await run(store, "poor", set("p"), { id: "first" });
    const refused = [
      await run(store, "poor", set("p"), { id: "plain" }),
      await run(store, "poor", { type: "kvAdd", key: "n", by: 1 }, { id: "s~2~1" }),
    ];
    expect(refused.map(({ error }) => error?.details["resource"])).toEqual(["requestBytes", "requestBytes"]);
  });

  test("can send 600 random ids a second without end, and each is remembered for a minute", {
    tags: "slow",
  }, async () => {
    const store = await withQuota({});
    // As long as the id of a token, a space, and a UUID.
    const idOf = (at: number) => String(at).padStart(16 + 36 - "shop".length, "0");
    const perSecond = 600;
    for (let at = 0; at < 150 * perSecond; at++) {
      const { error } = await run(store, "shop", set("k"), {
        id: idOf(at),
        timeMs: 10_000 + Math.floor((at * 1_000) / perSecond),
      });
      const minuteAgo = store.outcome(`shop ${idOf(Math.max(0, at - 60 * perSecond))}`);
      if (error !== undefined || minuteAgo === undefined)
        expect.fail(`write ${at}: ${error?.message ?? "an id is forgotten"}`);
    }
    expect(store.usage("shop").used.requestBytes).toBeLessThanOrEqual(LIMITS.ownerRequestBytesMax);
  });

  test("is told when its oldest id makes room, and can then repeat the refused id", async () => {
    const store = await withQuota({ requestBytes: 1_000 });
    const send = (id: string, timeMs: number) => run(store, "shop", set("k"), { id, timeMs });
    await send("a", 10_000);
    await send("b", 20_000);
    expect((await send("c", 30_000)).error).toMatchObject({
      code: "DISTER_ERR_QUOTA",
      details: { retryAfterMs: 41_000 },
    });
    expect((await send("c", 70_999)).error?.details["retryAfterMs"]).toBe(1_000);
    expect((await send("c", 71_000)).error).toBeUndefined();
    expect(["shop a", "shop b"].map((id) => store.outcome(id) !== undefined)).toEqual([false, true]);
  });

  test("keeps the outcomes of its last minute, and is refused instead", async () => {
    const store = await withQuota({});
    const send = (command: Command, session: string, timeMs = 10_000) =>
      run(store, "shop", command, { id: `${session}~1~1`, timeMs });
    const add: Command = { type: "kvAdd", key: "n", by: 1 };
    await send(set("k", "x".repeat(60_000)), "value");
    const first = await send(add, "repeated");
    for (let at = 0; at < (1.5 * LIMITS.ownerRequestBytesMax) / 60_000; at++)
      await send(txn([{ type: "get", key: "k" }]), `c${at}`);
    const lastMs = 10_000 + LIMITS.requestIdRetentionMsMin;
    expect(await send(add, "repeated", lastMs)).toEqual(first);
    expect((await send(add, "new", lastMs)).error?.code).toBe("DISTER_ERR_QUOTA");
    expect(await send(txn([{ type: "delete", key: "k" }]), "removal", lastMs)).toMatchObject({ changed: 1 });
    expect(await send(add, "new", lastMs + 1_000)).toMatchObject({ changed: 1 });
  });

  test.each([
    ["versions", 10_000, ""],
    ["versionBytes", 6, "x".repeat(LIMITS.valueBytesMax)],
  ] as const)("of %s loses its own oldest ones", { tags: "slow" }, async (resource, count, value) => {
    const store = await withQuota({});
    for (const value of ["1", "2"]) await run(store, "bank", set("config", value));
    for (let round = 0; round < 8; round++) {
      const pairs = Array.from({ length: count }, (_, at) => [`k${round >> 1}/${at}`, value] as const);
      expect((await run(store, "shop", { type: "kvSet", pairs })).error).toBeUndefined();
      expect(store.usage("shop").used[resource]).toBeLessThanOrEqual(RESOURCES[resource].quota);
    }
    expect(store.kvVersions("config")).toHaveLength(1);
  });
});

test("at the total of versions, the largest owner makes room", async () => {
  const store = await withQuota({ versions: LIMITS.versionsMax });
  const pairs = Array.from({ length: LIMITS.versionsMax }, (_, at) => [`k${at}`, ""] as const);
  for (const _round of [1, 2]) await run(store, "shop", { type: "kvSet", pairs });
  for (const value of ["1", "2"]) await run(store, "bank", set("config", value));
  expect([store.usage("bank").used.versions, store.usage("shop").used.versions]).toEqual([1, 0]);
});

test("the delay of a lock counts as a claim after its lease has expired", async () => {
  const store = await withQuota({ claims: 1 });
  const { logId } = await run(store, "shop", txn([lock("a", NEW_LEASE, 60_000)], 1_000));
  await run(store, undefined, { type: "leaseEnd", leases: [logId], isExpiry: true });
  expect((await run(store, "shop", txn([lock("b", NEW_LEASE)], 1_000))).error?.code).toBe("DISTER_ERR_QUOTA");
});

test("another caller can fill only half of the quota of the owner of a key", async () => {
  const store = await withQuota({ bytes: 10_000 });
  await run(store, "shop", set("k"));
  const large = set("k", "x".repeat(6_000));
  expect((await run(store, "bank", large)).error?.details).toMatchObject({ owner: "shop", limit: 5_000 });
  expect((await run(store, "shop", large)).error).toBeUndefined();
});

test("an owner without room can overwrite keys from the time without tokens", async () => {
  const store = await withQuota({ bytes: 0 });
  await run(store, undefined, set("k"));
  expect((await run(store, "shop", set("k"))).error).toBeUndefined();
});

test("a quota is the highest number of the tokens and roles of a name, and callers without a token have one", async () => {
  const store = await withQuota({ leases: 1, claims: 7 });
  await run(store, undefined, { type: "roleSet", role: { name: "large", rules: [], quota: { leases: 20_000 } } });
  await run(store, undefined, { type: "roleSet", role: { name: ANONYMOUS, rules: [], quota: { leases: 0 } } });
  await addToken(store, "shop", { id: "second", roles: ["large"] });
  expect(store.usage("shop").quota).toMatchObject({ leases: 20_000, claims: 7, bytes: LIMITS.ownerBytesMax });
  expect((await run(store, ANONYMOUS, LEASE)).error?.details).toMatchObject({ owner: ANONYMOUS });
});

test.each<[string, (at: number, lease: number) => Command, number]>([
  [
    "a fleet of 10,000 instances with 2,000 leases",
    (at, lease) => ({
      type: "instanceSet",
      services: [
        {
          name: `service-${at % 500}`,
          instances: [0, 1, 2, 3, 4].map((one) => ({
            ...someNode(5 * at + one),
            lease: lease,
            tags: ["v2", "zone-a"],
          })),
        },
      ],
    }),
    2_000,
  ],
  [
    "100,000 small keys",
    (at) => ({
      type: "kvSet",
      pairs: Array.from({ length: 10_000 }, (_, one) => [`app/settings/${at}/${one}`, "x".repeat(100)]),
    }),
    10,
  ],
])("%s fit into the default quota", { tags: "slow" }, async (_what, command, count) => {
  const store = await withQuota({});
  for (let at = 0; at < count; at++) {
    const { logId } = await run(store, "shop", LEASE);
    expect((await run(store, "shop", command(at, logId))).error).toBeUndefined();
  }
});

describe("an implicit lease", () => {
  const instance = (lease?: number): Command => ({
    type: "instanceSet",
    services: [{ name: "web", instances: [{ ...someNode(1), ...(lease && { lease: lease }) }] }],
  });

  test.each<[string, TxnOperation, (lease: number) => Command[]]>([
    ["its key is overwritten", put("k", NEW_LEASE), () => [set("k")]],
    ["its key is deleted", put("k", NEW_LEASE), () => [{ type: "kvDelete", keys: ["k"] }]],
    ["its lock is released", lock("l", NEW_LEASE), (lease) => [txn([{ type: "unlock", name: "l", lease }])]],
    ["its last instance is replaced", put("k", NEW_LEASE), (lease) => [instance(lease), set("k"), instance()]],
    [
      "its last key is gone",
      put("k", NEW_LEASE),
      (lease) => [txn([put("k", lease), put("j", lease)]), set("k"), set("j")],
    ],
  ])("ends when %s", async (_when, first, commands) => {
    const store = await open();
    const { logId } = await run(store, undefined, txn([first], 1_000));
    for (const command of commands(logId)) {
      expect(leaseCount(store)).toBe(1);
      await run(store, undefined, command);
    }
    expect(leaseCount(store)).toBe(0);
  });

  test("is not left by a heartbeat or by a lock that is held, and a lease of its own remains", async () => {
    const store = await open();
    const { logId: own } = await run(store, undefined, txn([], 1_000));
    await run(store, undefined, txn([put("beat", own)]));
    for (let at = 0; at < 5; at++) {
      await run(store, undefined, txn([put("beat", NEW_LEASE)], 1_000));
      await run(store, undefined, txn([lock("l", NEW_LEASE)], 1_000));
    }
    expect([leaseCount(store), store.lease(own)?.id]).toEqual([3, own]);
  });
});

test("an overwrite is no new key of a lease", async () => {
  const store = await open();
  const { logId: lease } = await run(store, undefined, LEASE);
  const all = txn(Array.from({ length: LIMITS.leaseKeysMax }, (_, at) => put(`k${at}`, lease)));
  const outcomes = [
    await run(store, undefined, all),
    await run(store, undefined, all),
    await run(store, undefined, txn([put("more", lease)])),
  ];
  expect(outcomes.map(({ error }) => error?.code)).toEqual([undefined, undefined, "DISTER_ERR_BUSY"]);
});

test("ownerRemove removes every kind of record of its owner in bounded steps, and none of another", async () => {
  const store = await withQuota({});
  for (const owner of ["shop", "bank"]) {
    const { logId: expired } = await run(store, owner, txn([lock(`${owner}/delayed`, NEW_LEASE, 86_400_000)], 1_000));
    await run(store, undefined, { type: "leaseEnd", leases: [expired], isExpiry: true });
    for (let at = 0; at < 1_500; at++)
      await run(store, owner, txn([lock(`${owner}/${at}`, NEW_LEASE)], 1_000), { id: `r${at}` });
    const ports = Array.from({ length: 2_500 }, (_, at) => at + 1);
    await run(store, owner, { type: "serviceSet", services: [{ ...someService(owner, ports), lastResort: false }] });
    for (const value of ["1", "2"]) await run(store, owner, set(owner, value));
  }
  const before = store.usage("bank");
  let events = 0;
  store.onChange((event) => {
    events += event.type === "service" ? event.instances.length : 1;
  });
  const step = (keys: string[]) => run(store, undefined, { type: "ownerRemove", owner: "shop", keys });
  expect((await step(["shop", "bank"])).changed).toBe(1);
  for (events = 0; (await step([])).changed > 0; events = 0) expect(events).toBeLessThanOrEqual(1_000);
  expect([store.owners().toArray().includes("shop"), store.usage("bank")]).toEqual([false, before]);
});

describe("after any commands", () => {
  const few = <T>(element: fc.Arbitrary<T>) => fc.array(element, { maxLength: 3 });
  const name = fc.constantFrom("a", "b", "c", "é");
  const value = fc.constantFrom("", "1", "€".repeat(300), "x".repeat(2_000));
  /** The position of an existing lease, or beyond them the new one. */
  const lease = fc.nat(4);
  const operation = fc.oneof(
    fc.record(
      { type: fc.constant("put"), key: name, value, lease, message: name },
      { requiredKeys: ["type", "key", "value"] },
    ),
    fc.record({ type: fc.constantFrom("delete", "get"), key: name }),
    fc.record({ type: fc.constant("deletePrefix"), prefix: name }),
    fc.record({ type: fc.constant("lock"), name, lease, value: name, delayMs: fc.nat(900), waits: fc.boolean() }),
    fc.record(
      { type: fc.constant("unlock"), name, lease, isForced: fc.constant(true) },
      { requiredKeys: ["type", "name", "lease"] },
    ),
  );
  const instances = fc.uniqueArray(
    fc.record({ id: name, meta: fc.record({ m: value }), lease }, { requiredKeys: ["id"] }),
    {
      selector: ({ id }) => id,
    },
  );
  const services = few(
    fc.record({
      name,
      instances: instances.map((all) => all.map((one) => ({ ...someNode(1), ...one }))),
    }),
  );
  const command = fc.oneof(
    fc.record({ type: fc.constant("kvSet"), pairs: few(fc.tuple(name, value)) }),
    fc.record({ type: fc.constant("kvAdd"), key: name, by: fc.nat(99) }),
    {
      weight: 4,
      arbitrary: fc.record({
        type: fc.constant("txn"),
        compare: fc.constant([]),
        then: few(operation),
        else: fc.constant([]),
        ttlMs: fc.constant(1_000),
      }),
    },
    fc.record({
      type: fc.constant("leaseAdd"),
      lease: fc.record({ ttlMs: fc.nat(1), name, keepsKeys: fc.constant(true), lockDelayMs: fc.nat(900) }),
    }),
    { weight: 2, arbitrary: fc.record({ type: fc.constant("leaseEnd"), leases: few(lease), isExpiry: fc.boolean() }) },
    fc.record({ type: fc.constantFrom("serviceSet", "instanceSet"), services }),
    fc.record({ type: fc.constant("ownerRemove"), owner: fc.constant("shop"), keys: fc.array(name, { maxLength: 1 }) }),
    fc.record({ type: fc.constant("serviceDelete"), names: few(name) }),
    fc.record({ type: fc.constant("instanceDelete"), instances: few(fc.record({ service: name, id: name })) }),
  );
  const step = fc.record({
    caller: fc.constantFrom("shop", "bank", ANONYMOUS, undefined),
    command,
    isPlain: fc.boolean(),
  });

  /** Replaces the positions of leases with their ids. */
  function withLeases(store: Store, given: object): Command {
    const ids = Array.from(store.leases(), ({ id }) => id)
      .sort((a, b) => b - a)
      .slice(0, 3);
    return JSON.parse(JSON.stringify(given), function (this: object, field, value) {
      if (field === "leases") return (value as number[]).map((at) => ids[at] ?? 0);
      if (field !== "lease" || typeof value !== "number") return value;
      return "host" in this ? (ids[value] ?? ids[0] ?? 0) : (ids[value] ?? NEW_LEASE);
    });
  }

  test("the ledger equals a recount from the rows of a snapshot and of the database, and all continue alike", async () => {
    const directory = temporaryDirectory();
    const quota = { bytes: 12_000, leases: 4, claims: 3, requestBytes: 3_000, versions: 3, versionBytes: 4_000 };
    let count = 0;
    const steps = fc.array(step, { minLength: 80, maxLength: 120 });
    const property = fc.asyncProperty(steps, steps, async (first, second) => {
      const path = directory.file(`${count++}.db`);
      const live = await withQuota(quota);
      const closed = await withQuota(quota, path);
      const copy = await open();
      const runAll = async (stores: Store[], all: typeof first) => {
        for (const { caller, command, isPlain } of all) {
          const given = withLeases(live, command);
          const id = isPlain ? `r${live.applied().index}` : undefined;
          for (const store of stores) await run(store, caller, given, { id });
        }
      };
      await runAll([live, closed], first);
      await Promise.all([transfer(live, copy), closed.close()]);
      const others = [copy, await open(path)];
      for (const other of others) expect(allUsage(other)).toEqual(allUsage(live));
      await runAll([live, ...others], second);
      for (const other of others)
        expect([allUsage(other), await stateHash(other)]).toEqual([allUsage(live), await stateHash(live)]);
      await others[1]!.close();
    });
    await fc.assert(property, { numRuns: sampleSize(15) });
  });
});
