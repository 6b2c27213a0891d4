import { sampleSize } from "@dister/testing/internal";
import { type KvRecord, LIMITS } from "@dister/types";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MEMORY_PATH, openForWriting } from "../sqlite/database.ts";
import { rowReader } from "../sqlite/row-reader.ts";
import { RowWriter } from "../sqlite/row-writer.ts";
import { schemaSql } from "../sqlite/schema.ts";
import { type KeyBlock, SMALL_VALUE_BYTES_MAX } from "./key-block.ts";
import { rangeOf } from "./key-range.ts";
import { savedBlocks } from "./key-rows.ts";
import { KeyTable } from "./key-table.ts";
import { KEY_TABLE } from "./table.ts";

const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));
const recordOf = (key: string, value: string): KvRecord => ({
  key,
  value,
  createIndex: 1,
  modifyIndex: 2 ** 40,
  version: 3,
});
const all = (table: KeyTable): KvRecord[] => [...table.range(rangeOf("", ""))];
const bytesOf = (blocks: Iterable<KeyBlock>): string => [...blocks].map(({ bytes }) => bytes.toString("hex")).join("");

const unit = fc.constantFrom("a", "b", "é", "\uFFFF", "\u{10000}");
const name = fc.string({ unit, maxLength: 3 });
const changes = fc.array(
  fc.record({
    key: fc.tuple(unit, name, fc.constantFrom("", "", "k".repeat(1_000))).map((parts) => parts.join("")),
    value: fc
      .tuple(unit, fc.constantFrom(0, 1, 100, SMALL_VALUE_BYTES_MAX, SMALL_VALUE_BYTES_MAX + 1))
      .map(([char, count]) => char.repeat(count)),
    attributes: fc.constantFrom(
      {},
      { lease: 7, flags: "18446744073709551615" },
      { message: "m".repeat(1_024) },
      { owner: "o".repeat(128), author: "é".repeat(128) },
      // These three have equal lengths.
      { owner: "a" },
      { owner: "b" },
      { author: "a" },
    ),
    deletesPrefix: fc.option(name, { freq: 2 }).map((prefix) => (prefix?.length === 2 ? prefix : null)),
  }),
  { maxLength: 150, size: "max" },
);
type Changes = typeof changes extends fc.Arbitrary<infer T> ? T : never;

/** Changes a table and its model, and returns the sorted model. */
function change(table: KeyTable, model: Map<string, KvRecord>, list: Changes): KvRecord[] {
  for (const { key, value, attributes, deletesPrefix } of list) {
    expect(table.get(key)).toEqual(model.get(key));
    model.set(key, { ...recordOf(key, value), ...attributes });
    table.set(model.get(key)!);
    for (const known of model.keys()) {
      if (deletesPrefix !== null && known.startsWith(deletesPrefix) && model.delete(known)) table.delete(known);
    }
  }
  return [...model.values()].sort((a, b) => byBytes(a.key, b.key));
}

test("a key table equals a sorted list of records after any changes", async () => {
  await fc.assert(
    fc.property(changes, name, name, (list, prefix, after) => {
      const table = new KeyTable();
      const sorted = change(table, new Map(), list);
      expect([table.size, all(table)]).toEqual([sorted.length, sorted]);
      const inRange = sorted.filter(({ key }) => key.startsWith(prefix) && byBytes(key, after) > 0);
      expect([...table.range(rangeOf(prefix, after))]).toEqual(inRange);
      expect(table.count(rangeOf(prefix, after), 5)).toBe(Math.min(6, inRange.length));
    }),
  );
});

test("a checkpoint saves the keys of its start, whatever changes before its rows are read or written", async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(changes, changes, fc.boolean()), { minLength: 3, maxLength: 3 }), (rounds) => {
      const db = openForWriting(MEMORY_PATH);
      db.exec(schemaSql([KEY_TABLE]));
      const writer = new RowWriter(db, {});
      let table = new KeyTable();
      let model = new Map<string, KvRecord>();
      for (const [beforeRead, beforeWrite, isCrash] of rounds) {
        const saved = change(table, model, []);
        const taken = table.takeChanges();
        change(table, model, beforeRead);
        const rows = [...taken];
        change(table, model, beforeWrite);
        writer.write(rows);
        const loaded = new KeyTable();
        loaded.restore(savedBlocks(rowReader(db, writer.commit().digest)));
        expect(all(loaded)).toEqual(saved);
        if (!isCrash) continue;
        table = loaded;
        model = new Map(saved.map((record) => [record.key, record]));
        change(table, model, beforeWrite);
      }
      db.close();
    }),
    { numRuns: sampleSize(30) },
  );
});

test("the rows of emptied blocks are deleted", () => {
  const table = new KeyTable();
  const db = openForWriting(MEMORY_PATH);
  db.exec(schemaSql([KEY_TABLE]));
  const writer = new RowWriter(db, {});
  const savedRows = (): unknown => {
    writer.write([...table.takeChanges()]);
    return db.prepare("SELECT count(*) FROM key_block").pluck().get();
  };
  const keys = Array.from({ length: 500 }, (_, at) => `k${at}`);
  for (const key of keys) table.set(recordOf(key, "x".repeat(100)));
  expect(savedRows()).toBeGreaterThan(10);
  for (const key of keys) table.delete(key);
  expect([savedRows(), table.blocks.length]).toEqual([0, 1]);
  db.close();
});

