import { SeededRng } from "@dister/testing";
import type { KvRecord } from "@dister/types";
import { describe, expect, it } from "vitest";
import { KeyCache } from "./key-cache.ts";

function record(key: string, value = "v"): KvRecord {
  return { key, value, createIndex: 1, modifyIndex: 1, version: 1 };
}

function cacheFrom(logId: number, bytesMax = 1_000_000): KeyCache {
  const cache = new KeyCache(bytesMax);
  cache.reset(logId);
  return cache;
}

describe("KeyCache", () => {
  it("the cache keeps only values that were read after it began to follow changes", () => {
    const cache = new KeyCache(1_000);
    cache.put("a", { record: record("a"), logId: 50 });
    expect(cache.get("a")).toBeUndefined();
    cache.reset(100);
    cache.put("a", { record: record("a"), logId: 99 });
    expect(cache.get("a")).toBeUndefined();
    cache.put("a", { record: record("a"), logId: 100 });
    expect(cache.get("a")).toMatchObject({ logId: 100 });
  });

  it("a change drops only older values", () => {
    const cache = cacheFrom(0);
    cache.put("a", { record: record("a"), logId: 100 });
    cache.changed("a", 90);
    expect(cache.get("a")).toMatchObject({ logId: 100 });
    cache.changed("b", 110);
    expect(cache.get("a")).toMatchObject({ logId: 100 });
    cache.changed("a", 110);
    expect(cache.get("a")).toBeUndefined();
  });

  it("a read that a change has overtaken is not cached", () => {
    const cache = cacheFrom(0);
    cache.changed("a", 110);
    cache.put("a", { record: record("a", "old"), logId: 100 });
    expect(cache.get("a")).toBeUndefined();
    cache.put("a", { record: record("a", "new"), logId: 110 });
    expect(cache.get("a")).toMatchObject({ record: { value: "new" } });
    // An even older read that arrives later.
    cache.put("a", { record: record("a", "oldest"), logId: 105 });
    expect(cache.get("a")).toMatchObject({ record: { value: "new" } });
  });

  it("a read that is older than the recorded changes is not cached", () => {
    const cache = cacheFrom(0);
    cache.changed("a", 10);
    for (let i = 0; i < 10_000; i++) cache.changed(`k${i}`, 20 + i);
    cache.put("a", { record: record("a", "old"), logId: 5 });
    expect(cache.get("a")).toBeUndefined();
    cache.put("never changed", { record: record("never changed"), logId: 9 });
    expect(cache.get("never changed")).toBeUndefined();
    cache.put("never changed", { record: record("never changed"), logId: 10 });
    expect(cache.get("never changed")).toBeDefined();
  });

  it("a missing key is cached as missing", () => {
    const cache = cacheFrom(0);
    cache.put("a", { record: null, logId: 10 });
    expect(cache.get("a")).toMatchObject({ record: null });
  });

  it("a reset clears the cache, and older reads are not cached afterwards", () => {
    const cache = cacheFrom(0);
    cache.put("a", { record: record("a"), logId: 10 });
    cache.reset(null);
    expect([cache.size, cache.bytes]).toEqual([0, 0]);
    cache.put("a", { record: record("a"), logId: 20 });
    cache.reset(30);
    cache.put("a", { record: record("a"), logId: 29 });
    expect(cache.get("a")).toBeUndefined();
  });
});

describe("size of KeyCache", () => {
  it("the least recently used key is dropped first", () => {
    const value = "x".repeat(1_000);
    const cache = cacheFrom(0, 3 * 1_300);
    for (const key of ["a", "b", "c"]) cache.put(key, { record: record(key, value), logId: 1 });
    cache.get("a");
    cache.put("d", { record: record("d", value), logId: 1 });
    expect(["a", "b", "c", "d"].filter((key) => cache.get(key) !== undefined)).toEqual(["a", "c", "d"]);
  });

  it("a string with a wide character counts two bytes per character", () => {
    const narrow = cacheFrom(0);
    narrow.put("k", { record: record("k", "é".repeat(1_000)), logId: 1 });
    const wide = cacheFrom(0);
    wide.put("k", { record: record("k", `${"é".repeat(999)}€`), logId: 1 });
    expect(wide.bytes - narrow.bytes).toBe(1_000);
  });

  it("a value larger than the cache is not cached, and the old one is dropped", () => {
    const cache = cacheFrom(0, 1_000);
    cache.put("a", { record: record("a"), logId: 1 });
    cache.put("a", { record: record("a", "x".repeat(2_000)), logId: 2 });
    expect([cache.get("a"), cache.size, cache.bytes]).toEqual([undefined, 0, 0]);
  });

  it("a cache of size 0 keeps nothing", () => {
    const cache = cacheFrom(0, 0);
    cache.put("a", { record: null, logId: 1 });
    expect(cache.size).toBe(0);
  });

  it("the size is the sum of all entries after any operations", () => {
    const rng = new SeededRng(3);
    const cache = cacheFrom(0, 20_000);
    for (let logId = 1; logId < 20_000; logId++) {
      const key = `k${Math.floor(rng.next() * 100)}`;
      const what = rng.next();
      if (what < 0.5) cache.put(key, { record: record(key, "x".repeat(Math.floor(rng.next() * 500))), logId });
      else if (what < 0.8) cache.changed(key, logId - Math.floor(rng.next() * 10));
      else if (what < 0.99) cache.get(key);
      else cache.reset(logId);
      expect(cache.bytes).toBeLessThanOrEqual(20_000);
    }
    for (let i = 0; i < 100; i++) cache.changed(`k${i}`, 30_000);
    expect([cache.size, cache.bytes]).toEqual([0, 0]);
  });
});
