import { sampleSize } from "@dister/testing/internal";
import { isDisterError } from "@dister/types";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { BALANCE_POLICIES, type BalancePolicy, type Candidate, createBalancer, WEIGHT_MAX } from "../src/index.ts";
import { balancer, counted, nameOf, servers } from "./scenario.ts";

function errorOf(action: () => unknown): string {
  try {
    action();
  } catch (error) {
    if (isDisterError(error, "DISTER_ERR_INVALID")) return error.message;
    throw error;
  }
  return "no error";
}

const anyCandidate = fc.record({
  weight: fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 9 }), fc.integer({ min: 0, max: WEIGHT_MAX })),
  alive: fc.boolean(),
  excluded: fc.constantFrom(undefined, undefined, "draining" as const, "maintenance" as const),
  healthySinceMs: fc.option(fc.integer({ min: -50, max: 150 }), { nil: undefined }),
});
const anyList = fc
  .array(anyCandidate, { maxLength: 20 })
  .map((list) => list.map((one, at) => ({ ...one, name: `n${at}` })));
const isEligible = ({ alive = true, weight = 1, excluded }: Candidate): boolean =>
  alive && weight > 0 && excluded === undefined;
const slowStart = { durationMs: 100 };
const outside = { nowMs: () => 100 };

describe.each(BALANCE_POLICIES)("policy %s", (policy) => {
  test("a balancer chooses only eligible candidates, each once, and all of them if count permits", async () => {
    await fc.assert(
      fc.property(anyList, fc.integer({ min: 1, max: 25 }), fc.string({ minLength: 1 }), (list, count, key) => {
        const chooser = balancer({ policy, slowStart }, list, outside);
        const may = list.filter(isEligible);
        expect(chooser.size).toBe(may.length);
        for (const many of [chooser.pickMany(count, key), chooser.explain(count, key).chosen]) {
          expect(many).toHaveLength(Math.min(count, may.length));
          expect(new Set(many).size).toBe(many.length);
          for (const one of many) expect(may).toContain(one);
        }
        const one = chooser.pick(key);
        if (may.length === 0) expect(one).toBeUndefined();
        else expect(may).toContain(one);
      }),
      { numRuns: sampleSize(500) },
    );
  });

  test("pick, pickMany, and explain return the same choice for the same random numbers", async () => {
    await fc.assert(
      fc.property(anyList, fc.integer(), (list, seed) => {
        const ways = [1, 2, 3].map(() => balancer({ policy, slowStart }, list, { ...outside, seed }));
        for (let nth = 0; nth < 20; nth++) {
          const key = `key ${nth}`;
          const picked = nameOf(ways[0]!.pick(key));
          expect(nameOf(ways[1]!.pickMany(1, key)[0])).toBe(picked);
          expect(nameOf(ways[2]!.explain(1, key).chosen[0])).toBe(picked);
        }
      }),
      { numRuns: sampleSize(300) },
    );
  });

  test("a balancer returns no choice for a list without eligible candidates", () => {
    const lists = [{}, { a: { alive: false } }, { a: { excluded: "maintenance" as const } }, { a: 0, b: 0 }];
    for (const list of lists.map((fields) => servers(fields))) {
      const chooser = balancer({ policy }, list);
      expect(chooser.pick("k")).toBeUndefined();
      expect(chooser.pickMany(3, "k")).toEqual([]);
      const { chosen, draws } = chooser.explain(1, "k");
      expect([chosen, draws]).toEqual([[], [`No candidate was chosen: 0 of ${list.length} are eligible.`]]);
    }
  });

  test("a random source that always returns 0, or wrongly 1, still leads to a choice", () => {
    for (const value of [0, 1 - 2 ** -53, 1]) {
      const chooser = createBalancer(servers({ a: 1, b: 2, none: 0 }), { policy, rng: { next: () => value } });
      expect(["a", "b"]).toContain(nameOf(chooser.pick("k")));
      expect(new Set(chooser.pickMany(2, "k").map(nameOf))).toEqual(new Set(["a", "b"]));
    }
  });

  test("update with an invalid list keeps the old one", () => {
    const chooser = balancer({ policy }, servers({ a: 1 }));
    chooser.update(servers({ b: 1 }));
    expect(nameOf(chooser.pick("k"))).toBe("b");
    expect(() => chooser.update(servers({ c: 1, d: -1 }))).toThrow("invalid candidates.1.weight: got -1");
    expect(nameOf(chooser.pick("k"))).toBe("b");
  });

  test("update copies the list", () => {
    const list = servers({ a: 1 });
    const chooser = balancer({ policy }, list);
    list.pop();
    expect(nameOf(chooser.pick("k"))).toBe("a");
    expect(chooser.explain(1, "k").candidates).toHaveLength(1);
  });

  test.each([
    ["weight", Number.NaN],
    ["weight", -1],
    ["weight", 0.5],
    ["weight", Number.POSITIVE_INFINITY],
    ["weight", WEIGHT_MAX + 1],
    ["weight", "5"],
    ["healthySinceMs", Number.NaN],
    ["healthySinceMs", Number.NEGATIVE_INFINITY],
    ["excluded", 7],
  ])("%s %s is invalid, also for a dead candidate", (field, value) => {
    const list = [...servers({ a: 1 }), { name: "b", weight: 1, alive: false, [field]: value }];
    const got = typeof value === "string" ? "a string of length 1" : value;
    expect(errorOf(() => balancer({ policy }, list))).toContain(`invalid candidates.1.${field}: got ${got}, expected`);
  });

  test.each([0, -1, 1.5, Number.NaN, Number.POSITIVE_INFINITY])("pickMany rejects count %s", (count) => {
    const chooser = balancer({ policy }, servers({ a: 1 }));
    expect(errorOf(() => chooser.pickMany(count, "k"))).toMatch(
      /^invalid count: got .*, expected an integer of at least 1$/,
    );
  });
});

