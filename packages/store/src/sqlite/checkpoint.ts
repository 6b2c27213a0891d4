import type { Scheduler } from "@dister/types";
import { encode } from "../codec/codec.ts";
import { STATE_HEAD, type StateHead } from "../core/state-head.ts";
import type { RowChange, Table } from "../core/table.ts";
import type { Persister } from "./persister.ts";
import { HEAD_TABLE } from "./schema.ts";

/** Rows are passed to the writer in batches of this size. That limits the writer's memory, and the time to copy one batch. */
const BATCH_BYTES = 256 * 1024;

/**
 * Writes the changed rows of a state, and its `StateHead` (such as the applied log position), into an open database transaction.
 * Each row is written once, however often it has changed. The changes are captured at the time of the call, so the state can keep
 * changing while they are written.
 * @param parts.isNew - true if the database is empty, so that all rows are written.
 * @param parts.scheduler - if undefined, the work is not divided into turns of the event loop.
 */
export async function writeChanges<S extends StateHead>(
  state: S,
  parts: { tables: readonly Table<S>[]; persister: Persister; scheduler: Scheduler | undefined; isNew?: boolean },
): Promise<void> {
  const { tables, persister, scheduler } = parts;
  const taken = tables.map((table) => table.takeChanges(state));
  const changes = parts.isNew ? tables.map((table) => table.allRows(state)) : taken;
  let batch: RowChange[] = [[HEAD_TABLE, 0, encode(STATE_HEAD, state)]];
  let batchBytes = 0;
  for (const ofTable of changes) {
    for (const change of ofTable) {
      const [, key, cell] = change;
      batch.push(change);
      batchBytes += String(key).length + (cell?.length ?? 0);
      if (scheduler?.isBusy) await scheduler.next();
      if (batchBytes < BATCH_BYTES) continue;
      await persister.write(batch);
      batch = [];
      batchBytes = 0;
    }
  }
  await persister.write(batch);
}
