import * as fc from "fast-check";
import { expect, test } from "vitest";
import { staysInZone, ZoneWeights } from "./zone-weights.ts";

type Instance = readonly [zone: string | undefined, weight: number];

const weight = fc.oneof(fc.nat(3), fc.nat(1_000_000));
const instances = fc.array(fc.tuple(fc.constantFrom("own", "b", "c", undefined), weight));

function weightsOf(list: readonly Instance[]): ZoneWeights {
  const weights = new ZoneWeights();
  for (const instance of list) weights.add(...instance);
  return weights;
}

function stays(list: readonly Instance[], zone = "own"): boolean {
  return staysInZone(weightsOf(list).shareOf(zone));
}

function check(property: Parameters<typeof fc.assert>[0]): Promise<void> | void {
  return fc.assert(property, { seed: 124, numRuns: 500 });
}

test.each<[string, Record<string, number>, boolean]>([
  ["the last survivor of ten", { own: 1, b: 10 }, false],
  ["three of ten", { own: 3, b: 10 }, false],
  ["four of ten", { own: 4, b: 10 }, true],
  ["exactly half of an average zone", { own: 1, b: 3 }, true],
  ["the only zone with weight", { own: 1, b: 0 }, true],
  ["a zone of weight 0", { own: 0, b: 1 }, false],
  ["a service without any weight", { own: 0 }, false],
  ["three of ten, beside a full zone and a lost one", { own: 3, b: 10, c: 0 }, false],
  ["one beside nine without a zone", { own: 1, "": 9 }, false],
  ["five beside five without a zone", { own: 5, "": 5 }, true],
])("whether an answer stays with %s", (_, weights, expected) => {
  expect(stays(Object.entries(weights).map(([zone, sum]) => [zone || undefined, sum]))).toBe(expected);
});

test("an answer that stays is not empty, and no instance gets more than twice its share of equal callers", () =>
  check(
    fc.property(instances, (list) => {
      if (!stays(list)) return;
      const sum = (part: readonly Instance[]) => part.reduce((total, [, one]) => total + one, 0);
      const own = sum(list.filter(([zone]) => zone === "own"));
      const zones = new Set(list.filter(([, one]) => one > 0).map(([zone]) => zone));
      expect(own).toBeGreaterThan(0);
      expect(sum(list) / zones.size / own).toBeLessThanOrEqual(2);
    }),
  ));

test("more weight in the own zone never makes an answer leave", () =>
  check(fc.property(instances, weight, (list, more) => !stays(list) || stays([...list, ["own", more]]))));

test("with equal zones, every answer stays", () =>
  check(
    fc.property(fc.uniqueArray(fc.string()), weight, (zones, each) => {
      const list = zones.map((zone): Instance => [zone, each + 1]);
      return zones.every((zone) => stays(list, zone));
    }),
  ));

test("the sums depend neither on the order, nor on instances that have come and gone", () =>
  check(
    fc.property(instances, instances, (list, gone) => {
      const weights = weightsOf([...gone, ...list.toReversed()]);
      for (const [zone, one] of gone) weights.add(zone, -one);
      expect(weights.shareOf("own")).toEqual(weightsOf(list).shareOf("own"));
    }),
  ));
