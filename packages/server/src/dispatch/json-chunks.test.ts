import { expect, it } from "vitest";
import { jsonChunks, LazyFields, share } from "./json-chunks.ts";

const textOf = (value: unknown): string => [...jsonChunks(value)].join("");

it.each([
  ["a small reply", { data: null }],
  ["empty lists and objects", { a: [], b: {}, c: "", filler: "x".repeat(5_000) }],
  ["a long text of control characters and quotes", ['\u0001"\\\n'.repeat(50_000)]],
  ["surrogate pairs at every position", ["🗝".repeat(10_000), `a${"🗝".repeat(10_000)}`]],
  ["fields without a value", { a: undefined, b: [undefined, null], c: "x".repeat(5_000) }],
  ["special property names of JavaScript", JSON.parse(`{"__proto__":"${"p".repeat(5_000)}","constructor":1}`)],
  ["many records", Array.from({ length: 5_000 }, (_, i) => ({ key: `k${i}`, value: i, tags: ["a", "b"] }))],
])("a JSON reply in chunks equals JSON.stringify: %s", (_name, value) => {
  expect(textOf(value)).toBe(JSON.stringify(value));
});

it("a JSON reply includes lazily generated lists and objects", () => {
  const squares = function* (): Generator<number> {
    for (let i = 0; i < 4; i++) yield i * i;
  };
  const fields = new LazyFields([
    ["__proto__", squares()],
    ["none", undefined],
    ["empty", new Set()],
  ]);
  expect(textOf({ data: fields, more: new LazyFields([]) })).toBe(
    '{"data":{"__proto__":[0,1,4,9],"empty":[]},"more":{}}',
  );
});

it("chunks of a JSON reply stay small for text with many escapes", () => {
  const chunks = [...jsonChunks({ data: "\u0001".repeat(1_000_000) })];
  expect(chunks.length).toBeGreaterThan(50);
  expect(Math.max(...chunks.map((chunk) => chunk.length))).toBeLessThan(100_000);
});

it("replies with a shared value have the same bytes for it", () => {
  const value = ["é".repeat(200_000)];
  const shared = share(value);
  const first = [...jsonChunks({ id: 1, shared })];
  const second = [...jsonChunks({ id: 22, shared })];
  expect(second.join("")).toBe(JSON.stringify({ id: 22, shared: value }));
  expect(second.filter((chunk) => !first.includes(chunk))).toEqual(['{"id":22,"shared":']);
  expect(second.filter((chunk) => typeof chunk === "string").join("")).toBe('{"id":22,"shared":}');
});
