import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { setImmediate } from "node:timers/promises";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { beforeEach, describe, expect, test } from "vitest";
import { encode } from "../src/codec/codec.ts";
import type { RowChange } from "../src/core/table.ts";
import { stateHash } from "../src/index.ts";
import { LEASE_TABLE } from "../src/leases/table.ts";
import { INSTANCE_TABLE, SERVICE_TABLE } from "../src/services/table.ts";
import { type Database, openForWriting } from "../src/sqlite/database.ts";
import { readDigest } from "../src/sqlite/row-reader.ts";
import { RowWriter } from "../src/sqlite/row-writer.ts";
import { commandEntry, open, openReader, setEntry, TIME_MS, textOf, transfer } from "./harness.ts";
import { instanceRow, serviceRow } from "./snapshot-records.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

let directory: ReturnType<typeof temporaryDirectory>;
beforeEach(() => {
  directory = temporaryDirectory();
});

const mode = (path: string) => (statSync(path).mode & 0o777).toString(8);

describe("a database in a file", () => {
  test("a reopened database has the complete state, which is durable", async () => {
    const path = directory.file("state.db");
    const first = await open(path);
    await first.apply([setEntry(1, ["a", "1"]), setEntry(2, ["a", "2"])]);
    await first.close();
    expect(readdirSync(dirname(path))).toEqual(["state.db", "state.db.lock"]);
    const again = await open(path);
    expect(again.kv("a")).toEqual({ key: "a", value: "2", createIndex: 1, modifyIndex: 2, version: 2 });
    expect(again.outcome("r1")).toEqual({ logId: 10_001, changed: 1 });
    expect([again.applied(), again.durable()]).toEqual([
      { index: 2, term: 1 },
      { index: 2, term: 1 },
    ]);
    expect(again.changesSince(10_001, 10)).toMatchObject({ events: [{ key: "a", logId: 20_002 }] });
  });

  test("X11: all files of a database are accessible to their owner only", async () => {
    const path = directory.file("state.db");
    const store = await open(path);
    await store.apply([setEntry(1, ["a", "1"])]);
    await store.outgoing(1);
    const sink = await store.restore({ index: 9, term: 1 }, NO_MEMBERSHIP);
    expect([path, `${path}-wal`, `${path}.incoming-chunks`, `${path}.outgoing`].map(mode)).toEqual([
      "600",
      "600",
      "600",
      "600",
    ]);
    sink.abort();
    await store.close();
    chmodSync(path, 0o644);
    await open(path);
    expect(mode(path)).toBe("600");
  });

  test("an aborted restore keeps the old database and leaves no files", async () => {
    const path = directory.file("state.db");
    const store = await open(path);
    await store.apply([setEntry(1, ["a", "1"])]);
    const sink = await store.restore({ index: 9, term: 1 }, NO_MEMBERSHIP);
    sink.abort();
    await expect(sink.write(new Uint8Array(20))).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    await store.close();
    expect(readdirSync(directory.path)).toEqual(["state.db", "state.db.lock"]);
  });

  test("a reopened database has the restored state, and applying continues from there", async () => {
    const ahead = await open();
    await ahead.apply(Array.from({ length: 5 }, (_, at) => setEntry(at + 1, [`k${at}`, "1"])));
    const path = directory.file("state.db");
    const store = await open(path);
    await store.apply([setEntry(1, ["old", "1"])]);
    await transfer(ahead, store);
    await store.apply([setEntry(6, ["k5", "1"])]);
    await store.close();
    await ahead.close();
    expect(readdirSync(directory.path)).toEqual(["state.db", "state.db.lock"]);
    const again = await open(path);
    expect(again.kvPage({ prefix: "", after: "", limit: 10 }).map((record) => record.key)).toEqual(
      [0, 1, 2, 3, 4, 5].map((at) => `k${at}`),
    );
    expect(again.restoredFrom()).toEqual({ index: 5, term: 1 });
    expect(again.applied()).toEqual({ index: 6, term: 1 });
  });

  test("a checkpoint is incomplete while another process reads, and complete afterwards", async () => {
    const path = directory.file("state.db");
    const store = await open(path);
    await store.apply([setEntry(1, ["a", "1"])]);
    await store.checkpoint();
    const reader = openReader(path);
    await store.apply([setEntry(2, ["a", "2"])]);
    expect(await store.checkpoint()).toEqual({ index: 1, term: 1 });
    reader.close();
    expect(await store.checkpoint()).toEqual({ index: 2, term: 1 });
  });

  test("a snapshot that is being read does not delay a checkpoint", async () => {
    const store = await open(directory.file("state.db"));
    await store.apply([setEntry(1, ["a", "1"])]);
    const source = await store.snapshot();
    await store.apply([setEntry(2, ["a", "2"])]);
    expect(await store.checkpoint()).toEqual({ index: 2, term: 1 });
    source.close();
  });
});

