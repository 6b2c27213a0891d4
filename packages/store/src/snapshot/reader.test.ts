import { LIMITS, NO_MEMBERSHIP } from "@dister/types";
import { describe, expect, test } from "vitest";
import { membershipJson } from "../codec/membership-json.ts";
import { ChunkCutter } from "./chunks.ts";
import { SnapshotReader } from "./reader.ts";
import { encodeRecord, noRows, type SnapshotRecord } from "./records.ts";

const position = { index: 9, term: 2 };
const announced = { position, membership: NO_MEMBERSHIP };

const END = { ...noRows(), kv: 1, service: 1, request: 1 };
const header = (change: object = {}): SnapshotRecord => ({
  type: "header",
  position,
  appliedLogId: 90_000,
  serviceLogId: 0,
  logTimeMs: 5,
  membershipJson: membershipJson(NO_MEMBERSHIP),
  rows: END,
  ...change,
});
const kv = (change: object = {}): SnapshotRecord => ({
  type: "kv",
  row: { key: "a", value: "1", createIndex: 1, modifyIndex: 9, version: 1, ...change },
});
const service = (change: object = {}): SnapshotRecord => ({
  type: "service",
  row: { name: "s", definition: "{}", defined_index: 1, state: "[[0,0]]", modify_index: 9, ...change },
});
const request = (change: object = {}): SnapshotRecord => ({
  type: "request",
  row: { session: "r", time_ms: 5, open_from: 1, outcomes: "[]", ...change },
});

/** Valid chunks of possibly invalid records. */
function chunksOf(records: readonly SnapshotRecord[], end: object | undefined = { rows: END }): Uint8Array[] {
  const cutter = new ChunkCutter();
  for (const record of records) cutter.add(encodeRecord(record));
  const last = { type: "end", rows: END, hash: cutter.digest(), ...end } as SnapshotRecord;
  if (end !== undefined) cutter.add(encodeRecord(last));
  return cutter.end();
}

function read(chunks: readonly Uint8Array[]): string[] {
  const reader = new SnapshotReader(announced);
  const types = chunks.flatMap((chunk) => Array.from(reader.read(chunk), ({ type }) => type));
  reader.finish();
  return types;
}

const refused = (chunks: readonly Uint8Array[], reason: RegExp) =>
  expect(() => read(chunks)).toThrow(
    expect.objectContaining({ code: "DISTER_ERR_SNAPSHOT", message: expect.stringMatching(reason) }),
  );

test("SnapshotReader returns the rows of a valid snapshot", () => {
  expect(read(chunksOf([header(), kv(), service(), request()]))).toEqual(["kv", "service", "request"]);
});

test("SnapshotReader accepts records that continue in the next chunk, also within their headers", () => {
  const body = 12;
  for (let spare = 0; spare < 20; spare++) {
    // The key's record ends `spare` bytes before the first chunk does.
    const fixed = encodeRecord(header()).length + encodeRecord(kv()).length + encodeRecord(kv({ value: "" })).length;
    const value = "x".repeat(LIMITS.snapshotChunkBytes - body - spare - fixed - 2);
    const chunks = chunksOf([header({ rows: { ...END, kv: 2 } }), kv(), kv({ value }), service(), request()], {
      rows: { ...END, kv: 2 },
    });
    expect(chunks).toHaveLength(2);
    expect(read(chunks)).toEqual(["kv", "kv", "service", "request"]);
  }
});

