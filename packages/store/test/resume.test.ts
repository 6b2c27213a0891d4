import { closeSync, ftruncateSync, openSync, readdirSync, writeSync } from "node:fs";
import { sampleOf } from "@dister/testing/internal";
import { LIMITS, type OutgoingSnapshot } from "@dister/types";
import { beforeEach, describe, expect, test } from "vitest";
import type { Store } from "../src/index.ts";
import { open, setEntry, textOf, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

let directory: ReturnType<typeof temporaryDirectory>;
beforeEach(() => {
  directory = temporaryDirectory();
});
const BLOCK = LIMITS.snapshotChunkBytes;

const opened = (name: string): Promise<Store> => open(directory.file(name));

/** A store with a snapshot of six chunks, and the chunks. */
async function source(): Promise<{ store: Store; ready: OutgoingSnapshot; chunks: Uint8Array[] }> {
  const store = await opened("source.db");
  const large = Array.from({ length: 5 }, (_, at) => setEntry(at + 1, [`k${at}`, textOf(at, BLOCK)]));
  await store.apply(large);
  const ready = await store.outgoing(1);
  return { store, ready, chunks: await read(ready, 0) };
}

async function read(ready: OutgoingSnapshot, first: number): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of ready.chunksFrom(first)) chunks.push(chunk);
  return chunks;
}

const restore = (store: Store, { position, membership, content }: OutgoingSnapshot) =>
  store.restore(position, membership, content);

/** Receives the first chunks and stops like a process that ends. */
async function receiveSome(ready: OutgoingSnapshot, chunks: readonly Uint8Array[]): Promise<void> {
  const store = await open(directory.file("state.db"));
  const sink = await restore(store, ready);
  for (const chunk of chunks) await sink.write(chunk);
  await store.close();
}

function damage(name: string, at: number, bytes: Uint8Array): void {
  const fd = openSync(directory.file(name), "r+");
  writeSync(fd, bytes, 0, bytes.length, at);
  closeSync(fd);
}

describe("a transfer that ended with its process", () => {
  test("S2: an interrupted transfer resumes after its last chunk, and restores the state of the sender", async () => {
    const { ready, chunks } = await source();
    await receiveSome(ready, chunks.slice(0, 4));
    const store = await opened("state.db");
    const sink = await restore(store, ready);
    expect(sink.chunkCount).toBe(4);
    for (const chunk of chunks.slice(4)) await sink.write(chunk);
    await sink.commit();
    expect(store.kv("k4")?.value).toBe(textOf(4, BLOCK));
    expect(store.applied()).toEqual(ready.position);
    expect(readdirSync(directory.path).filter((name) => name.startsWith("state.db."))).toEqual(["state.db.lock"]);
  });

  const damages: [what: string, chunks: number, harm: () => void][] = [
    [
      "a flipped bit in the second chunk",
      1,
      () => damage("state.db.incoming-chunks", 2 * BLOCK + 500, Buffer.of(0xff)),
    ],
    [
      "a hole instead of the third chunk",
      2,
      () => damage("state.db.incoming-chunks", 3 * BLOCK, new Uint8Array(BLOCK)),
    ],
    [
      "a fourth chunk truncated by a power loss",
      3,
      () => {
        const fd = openSync(directory.file("state.db.incoming-chunks"), "r+");
        ftruncateSync(fd, 4 * BLOCK + 77);
        closeSync(fd);
      },
    ],
    ["a damaged head", 0, () => damage("state.db.incoming-chunks", 20, Buffer.from("zz"))],
    ["a head of a different file", 0, () => damage("state.db.incoming-chunks", 0, Buffer.from("SQLi"))],
  ];
  test.each(sampleOf(damages))(
    "S2: a transfer with %s resumes after the last valid chunk",
    async (_what, sound, harm) => {
      const { ready, chunks } = await source();
      await receiveSome(ready, chunks.slice(0, 4));
      harm();
      const store = await opened("state.db");
      const sink = await restore(store, ready);
      expect(sink.chunkCount).toBe(sound);
      for (const chunk of chunks.slice(sound)) await sink.write(chunk);
      await sink.commit();
      expect(store.kv("k4")?.value).toBe(textOf(4, BLOCK));
    },
  );

  test("S2: an interrupted transfer is removed when another snapshot arrives, and when the log reaches its position", async () => {
    const { ready, chunks } = await source();
    await receiveSome(ready, chunks.slice(0, 4));
    const store = await opened("state.db");
    const sink = await store.restore({ ...ready.position, index: 99 }, ready.membership, ready.content);
    expect(sink.chunkCount).toBe(0);
    sink.abort();
    await expect.poll(() => readdirSync(directory.path)).not.toContain("state.db.incoming-chunks");
    const again = await restore(store, ready);
    await again.write(chunks[0]!);
    again.suspend();
    await store.apply(Array.from({ length: 6 }, (_, at) => setEntry(at + 1, [`k${at}`, "by the log"])));
    await store.checkpoint();
    expect(readdirSync(directory.path)).not.toContain("state.db.incoming-chunks");
  });

  test("S2: an interrupted transfer is removed at the start if the state is newer", async () => {
    const { ready, chunks } = await source();
    await receiveSome(ready, chunks.slice(0, 4));
    const store = await open(directory.file("state.db"));
    await store.apply(Array.from({ length: 5 }, (_, at) => setEntry(at + 1, [`k${at}`, "by the log"])));
    await store.close();
    await opened("state.db");
    expect(readdirSync(directory.path)).not.toContain("state.db.incoming-chunks");
  });
});

