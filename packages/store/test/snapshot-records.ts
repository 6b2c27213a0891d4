import type { CommandOutcome, LogPosition } from "@dister/types";
import { NO_MEMBERSHIP, type ServiceRecord } from "@dister/types/internal";
import { encode } from "../src/codec/codec.ts";
import { membershipJson } from "../src/core/state-head.ts";
import type { Table } from "../src/core/table.ts";
import type { InstanceRow } from "../src/services/table.ts";
import { ChunkCutter } from "../src/snapshot/chunks.ts";
import {
  END_TAG,
  encodeRecord,
  HEADER,
  HEADER_TAG,
  SNAPSHOT_VERSION,
  type SnapshotHeader,
} from "../src/snapshot/records.ts";
import type { State } from "../src/state.ts";

// Builds snapshots that no store would write.

export function rowRecord<Row>(table: Table<State, Row>, row: NoInfer<Row>): Buffer {
  return encodeRecord(table.tag, encode(table.codec, row));
}

/** A header whose counts are those of these records. */
export function headerRecord(
  position: LogPosition,
  rows: readonly Buffer[],
  change: Partial<SnapshotHeader> = {},
): Buffer {
  const counts = new Map<number, number>();
  for (const [tag] of rows) counts.set(tag!, (counts.get(tag!) ?? 0) + 1);
  const log = { position, appliedLogId: 90_000, serviceLogId: 0, logTimeMs: 5 };
  const header = { version: SNAPSHOT_VERSION, ...log, membershipJson: membershipJson(NO_MEMBERSHIP), rows: counts };
  return encodeRecord(HEADER_TAG, encode(HEADER, { ...header, ...change }));
}

/** Valid chunks of possibly invalid records, followed by `end`: by default the correct hash. */
export function chunksOf(
  records: readonly Uint8Array[],
  end = (hash: Uint8Array): Uint8Array[] => [encodeRecord(END_TAG, hash)],
): Uint8Array[] {
  const cutter = new ChunkCutter();
  for (const record of records) cutter.add(record);
  for (const bytes of end(cutter.digest())) cutter.add(bytes);
  return cutter.end();
}

/** The row of a request id without a number. */
export function session(id: string, outcome: CommandOutcome = { logId: 5, changed: 1 }) {
  return { id, timeMs: 5, openFrom: 1, outcomes: new Map([[0, outcome]]) };
}

export function serviceRow(change: Partial<ServiceRecord> = {}): ServiceRecord {
  const indexes = { definedIndex: 1, modifyIndex: 1, nextPosition: 1 };
  return { name: "s", ...indexes, ...change };
}

/** An instance of {@link serviceRow}. */
export function instanceRow(change: Partial<InstanceRow> = {}, state: Partial<InstanceRow["state"]> = {}): InstanceRow {
  const times = { statusChangedAtMs: 0, sinceMs: 0 };
  return {
    service: "s",
    id: "a",
    definition: '{"id":"a","weight":1,"checks":[{"type":"tcp"}]}',
    state: {
      position: 0,
      definedIndex: 1,
      mode: "active",
      health: "unknown",
      ...times,
      checkStates: [{ id: "1", status: "unknown", output: "", ...times }],
      ...state,
    },
    ...change,
  };
}