describe("P5: opening refuses", () => {
  const refused = (path: string, reason: RegExp, code = "DISTER_ERR_DAMAGED") =>
    expect(open(path)).rejects.toMatchObject({ code, message: expect.stringMatching(reason) });

  /** Returns the file of a closed store with some keys. */
  async function soundFile(): Promise<Buffer> {
    const path = directory.file("sound.db");
    const store = await open(path);
    await store.apply(Array.from({ length: 50 }, (_, at) => setEntry(at + 1, [`k${at}`, textOf(at, 500)])));
    await store.close();
    return readFileSync(path);
  }
  let soundBytes: Buffer | undefined;

  /** A closed database of the store, modified by `change`. */
  async function changed(change: (db: Database) => void): Promise<string> {
    const path = directory.file("changed.db");
    soundBytes ??= await soundFile();
    writeFileSync(path, soundBytes, { mode: 0o600 });
    const db = openForWriting(path);
    change(db);
    db.close();
    return path;
  }

  test("P5: opening rejects a newer format and does not modify the database", async () => {
    const path = await changed((db) => db.pragma("user_version = 12"));
    const before = readFileSync(path);
    await refused(
      path,
      /newer release of dister: it has version 12, and this release supports up to version 11/,
      "DISTER_ERR_NEWER",
    );
    expect(readFileSync(path).equals(before)).toBe(true);
  });

  test("P5: opening rejects a foreign database and does not modify it", async () => {
    const path = directory.file("foreign.db");
    writeFileSync(path, "");
    const db = openForWriting(path);
    db.exec("CREATE TABLE theirs (a)");
    db.close();
    const before = readFileSync(path);
    await refused(path, /not a dister database/, "DISTER_ERR_STORE");
    expect(readFileSync(path).equals(before)).toBe(true);
  });

  test("P5: opening rejects other files and a missing directory", async () => {
    const path = directory.file("text.db");
    writeFileSync(path, "this is not a database, however long it may be".repeat(100));
    await refused(path, /not a database/);
    await expect(open(directory.file("missing/state.db"))).rejects.toMatchObject({ code: "DISTER_ERR_DISK" });
    mkdirSync(directory.file("directory.db"));
    await expect(open(directory.file("directory.db"))).rejects.toMatchObject({ code: /DISTER_ERR_(STORE|DISK)/ });
  });

  test("P5: opening rejects a database with any page zeroed", async () => {
    const path = await changed(() => {});
    const bytes = readFileSync(path);
    for (let page = 1; page < bytes.length / 4096; page++) {
      const damaged = directory.file(`damaged-${page}.db`);
      copyFileSync(path, damaged);
      writeFileSync(damaged, Buffer.from(bytes).fill(0, page * 4096, (page + 1) * 4096));
      await refused(damaged, /./);
    }
  });

  test("P5: opening rejects a database with an inconsistent structure, even if every row is readable", async () => {
    const path = await changed(() => {});
    const bytes = readFileSync(path);
    // The header counts free pages that do not exist.
    bytes.writeUInt32BE(5, 36);
    writeFileSync(path, bytes);
    await refused(path, /damaged/);
  });

  test("P5: opening rejects a database with a flipped bit in a value", async () => {
    const path = await changed(() => {});
    const bytes = readFileSync(path);
    const at = bytes.indexOf(textOf(7, 500).slice(0, 100));
    expect(at).toBeGreaterThan(0);
    bytes[at]! ^= 1;
    writeFileSync(path, bytes);
    await refused(path, /changed.db is damaged: a row of \w+ has a wrong checksum/);
  });

  const service: RowChange = ["service", "s", encode(SERVICE_TABLE.codec, serviceRow())];
  const instance = (cell: Buffer): RowChange => ["instance", "s/a", cell];
  const sound = encode(INSTANCE_TABLE.codec, instanceRow());
  /** Each byte of the state of an instance as the start of a longer number, and a row that is too short or too long. */
  const stateAt = sound.indexOf("}") + 1;
  const damaged = [
    ...Array.from(sound.subarray(stateAt), (_, at) => Buffer.from(sound).fill(0xff, stateAt + at, stateAt + at + 1)),
    sound.subarray(0, -1),
    Buffer.concat([sound, Buffer.of(0)]),
  ];

  test("P5: opening rejects invalid rows", async () => {
    const cases: RowChange[][] = [
      [service, instance(encode(INSTANCE_TABLE.codec, instanceRow({ definition: "{}" })))],
      [["service", "t", service[2]]],
      [instance(sound)],
      ...damaged.map((cell) => [service, instance(cell)]),
      // A membership `{}`, an incomplete session, text in place of bytes, and a row under another key.
      [["head", 0, Buffer.from("01 0101 01 00 00 0000 027b7d".replaceAll(" ", ""), "hex")]],
      [["request", "x", Buffer.from("0001780101", "hex")]],
      [["request", "x", "{}"]],
      [["lease", 2, encode(LEASE_TABLE.codec, { id: 1, ttlMs: 0 })]],
    ];
    for (const rows of cases) {
      directory = temporaryDirectory();
      const path = await changed((db) => {
        const writer = new RowWriter(db, readDigest(db));
        writer.write(rows);
        writer.commit();
      });
      await refused(path, /invalid row/);
    }
  });
});

