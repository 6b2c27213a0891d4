import { openStore, type Store } from "@dister/store";
import { backupStream, restoreBackup } from "@dister/store/internal";
import { type LogEntry, NO_LOGGER } from "@dister/types";
import { countingScheduler } from "../simulation/counting-scheduler.ts";

/** A backup file, with the time in its head. */
export interface Backup {
  readonly parts: readonly Uint8Array[];
  readonly timeMs: number;
}

/** Opens a real store in memory, empty or with the database of a checkpoint. */
export function openReplica(image?: Uint8Array): Promise<Store> {
  const components = { logger: NO_LOGGER, scheduler: countingScheduler() };
  return openStore({ path: ":memory:", ...(image && { image }), ...components });
}

/** Applies the entries that a store lacks. */
export async function catchUp(store: Store, log: readonly LogEntry[]): Promise<void> {
  await store.apply(log.filter(({ index }) => index > store.applied().index));
}

/** Returns the store that a node has after a crash and its next start. */
export async function afterCrash(crashed: Store, log: readonly LogEntry[]): Promise<Store> {
  const store = await openReplica(crashed.image());
  const applied = crashed.applied().index;
  await crashed.close();
  await catchUp(
    store,
    log.filter(({ index }) => index <= applied),
  );
  return store;
}

export async function saveBackup(store: Store, timeMs: number): Promise<Backup> {
  const source = { group: "sim", cluster: "00000000000000C1", node: "0000000000000001", version: "0", timeMs };
  const content = { logId: store.appliedLogId(), keys: store.kvCount(), services: 0, secrets: "none" } as const;
  const parts: Uint8Array[] = [];
  for await (const part of backupStream(await store.snapshot(), { ...source, ...content })) parts.push(part);
  return { parts, timeMs };
}

export async function fromBackup({ parts }: Backup): Promise<Store> {
  const store = await openReplica();
  await restoreBackup(ReadableStream.from(parts), store);
  return store;
}
