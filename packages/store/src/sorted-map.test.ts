import fc from "fast-check";
import { expect, test } from "vitest";
import { SortedMap } from "./sorted-map.ts";

const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

test("a sorted map equals a sorted list of entries after any changes", () => {
  const name = fc.string({ unit: fc.constantFrom("a", "b", "/", "é", "\uFFFF", "\u{10000}"), maxLength: 3 });
  const change = fc.record({ name, value: fc.option(fc.nat(), { freq: 4 }) });
  fc.assert(
    fc.property(fc.array(change, { maxLength: 200, size: "max" }), (changes) => {
      const [map, model] = [new SortedMap<number>(), new Map<string, number>()];
      for (const { name: key, value } of changes) {
        if (value === null) expect(map.delete(key)).toBe(model.delete(key));
        else {
          map.set(key, value);
          model.set(key, value);
        }
      }
      const sorted = [...model].sort(([a], [b]) => byBytes(a, b));
      expect([map.size, map.values()]).toEqual([model.size, sorted.map(([, value]) => value)]);
    }),
  );
});

test("blocks are divided and removed, in order, in reverse, and at random", () => {
  const names = Array.from({ length: 5_000 }, (_, at) => String(at).padStart(5, "0"));
  const shuffled = names.toSorted(
    (a, b) => Number((BigInt(a) * 7_919n) % 5_003n) - Number((BigInt(b) * 7_919n) % 5_003n),
  );
  for (const order of [names, names.toReversed(), shuffled]) {
    const map = new SortedMap<string>();
    for (const name of order) map.set(name, name);
    expect(map.values()).toEqual(names);
    for (const name of order.slice(0, 4_000)) map.delete(name);
    expect(map.values()).toEqual(order.slice(4_000).sort());
    for (const name of order.slice(4_000)) map.delete(name);
    expect([map.size, map.values()]).toEqual([0, []]);
  }
});

test("a frozen iteration has the values of its start, whatever changes meanwhile", () => {
  const map = new SortedMap<number>();
  for (let at = 0; at < 1_000; at++) map.set(`k${at}`, at);
  const seen: number[] = [];
  for (const value of map.frozen()) {
    seen.push(value);
    map.set(`k${(value * 7) % 1_000}`, -1);
    map.delete(`k${(value * 13) % 1_000}`);
    map.set(`new${value}`, -1);
  }
  expect(seen.sort((a, b) => a - b)).toEqual(Array.from({ length: 1_000 }, (_, at) => at));
});
