import { copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { sampleOf } from "@dister/testing/internal";
import { type Command, ENTRY_KIND, type LogEntry, ROLE } from "@dister/types";
import { encodeMembership, membershipOf } from "@dister/types/internal";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { applyEntries } from "../src/apply.ts";
import type { Table } from "../src/core/table.ts";
import { StateDigests } from "../src/digest.ts";
import { HISTORY_TABLE } from "../src/history/table.ts";
import { type Store, stateHash } from "../src/index.ts";
import { moveDatabaseAside, STATE_VERSION } from "../src/internal.ts";
import { openForWriting } from "../src/sqlite/database.ts";
import { HEAD_TABLE } from "../src/sqlite/schema.ts";
import { emptyState, type State } from "../src/state.ts";
import { TABLES } from "../src/tables.ts";
import { someNode } from "./check.ts";
import { commandEntry, open, setEntry, textOf } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const MEMBER = {
  id: "0123456789abcdef",
  name: "a",
  role: 0,
  voter: true,
  address: { host: "h", ports: { raft: 1, repl: 2, api: 3 } },
} as const;
const PAGE_BYTES = 4_096;
const SQL_TABLES = [HEAD_TABLE, ...TABLES.flatMap(({ sqlTables }) => sqlTables)];

/** Eleven entries from an index on that change every table. */
function changesOfAllTables(first: number, text: string): LogEntry[] {
  const node = { role: ROLE.client, joinedMs: 1 };
  const ofNode = { id: `node:${text}`, hash: "h", name: `node:${text}`, rules: [], roles: [], expiresMs: 0, node };
  const commands: Command[] = [
    { type: "leaseAdd", lease: { ttlMs: 0, name: text } },
    {
      type: "txn",
      compare: [],
      then: [{ type: "lock", name: text, lease: 20_002, value: "", delayMs: 0, waits: true }],
      else: [],
    },
    { type: "kvSet", pairs: [["small", "earlier"]] },
    {
      type: "kvSet",
      pairs: [
        ["small", text],
        ["large", text.repeat(400)],
      ],
    },
    { type: "machineSet", name: text, address: "127.0.0.1", meta: {} },
    { type: "instanceSet", services: [{ name: text, instances: [someNode(1)] }] },
    { type: "roleSet", role: { name: text, rules: [] } },
    {
      type: "tokenAdd",
      isFirst: false,
      token: { id: text, hash: "h", name: text, rules: ["admin"], roles: [], expiresMs: 0 },
    },
    { type: "tokenAdd", isFirst: false, token: ofNode },
    { type: "tokenDelete", ids: [ofNode.id] },
  ];
  const payload = encodeMembership(membershipOf([], STATE_VERSION));
  return [
    { index: first, term: 1, r: 0, kind: ENTRY_KIND.membership, payload },
    ...commands.map((command, at) => commandEntry(first + 1 + at, command)),
  ];
}

const OLD = changesOfAllTables(1, "old");
const NEW = changesOfAllTables(12, "new");
const LAST = setEntry(23, ["small", "last"]);

let directory: ReturnType<typeof temporaryDirectory>;
let path: string;
/** The database after the entries `OLD`. The one at `path` also has `NEW`. */
let oldPath: string;
/** The contents of both. They are made once, because each store starts a thread. */
let files: { readonly old: Buffer; readonly new: Buffer } | undefined;

beforeEach(async () => {
  directory = temporaryDirectory();
  path = directory.file("state.db");
  oldPath = directory.file("old");
  files ??= { old: await fileAfter(OLD), new: await fileAfter(NEW) };
  writeFileSync(oldPath, files.old);
  writeFileSync(path, files.new);
});

async function fileAfter(entries: LogEntry[]): Promise<Buffer> {
  const store = await open(path);
  await store.apply(entries);
  await store.close();
  return readFileSync(path);
}

function edit(change: (bytes: Buffer) => void): void {
  const bytes = readFileSync(path);
  change(bytes);
  writeFileSync(path, bytes);
}

/** Where the only page of a table starts. */
function pageOf(sqlTable: string): number {
  const db = openForWriting(oldPath);
  const page = db.prepare("SELECT rootpage FROM sqlite_schema WHERE name = ?").pluck().get(sqlTable);
  db.close();
  return (Number(page) - 1) * PAGE_BYTES;
}

/** Reverts a table with its index, as if the disk had lost the writes. */
function revert(sqlTable: string): void {
  const db = openForWriting(path);
  db.prepare("ATTACH ? AS old").run(oldPath);
  db.exec(`DELETE FROM main."${sqlTable}"; INSERT INTO main."${sqlTable}" SELECT * FROM old."${sqlTable}"`).close();
}

async function hashAfter(...entries: LogEntry[]): Promise<string> {
  const sound = await open();
  await sound.apply(entries);
  return stateHash(sound);
}

const damaged = () => ({ code: "DISTER_ERR_DAMAGED", message: expect.stringContaining(`${path} is damaged`) });

test.each(sampleOf([...SQL_TABLES, "digest"], 3))(
  "the start finds intact but old rows in the table %s",
  async (sqlTable) => {
    revert(sqlTable);
    await expect(open(path)).rejects.toMatchObject(damaged());
  },
);

const DAMAGE: Record<string, () => void> = {
  "a flipped bit": () => edit((bytes) => bytes.write("o", bytes.indexOf("newnewnew"))),
  "a zeroed page": () => edit((bytes) => bytes.fill(0, pageOf("key_block"), pageOf("key_block") + PAGE_BYTES)),
  "an old page": () =>
    edit((bytes) =>
      readFileSync(oldPath).copy(bytes, pageOf("key_block"), pageOf("key_block"), pageOf("key_block") + PAGE_BYTES),
    ),
  "a zeroed header": () => edit((bytes) => bytes.fill(0, 0, 100)),
  "half of the file": () => writeFileSync(path, readFileSync(path).subarray(0, 8 * PAGE_BYTES)),
};

describe.each(sampleOf(Object.entries({ ...DAMAGE, "an old copy": () => copyFileSync(oldPath, path) }), 2))(
  "%s in the database of a running store",
  (_, damage) => {
    let store: Store;
    beforeEach(async () => {
      store = await open(path);
      damage();
    });

    test("affects neither a backup nor the snapshot for a peer", async () => {
      expect(await stateHash(store)).toBe(await hashAfter(...OLD, ...NEW));
      expect((await store.outgoing(0)).position.index).toBe(22);
    });

    test.each(["before", "after"])("is repaired by a scrub %s a checkpoint", async (order) => {
      await store.apply([LAST]);
      if (order === "after") await store.checkpoint();
      await store.scrub();
      // The new file takes further changes.
      const more = setEntry(24, ["large", textOf(1, 600)]);
      await store.apply([more]);
      await store.close();
      expect(await stateHash(await open(path))).toBe(await hashAfter(...OLD, ...NEW, LAST, more));
      expect(readdirSync(directory.path)).not.toContain("state.db.new");
    });
  },
);

test("a checkpoint that finds damage writes the database again", async () => {
  const store = await open(path);
  DAMAGE["a zeroed page"]!();
  await store.apply([LAST]);
  expect([(await store.checkpoint()).index, store.fileNumber]).toEqual([23, 1]);
  const changes = store.changesSince(0, 100);
  await store.close();
  const reopened = await open(path);
  expect(await stateHash(reopened)).toBe(await hashAfter(...OLD, ...NEW, LAST));
  expect(reopened.changesSince(0, 100)).toEqual(changes);
});

test("a scrub does not replace an intact database", async () => {
  const store = await open(path);
  await store.scrub();
  await store.apply([LAST]);
  await store.checkpoint();
  await store.scrub();
  expect(store.fileNumber).toBe(0);
});

test.each(Object.entries(DAMAGE))("the start finds %s, and the file can be moved aside", async (_, damage) => {
  damage();
  await expect(open(path)).rejects.toMatchObject(damaged());
  const bytes = readFileSync(path);
  expect(readFileSync(await moveDatabaseAside(path)).equals(bytes)).toBe(true);
  expect((await open(path)).applied().index).toBe(0);
});

describe("the digest that members compare", () => {
  function digestOf(state: State): number {
    const digests = new StateDigests({ isBusy: false, next: async () => {} });
    digests.applied(state, true);
    return digests.all[0]!.hash;
  }

  function stateAfter(...entries: LogEntry[]): State {
    const state = emptyState();
    applyEntries(state, entries);
    return state;
  }

  const sumOf = (table: Table<State>, state: State) => [...table.checksums(state)].reduce((sum, one) => sum + one, 0);

  // Histories differ between members.
  test.each(TABLES.filter((table) => table !== HISTORY_TABLE))("depends on the table $name", (table) => {
    expect(sumOf(table, stateAfter(...OLD, ...NEW))).not.toBe(sumOf(table, stateAfter(...OLD)));
    const state = stateAfter(...OLD);
    const before = digestOf(state);
    const checksums = vi.spyOn(table, "checksums").mockReturnValue([]);
    expect(digestOf(state)).not.toBe(before);
    checksums.mockRestore();
  });

  test.each<Partial<State>>([
    { logTimeMs: 1 },
    { serviceLogId: 1 },
    { appliedLogId: 1 },
    { membership: membershipOf([MEMBER]) },
  ])("depends on %j", (head) => {
    const state = stateAfter(...OLD);
    expect(digestOf({ ...state, ...head })).not.toBe(digestOf(state));
  });

  test("is computed at a command `digest`, also in the middle of a batch, and many regular ones do not displace it", async () => {
    const one = await open();
    const other = await open();
    const request = commandEntry(12, { type: "digest" });
    const empty = (_: unknown, at: number) => ({
      index: 14 + at,
      term: 1,
      r: 0,
      kind: ENTRY_KIND.empty,
      payload: new Uint8Array(),
    });
    await one.apply([...OLD, request]);
    await other.apply([...OLD, request, setEntry(13, ["small", "later"])]);
    await other.apply(Array.from({ length: 20_000 }, empty));
    await expect.poll(() => one.digests()).toMatchObject([{ index: 12 }]);
    await expect.poll(() => other.digests()[0]).toEqual(one.digests()[0]);
  });
});
