// Copies of the saved files of 0.6.0, with a format number that no release has written.

import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { BACKUP } from "@dister/types/internal";

const SAVED = join(import.meta.dirname, "saved/5");
const FORMAT = 1;
/** Where SQLite keeps `user_version` in its header. */
const USER_VERSION_AT = 60;

export const REFUSAL = /is unknown: it has version 1, and this release reads version \d+/;

export function writeUnknownData(directory: string): void {
  cpSync(join(SAVED, "data"), directory, { recursive: true });
  // Every node leaves this file behind.
  writeFileSync(join(directory, "lock"), "");
  const identity = JSON.parse(readFileSync(join(directory, "identity.json"), "utf8"));
  writeFileSync(join(directory, "identity.json"), JSON.stringify({ ...identity, format: FORMAT }));
  const database = readFileSync(join(directory, "state.db"));
  database.writeUInt32BE(FORMAT, USER_VERSION_AT);
  writeFileSync(join(directory, "state.db"), database);
}

export function writeUnknownBackup(path: string): void {
  const backup = readFileSync(join(SAVED, "backup"));
  const crcAt = BACKUP.fixedBytes + backup.readUInt32BE(12);
  backup.writeUInt32BE(FORMAT, 8);
  backup.writeUInt32BE(crc32(backup.subarray(0, crcAt)), crcAt);
  writeFileSync(path, backup);
}
