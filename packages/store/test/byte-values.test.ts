import { type Command, LIMITS } from "@dister/types";
import type { PutOperation } from "@dister/types/internal";
import { expect, test } from "vitest";
import { commandEntry, open, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const base64Of = (bytes: number): string => Buffer.alloc(bytes, 0xff).toString("base64");
const put = (given: Pick<PutOperation, "value" | "encoding">): Command => ({
  type: "txn",
  compare: [{ field: "value", name: "k", is: "!=", to: given.value }],
  then: [{ type: "put", key: "k", ...given }],
  else: [],
});

test("the largest value of bytes is stored, also as an earlier version, and survives a restart and a snapshot", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await open(path);
  const copy = await open();
  const values = [LIMITS.valueBytesMax, LIMITS.valueBytesMax - 1].map(base64Of);
  await store.apply(values.map((value, at) => commandEntry(at + 1, put({ value, encoding: "base64" }))));
  await transfer(store, copy);
  await store.close();
  for (const other of [copy, await open(path)]) {
    const stored = [...other.kvVersions("k"), other.kv("k")!];
    expect(stored.map(({ value }) => Buffer.byteLength(value, "base64"))).toEqual([1_048_576, 1_048_575]);
  }
});

test.each<[string, Pick<PutOperation, "value" | "encoding">]>([
  ["bytes", { value: base64Of(LIMITS.valueBytesMax + 1), encoding: "base64" }],
  ["text", { value: "x".repeat(LIMITS.valueBytesMax + 1) }],
])("a value of %s that is one byte too long is rejected", (_kind, given) => {
  expect(() => commandEntry(1, put(given))).toThrow("then[0].value: got 1048577 bytes, expected 0 to 1048576 bytes");
});

test("a comparison takes bytes as equal to the same bytes, not to their base64 text", async () => {
  const store = await open();
  await store.apply([commandEntry(1, put({ value: "YWJj", encoding: "base64" }))]);
  const isEqual = (to: string, more = {}): boolean =>
    store.readTxn({ type: "txn", compare: [{ field: "value", name: "k", is: "=", to, ...more }], then: [], else: [] })
      .failed === undefined;
  expect([isEqual("YWJj"), isEqual("YWJj", { encoding: "base64" }), isEqual("abc"), isEqual("ab")]).toEqual([
    false,
    true,
    true,
    false,
  ]);
});
