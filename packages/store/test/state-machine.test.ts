import { entryLogId, LIMITS } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { describe, expect } from "vitest";
import type { Store } from "../src/index.ts";
import { check, EntryMaker, filling, someMembership } from "./check.ts";
import { drain, sameBytes, transfer, writeAll } from "./harness.ts";

describe("applying", () => {
  check("a new state machine is before the first entry", async (store) => {
    expect(store.applied(), "applied").toEqual({ index: 0, term: 0 });
    expect(store.durable(), "durable").toEqual({ index: 0, term: 0 });
    expect(store.restoredFrom(), "restoredFrom").toEqual({ index: 0, term: 0 });
    expect(store.membership(), "membership").toBeUndefined();
  });

  check("apply returns one result per entry, undefined for entries without a command", async (store, make) => {
    make.term = 3;
    const entries = [make.empty(), make.set(["a", "1"]), make.membership(someMembership(3)), make.set(["b", "2"])];
    const results = await store.apply(entries);
    expect(
      results.map((result) => result?.logId ?? null),
      "log ids of the results",
    ).toEqual([null, entryLogId(entries[1]!), null, entryLogId(entries[3]!)]);
    expect(store.applied(), "applied").toEqual({ index: 4, term: 3 });
  });

  check("apply without entries changes nothing", async (store) => {
    expect(await store.apply([]), "results").toEqual([]);
    expect(store.applied(), "applied").toEqual({ index: 0, term: 0 });
  });

  check("a membership entry sets the membership as of its index", async (store, make) => {
    await store.apply([make.membership(someMembership(1)), make.empty()]);
    expect(store.membership(), "membership").toEqual(someMembership(1));
    await store.apply([make.membership(someMembership(3)), make.membership(someMembership(2))]);
    expect(store.membership(), "membership").toEqual(someMembership(2));
  });

  check("an entry at or below applied, and a gap, break an invariant and change nothing", async (store, make) => {
    const first = make.set(["a", "1"]);
    const second = make.set(["a", "2"]);
    const third = make.set(["a", "3"]);
    await store.apply([first]);
    await expect(store.apply([first]), "an applied entry").rejects.toThrow();
    await expect(store.apply([third]), "a gap").rejects.toThrow();
    await expect(store.apply([second, second]), "a repeated entry").rejects.toThrow();
    expect(store.applied(), "applied").toEqual({ index: 1, term: 1 });
  });

  check("an undecodable command stops the state machine, and its batch has no effect", async (store, make) => {
    await store.apply([make.set(["a", "1"])]);
    const bad = [make.set(["a", "2"]), make.membership(someMembership(1)), make.unreadable()];
    await expect(store.apply(bad), "an undecodable command").rejects.toMatchObject({ code: "DISTER_ERR_ENTRY" });
    expect(store.applied(), "applied").toEqual({ index: 1, term: 1 });
    expect(store.membership(), "membership of a failed batch").toBeUndefined();
    await expect(store.apply(bad.slice(0, 1)), "applying after a failure").rejects.toThrow();
  });

  check("durable is never above applied, and a checkpoint makes them equal", async (store, make) => {
    await store.apply([make.set(["a", "1"]), make.empty()]);
    expect(store.durable().index).toBeLessThanOrEqual(store.applied().index);
    expect(await store.checkpoint(), "result of the checkpoint").toEqual({ index: 2, term: 1 });
    expect(store.durable(), "durable").toEqual({ index: 2, term: 1 });
  });

  check("a closed state machine rejects all operations", async (store, make) => {
    await store.close();
    await expect(store.apply([make.empty()]), "applying").rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
    await expect(store.checkpoint(), "a checkpoint").rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
    await expect(store.snapshot(), "a snapshot").rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
    await store.close();
  });
});