describe("invalid snapshots", () => {
  test("SnapshotReader rejects a wrong version, position, or membership, and a misplaced header", () => {
    const other = chunksOf([header(), kv(), service(), request()]);
    // The version is the first byte after the headers of chunk and record; the checksum must be valid.
    const records = encodeRecord(header());
    records[5] = 1;
    const cutter = new ChunkCutter();
    cutter.add(records);
    refused(cutter.end(), /version 1/);
    refused(chunksOf([header({ position: { index: 8, term: 2 } })]), /index 8/);
    refused(chunksOf([header({ position: { index: 9, term: 1 } })]), /term 1/);
    refused(chunksOf([header({ membershipJson: "{}" })]), /membership/);
    refused(chunksOf([kv(), header()]), /out of order/);
    refused(chunksOf([header(), header()]), /out of order/);
    expect(() => read(other)).not.toThrow();
  });

  test("SnapshotReader rejects records out of order, of an unknown type, or too long", () => {
    refused(chunksOf([header(), service(), kv(), request()]), /type kv out of order/);
    refused(chunksOf([header(), kv(), request(), service()]), /type service out of order/);
    for (const [bytes, reason] of [
      ["7f 00000000", /unknown record type 127/],
      ["02 7fffffff", /invalid record length 2147483647/],
      ["02 0000000a 01 61 01 31 01 01 01 00 00 00", /unexpected bytes/],
      ["02 00000006 01 61 01 31 01 01", /incomplete data/],
    ] as const) {
      const cutter = new ChunkCutter();
      cutter.add(encodeRecord(header()));
      cutter.add(Buffer.from(bytes.replaceAll(" ", ""), "hex"));
      refused(cutter.end(), reason);
    }
  });

  test("SnapshotReader rejects missing and additional rows, and different counts at start and end", () => {
    refused(chunksOf([header(), kv(), service()]), /wrong number of rows in request/);
    refused(chunksOf([header(), kv(), kv({ key: "b" }), service(), request()]), /wrong number of rows in kv/);
    refused(chunksOf([header({ rows: { ...END, service: 2 } }), kv(), service(), request()]), /rows in service/);
    refused(chunksOf([header(), kv(), service(), request()], { rows: { ...END, request: 0 } }), /rows in request/);
  });

  test("SnapshotReader rejects a wrong hash, a missing end, and bytes after the end", () => {
    const records = [header(), kv(), service(), request()];
    refused(chunksOf(records, { hash: Buffer.alloc(32) }), /hash/);
    const unended = new ChunkCutter();
    for (const record of records) unended.add(encodeRecord(record));
    refused(unended.end(), /missing end/);
    refused([], /missing end/);
    const cutter = new ChunkCutter();
    for (const record of records) cutter.add(encodeRecord(record));
    cutter.add(encodeRecord({ type: "end", rows: END, hash: cutter.digest() }));
    cutter.add(Uint8Array.of(1));
    refused(cutter.end(), /bytes after its end/);
  });

  test("SnapshotReader rejects repeated, missing, truncated, and too long chunks", () => {
    const value = "x".repeat(LIMITS.snapshotChunkBytes * 2);
    const [first, second, third] = chunksOf([header(), kv({ value }), service(), request()]) as [
      Uint8Array,
      Uint8Array,
      Uint8Array,
    ];
    refused([first, first], /unexpected chunk 0, expected 1/);
    refused([second], /unexpected chunk 1, expected 0/);
    refused([first, third], /unexpected chunk 2, expected 1/);
    refused([first.subarray(0, -1)], /wrong length of a chunk/);
    refused([Buffer.concat([third, Buffer.of(0)])], /wrong length of a chunk/);
    refused([Buffer.concat([first, Buffer.of(0)])], /invalid chunk length 262145/);
    refused([new Uint8Array(12)], /invalid chunk length 12/);
  });

  test("SnapshotReader rejects rows newer than the snapshot", () => {
    const rows = [header(), kv(), service(), request()];
    const changed: SnapshotRecord[] = [
      kv({ modifyIndex: 10 }),
      kv({ createIndex: 0 }),
      kv({ createIndex: 5, modifyIndex: 4 }),
      kv({ version: 0 }),
      service({ modify_index: 10 }),
      service({ defined_index: 0 }),
      request({ time_ms: 6 }),
    ];
    for (const row of changed) {
      refused(chunksOf(rows.map((record) => (record.type === row.type ? row : record))), /newer than the snapshot/);
    }
  });
});
