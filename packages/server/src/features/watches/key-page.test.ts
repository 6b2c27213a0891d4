import { compareText } from "@dister/model/collections";
import type { KvPageQuery } from "@dister/model/keys";
import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { readPage } from "./key-page.ts";

/** Reads all pages of some sorted keys, and returns the keys of each page. */
function pages(keys: readonly string[], query: Partial<KvPageQuery>, value = ""): string[][] {
  const following = ({ prefix = "", after = "" }) =>
    keys.filter((key) => key.startsWith(prefix) && compareText(key, after) > 0);
  const state: Parameters<typeof readPage>[0] = {
    kvPage: (range) =>
      following(range)
        .slice(0, range.limit)
        .map((key) => ({ key, value, createIndex: 1, modifyIndex: 1, version: 1 })),
    kvHasMore: (range) => following(range).length > 0,
  };
  const found: string[][] = [];
  for (let after = ""; ;) {
    const { records, more, examined } = readPage(state, { prefix: "", limit: 2, ...query, after });
    found.push(records.map(({ key }) => key));
    if (!more) return found;
    after = examined ?? records.at(-1)!.key;
  }
}

test("no empty page follows a full last page", () => {
  expect(pages(["a1", "a2", "a3", "a4", "b"], { prefix: "a" })).toEqual([
    ["a1", "a2"],
    ["a3", "a4"],
  ]);
});

test("a folder is listed once, also if it ends a page and contains the highest code point", () => {
  const keys = ["p/a", "p/b/1", "p/b/\u{10FFFF}x", "p/c/1", "p/c/2/3", "q"];
  expect(pages(keys, { prefix: "p/", separator: "/" })).toEqual([["p/a", "p/b/1"], ["p/c/1"]]);
});

test("a search ignores case, and continues after a page without a match", () => {
  const others = Array.from({ length: LIMITS.searchedKeysMax }, (_, at) => `a${at}`).sort();
  expect(pages([...others, "bXy", "c", "dxy", "exy"], { contains: "xY" })).toEqual([[], ["bXy", "dxy"], ["exy"]]);
});

test.each([{ separator: "/" }, { contains: "k" }])("a page with %j is limited by its bytes", (query) => {
  expect(pages(["k1", "k2"], query, "é".repeat(LIMITS.pageBytesMax / 2))).toEqual([["k1"], ["k2"]]);
});
