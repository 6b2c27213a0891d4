import type { KvClient, KvRecord } from "@dister/client";
import { expect, test, vi } from "vitest";
import { searchKeys } from "./key-search.ts";

const record = (value: string): KvRecord => ({ key: "k", value, createIndex: 1, modifyIndex: 1, version: 1 });

test.each([
  ["pages without a match", [], 200],
  ["matches", Array<KvRecord>(100).fill(record("")), 2],
  ["large values", [record("v".repeat(1_000_000))], 2],
])("a search of endless %s stops, and returns where to continue", async (_what, items, pageCount) => {
  const page = vi.fn<KvClient["page"]>().mockResolvedValue({ items, next: "k" });
  const search = { prefixes: ["a", "b"], contains: "k", after: "" };
  expect(await searchKeys({ page }, search, new AbortController().signal)).toMatchObject({ next: "k" });
  expect(page).toHaveBeenCalledTimes(pageCount);
});
