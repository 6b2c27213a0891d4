import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SortedMap } from "./sorted-map.ts";

const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

test("a sorted map equals a sorted list of entries after any changes", async () => {
  const name = fc.string({ unit: fc.constantFrom("a", "b", "/", "é", "\uFFFF", "\u{10000}"), maxLength: 3 });
  const change = fc.record({ name, value: fc.option(fc.nat(), { freq: 4 }) });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 200, size: "max" }), (changes) => {
      const map = new SortedMap<{ name: string; value: number }>();
      const model = new Map<string, number>();
      for (const { name: key, value } of changes) {
        if (value === null) for (const one of [map, model]) one.delete(key);
        else {
          map.set({ name: key, value });
          model.set(key, value);
        }
      }
      const sorted = [...model].sort(([a], [b]) => byBytes(a, b));
      expect([map.size, map.values()]).toEqual([model.size, sorted.map(([key, value]) => ({ name: key, value }))]);
    }),
  );
});

test("blocks are divided and removed, in order, in reverse, and at random", () => {
  const names = Array.from({ length: 5_000 }, (_, at) => String(at).padStart(5, "0"));
  const shuffled = names.toSorted(
    (a, b) => Number((BigInt(a) * 7_919n) % 5_003n) - Number((BigInt(b) * 7_919n) % 5_003n),
  );
  for (const order of [names, names.toReversed(), shuffled]) {
    const map = new SortedMap();
    const sorted = () => map.values().map(({ name }) => name);
    for (const name of order) map.set({ name });
    expect(sorted()).toEqual(names);
    for (const name of order.slice(0, 4_000)) map.delete(name);
    expect(sorted()).toEqual(order.slice(4_000).sort());
    for (const name of order.slice(4_000)) map.delete(name);
    expect([map.size, map.values()]).toEqual([0, []]);
  }
});

test("a list of the values is not affected by later changes", () => {
  const map = new SortedMap();
  map.set({ name: "b" });
  const values = map.values();
  map.set({ name: "a" });
  map.delete("b");
  expect(values).toEqual([{ name: "b" }]);
});
