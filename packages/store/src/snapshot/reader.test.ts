import { LIMITS } from "@dister/types";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { chunksOf, headerRecord, instanceRow, rowRecord, serviceRow, session } from "../../test/snapshot-records.ts";
import { KEY_TABLE } from "../keys/table.ts";
import { REQUEST_TABLE } from "../requests/table.ts";
import { INSTANCE_TABLE, SERVICE_TABLE } from "../services/table.ts";
import { TABLES } from "../tables.ts";
import { SnapshotReader } from "./reader.ts";
import { END_TAG, encodeRecord } from "./records.ts";

const position = { index: 9, term: 2 };
const announced = { position, membership: NO_MEMBERSHIP };

const kv = (change: object = {}) =>
  rowRecord(KEY_TABLE, { key: "a", value: "1", createIndex: 1, modifyIndex: 9, version: 1, ...change });
const service = (change: object = {}) => rowRecord(SERVICE_TABLE, serviceRow(change));
const request = (change: object = {}) => rowRecord(REQUEST_TABLE, { ...session("r"), ...change });
const header = (change: object = {}) => headerRecord(position, [kv(), service(), request()], change);
const withHeader = (rows: readonly Buffer[]) => [headerRecord(position, rows), ...rows];

function read(chunks: readonly Uint8Array[]): string[] {
  const reader = new SnapshotReader(TABLES, announced);
  const names = chunks.flatMap((chunk) => Array.from(reader.read(chunk), ({ table }) => table.name));
  reader.finish();
  return names;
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
    const fixed = header().length + kv().length + kv({ value: "" }).length;
    const value = "x".repeat(LIMITS.snapshotChunkBytes - body - spare - fixed - 2);
    const chunks = chunksOf(withHeader([kv(), kv({ value }), service(), request()]));
    expect(chunks).toHaveLength(2);
    expect(read(chunks)).toEqual(["kv", "kv", "service", "request"]);
  }
});

describe("invalid snapshots", () => {
  test("SnapshotReader rejects a wrong version, position, or membership, and a misplaced header", () => {
    const other = chunksOf([header(), kv(), service(), request()]);
    // The version is the first byte after the tag and the length.
    refused(chunksOf([header().fill(1, 5, 6)]), /version 1/);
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
      ["02 0000000a 00 01 61 01 31 01 01 01 00 00", /unexpected bytes/],
      ["02 00000007 00 01 61 01 31 01 01", /incomplete data/],
    ] as const) {
      refused(chunksOf([header(), Buffer.from(bytes.replaceAll(" ", ""), "hex")]), reason);
    }
  });

  test("SnapshotReader rejects missing and additional rows", () => {
    refused(chunksOf([header(), kv(), service()]), /wrong number of rows in request/);
    refused(chunksOf([header(), kv(), kv({ key: "b" }), service(), request()]), /wrong number of rows in kv/);
    refused(chunksOf([headerRecord(position, [service(), service()]), service()]), /rows in service/);
    refused(chunksOf([headerRecord(position, []), request()]), /rows in request/);
  });

  test("SnapshotReader rejects a wrong hash, a missing end, and bytes after the end", () => {
    const records = [header(), kv(), service(), request()];
    refused(
      chunksOf(records, () => [encodeRecord(END_TAG, Buffer.alloc(32))]),
      /hash/,
    );
    refused(
      chunksOf(records, () => []),
      /missing end/,
    );
    refused([], /missing end/);
    for (const more of [Uint8Array.of(1), request()]) {
      refused(
        chunksOf(records, (hash) => [encodeRecord(END_TAG, hash), more]),
        /bytes after its end/,
      );
    }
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
    const changed = [
      kv({ modifyIndex: 10 }),
      kv({ createIndex: 0 }),
      kv({ createIndex: 5, modifyIndex: 4 }),
      kv({ version: 0 }),
      rowRecord(INSTANCE_TABLE, instanceRow({}, { definedIndex: 10 })),
      service({ modifyIndex: 10 }),
      service({ definedIndex: 10 }),
      service({ definedIndex: 0 }),
      request({ timeMs: 6 }),
    ];
    for (const row of changed) {
      refused(chunksOf(withHeader([row])), /newer than the snapshot/);
    }
  });
});