test("errors name the invalid option", () => {
  const a = servers({ a: 1 });
  const wrongPolicy = "fastest" as BalancePolicy;
  expect(errorOf(() => balancer({ policy: wrongPolicy }, a))).toBe(
    `invalid policy: got "fastest", expected one of ${BALANCE_POLICIES.join(", ")}`,
  );
  expect(errorOf(() => balancer({ policy: "first" }, [...a, ...a]))).toBe(
    "invalid candidates.1: got the id of candidates.0, expected each id once",
  );
  for (const durationMs of [0, -1, Number.NaN, Number.POSITIVE_INFINITY]) {
    const message = errorOf(() => balancer({ policy: "first", slowStart: { durationMs } }, a, outside));
    expect(message).toContain("slowStart.durationMs: got");
  }
  for (const floor of [0, -1, 1.1, Number.NaN]) {
    const message = errorOf(() => balancer({ policy: "first", slowStart: { durationMs: 1, floor } }, a, outside));
    expect(message).toContain("slowStart.floor: got");
  }
  for (const factor of [0.99, Number.NaN, Number.POSITIVE_INFINITY]) {
    const message = errorOf(() => balancer({ policy: "hash", bound: { loadOf: () => 0, factor } }, a));
    expect(message).toContain("bound.factor: got");
  }
  const tooMany = Array.from({ length: 10_001 }, (_, at) => ({ name: `n${at}`, weight: 1, alive: true }));
  expect(errorOf(() => balancer({ policy: "first" }, tooMany))).toContain(
    "invalid candidates: got an array of length 10001",
  );
});

