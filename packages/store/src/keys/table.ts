import { mapLazily } from "@dister/model/collections";
import { type KvRecord, LIMITS } from "@dister/types";
import { InvalidValue } from "../codec/bytes.ts";
import { encode, refine, uint } from "../codec/codec.ts";
import { list, optional, struct } from "../codec/composite.ts";
import { assertLeaseRestored, type LeaseIds, NAME } from "../core/fields.ts";
import { messageBytes } from "../core/ledger.ts";
import { defineTable, type Table } from "../core/table.ts";
import { checkValueSize, KV_RECORD, RECORD_FIELDS } from "./key-attributes.ts";
import { keyBytes } from "./key-block.ts";
import type { KeysState } from "./key-changes.ts";
import { rangeOf } from "./key-range.ts";
import { BLOCK_TABLE, blockChecksums, blockRows, LARGE_VALUE_TABLE, savedBlocks } from "./key-rows.ts";
import type { SavedVersion } from "./key-versions.ts";

/**
 * The table of the keys. Unlike other tables, it has different rows in the two formats: a snapshot has one row per key, and the
 * database has one row per block of keys.
 */
export const KEY_TABLE: Table<KeysState & LeaseIds, KvRecord> = {
  name: "kv",
  tag: 2,
  codec: KV_RECORD,
  sqlTables: [BLOCK_TABLE, LARGE_VALUE_TABLE],
  count: ({ keys }) => keys.size,
  takeChanges: ({ keys }) => keys.takeChanges(),
  allRows: ({ keys }) => blockRows(keys.frozen().blocks),
  load(state, read) {
    state.keys.restore(savedBlocks(read));
    for (const block of state.keys.blocks) {
      for (let position = 0; position < block.count; position++) {
        const attributes = block.attributes(position);
        state.ledger.add(attributes?.owner, "bytes", block.keyBytes(position) + messageBytes(attributes?.message));
        state.keys.owners.add(block, attributes?.owner);
        if (attributes?.lease !== undefined) attach(state, block.record(position));
      }
    }
  },
  sorted: ({ keys }) => mapLazily(keys.frozen().range(rangeOf("", "")), (record) => encode(KV_RECORD, record)),
  checksums: ({ keys }) => blockChecksums(keys.frozen().blocks),
  restore(state, record) {
    state.keys.set(record);
    state.ledger.add(record.owner, "bytes", keyBytes(record));
    attach(state, record);
  },
  isPlausible: ({ createIndex, modifyIndex, version }, { position }) =>
    createIndex >= 1 && createIndex <= modifyIndex && modifyIndex <= position.index && version >= 1,
};

const EARLIER_RECORD = struct<SavedVersion["record"]>({ ...RECORD_FIELDS, deletedBy: optional(NAME) });
const VERSION = struct<SavedVersion>({
  record: refine(EARLIER_RECORD, checkValueSize),
  untilIndex: uint(),
  untilMs: uint(),
});

/** The table of earlier versions. Each row contains the versions of one key, oldest first. */
export const VERSION_TABLE: Table<KeysState, readonly SavedVersion[]> = defineTable({
  name: "version",
  tag: 8,
  codec: refine(list(VERSION, LIMITS.keyVersionsMax), (versions) => {
    const { size } = new Set(versions.map(({ record }) => record.key));
    if (size !== 1) throw new InvalidValue(`versions of ${size} keys`, "those of one");
  }),
  keyOf: (versions) => versions[0]!.record.key,
  rows: ({ versions }) => versions.rows,
  restore: ({ versions }, row) => versions.restore(row),
  restored: ({ versions, keys }) => versions.restored((key) => keys.get(key) === undefined),
  weight: ({ versions }) => versions.count,
  isHistory: true,
});

function attach(state: KeysState & LeaseIds, { key, lease }: KvRecord): void {
  if (lease === undefined) return;
  assertLeaseRestored(state, lease);
  state.leasedKeys.add(lease, key);
}
