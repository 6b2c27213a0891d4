import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { encodeCommand, stateHash } from "@dister/store";
import { decodeEntry, inspectBackup, restoreBackup, STATE_VERSION } from "@dister/store/internal";
import type { LogEntry } from "@dister/types";
import { describe, expect, onTestFinished, test } from "vitest";
import { offlineParts } from "../src/offline/offline-parts.ts";
import { api, DaemonCluster } from "./daemons.ts";
import { SAMPLES, SECRET } from "./upgrade/samples.ts";
import {
  copyData,
  describeState,
  entriesUpTo,
  openSavedLog,
  savedDirectory,
  savedState,
  savedVersions,
} from "./upgrade/saved-data.ts";

const parts = offlineParts();

function newCluster(): DaemonCluster {
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  return cluster;
}

async function openStore(path = ":memory:") {
  const store = await parts.openStore(path);
  onTestFinished(() => store.close());
  return store;
}

/** The entries of the saved log that its database has. */
async function savedEntries(version: number): Promise<LogEntry[]> {
  const log = await openSavedLog(copyData(version, newCluster().directory));
  const entries = entriesUpTo(log, savedState(version).index);
  await log.close();
  return entries;
}

describe.each(savedVersions())("the saved data of state version %i", (version) => {
  const backup = join(savedDirectory(version), "backup");

  test("has commands that are encoded to the same bytes today", async () => {
    for (const entry of await savedEntries(version)) {
      const { command } = decodeEntry(entry);
      if (command !== undefined) expect(Buffer.from(encodeCommand(command))).toEqual(Buffer.from(entry.payload));
    }
  });

  test("has a log that today's rules apply to the same snapshot and digest", async () => {
    const store = await openStore();
    await store.apply(await savedEntries(version));
    expect(await describeState(store)).toEqual(savedState(version));
  });

  test("has that state in its database and in its backup", async () => {
    const loaded = await openStore(join(copyData(version, newCluster().directory), "state.db"));
    expect(await stateHash(loaded)).toBe(savedState(version).hash);
    const restored = await openStore();
    await inspectBackup(parts.readFile(backup));
    await restoreBackup(parts.readFile(backup), restored, [SECRET]);
    expect(await stateHash(restored)).toBe(savedState(version).hash);
  });

  test("starts a node, which serves the keys of the database and of the log, and accepts writes", async () => {
    const cluster = newCluster();
    copyData(version, join(cluster.directory, "node1"));
    await cluster.bootstrap(1, () => ({}));
    expect((await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { today: "1" })).status).toBe(200);
    expect((await api(cluster.url(0), "GET", "/api/v1/values/greeting")).data).toBe("grüß dich");
    expect((await api(cluster.url(0), "GET", "/api/v1/values/last")).data).toBe("in the log");
  });
});

describe("the saved data of the present state version, which `pnpm fixtures:update` writes", () => {
  test("has every type of command", async () => {
    const types = (await savedEntries(STATE_VERSION)).flatMap(
      (entry) => decodeEntry(entry).command?.command.type ?? [],
    );
    expect(new Set(types)).toEqual(new Set(Object.keys(SAMPLES)));
  });

  test("has a row in every table", async () => {
    const path = join(copyData(STATE_VERSION, newCluster().directory), "state.db");
    // The store adds the tables that a database lacks.
    await (await parts.openStore(path)).close();
    using db = new DatabaseSync(path);
    const names = db.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'").all();
    expect(names.filter(({ name }) => db.prepare(`SELECT 1 FROM "${String(name)}"`).get() === undefined)).toEqual([]);
  });
});
