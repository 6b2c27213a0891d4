import { type Command, logIdOf } from "@dister/types";
import { NEW_LEASE } from "@dister/types/internal";
import { expect, test } from "vitest";
import { stateHash } from "../src/index.ts";
import { EntryMaker, filling, someNode } from "./check.ts";
import { open, setEntry, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const START = 7e11;
const START_LOG_ID = logIdOf(START, 0);

/** A state of every kind, with a holder of a lock and a waiting claim, after it was renumbered and opened again. */
async function renumbered() {
  const path = temporaryDirectory().file("state.db");
  const old = await open(path);
  const make = new EntryMaker();
  const lock = { type: "lock", name: "l", lease: NEW_LEASE, value: "", delayMs: 0, waits: true } as const;
  const claim = () => make.command({ type: "txn", compare: [], then: [lock], else: [], ttlMs: 5_000 });
  await old.apply([...filling(make), claim(), claim()]);
  const before = { keys: old.kvPage({ prefix: "", after: "", limit: 100 }), logId: old.appliedLogId() };
  old.renumber(START);
  await old.close();
  return { store: await open(path), before };
}

test("every record of a renumbered state has the index of the start, and its content", async () => {
  const { store, before } = await renumbered();
  const keys = store.kvPage({ prefix: "", after: "", limit: 100 });
  expect(keys).toEqual(before.keys.map((record) => ({ ...record, modifyIndex: START })));
  const indexes = store
    .services()
    .flatMap(({ modifyIndex, definedIndex, instances }) => [
      modifyIndex,
      definedIndex,
      ...instances.map((one) => one.definedIndex),
    ]);
  expect(new Set(indexes)).toEqual(new Set([START]));
  expect([store.appliedLogId(), store.serviceLogId()]).toEqual([START_LOG_ID, START_LOG_ID]);
  expect(store.lock("l")!.claims.map(({ token }) => token)).toEqual([START_LOG_ID, 0]);
  expect([...store.leases()].map(({ isInherited }) => isInherited)).toEqual([true, true]);
  expect([...store.leases()].filter((lease) => "endsAtMs" in lease)).toEqual([]);
});

test("a registration with ifLease replaces an instance whose lease is inherited, and only then", async () => {
  const make = new EntryMaker();
  const store = await open();
  const register = (lease: number | undefined, ifLease?: number) =>
    ({
      type: "instanceSet",
      services: [{ name: "own", instances: [{ ...someNode(1), ...(lease && { lease: lease }) }] }],
      ifLease,
    }) satisfies Command;
  await store.apply([make.command({ type: "leaseAdd", lease: { ttlMs: 5_000 } })]);
  await store.apply([make.command(register(store.appliedLogId()))]);
  const [refused] = await store.apply([make.command(register(undefined, 1))]);
  expect(refused).toMatchObject({ error: { code: "DISTER_ERR_CONFLICT" } });
  store.renumber(START);
  const [replaced] = await store.apply([{ ...make.command(register(undefined, 1)), index: START + 1 }]);
  expect(replaced).toMatchObject({ changed: 1 });
});

test("the history of a renumbered state starts at the new index", async () => {
  const { store, before } = await renumbered();
  await store.apply([setEntry(START + 1, ["a", "2"])]);
  expect(store.changesSince(before.logId, 10)).toEqual({ compacted: true, oldestLogId: START_LOG_ID });
  expect(store.changesSince(START_LOG_ID, 10)).toMatchObject({ events: [{ record: { modifyIndex: START + 1 } }] });
});

test("a member that joins a renumbered state gets the same one", async () => {
  const { store } = await renumbered();
  const joined = await open();
  await transfer(store, joined);
  expect(await stateHash(joined)).toEqual(await stateHash(store));
  expect([...joined.leases()]).toEqual([...store.leases()]);
});