describe("repeating", () => {
  const put = (value: string) => ({ type: "kvSet", pairs: [["a", value]] }) as const;

  check("C3: a repeated request id returns the stored outcome and has no second effect", async (store, make) => {
    const [first] = await store.apply([make.command(put("1"), "again")]);
    const [other, second] = await store.apply([make.set(["b", "1"]), make.command(put("2"), "again")]);
    expect(second, "outcome of the repeated request").toEqual(first);
    expect(other!.logId, "log id of another request").toBeGreaterThan(first!.logId);
    const [inOneBatch, again] = await store.apply([make.command(put("3"), "x"), make.command(put("4"), "x")]);
    expect(again, "outcome of a request repeated in one batch").toEqual(inOneBatch);
  });

  check("C3: a request id expires by log time, which never decreases", async (store, make) => {
    const [first] = await store.apply([make.command(put("1"), "old")]);
    make.timeMs += LIMITS.requestIdRetentionMs;
    const [kept] = await store.apply([make.command(put("2"), "old")]);
    expect(kept, "outcome at the end of the retention").toEqual(first);
    make.timeMs += 1_000;
    await store.apply([make.command(put("3"), "newer")]);
    // A leader with a slow clock must neither restore expired requests nor expire new ones.
    make.timeMs -= LIMITS.requestIdRetentionMs * 2;
    const again = make.command(put("4"), "old");
    const [fresh, repeated] = await store.apply([again, make.command(put("5"), "old")]);
    expect(fresh?.logId, "log id of an expired request").toEqual(entryLogId(again));
    expect(repeated, "outcome of the repeated request").toEqual(fresh);
  });

  check("C3: a snapshot includes stored outcomes", async (store, make, another) => {
    const [first] = await store.apply([make.command(put("1"), "again")]);
    const other = await another();
    await transfer(store, other);
    const [second] = await other.apply([make.command(put("2"), "again")]);
    expect(second, "outcome on another node").toEqual(first);
  });
});

describe("snapshots", () => {
  check("S8: snapshots of equal states are equal byte by byte for any batches", async (store, make, another) => {
    const other = await another();
    const entries = filling(make);
    await store.apply(entries);
    for (const entry of entries) await other.apply([entry]);
    const a = await read(store);
    const b = await read(other);
    expect(a.length, "chunks").toBeGreaterThan(1);
    sameBytes(a, b, "chunks");
    for (const chunk of a) expect(chunk.length).toBeLessThanOrEqual(LIMITS.snapshotChunkBytes);
  });

  check(
    "S8: a restored state has the position, the membership, and the bytes of its source",
    async (store, make, another) => {
      await store.apply(filling(make));
      const other = await another();
      await other.apply([new EntryMaker().set(["gone", "1"])]);
      await transfer(store, other);
      expect(other.applied(), "applied").toEqual(store.applied());
      expect(other.durable(), "durable").toEqual(store.applied());
      expect(other.restoredFrom(), "restoredFrom").toEqual(store.applied());
      expect(other.membership(), "membership").toEqual(someMembership(3));
      expect(other.stateBytes(), "stateBytes").toBe(store.stateBytes());
      sameBytes(await read(other), await read(store), "chunks");
      const next = make.set(["b", "2"]);
      expect(await other.apply([next]), "results of the next entry").toEqual(await store.apply([next]));
      sameBytes(await read(other), await read(store), "chunks after the next entry");
    },
  );

  check(
    "a snapshot has the state of one position, even if entries are applied during the read",
    async (store, make) => {
      await store.apply(filling(make));
      const before = await read(store);
      const source = await store.snapshot();
      const chunks: Uint8Array[] = [];
      for await (const chunk of source.chunks) {
        chunks.push(chunk);
        await store.apply([make.set(["__proto__", "changed"], [`new ${make.index}`, "1"])]);
      }
      source.close();
      sameBytes(chunks, before, "chunks");
      expect(source.position, "position").toEqual({ index: 7, term: 1 });
    },
  );

  check("a partially read snapshot can be closed, and an empty state has a snapshot", async (store, make) => {
    const empty = await store.snapshot();
    empty.close();
    await store.apply(filling(make));
    const source = await store.snapshot();
    for await (const chunk of source.chunks) {
      expect(chunk.length).toBeGreaterThan(0);
      break;
    }
    source.close();
    source.close();
    await store.apply([make.set(["a", "1"])]);
    await store.checkpoint();
    expect(store.durable(), "durable").toEqual(store.applied());
  });
});