describe("policy first", () => {
  test("policy first follows the order of the list, without ineligible candidates", () => {
    const list = servers({ dead: { alive: false }, none: 0, a: 1, b: 1_000 });
    expect(balancer({ policy: "first" }, list).pickMany(9).map(nameOf)).toEqual(["a", "b"]);
  });

  test("policy first follows the order of tags, then of the list; candidates without such a tag are last", () => {
    const list = servers({
      plain: 1,
      far: { tags: ["dc2"] },
      near: { tags: ["ssd", "dc1"] },
      both: { tags: ["dc2", "dc1"] },
      other: { tags: ["dc3"] },
    });
    const chooser = balancer({ policy: "first", tagOrder: ["dc1", "dc2"] }, list);
    expect(chooser.pickMany(9).map(nameOf)).toEqual(["near", "both", "far", "plain", "other"]);
  });

  test("policy first uses the first position of a repeated tag", () => {
    const list = servers({ plain: 1, us: { tags: ["us"] }, eu: { tags: ["eu"] } });
    for (const tagOrder of [
      ["eu", "us", "eu"],
      ["eu", "eu", "us"],
    ]) {
      expect(balancer({ policy: "first", tagOrder }, list).pickMany(9).map(nameOf)).toEqual(["eu", "us", "plain"]);
    }
  });
});

describe("policy round-robin", () => {
  test("round-robin keeps the turns of remaining candidates when the list changes", () => {
    const chooser = balancer({ policy: "round-robin" }, servers({ a: 1, b: 1, c: 1 }));
    expect([chooser.pick(), chooser.pick()].map(nameOf)).toEqual(["a", "b"]);
    chooser.update(servers({ a: 1, b: 1, c: 1, d: 1 }));
    expect(nameOf(chooser.pick())).toBe("c");
  });

  test("pickMany with round-robin charges only the first choice, so that using only the first reaches every candidate", () => {
    const chooser = balancer({ policy: "round-robin" }, servers({ a: 1, b: 1, c: 1, d: 1 }));
    const pairs = [1, 2, 3, 4, 5].map(() => chooser.pickMany(2).map(nameOf).join(""));
    expect(pairs).toEqual(["ab", "bc", "cd", "da", "ab"]);
    const firsts = [1, 2, 3].map(() => nameOf(chooser.explain(4).chosen[0]));
    expect([...firsts, nameOf(chooser.pick())]).toEqual(["b", "c", "d", "a"]);
  });

  test("the first choice of pickMany with round-robin is exactly proportional to its weight", () => {
    const weights = { a: 1, b: 2, c: 3, d: 4, e: 5 };
    for (const count of [2, 3, 5, 9]) {
      const chooser = balancer({ policy: "round-robin" }, servers(weights));
      const counts = counted(150, () => chooser.pickMany(count)[0]);
      for (const [name, weight] of Object.entries(weights)) expect(counts.get(name)).toBe(weight * 10);
    }
  });

  test("choices of pickMany with round-robin approximately follow the weights in a longer list", () => {
    const list = servers(Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`n${at}`, 1 + (at % 4)])));
    const chooser = balancer({ policy: "round-robin" }, list);
    const counts = new Map<string, number>();
    for (let nth = 0; nth < 5_000; nth++) {
      for (const { name } of chooser.pickMany(2)) counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    for (const { name, weight } of list) expect(Math.abs(counts.get(name)! / (weight * 200) - 1)).toBeLessThan(0.1);
  });

  test("pickMany of the complete list does not distort later picks of round-robin", () => {
    const chooser = balancer({ policy: "round-robin" }, servers({ light: 1, heavy: 9 }));
    for (let nth = 0; nth < 10_000; nth++) chooser.pickMany(2);
    expect(counted(30, () => chooser.pick()).get("light")).toBe(3);
  });
});

test.each(BALANCE_POLICIES)("policy %s ignores changes of candidate objects until the next update", (policy) => {
  let nowMs = 0;
  const list = servers({
    a: { healthySinceMs: 0 },
    b: { healthySinceMs: 0 },
    c: { alive: false },
  }) as (Candidate & { name: string; weight: number; alive: boolean; healthySinceMs: number })[];
  const chooser = balancer({ policy, slowStart }, list, { nowMs: () => nowMs });
  Object.assign(list[0]!, { weight: Number.NaN, healthySinceMs: Number.NaN });
  Object.assign(list[1]!, { alive: false });
  Object.assign(list[2]!, { alive: true });
  nowMs = 50;
  const { candidates, totalWeight } = chooser.explain(1, "k");
  expect(totalWeight).toBeCloseTo(110, 6);
  expect(candidates.map(({ weight, excluded }) => [weight, excluded])).toEqual([
    [100, null],
    [100, null],
    [100, "dead"],
  ]);
  expect(candidates[2]!.summary).toBe("excluded: dead");
  expect(new Set(chooser.pickMany(3, "k").map(nameOf))).toEqual(new Set(["a", "b"]));
  expect(() => chooser.update(list)).toThrow("invalid candidates.0.weight: got NaN");
});

