import { existsSync, rmSync, symlinkSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { beforeEach, expect, test } from "vitest";
import { KEY_TABLE, VERSION_TABLE } from "../src/keys/table.ts";
import { LEASE_TABLE, LOCK_TABLE } from "../src/leases/table.ts";
import { REQUEST_TABLE } from "../src/requests/table.ts";
import { INSTANCE_TABLE, SERVICE_TABLE } from "../src/services/table.ts";
import { encodeRecord } from "../src/snapshot/records.ts";
import { open, setEntry, writeAll } from "./harness.ts";
import { chunksOf, headerRecord, instanceRow, rowRecord, serviceRow, session } from "./snapshot-records.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

let directory: ReturnType<typeof temporaryDirectory>;
beforeEach(() => {
  directory = temporaryDirectory();
});

const position = { index: 9, term: 1 };
const kvRow = (key: string) => ({ key, value: "1", createIndex: 1, modifyIndex: 1, version: 1 });
const kv = (key: string) => rowRecord(KEY_TABLE, kvRow(key));
const versions = rowRecord(VERSION_TABLE, [{ record: kvRow("a"), untilIndex: 2, untilMs: 0 }]);
const service = rowRecord(SERVICE_TABLE, serviceRow());
const instance = (...changes: Parameters<typeof instanceRow>) => rowRecord(INSTANCE_TABLE, instanceRow(...changes));
const request = (id: string) => rowRecord(REQUEST_TABLE, session(id));
const lease = rowRecord(LEASE_TABLE, { id: 1, ttlMs: 1_000 });
const lock = (...leases: number[]) =>
  rowRecord(LOCK_TABLE, {
    name: "l",
    delayedUntilMs: 9,
    claims: leases.map((id) => ({ lease: id, token: 1, delayMs: 0, value: "" })),
  });
const raw = ({ tag }: { tag: number }, hex: string) => encodeRecord(tag, Buffer.from(hex.replaceAll(" ", ""), "hex"));

/** A snapshot with valid chunks, order, counts, and hash, and any rows. */
const snapshotOf = (rows: readonly Buffer[]) => chunksOf([headerRecord(position, rows), ...rows]);

const refused: [what: string, rows: Buffer[], reason: string][] = [
  ["a duplicate key", [kv("a"), kv("a")], "duplicate"],
  ["duplicate versions", [versions, versions], "duplicate"],
  ["an empty list of versions", [raw(VERSION_TABLE, "00")], "versions of 0 keys"],
  ["a key of an unknown lease", [rowRecord(KEY_TABLE, { ...kvRow("a"), lease: 5 })], "unknown lease"],
  ["a duplicate lease", [lease, lease], "duplicate"],
  ["a duplicate lock", [lock(), lock()], "duplicate"],
  ["a claim of an unknown lease", [lock(5)], "unknown lease"],
  ["too many claims", [raw(LOCK_TABLE, "00 01 6c ffff03")], "claims"],
  ["a claim without a value", [lease, raw(LOCK_TABLE, "00 01 6c 01 01")], "incomplete"],
  ["a duplicate service", [service, service], "duplicate"],
  ["a duplicate instance", [service, instance(), instance()], "duplicate"],
  ["an instance without a service", [instance()], "no service"],
  ["an invalid definition", [service, instance({ definition: "{}" })], "another value in id"],
  ["an instance with a different id", [service, instance({ id: "b" })], "different id"],
  ["a check without a state", [service, instance({}, { checkStates: [] })], "number of checks"],
  [
    "an instance of an unknown lease",
    [service, instance({ definition: '{"id":"a","weight":1,"checks":[{"type":"tcp"}],"lease":5}' })],
    "unknown lease",
  ],
  ["a duplicate session", [request("a"), request("a")], "duplicate"],
  ["details that are not JSON", [raw(REQUEST_TABLE, "00 01 61 01 01 01  00 01 05 00 01 45 00 01 7b")], "a JSON object"],
  ["an outcome without a number", [raw(REQUEST_TABLE, "00 01 61 01 01 01")], "incomplete"],
  ["a rejection without a message", [raw(REQUEST_TABLE, "00 01 61 01 01 01  00 01 05 00 01 45")], "incomplete"],
];

for (const [what, rows, reason] of refused) {
  test(`S2: a snapshot with ${what} is rejected, and the old state remains in use`, async () => {
    const path = directory.file("state.db");
    const store = await open(path);
    await store.apply([setEntry(1, ["mine", "1"])]);
    const sink = await store.restore(position, NO_MEMBERSHIP);
    const restored = (async () => {
      for (const chunk of snapshotOf(rows)) await sink.write(chunk);
      await sink.commit();
    })();
    await expect(restored).rejects.toMatchObject({
      code: "DISTER_ERR_SNAPSHOT",
      message: expect.stringContaining(reason),
    });
    expect(existsSync(`${path}.incoming`)).toBe(false);
    await store.apply([setEntry(2, ["mine", "2"])]);
    expect(store.kv("mine")?.value).toBe("2");
  });
}

test("a failure of the thread that writes a snapshot keeps the old state, and the next transfer works", async () => {
  const path = directory.file("state.db");
  const store = await open(path);
  await store.apply([setEntry(1, ["mine", "1"])]);
  const chunks = snapshotOf([kv("a")]);
  const sink = await store.restore(position, NO_MEMBERSHIP);
  for (const chunk of chunks) await sink.write(chunk);
  const committed = sink.commit();
  // The thread starts several turns after the file is created.
  while (!existsSync(`${path}.incoming`)) await setImmediate();
  rmSync(`${path}.incoming`);
  symlinkSync(directory.file("missing/state.db"), `${path}.incoming`);
  await expect(committed).rejects.toThrow(`${path}.incoming`);
  expect(store.kv("mine")?.value).toBe("1");
  await writeAll(await store.restore(position, NO_MEMBERSHIP), chunks);
  expect([store.kv("mine"), store.kv("a")?.value]).toEqual([undefined, "1"]);
});

test("a restored rejection has its code, message, and details", async () => {
  const store = await open(directory.file("state.db"));
  const sink = await store.restore(position, NO_MEMBERSHIP);
  const error = { code: "DISTER_ERR_INVALID", message: "no", details: { field: "f", got: 1 } } as const;
  await writeAll(sink, snapshotOf([rowRecord(REQUEST_TABLE, session("a", { logId: 5, changed: 0, error }))]));
  expect(store.outcome("a")).toEqual({ logId: 5, changed: 0, error });
});
