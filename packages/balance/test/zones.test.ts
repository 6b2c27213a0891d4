import { staysInZone, ZoneWeights } from "@dister/model/services";
import { SeededRng } from "@dister/testing";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type BalancerOptions, createBalancer } from "../src/index.ts";

interface Backend {
  readonly id: string;
  readonly zone?: string | undefined;
  readonly weight?: number;
  readonly alive?: boolean;
  readonly healthySinceMs?: number;
}

function inEast(list: readonly Backend[], options: Partial<BalancerOptions<Backend>> = {}) {
  const idOf = ({ id }: Backend): string => id;
  return createBalancer(list, { policy: "round-robin", zone: "east", idOf, rng: new SeededRng(1), ...options });
}

function idsOf(list: readonly Backend[]): string[] {
  return list.map(({ id }) => id).sort();
}

const EAST = { id: "e", zone: "east" };
const WEST = { id: "w", zone: "west" };

test.each(["weighted", "round-robin"] as const)(
  "after any changes, %s chooses by the rule of zones",
  async (policy) => {
    const backend = fc.record({
      id: fc.constantFrom(..."abcdefgh".split("")),
      zone: fc.constantFrom("east", "west", undefined),
      weight: fc.nat(6),
      alive: fc.boolean(),
      isDeleted: fc.nat(3).map((drawn) => drawn === 0),
    });
    const property = fc.property(fc.array(backend, { minLength: 30 }), (changes) => {
      const balancer = inEast([], { policy });
      const list = new Map<string, (typeof changes)[number]>();
      for (const change of changes) {
        list.set(change.id, change);
        if (change.isDeleted) balancer.delete(change.id);
        else balancer.set(change.id, change);
        const eligible = [...list.values()].filter(({ alive, weight, isDeleted }) => alive && weight > 0 && !isDeleted);
        const weights = new ZoneWeights();
        for (const { zone, weight } of eligible) weights.add(zone, weight);
        const stays = staysInZone(weights.shareOf("east"));
        const expected = idsOf(eligible.filter(({ zone }) => !stays || zone === "east"));
        expect(idsOf(balancer.pickMany(9))).toEqual(expected);
        expect(expected.length === 0 ? [undefined] : expected).toContain(balancer.pick()?.id);
        expect(balancer.explain().zone?.stays).toBe(stays);
      }
    });
    await fc.assert(property, { seed: 124, numRuns: 50 });
  },
);

test("round robin keeps its turns within the zone while candidates are set again", () => {
  const heavy = { id: "f", zone: "east", weight: 3 };
  const balancer = inEast([EAST, WEST, heavy]);
  const picks = Array.from({ length: 8 }, () => {
    balancer.set("e", { ...EAST });
    return balancer.pick()!;
  });
  expect(idsOf(picks).join("")).toBe("eeffffff");
});

test("slow start does not move choices between zones", () => {
  let nowMs = 0;
  const balancer = inEast([{ ...EAST, healthySinceMs: 0 }, WEST], {
    slowStart: { durationMs: 100 },
    nowMs: () => nowMs,
  });
  for (; nowMs <= 100; nowMs += 10) expect(idsOf(balancer.pickMany(2))).toEqual(["e"]);
});

test.each(["hash", "first"] as const)("%s ignores zones, and says so", (policy) => {
  const { chosen, zone } = inEast([WEST, EAST], { policy }).explain(2, "key");
  expect(chosen).toEqual(inEast([WEST, EAST], { policy, zone: undefined }).pickMany(2, "key"));
  expect(zone).toMatchObject({ stays: false, summary: `The policy ${policy} ignores zones.` });
});

test("an explanation gives the weights for which a choice stays or leaves", () => {
  const staying = inEast([EAST, { ...WEST, weight: 3 }]).explain();
  expect(staying.zone).toEqual({
    name: "east",
    stays: true,
    weight: 1,
    averageWeight: 2,
    summary: "The choice stays in zone east: its weight 1 is at least half of an average zone's 2 (4 in 2 zones).",
  });
  expect(staying).toMatchObject({ totalWeight: 1, candidates: [{ chosen: 1 }, { excluded: "other zone" }] });
  expect(inEast([EAST, { ...WEST, weight: 4 }]).explain().zone?.summary).toBe(
    "The choice is among all zones: zone east has weight 1, less than half of an average zone's 2.5 (5 in 2 zones).",
  );
});

test("the zone of a candidate is read only with the option zone", () => {
  const list = [{ zone: 7 }];
  expect(createBalancer(list, { policy: "weighted" }).explain()).not.toHaveProperty("zone");
  expect(() => createBalancer(list, { policy: "weighted", zone: "east" })).toThrow("candidates.0.zone");
  expect(() => createBalancer([], { policy: "weighted", zone: "" })).toThrow("invalid zone");
});
