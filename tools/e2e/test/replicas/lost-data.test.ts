// Every entry of a library that opens stored data refuses it after a loss that nobody can repair.

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { diskStorage, openLog } from "@dister/log";
import { startReplica } from "@dister/raft";
import { encodeCommand, openStore } from "@dister/store";
import { reservePort } from "@dister/testing/internal";
import { NO_LOGGER as logger } from "@dister/types";
import { tcpNetwork } from "@dister/wire";
import { expect, onTestFinished, test } from "vitest";

const LOST = "the tenth value";
const VALUES = Array.from({ length: 100 }, (_, at) => (at === 9 ? LOST : `value ${at}`));
const TUNING = { entriesPerFile: 1_000, preallocateBytes: 0 };
const entries = VALUES.map((value, at) => {
  return { index: at + 1, payload: encodeCommand({ command: { type: "kvSet", pairs: [[`key${at}`, value]] } }) };
});

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "dister-lost-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

function flipOneBit(directory: string): void {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  for (const path of files.map(({ parentPath, name }) => join(parentPath, name))) {
    const bytes = readFileSync(path);
    const at = bytes.indexOf(LOST);
    if (at >= 0) writeFileSync(path, bytes.fill(bytes[at]! ^ 1, at, at + 1));
  }
}

test("openLog refuses a log with a lost entry, until a caller that can repair it has done so", async () => {
  const options = { directory: newDirectory(), ...TUNING, logger };
  const log = await openLog(options);
  await log.append({ entries });
  await log.close();
  flipOneBit(options.directory);
  await expect(openLog(options)).rejects.toThrow("Entries up to 100 may be lost");

  const repairing = await openLog({ ...options, canRepair: true });
  expect([repairing.lastIndex(), repairing.repairPoint().index]).toEqual([9, 100]);
  await repairing.append({ entries: entries.slice(9) });
  await repairing.markRepaired();
  await repairing.close();
  await using repaired = await openLog(options);
  expect(repaired.lastIndex()).toBe(100);
});

test("the log of diskStorage refuses a lost entry", async () => {
  const storage = diskStorage(newDirectory(), TUNING);
  const place = { directory: storage.directory, identity: { group: "g", nodeId: "00000000000000AA", clusterId: "" } };
  const log = await storage.openLog(place, logger);
  await log.append({ entries: entries.map((entry) => ({ ...entry, term: 1, r: 0, kind: 0 })) });
  await log.close();
  flipOneBit(storage.directory);
  await expect(storage.openLog(place, logger)).rejects.toMatchObject({ code: "DISTER_ERR_LOG_CORRUPT" });
});

test("openStore refuses a database with a lost value", async () => {
  const directory = newDirectory();
  const options = { path: join(directory, "state.db"), logger };
  const store = await openStore(options);
  await store.apply(entries);
  await store.close();
  flipOneBit(directory);
  await expect(openStore(options)).rejects.toMatchObject({ code: "DISTER_ERR_DAMAGED" });
});

test("startReplica refuses a lost command that no other replica has", async () => {
  const reserved = await reservePort();
  onTestFinished(() => reserved.release());
  const address = `127.0.0.1:${reserved.port}`;
  const storage = diskStorage(newDirectory(), TUNING);
  const stateMachine = { appliedIndex: "in-memory", apply: String, snapshot: () => "", restore: String } as const;
  const options = { address, bootstrap: [address], storage, network: tcpNetwork(), stateMachine, logger };
  const replica = await startReplica(options);
  await Promise.all(VALUES.map((value) => replica.propose(value)));
  await replica.close();
  // A crash leaves no snapshot, which would have the command too.
  rmSync(join(storage.directory, "snapshot-at-close"));
  flipOneBit(storage.directory);
  await expect(startReplica(options)).rejects.toThrow("no other voter that could have them");
});
