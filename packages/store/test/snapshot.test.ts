import { statSync } from "node:fs";
import { LIMITS } from "@dister/types";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { stateHash } from "../src/index.ts";
import { commandEntry, drain, membershipEntry, open, setEntry, TIME_MS, textOf, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

// Written by hand according to packages/store/docs/snapshot.md, which has the same bytes: one key, one request, no service.
const GOLDEN = [
  "00000071 00000000 5549c41e",
  "01 00000025  07  01 01  954e 00 8094ebdc03  14 7b2276223a312c226d656d62657273223a5b5d7d  02 02 01 04 01",
  "02 00000008  00  01 61  01 31  01 01 01",
  "04 00000010  00  02 7231  8094ebdc03  01  01 00 00 954e 01",
  "ff 00000020  70c8e89596006d395932f2d7d00ca58151043bb79edc4a2e3b317fc9c746eb98",
]
  .join("")
  .replaceAll(" ", "");

const golden = () => commandEntry(1, { type: "kvSet", pairs: [["a", "1"]] }, { requestId: "r1", r: 5 });

describe("golden bytes of a snapshot", () => {
  test("a store with one key creates the golden snapshot", async () => {
    const store = await open();
    await store.apply([golden()]);
    const chunks = await drain(await store.snapshot());
    expect(chunks.map((chunk) => chunk.toString("hex"))).toEqual([GOLDEN]);
  });

  test("a store can be restored from the golden snapshot", async () => {
    const store = await open();
    const sink = await store.restore({ index: 1, term: 1 }, NO_MEMBERSHIP);
    await sink.write(Buffer.from(GOLDEN, "hex"));
    await sink.commit();
    expect(store.kv("a")).toEqual({ key: "a", value: "1", createIndex: 1, modifyIndex: 1, version: 1 });
    expect(store.outcome("r1")).toEqual({ logId: 10_005, changed: 1 });
    expect(store.appliedLogId()).toBe(10_005);
    expect(store.restoredFrom()).toEqual({ index: 1, term: 1 });
  });

  test("a golden snapshot with any byte changed is rejected, and nothing is restored", async () => {
    const store = await open();
    const bytes = Buffer.from(GOLDEN, "hex");
    for (let at = 0; at < bytes.length; at++) {
      const damaged = Buffer.from(bytes);
      damaged[at]! ^= 0x40;
      const sink = await store.restore({ index: 1, term: 1 }, NO_MEMBERSHIP);
      const restored = sink.write(damaged).then(() => sink.commit());
      await expect(restored, `byte ${at}`).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    }
    expect(store.applied()).toEqual({ index: 0, term: 0 });
    expect(store.kvCount()).toBe(0);
  });
});

describe("a large snapshot", () => {
  test("a large snapshot has full chunks except for the last, and splits a value larger than a chunk", async () => {
    const store = await open();
    await store.apply([setEntry(1, ["large", textOf(1, LIMITS.valueBytesMax)], ["small", "1"])]);
    const chunks = await drain(await store.snapshot());
    expect(chunks).toHaveLength(5);
    expect(chunks.slice(0, -1).every((chunk) => chunk.length === LIMITS.snapshotChunkBytes)).toBe(true);
    const other = await open();
    await transfer(store, other);
    expect(other.kv("large")?.value).toBe(textOf(1, LIMITS.valueBytesMax));
  });

  test("reading a large snapshot yields to the event loop between chunks", async () => {
    // A machine on which every record uses up a turn.
    let nowMs = 0;
    const clock = vi.spyOn(performance, "now").mockImplementation(() => (nowMs += 10));
    onTestFinished(() => clock.mockRestore());
    const store = await open();
    await store.apply([setEntry(1, ...Array.from({ length: 6 }, (_, at) => [`k${at}`, textOf(at, 2 ** 18)] as const))]);
    let turns = 0;
    const count = () => {
      turns++;
      again = setImmediate(count);
    };
    let again = setImmediate(count);
    const source = await store.snapshot();
    let chunks = 0;
    for await (const chunk of source.chunks) chunks += chunk.length > 0 ? 1 : 0;
    source.close();
    clearImmediate(again);
    expect(chunks).toBeGreaterThan(5);
    expect(turns).toBeGreaterThanOrEqual(chunks - 2);
  });
});

describe("restoring", () => {
  test("a restore notifies reset listeners once, when the new state is readable", async () => {
    const source = await open();
    await source.apply([setEntry(1, ["a", "1"]), setEntry(2, ["b", "1"])]);
    const store = await open();
    const received: unknown[] = [];
    store.onChange((event) => received.push(event));
    store.onReset((logId) => received.push(["reset", logId, store.kv("b")?.value]));
    await transfer(source, store);
    expect(received).toEqual([["reset", source.appliedLogId(), "1"]]);
    expect(store.changesSince(0, 10)).toEqual({ compacted: true, oldestLogId: source.appliedLogId() });
  });

  test("in every turn between the replacement of the file and the reset, the file has no number", async () => {
    const source = await open();
    await source.apply([setEntry(1, ["a", "1"])]);
    const path = temporaryDirectory().file("state.db");
    const store = await open(path);
    const { ino } = statSync(path);
    const seen = new Set<number | undefined>();
    const look = (): void => {
      if (statSync(path).ino !== ino) seen.add(store.fileNumber);
      again = setImmediate(look);
    };
    let again = setImmediate(look);
    store.onReset(() => clearImmediate(again));
    await transfer(source, store);
    expect([[...seen], store.fileNumber]).toEqual([[undefined], 1]);
  });

  test("a restore ends active snapshot reads with an error", async () => {
    const store = await open();
    await store.apply([setEntry(1, ["a", textOf(1, LIMITS.valueBytesMax)])]);
    const source = await store.snapshot();
    const newer = await open();
    await newer.apply([setEntry(1, ["a", "1"]), setEntry(2, ["b", "1"])]);
    const reading = (async () => {
      let swapped = false;
      for await (const chunk of source.chunks) {
        expect(chunk.length).toBeGreaterThan(0);
        if (!swapped) await transfer(newer, store);
        swapped = true;
      }
    })();
    await expect(reading).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    source.close();
    expect(store.kv("a")?.value).toBe("1");
  });

  test("S8: a snapshot includes the membership", async () => {
    const store = await open();
    const member = { id: "0000000000000001", name: "n", role: 0, voter: true } as const;
    const address = { host: "h", ports: { raft: 1, repl: 2, api: 3 } };
    await store.apply([membershipEntry(1, { members: [{ ...member, address }] })]);
    const other = await open();
    await transfer(store, other);
    expect(other.membership()).toEqual({ members: [{ ...member, address }] });
    expect(await stateHash(other)).toBe(await stateHash(store));
  });

  test("S8: expired and retained requests are equal on a restored node, also later", async () => {
    const entries = [0, 1, 2].map((at) =>
      commandEntry(
        at + 1,
        { type: "kvDelete", keys: [] },
        { timeMs: TIME_MS + at * (LIMITS.requestIdRetentionMs / 2 + 60_000) },
      ),
    );
    const store = await open();
    await store.apply(entries);
    expect(store.outcome("r1")).toBeUndefined();
    const other = await open();
    await transfer(store, other);
    expect(other.outcome("r1")).toBeUndefined();
    expect(other.outcome("r2")).toEqual(store.outcome("r2"));
    const later = commandEntry(
      4,
      { type: "kvDelete", keys: [] },
      { timeMs: TIME_MS + 2 * LIMITS.requestIdRetentionMs },
    );
    await store.apply([later]);
    await other.apply([later]);
    expect(other.outcome("r2")).toBeUndefined();
    expect(await stateHash(other)).toBe(await stateHash(store));
  });
});

test("the hash of a state depends on all of its content and on its position", async () => {
  const a = await open();
  const b = await open();
  const c = await open();
  await a.apply([setEntry(1, ["a", "1"])]);
  await b.apply([setEntry(1, ["a", "2"])]);
  await c.apply([setEntry(1, ["a", "1"]), commandEntry(2, { type: "kvDelete", keys: [] }, { requestId: "r1" })]);
  const hashes = await Promise.all([a, b, c].map((store) => stateHash(store)));
  expect(new Set(hashes).size).toBe(3);
});
