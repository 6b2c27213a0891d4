import { hash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { Readable } from "node:stream";
import { crc32 } from "node:zlib";
import { dataOffsetOf, fileNameOf } from "@dister/log/internal";
import { inspectBackup, restoreBackup, STATE_VERSION } from "@dister/store/internal";
import { ENTRY_KIND } from "@dister/types";
import { BACKUP } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { offlineParts } from "../src/offline/offline-parts.ts";
import { DaemonCluster } from "./daemons.ts";
import { SECRET } from "./upgrade/samples.ts";
import { copyData, openSavedLog, savedDirectory } from "./upgrade/saved-data.ts";

const NEWER_STATE = { members: [], stateVersion: STATE_VERSION + 1 };
const REFUSAL = /needs a newer release of dister: it has version \d+, and this release supports up to version \d+/;

function editFile(path: string, edit: (bytes: Buffer) => void): void {
  const bytes = readFileSync(path);
  edit(bytes);
  writeFileSync(path, bytes);
}

/** Commits a membership, and after it a command that this release cannot decode. */
async function appendMembership(directory: string, membership: object): Promise<void> {
  const log = await openSavedLog(directory);
  const index = log.lastIndex() + 1;
  const entries = [
    { index, term: 1, r: 0, kind: ENTRY_KIND.membership, payload: Buffer.from(JSON.stringify(membership)) },
    { index: index + 1, term: 1, r: 0, kind: ENTRY_KIND.command, payload: Uint8Array.of(0xff) },
  ];
  await log.append({ entries });
  await log.append({ entries: [], hardState: { ...log.hardState(), commit: index + 1 } });
  await log.close();
}

/** Each gives one part of a data directory the next version, with valid checksums. See packages/store/docs/versions.md. */
const NEWER_DIRECTORIES: Record<string, (directory: string) => void | Promise<void>> = {
  "format of the identity": (directory) => writeFileSync(join(directory, "identity.json"), '{"format":4}'),
  "format of a log file": (directory) =>
    editFile(join(directory, "log", fileNameOf(1)), (bytes) => {
      const record = bytes.subarray(dataOffsetOf(16));
      const payload = record.subarray(64, 64 + record.readUInt32BE(8));
      payload[1]!++;
      record.writeUInt32BE(crc32(payload, crc32(record.subarray(0, 56))), 56);
    }),
  "format of the hard state": (directory) =>
    editFile(join(directory, "log", "state"), (bytes) => {
      bytes[3]!++;
      bytes.writeUInt32BE(crc32(bytes.subarray(0, 96)), 96);
    }),
  "format of a membership": (directory) => appendMembership(directory, { v: 2 }),
  "state in the log": (directory) => appendMembership(directory, { v: 1, ...NEWER_STATE }),
  "format of the database": (directory) => editFile(join(directory, "state.db"), (bytes) => void bytes[63]!++),
  "state in the database"(directory) {
    using db = new DatabaseSync(join(directory, "state.db"));
    const put = (table: string, edit: (cell: Buffer) => Buffer | string): number => {
      const row = db.prepare(`SELECT CAST(key AS INTEGER) AS key, cell FROM ${table}`).get()!;
      const cell = edit(Buffer.from(row["cell"] as Uint8Array));
      const checksum = crc32(cell, crc32(`${Number(row["key"])}\0`));
      db.prepare(`UPDATE ${table} SET cell = ?, checksum = ?`).run(cell, checksum);
      return checksum;
    };
    const head = put("head", (cell) => {
      const at = cell.indexOf('{"v":1');
      cell.fill(" ", at).write(JSON.stringify({ v: 1, ...NEWER_STATE }), at);
      return cell;
    });
    put("digest", (cell) => JSON.stringify({ ...JSON.parse(cell.toString()), head }));
  },
};

/** Edits the head of a backup without changing its length. */
function editHead(backup: Buffer, edit: (text: Buffer) => void): void {
  const crcAt = BACKUP.fixedBytes + backup.readUInt32BE(12);
  edit(backup.subarray(BACKUP.fixedBytes, crcAt));
  backup.writeUInt32BE(crc32(backup.subarray(0, crcAt)), crcAt);
}

const NEWER_BACKUPS: Record<string, (backup: Buffer) => void> = {
  format: (backup) => editHead(backup, () => backup.writeUInt32BE(BACKUP.format + 1, 8)),
  state: (backup) => editHead(backup, (text) => text.fill(" ").write(JSON.stringify({ membership: NEWER_STATE }))),
  "format of the snapshot"(backup) {
    const lengthAt = BACKUP.fixedBytes + backup.readUInt32BE(12) + 4;
    const chunk = backup.subarray(lengthAt + 4).subarray(0, backup.readUInt32BE(lengthAt));
    // After the head of the chunk and that of its first record.
    chunk[12 + 5]!++;
    chunk.writeUInt32BE(crc32(chunk.subarray(12), crc32(chunk.subarray(0, 8))), 8);
  },
};

async function stoppedNode(): Promise<DaemonCluster> {
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  await cluster.addSlot({ MinNode: 1, Secret: SECRET });
  return cluster;
}

/** All names below a directory, without those that only tell whether a process has it open. */
function namesIn(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((name) => !/lock|closed-|-wal$|-shm$/.test(name))
    .sort();
}

test.each(Object.entries(NEWER_DIRECTORIES))(
  "a start and a recovery refuse a newer %s, and move nothing aside",
  async (_what, edit) => {
    const cluster = await stoppedNode();
    const savePath = cluster.slots[0]!.directory;
    await edit(copyData(STATE_VERSION, savePath));
    const before = namesIn(savePath);
    const start = await cluster.run(0).ended;
    const recovery = await cluster.offline(0, "recover", "--yes");
    expect([start.code, recovery.code]).toEqual([65, 1]);
    expect(namesIn(savePath)).toEqual(before);
    for (const { stdout, stderr } of [start, recovery]) {
      expect(stdout + stderr).toMatch(REFUSAL);
      expect(stdout + stderr).not.toMatch(/damaged|dister node reset/);
    }
  },
);

test.each(Object.entries(NEWER_BACKUPS))(
  "a backup with a newer %s is neither verified nor restored",
  async (_what, edit) => {
    const backup = readFileSync(join(savedDirectory(STATE_VERSION), "backup"));
    edit(backup);
    const hashAt = backup.length - BACKUP.hashBytes;
    backup.set(hash("sha256", backup.subarray(0, hashAt), "buffer"), hashAt);
    await expect(inspectBackup(Readable.from([backup]))).rejects.toThrow(REFUSAL);
    const store = await offlineParts().openStore(":memory:");
    onTestFinished(() => store.close());
    await expect(restoreBackup(Readable.from([backup]), store, [SECRET])).rejects.toThrow(REFUSAL);
  },
);

test("a snapshot of a newer state is refused before its first chunk", async () => {
  const store = await offlineParts().openStore(":memory:");
  onTestFinished(() => store.close());
  await expect(store.restore({ index: 1, term: 1 }, NEWER_STATE)).rejects.toThrow(REFUSAL);
});
