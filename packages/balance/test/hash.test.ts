import { sampleSize } from "@dister/testing/internal";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { rankByKey } from "../src/index.ts";
import { balancer, nameOf, type Server, servers } from "./scenario.ts";

const KEYS = Array.from({ length: 20_000 }, (_, at) => `session:${at}`);
const even = (count: number, weight = 100): Server[] =>
  servers(Object.fromEntries(Array.from({ length: count }, (_, at) => [`10.0.0.${at}:80`, weight])));
const choices = (list: readonly Server[]): (string | undefined)[] => {
  const chooser = balancer({ policy: "hash" }, list);
  return KEYS.map((key) => nameOf(chooser.pick(key)));
};
const moved = (before: readonly unknown[], after: readonly unknown[]): number =>
  before.filter((name, at) => name !== after[at]).length / before.length;

describe("policy hash", () => {
  test("policy hash requires a key", () => {
    const chooser = balancer({ policy: "hash" }, even(2));
    const message = "invalid key: got undefined, expected a non-empty string with policy hash";
    expect(() => chooser.pick()).toThrow(message);
    expect(() => chooser.explain()).toThrow(message);
    expect(() => chooser.pickMany(2, "")).toThrow("invalid key: got ");
    expect(() => balancer({ policy: "hash" }, []).pick()).toThrow(message);
  });

  test("policy hash does not depend on the order of the list", () => {
    const list = even(7);
    expect(choices([...list].reverse())).toEqual(choices(list));
  });

  test("policy hash with equal weights ranks like rankByKey", () => {
    const list = even(5);
    const chooser = balancer({ policy: "hash" }, list);
    for (const key of KEYS.slice(0, 500)) {
      const ranked = rankByKey(key, list, ({ name }) => name);
      expect(chooser.pickMany(5, key)).toEqual(ranked);
    }
  });

  test.each([2, 5, 10, 30])("a candidate added as number %i takes its share of the keys and moves no others", (n) => {
    const before = choices(even(n - 1));
    const after = choices(even(n));
    const share = moved(before, after);
    // The number of keys is binomial: allow four standard deviations.
    expect(Math.abs(share - 1 / n)).toBeLessThan(4 * Math.sqrt(1 / n / KEYS.length));
    const newcomer = `10.0.0.${n - 1}:80`;
    after.forEach((name, at) => {
      if (name !== before[at]) expect(name).toBe(newcomer);
    });
  });

  test("the keys of a removed, dead or draining candidate spread over all others, and no other key moves", () => {
    const list = even(6);
    const before = choices(list);
    const gone = list[2]!.name;
    const without = [
      list.filter(({ name }) => name !== gone),
      list.map((one) => (one.name === gone ? { ...one, alive: false } : one)),
      list.map((one) => (one.name === gone ? { ...one, excluded: "draining" as const } : one)),
    ].map(choices);
    for (const after of without) {
      after.forEach((name, at) => {
        if (before[at] === gone) expect(name).not.toBe(gone);
        else expect(name).toBe(before[at]);
      });
      const heirs = new Set(after.filter((_, at) => before[at] === gone));
      expect(heirs.size).toBe(5);
    }
  });

  test("a higher weight moves keys only from other candidates to this one", () => {
    const list = even(4);
    const before = choices(list);
    const after = choices(list.map((one, at) => (at === 1 ? { ...one, weight: 300 } : one)));
    after.forEach((name, at) => {
      if (name !== before[at]) expect(name).toBe(list[1]!.name);
    });
    expect(moved(before, after)).toBeCloseTo(3 / 6 - 1 / 4, 1);
  });
});