describe("P5: a failure of the store", () => {
  test("P5: a failed checkpoint stops the store, keeps the applied state readable, and leaves the old state on the disk", {
    tags: "slow",
  }, async () => {
    const path = directory.file("state.db");
    const store = await open(path);
    await store.apply([setEntry(1, ["a", "1"])]);
    await store.checkpoint();
    await store.apply([setEntry(2, ["a", "2"])]);
    // A concurrent writer, which the contract excludes, is the simplest way to make SQLite fail.
    const other = openForWriting(path);
    other.exec("BEGIN IMMEDIATE");
    await expect(store.checkpoint()).rejects.toMatchObject({ code: "DISTER_ERR_STORE" });
    other.exec("ROLLBACK");
    other.close();
    await expect(store.apply([setEntry(3, ["b", "1"])])).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
    await expect(store.checkpoint()).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
    expect(store.kv("a")?.value).toBe("2");
    await store.close();
    const again = await open(path);
    expect(again.applied().index).toBe(1);
    await again.apply([setEntry(2, ["a", "2"])]);
    expect(again.kv("a")).toMatchObject({ value: "2", version: 2 });
  });

  test("P5: an undecodable entry changes nothing, also not by earlier entries of its batch", async () => {
    const store = await open(directory.file("state.db"));
    await store.apply([setEntry(1, ["a", "1"])]);
    const received: unknown[] = [];
    store.onChange((event) => received.push(event));
    const broken = { ...setEntry(4, ["c", "1"]), payload: Uint8Array.of(9) };
    await expect(store.apply([setEntry(2, ["a", "2"]), setEntry(3, ["b", "1"]), broken])).rejects.toMatchObject({
      code: "DISTER_ERR_ENTRY",
    });
    expect(store.kvCount()).toBe(1);
    expect(store.kv("a")?.version).toBe(1);
    expect(store.outcome("r2")).toBeUndefined();
    expect(store.appliedLogId()).toBe(10_001);
    expect(received).toEqual([]);
  });
});

test("a checkpoint while a restore replaces the database waits for the new one", async () => {
  const ahead = await open();
  await ahead.apply(Array.from({ length: 9 }, (_, at) => setEntry(at + 1, ["a", `${at + 1}`])));
  const path = directory.file("state.db");
  const store = await open(path);
  await store.apply([setEntry(1, ["a", "old"])]);
  await store.checkpoint();
  await store.apply([setEntry(2, ["a", "unsaved"])]);
  const restored = transfer(ahead, store);
  // The received chunks are removed directly before the replacement.
  while (!existsSync(`${path}.incoming-chunks`)) await setImmediate();
  while (existsSync(`${path}.incoming-chunks`)) await setImmediate();
  expect((await store.checkpoint()).index).toBe(9);
  await restored;
  expect(store.kv("a")?.value).toBe("9");
});

test("a closed store rejects reads", async () => {
  const store = await open();
  await store.close();
  expect(() => store.kv("a")).toThrow(expect.objectContaining({ code: "DISTER_ERR_STOPPED" }));
  expect(() => store.kvPage({ prefix: "", after: "", limit: 1 })).toThrow(
    expect.objectContaining({ code: "DISTER_ERR_STOPPED" }),
  );
});

test("a key with half of a surrogate pair is missing, even if U+FFFD exists", async () => {
  const store = await open();
  await store.apply([setEntry(1, ["\uFFFD", "1"])]);
  expect(store.kv("\uD800")).toBeUndefined();
  expect(store.kvPage({ prefix: "\uD800", after: "", limit: 1 })).toEqual([]);
});

test("C3: an expired and reused request id has the newer outcome, also on a reopened node", async () => {
  const path = directory.file("state.db");
  const store = await open(path);
  const steady = await open();
  const nothing = { type: "kvDelete", keys: [] } as const;
  const at = (index: number, requestId: string, minutes: number) =>
    commandEntry(index, nothing, { requestId, timeMs: TIME_MS + minutes * 60_000 });
  const entries = [at(1, "again", 0), at(2, "kept", 10), at(3, "kept", 17), at(4, "again", 1), at(5, "other", 27)];
  await store.apply(entries);
  await steady.apply(entries);
  expect(steady.outcome("again")?.logId).toBe(40_004);
  expect(steady.outcome("kept")).toBeUndefined();
  await store.close();
  const again = await open(path);
  for (const id of ["again", "kept", "other"]) expect(again.outcome(id)).toEqual(steady.outcome(id));
  expect(await stateHash(again)).toBe(await stateHash(steady));
});