describe("an outgoing snapshot", () => {
  test("an outgoing snapshot is available after a restart, unless it is newer than the state", async () => {
    const { store, ready, chunks } = await source();
    await store.close();
    const again = await opened("source.db");
    await again.apply([setEntry(6, ["later", "1"])]);
    const found = await again.outgoing(ready.position.index);
    expect([found.position, found.content]).toEqual([ready.position, ready.content]);
    expect(await read(found, 3)).toEqual(chunks.slice(3));
    expect((await again.outgoing(6)).position.index).toBe(6);
  });

  test("a damaged outgoing snapshot causes an error, and the next request builds a new one", async () => {
    const { store, ready, chunks } = await source();
    damage("source.db.outgoing", 3 * BLOCK + 100, Buffer.from("damage"));
    const got: Uint8Array[] = [];
    const reading = (async () => {
      for await (const chunk of ready.chunksFrom(0)) got.push(chunk);
    })();
    await expect(reading).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    expect(got).toEqual(chunks.slice(0, 2));
    const rebuilt = await store.outgoing(1);
    expect(await read(rebuilt, 0)).toEqual(chunks);
  });

  test("a snapshot transfer blocks neither checkpoints nor the write-ahead log", async () => {
    const { store, ready } = await source();
    const reading = ready.chunksFrom(0)[Symbol.asyncIterator]();
    await reading.next();
    await store.apply([setEntry(6, ["later", "1"])]);
    expect((await store.checkpoint()).index).toBe(6);
  });

  test("an outgoing snapshot is removed when the state is replaced", async () => {
    const { store, ready } = await source();
    const ahead = await opened("ahead.db");
    await ahead.apply(Array.from({ length: 9 }, (_, at) => setEntry(at + 1, [`a${at}`, "1"])));
    await transfer(ahead, store);
    await expect(read(ready, 0)).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    expect(readdirSync(directory.path)).not.toContain("source.db.outgoing");
  });
});

test("S6: reading and inserting rows yields to the event loop often", async () => {
  const store = await opened("many.db");
  const pairs = Array.from({ length: 5_000 }, (_, at) => [`key${at}`, "v"] as const);
  await store.apply([setEntry(1, ...pairs)]);
  let turns = 0;
  const count = (): void => {
    turns++;
    again = setImmediate(count);
  };
  let again = setImmediate(count);
  const ready = await store.outgoing(1);
  const reading = turns;
  const other = await opened("other.db");
  const sink = await restore(other, ready);
  for (const chunk of await read(ready, 0)) await sink.write(chunk);
  turns = 0;
  await sink.commit();
  clearImmediate(again);
  // 100 rows per turn.
  expect(Math.min(reading, turns)).toBeGreaterThanOrEqual(49);
});