test("keys that are added in order fill their blocks, also before other keys", () => {
  const table = new KeyTable();
  table.set(recordOf("z", ""));
  for (let at = 1_000; at < 2_000; at++) table.set(recordOf(`k${at}`, "x".repeat(100)));
  expect(Math.min(...table.blocks.slice(0, -1).map(({ byteLength }) => byteLength))).toBeGreaterThan(3_700);
});

test("new keys after a key that is written again and again do not get a block each", () => {
  const table = new KeyTable();
  for (let at = 10; at < 41; at++) table.set(recordOf(`app/cfg0${at}`, "x".repeat(93)));
  for (let at = 1_999; at >= 1_000; at--) {
    table.set(recordOf("app/head", "next"));
    table.set(recordOf(`app/item/${at}`, "x".repeat(20)));
  }
  expect(table.blocks.length).toBeLessThan(40);
});

test("frozen blocks depend neither on the order of the writes nor on later ones", async () => {
  await fc.assert(
    fc.property(changes, changes, (before, after) => {
      const table = new KeyTable();
      const inOrder = new KeyTable();
      const model = new Map<string, KvRecord>();
      for (const record of change(table, model, before)) inOrder.set(record);
      const frozen = table.frozen();
      const ofPrefix = table.frozen(rangeOf("é", ""));
      change(table, model, after);
      expect(bytesOf(frozen.blocks)).toBe(bytesOf(inOrder.blocks));
      const page = { prefix: "é", after: "", limit: 1_000 };
      expect(ofPrefix.kvPage(page)).toEqual(inOrder.kvPage(page));
    }),
    { numRuns: sampleSize(30) },
  );
});

test("a listing that is not read ends before it retains too many replaced values", () => {
  const table = new KeyTable();
  const value = "x".repeat(LIMITS.listingReplacedBytesMax / 128);
  table.set(recordOf("k", "first"));
  const listing = table.listing(rangeOf("", ""));
  const readAfter = (writes: number): KvRecord[] => {
    for (let write = 0; write < writes; write++) table.set(recordOf("k", value));
    return listing.kvPage({ prefix: "", after: "", limit: 1 });
  };
  expect(readAfter(130)).toEqual([recordOf("k", "first")]);
  expect(() => readAfter(130)).toThrow("changes during a listing");
});

test.each([
  ["survives copies of blocks that it does not have", (table: KeyTable) => table.frozen(), false],
  ["ends if listings retain too many blocks", (table: KeyTable) => table.listing(rangeOf("", "")), true],
])("a listing %s", (_name, freeze, ends) => {
  const table = new KeyTable();
  const value = "x".repeat(SMALL_VALUE_BYTES_MAX);
  for (const key of "abcdefg") table.set(recordOf(key, value));
  const listing = table.listing(rangeOf("", ""));
  for (let bytes = 0; bytes <= 2 * LIMITS.listingReplacedBytesMax; bytes += 7 * value.length) {
    freeze(table);
    table.set(recordOf("a", value));
  }
  const read = expect(() => listing.kvPage({ prefix: "", after: "", limit: 1 }));
  (ends ? read : read.not).toThrow("changes during a listing");
});

test("half of a surrogate pair does not find the key with a replacement character", () => {
  const table = new KeyTable();
  table.set(recordOf("\uFFFD", "1"));
  expect(table.get("\uD800")).toBeUndefined();
});

test.each([
  ["DELETE FROM large_value", "large_value is not that of the last checkpoint"],
  ["DELETE FROM key_block", "key_block is not that of the last checkpoint"],
  ["UPDATE key_block SET key = 'l'", "wrong checksum"],
  ["UPDATE key_block SET cell = zeroblob(24)", "wrong checksum"],
])("keys are not loaded after %s", (damage, reason) => {
  const table = new KeyTable();
  const db = openForWriting(MEMORY_PATH);
  db.exec(schemaSql([KEY_TABLE]));
  table.set(recordOf("k", "x".repeat(1_000)));
  const writer = new RowWriter(db, {});
  writer.write([...table.takeChanges()]);
  const { digest } = writer.commit();
  expect(() => new KeyTable().restore(savedBlocks(rowReader(db.exec(damage), digest)))).toThrow(reason);
  db.close();
});

test("a block whose first record is more than half of it is divided into two that are not empty", () => {
  const table = new KeyTable();
  const value = "v".repeat(SMALL_VALUE_BYTES_MAX);
  for (const key of ["b".repeat(1_000), "a".repeat(1_024)]) {
    table.set({ ...recordOf(key, value), message: "m".repeat(1_024) });
  }
  expect(table.blocks.map(({ count }) => count)).toEqual([1, 1]);
});