describe("bounded load", () => {
  /** Assigns keys sequentially; candidates keep their load. */
  function assign(list: readonly Server[], keys: readonly string[], factor?: number): Map<string, number> {
    const loads = new Map(list.map(({ name }) => [name, 0]));
    const bound = { loadOf: ({ name }: Server) => loads.get(name)!, factor };
    const chooser = balancer({ policy: "hash", bound }, list);
    const total = list.reduce((sum, { weight }) => sum + weight, 0);
    keys.forEach((key, given) => {
      const { name, weight } = chooser.pick(key)!;
      loads.set(name, loads.get(name)! + 1);
      expect(loads.get(name)).toBeLessThanOrEqual(Math.ceil(((factor ?? 1.25) * (given + 1) * weight) / total));
    });
    return loads;
  }

  test("a load bound limits every candidate at every pick and always leaves room", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1, maxLength: 10 }),
        fc.array(fc.constantFrom("hot", "hot", "hot", "a", "b", "c", "d"), { maxLength: 150 }),
        fc.constantFrom(1, 1.25, 1.5, 2, 10),
        (weights, keys, factor) => {
          const list = servers(Object.fromEntries(weights.map((weight, at) => [`n${at}`, weight])));
          const loads = assign(list, keys, factor);
          expect([...loads.values()].reduce((sum, load) => sum + load, 0)).toBe(keys.length);
        },
      ),
      { numRuns: sampleSize(300) },
    );
  });

  test("a load bound spreads a hot key, which otherwise has one candidate", () => {
    const list = even(5);
    const hot = Array.from({ length: 1_000 }, () => "hot");
    expect(Math.max(...assign(list, hot).values())).toBeLessThanOrEqual(250);
    const unbound = balancer({ policy: "hash" }, list);
    expect(new Set(hot.map((key) => nameOf(unbound.pick(key)))).size).toBe(1);
  });

  test("a load bound does not move a key while its candidate has room", () => {
    const list = even(5);
    const free = balancer({ policy: "hash" }, list);
    const bound = balancer({ policy: "hash", bound: { loadOf: () => 10 } }, list);
    for (const key of KEYS.slice(0, 1_000)) expect(bound.pick(key)).toBe(free.pick(key));
  });

  test("a load bound moves a key to the next candidate of the ranking when the first is full", () => {
    const list = even(5);
    for (const key of KEYS.slice(0, 200)) {
      const [first, second] = rankByKey(key, list, ({ name }) => name);
      const loadOf = (server: Server): number => (server === first ? 100 : 1);
      const chooser = balancer({ policy: "hash", bound: { loadOf } }, list);
      expect(chooser.pick(key)).toBe(second);
      expect(chooser.pickMany(5, key)).toHaveLength(4);
    }
  });

  test.each([1, 2, 9e15, 2 ** 53, 1e17, 1e300, 1e308])(
    "loads of %d, where adding one is lost in rounding, still lead to a choice",
    (load) => {
      for (const n of [1, 2, 3, 10]) {
        const chooser = balancer({ policy: "hash", bound: { loadOf: () => load, factor: 1 } }, even(n));
        for (const key of KEYS.slice(0, 50)) expect(chooser.pick(key)).toBeDefined();
      }
    },
  );

  test("with huge loads, the candidate with the lowest load for its weight gets the key", () => {
    const list = servers({ a: 100, b: 300, c: 100 });
    const loads: Record<string, number> = { a: 1e17, b: 2.9e17, c: 1.1e17 };
    const chooser = balancer({ policy: "hash", bound: { loadOf: ({ name }) => loads[name]!, factor: 1 } }, list);
    for (const key of KEYS.slice(0, 50)) expect(nameOf(chooser.pick(key))).toBe("b");
  });

  test.each([Number.NaN, -1, Number.POSITIVE_INFINITY])("policy hash rejects a load of %s", (load) => {
    const loadOf = ({ name }: Server): number => (name === "b" ? load : 0);
    const chooser = balancer({ policy: "hash", bound: { loadOf } }, servers({ a: 1, b: 1 }));
    expect(() => chooser.pick("k")).toThrow(
      `invalid candidates.1.load: got ${load}, expected a finite number, 0 or more`,
    );
  });
});