describe("refusedSnapshots", () => {
  /** Sends modified chunks to another state machine, which must reject them and keep its state. */
  const refused = (what: string, change: (chunks: Uint8Array[]) => Uint8Array[]) =>
    check(`S2: ${what} is rejected, and the old state remains in use`, async (store, make, another) => {
      await store.apply(filling(make));
      const other = await another();
      const own = new EntryMaker();
      await other.apply([own.set(["mine", "1"])]);
      const before = await read(other);
      const sink = await other.restore(store.applied(), someMembership(3));
      const chunks = change((await read(store)).map((chunk) => chunk.slice()));
      await expect(writeAll(sink, chunks), what).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
      sink.abort();
      expect(other.applied(), "applied").toEqual({ index: 1, term: 1 });
      sameBytes(await read(other), before, "chunks of the old state");
      await other.apply([own.set(["mine", "2"])]);
      await transfer(store, other);
      expect(other.applied(), "applied after a good snapshot").toEqual(store.applied());
    });

  refused("a stream without chunks", () => []);
  refused("a stream without its last chunk", (chunks) => chunks.slice(0, -1));
  refused("a stream without its first chunk", (chunks) => chunks.slice(1));
  refused("a repeated chunk", (chunks) => [chunks[0]!, ...chunks]);
  refused("a repeated last chunk", (chunks) => [...chunks, chunks.at(-1)!]);
  refused("chunks out of order", ([first, second, ...rest]) => [second!, first!, ...rest]);
  refused("a truncated chunk", (chunks) => chunks.with(-1, chunks.at(-1)!.subarray(0, -1)));
  refused("an empty chunk", (chunks) => [new Uint8Array(), ...chunks]);
  refused("a chunk with a flipped bit", (chunks) => {
    const chunk = chunks[0]!;
    chunk[chunk.length >> 1]! ^= 1;
    return chunks;
  });

  check("S2: a snapshot with another position or membership is rejected", async (store, make, another) => {
    await store.apply(filling(make));
    const other = await another();
    const { index, term } = store.applied();
    const chunks = await read(store);
    const wrong = [
      [{ index: index + 1, term }, someMembership(3)],
      [{ index, term: term + 1 }, someMembership(3)],
      [{ index, term }, membershipOf([])],
    ] as const;
    for (const [position, membership] of wrong) {
      const sink = await other.restore(position, membership);
      await expect(writeAll(sink, chunks), "another position or membership").rejects.toMatchObject({
        code: "DISTER_ERR_SNAPSHOT",
      });
    }
    expect(other.applied(), "applied").toEqual({ index: 0, term: 0 });
  });

  check(
    "S2: the state remains usable during a restore; a second restore aborts the first",
    async (store, make, another) => {
      await store.apply(filling(make));
      const other = await another();
      const own = new EntryMaker();
      const chunks = await read(store);
      const first = await other.restore(store.applied(), someMembership(3));
      await first.write(chunks[0]!);
      await other.apply([own.set(["mine", "1"])]);
      const second = await other.restore(store.applied(), someMembership(3));
      await expect(writeAll(first, chunks.slice(1)), "the first transfer").rejects.toMatchObject({
        code: "DISTER_ERR_SNAPSHOT",
      });
      await second.write(chunks[0]!);
      await other.apply([own.set(["mine", "2"])]);
      await writeAll(second, chunks.slice(1));
      expect(other.applied(), "applied").toEqual(store.applied());
      await expect(second.commit(), "a second commit").rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    },
  );

  check("a snapshot older than the state is rejected: applied never decreases", async (store, make) => {
    await store.apply(filling(make));
    const source = await store.snapshot();
    const chunks = await drain(source);
    await store.apply([make.set(["a", "1"])]);
    const sink = await store.restore(source.position, source.membership);
    await expect(writeAll(sink, chunks), "an old snapshot").rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    expect(store.applied().index, "applied").toEqual(8);
  });
});

async function read(store: Store): Promise<Uint8Array[]> {
  return drain(await store.snapshot());
}
