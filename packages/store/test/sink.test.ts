import { existsSync, rmSync, symlinkSync } from "node:fs";
import { NO_MEMBERSHIP } from "@dister/types";
import { beforeEach, expect, test } from "vitest";
import { membershipJson } from "../src/codec/membership-json.ts";
import { ChunkCutter } from "../src/snapshot/chunks.ts";
import { encodeRecord, noRows, type SnapshotRecord } from "../src/snapshot/records.ts";
import { open, setEntry, writeAll } from "./harness.ts";
import { temporaryFolder } from "./temporary-folder.ts";

let folder: ReturnType<typeof temporaryFolder>;
beforeEach(() => {
  folder = temporaryFolder();
});

const position = { index: 9, term: 1 };
const kvRow = (key: string) => ({ key, value: "1", createIndex: 1, modifyIndex: 1, version: 1 });
const kv = (key: string): SnapshotRecord => ({ type: "kv", row: kvRow(key) });
const service = (name: string, definition: string, state: { state?: string } = {}): SnapshotRecord => ({
  type: "service",
  row: { name, definition, defined_index: 1, state: "[[0,0]]", modify_index: 1, ...state },
});
const request = (session: string, outcomes = "[[0,5,1]]"): SnapshotRecord => ({
  type: "request",
  row: { session, time_ms: 1, open_from: 1, outcomes },
});

const lease: SnapshotRecord = { type: "lease", row: { id: 1, ttlMs: 1_000 } };
const lock = (claims = "[]"): SnapshotRecord => ({ type: "lock", row: { name: "l", delayed_until_ms: 9, claims } });

/** A snapshot with valid chunks, order, counts, and hash, and any rows. */
function snapshotOf(rows: readonly SnapshotRecord[]): Uint8Array[] {
  const counts = noRows();
  for (const { type } of rows) if (type in counts) counts[type as keyof typeof counts]++;
  const cutter = new ChunkCutter();
  const log = { appliedLogId: 90_000, serviceLogId: 0, logTimeMs: 1 };
  const head = { position, ...log, membershipJson: membershipJson(NO_MEMBERSHIP), rows: counts };
  for (const record of [{ type: "header", ...head } as const, ...rows]) cutter.add(encodeRecord(record));
  cutter.add(encodeRecord({ type: "end", rows: counts, hash: cutter.digest() }));
  return cutter.end();
}

const refused: [what: string, rows: SnapshotRecord[]][] = [
  ["a duplicate key", [kv("a"), kv("a")]],
  ["a key of an unknown lease", [{ type: "kv", row: { ...kvRow("a"), lease: 5 } }]],
  ["a duplicate lease", [lease, lease]],
  ["a duplicate lock", [lock(), lock()]],
  ["a claim of an unknown lease", [lock(`[[5,1,0,""]]`)]],
  ["claims that are not JSON", [lock("{")]],
  ["a claim without a value", [lease, lock("[[1,1,0]]")]],
  ["a duplicate service", [service("s", `{"name":"s","type":"tcp","node":[]}`), service("s", "{}")]],
  ["an invalid definition", [service("s", "{}")]],
  ["a service with a different name", [service("s", `{"name":"t","type":"tcp","node":[]}`)]],
  ["a duplicate session", [request("a"), request("a")]],
  ["outcomes that are not JSON", [request("a", "{")]],
  ["an outcome without a number", [request("a", "[[5,1]]")]],
  ["a rejection without a message", [request("a", `[[0,5,0,"DISTER_ERR_INVALID"]]`)]],
];

for (const [what, rows] of refused) {
  test(`S2: a snapshot with ${what} is rejected, and the old state remains in use`, async () => {
    const path = folder.file("state.db");
    const store = await open(path);
    await store.apply([setEntry(1, ["mine", "1"])]);
    const sink = await store.restore(position, NO_MEMBERSHIP);
    const restored = (async () => {
      for (const chunk of snapshotOf(rows)) await sink.write(chunk);
      await sink.commit();
    })();
    await expect(restored).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    expect(existsSync(`${path}.incoming`)).toBe(false);
    await store.apply([setEntry(2, ["mine", "2"])]);
    expect(store.kv("mine")?.value).toBe("2");
  });
}

test("a failure of the thread that writes a snapshot keeps the old state, and the next transfer works", async () => {
  const path = folder.file("state.db");
  const store = await open(path);
  await store.apply([setEntry(1, ["mine", "1"])]);
  const chunks = snapshotOf([kv("a")]);
  const sink = await store.restore(position, NO_MEMBERSHIP);
  for (const chunk of chunks) await sink.write(chunk);
  const committed = sink.commit();
  // The file exists now, and the thread has not opened it yet.
  rmSync(`${path}.incoming`);
  symlinkSync(folder.file("missing/state.db"), `${path}.incoming`);
  await expect(committed).rejects.toThrow(`${path}.incoming`);
  expect(store.kv("mine")?.value).toBe("1");
  await writeAll(await store.restore(position, NO_MEMBERSHIP), chunks);
  expect([store.kv("mine"), store.kv("a")?.value]).toEqual([undefined, "1"]);
});

test("a restored rejection has its code and message", async () => {
  const store = await open(folder.file("state.db"));
  const sink = await store.restore(position, NO_MEMBERSHIP);
  for (const chunk of snapshotOf([request("a", `[[0,5,0,"DISTER_ERR_INVALID","no"]]`)])) await sink.write(chunk);
  await sink.commit();
  expect(store.outcome("a")).toEqual({ logId: 5, changed: 0, error: { code: "DISTER_ERR_INVALID", message: "no" } });
});