describe("slow start", () => {
  test("slow start begins at the floor and grows linearly to the full weight", () => {
    let nowMs = 1_000;
    const list = servers({ back: { healthySinceMs: 1_000 }, old: 100 });
    const chooser = balancer({ policy: "weighted", slowStart: { durationMs: 1_000, floor: 0.2 } }, list, {
      nowMs: () => nowMs,
    });
    const weightAt = (atMs: number): number => {
      nowMs = atMs;
      return chooser.explain().candidates[0]!.effectiveWeight;
    };
    const times = [1_000, 1_250, 1_500, 2_000, 9_000];
    expect(times.map(weightAt).map((weight) => Math.round(weight))).toEqual([20, 40, 60, 100, 100]);
  });

  test("slow start affects pick over time, and does not read the clock after its end", () => {
    let nowMs = 0;
    let asked = 0;
    const list = servers({ back: { weight: 1_000, healthySinceMs: 0 }, old: 1_000 });
    const chooser = balancer({ policy: "round-robin", slowStart: { durationMs: 100, floor: 0.25 } }, list, {
      nowMs: () => {
        asked++;
        return nowMs;
      },
    });
    const share = (): number => counted(1_000, () => chooser.pick()).get("back")! / 1_000;
    expect(share()).toBeCloseTo(0.2, 2);
    nowMs = 100;
    expect(share()).toBeCloseTo(0.5, 2);
    asked = 0;
    expect(share()).toBeCloseTo(0.5, 2);
    expect(asked).toBe(0);
  });

  test("slow start never excludes a candidate and never reduces its weight over time", async () => {
    await fc.assert(
      fc.property(
        fc.double({ min: -1e9, max: 1e9, noNaN: true }),
        fc.array(fc.double({ min: -1e9, max: 1e9, noNaN: true }), { minLength: 2, maxLength: 8 }),
        (healthySinceMs, times) => {
          let nowMs = -1e9;
          const list = servers({ back: { weight: 7, healthySinceMs }, old: 7 });
          const chooser = balancer({ policy: "weighted", slowStart: { durationMs: 5e8 } }, list, {
            nowMs: () => nowMs,
          });
          let before = 0;
          for (const time of times.sort((a, b) => a - b)) {
            nowMs = time;
            const weight = chooser.explain().candidates[0]!.effectiveWeight;
            expect(weight).toBeGreaterThanOrEqual(before);
            expect(weight).toBeGreaterThanOrEqual(0.7 - 1e-12);
            expect(weight).toBeLessThanOrEqual(7);
            before = weight;
          }
        },
      ),
    );
  });

  test("simultaneous slow start of all candidates does not change their shares", () => {
    const list = servers({ a: { weight: 1, healthySinceMs: 0 }, b: { weight: 3, healthySinceMs: 0 } });
    const chooser = balancer({ policy: "round-robin", slowStart }, list, { nowMs: () => 0 });
    expect(counted(4_000, () => chooser.pick()).get("b")).toBe(3_000);
  });
});

test("policy weighted divides the range of random numbers exactly by weight, from the lowest to the highest", () => {
  const at = (random: number): string | undefined =>
    nameOf(createBalancer(servers({ a: 1, b: 3 }), { policy: "weighted", rng: { next: () => random } }).pick());
  expect([0, 0.25 - 2 ** -53, 0.25, 1 - 2 ** -53].map(at)).toEqual(["a", "a", "b", "b"]);
});
