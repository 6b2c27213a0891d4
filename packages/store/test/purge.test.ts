import { linkSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Command, logIdOf } from "@dister/types";
import { NEW_LEASE, type TxnOperation } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { encodeCommand, type Store } from "../src/index.ts";
import { isPurge } from "../src/internal.ts";
import { openForWriting } from "../src/sqlite/database.ts";
import { commandEntry, drain, open, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const MARKER = "old-password";
const PURGE: Command = { type: "kvPurge", keys: ["k"] };
const DELETE: Command = { type: "kvDelete", keys: ["k"] };
const set = (value: string): Command => ({ type: "kvSet", pairs: [["k", value]] });
const txn = (...then: TxnOperation[]) => ({ type: "txn", compare: [], then, else: [] }) as const;
const READ = txn({ type: "get", key: "k" }, { type: "put", key: "other", value: "" });

function run(store: Store, ...commands: Command[]) {
  return store.apply(commands.map((command, at) => commandEntry(store.applied().index + 1 + at, command)));
}

/** A snapshot contains every table except the changes, and is also the content of a backup. */
async function placesWithMarker(store: Store): Promise<string[]> {
  const snapshot = Buffer.concat(await drain(await store.snapshot()));
  const places = { snapshot, changes: JSON.stringify(store.changesSince(0, 1_000)) };
  return Object.entries(places).flatMap(([name, content]) => (content.includes(MARKER) ? name : []));
}

test.each([
  ["a small replaced", MARKER, set("new")],
  ["a large deleted", MARKER.repeat(5_000), DELETE],
])("after a purge and a checkpoint, no file of the database contains %s value", async (_name, value, change) => {
  const directory = temporaryDirectory().path;
  const path = join(directory, "state.db");
  const files = () => readdirSync(directory).filter((name) => readFileSync(join(directory, name)).includes(MARKER));
  const store = await open(path);
  await run(store, set(value), READ);
  await store.checkpoint();
  await run(store, change);
  expect(await placesWithMarker(store)).toEqual(["snapshot", "changes"]);
  expect(files()).toContain("state.db");
  // An operator's idle sqlite3 shell keeps the write-ahead log from being removed.
  const shell = openForWriting(path).exec("SELECT * FROM head");
  onTestFinished(() => void shell.close());
  const current = store.kv("k");
  expect(await run(store, PURGE)).toMatchObject([{ changed: 1 }]);
  await store.checkpoint();
  expect(files()).toEqual([]);
  await run(store, READ);
  await store.close();
  const reopened = await open(path);
  expect([await placesWithMarker(reopened), reopened.kv("k"), reopened.kv("other")?.version]).toEqual([[], current, 2]);
});

test("a crash before the new database is in place leaves a state that applies the purge again", async () => {
  const directory = temporaryDirectory().path;
  const store = await open(join(directory, "state.db"));
  await run(store, set(MARKER));
  await store.checkpoint();
  linkSync(join(directory, "state.db"), join(directory, "replaced.db"));
  await run(store, DELETE, PURGE);
  await store.checkpoint();
  expect([store.durable().index, (await open(join(directory, "replaced.db"))).applied().index]).toEqual([3, 1]);
});

test("only an explicit purge makes a member clear its files", () => {
  const stamps = { requestId: "r", authorization: { token: "t", rulesIndex: 23 }, fingerprint: 23 };
  const automatic = txn({ type: "put", key: "k", value: "", autoPurge: true });
  for (const command of [PURGE, DELETE, automatic]) {
    for (const more of [{}, stamps]) expect(isPurge(encodeCommand({ command, ...more }))).toBe(command === PURGE);
  }
});

test.each<[string, Command]>([
  ["is deleted", DELETE],
  ["is deleted with its prefix", txn({ type: "deletePrefix", prefix: "" })],
  ["is replaced by an ordinary value", set("new")],
  ["expires", { type: "leaseEnd", leases: [logIdOf(1, 1)], isExpiry: true }],
])("a key with autoPurge leaves no value when it %s", async (_name, end) => {
  const store = await open();
  const put = { type: "put", key: "k", value: MARKER, lease: NEW_LEASE, autoPurge: true } as const;
  await run(store, { ...txn(put, put), ttlMs: 1_000 }, READ);
  expect(await placesWithMarker(store)).toEqual(["snapshot", "changes"]);
  const restored = await open();
  await transfer(store, restored);
  for (const member of [store, restored]) {
    await run(member, end);
    expect(await placesWithMarker(member)).toEqual([]);
  }
});

test("a purge leaves the later changes of its batch intact", async () => {
  const store = await open();
  await run(store, set("a"), set("b"), PURGE, set("c"));
  expect(store.changesSince(0, 10)).toMatchObject({
    events: [
      { erased: "record", record: null },
      { erased: "previous", record: { value: "b" }, previous: null },
      { record: { value: "c" }, previous: { value: "b" } },
    ],
  });
});

test("a request whose results were erased is not applied again", async () => {
  const store = await open();
  await run(store, set(MARKER), READ, DELETE, PURGE);
  const [repeated] = await store.apply([commandEntry(5, READ, { requestId: "r2" })]);
  expect([repeated?.error?.code, store.kv("other")?.version]).toEqual(["DISTER_ERR_ERASED", 1]);
});

test("after a purge has shrunk the changes, they survive restarts unchanged", async () => {
  const path = join(temporaryDirectory().path, "state.db");
  let store = await open(path);
  await run(store, ...Array.from({ length: 40 }, () => set("x".repeat(8_000))), DELETE, PURGE);
  for (const value of ["old", "new", "newer"]) {
    await run(store, set(value));
    const changes = store.changesSince(0, 1_000);
    await store.close();
    store = await open(path);
    expect(store.changesSince(0, 1_000)).toEqual(changes);
  }
});
