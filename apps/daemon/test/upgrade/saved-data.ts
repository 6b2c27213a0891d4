import { cpSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { DiskLog } from "@dister/log";
import { type Store, stateHash } from "@dister/store";
import { LIMITS, type LogEntry } from "@dister/types";
import type { StateDigest } from "@dister/types/internal";
import { offlineParts } from "../../src/offline/offline-parts.ts";

/** The only member of the saved clusters. */
export const SAVED_NODE = { group: "default.group.dister", nodeId: "00000000000000A1", clusterId: "00000000000000C1" };

/** What the release that has saved the data computes for the state of its database and its backup. */
export interface SavedState {
  readonly index: number;
  readonly hash: string;
  readonly digests: readonly StateDigest[];
}

/** Returns the state versions that have saved data. This release must read all of them. */
export function savedVersions(): number[] {
  return readdirSync(join(import.meta.dirname, "saved")).map(Number);
}

/** The directory with `data`, `backup`, and `state.json` of a state version. */
export function savedDirectory(stateVersion: number): string {
  return join(import.meta.dirname, "saved", String(stateVersion));
}

export function savedState(stateVersion: number): SavedState {
  return JSON.parse(readFileSync(join(savedDirectory(stateVersion), "state.json"), "utf8"));
}

/** Copies the data directory into a `SavePath`, and returns the copy. */
export function copyData(stateVersion: number, savePath: string): string {
  const directory = join(savePath, "dister.db");
  cpSync(join(savedDirectory(stateVersion), "data"), directory, { recursive: true });
  return directory;
}

/** Opens the log of a data directory, with files of a few kilobytes. */
export function openSavedLog(directory: string): Promise<DiskLog> {
  const parts = offlineParts(undefined, { entriesPerFile: 16, preallocateBytes: 4_096 });
  return parts.openLog(join(directory, "log"), SAVED_NODE);
}

export function entriesUpTo(log: DiskLog, index: number): LogEntry[] {
  const entries: LogEntry[] = [];
  while (entries.length < index) entries.push(...log.read(entries.length + 1, index, LIMITS.appendBytesMax));
  return entries;
}

/** For a store that has just applied the command `digest`. */
export async function describeState(store: Store): Promise<SavedState> {
  while (store.digests().length === 0) await setImmediate();
  return { index: store.applied().index, hash: await stateHash(store), digests: store.digests() };
}
