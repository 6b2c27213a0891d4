import { describe, expect, test } from "vitest";
import type { BalancePolicy } from "../src/index.ts";
import { balancer, chiSquare, counted, servers } from "./scenario.ts";

/**
 * 1,000,000 picks of seven candidates against their expected shares. With six degrees of freedom, chi-square exceeds 22.46 for
 * one of a thousand seeds. Seeds are fixed, so the result is always the same; a share of one half that is off by 0.002 fails.
 */
const PICKS = 1_000_000;
const CRITICAL_6 = 22.46;

const WEIGHTS = { a: 1, b: 2, c: 3, d: 10, e: 34, f: 50, g: 100 };
const EXCLUDED = { dead: { alive: false }, none: 0, drained: { excluded: "draining" as const } };
const TOTAL = 200;
const shares = Object.fromEntries(Object.entries(WEIGHTS).map(([name, weight]) => [name, weight / TOTAL]));

describe(`${PICKS.toLocaleString("en")} picks follow the weights (chi-square, 6 degrees of freedom, 0.1 %)`, () => {
  test.each<BalancePolicy>(["weighted", "hash", "round-robin"])("picks of policy %s follow the weights", (policy) => {
    const chooser = balancer({ policy }, servers({ ...EXCLUDED, ...WEIGHTS }));
    const counts = counted(PICKS, (nth) => chooser.pick(`user/${nth}`));
    expect([...counts.keys()].sort()).toEqual(Object.keys(WEIGHTS));
    expect(chiSquare(counts, shares)).toBeLessThan(CRITICAL_6);
  });

  test("picks of round-robin match the weights exactly", () => {
    const chooser = balancer({ policy: "round-robin" }, servers(WEIGHTS));
    const counts = counted(PICKS, () => chooser.pick());
    for (const [name, share] of Object.entries(shares)) expect(counts.get(name)).toBe(share * PICKS);
  });

  test("picks during slow start follow the reduced weights", () => {
    const nowMs = 5_000;
    const list = servers({ ...WEIGHTS, g: { weight: 100, healthySinceMs: 0 } });
    const chooser = balancer({ policy: "weighted", slowStart: { durationMs: 10_000, floor: 0.2 } }, list, {
      nowMs: () => nowMs,
    });
    const counts = counted(PICKS, () => chooser.pick());
    const promised = Object.fromEntries(
      Object.entries({ ...WEIGHTS, g: 60 }).map(([name, weight]) => [name, weight / 160]),
    );
    expect(chiSquare(counts, promised)).toBeLessThan(CRITICAL_6);
  });

  test("picks of policy hash follow the weights for similar ids and consecutive keys", () => {
    const list = servers(Object.fromEntries(Array.from({ length: 7 }, (_, at) => [`10.0.0.${at}:80`, 100])));
    const chooser = balancer({ policy: "hash" }, list);
    const counts = counted(PICKS, (nth) => chooser.pick(String(nth)));
    const promised = Object.fromEntries(list.map(({ name }) => [name, 1 / 7]));
    expect(chiSquare(counts, promised)).toBeLessThan(CRITICAL_6);
  });
});

test("pickMany draws the first by weight and the second by weight among the others", () => {
  const list = servers({ a: 1, b: 2, c: 3 });
  const chooser = balancer({ policy: "weighted" }, list);
  const counts = counted(PICKS, () => {
    const [first, second] = chooser.pickMany(2);
    return { ...first!, name: `${first!.name}${second!.name}` };
  });
  const promised = { ab: 2 / 30, ac: 3 / 30, ba: 2 / 24, bc: 6 / 24, ca: 3 / 18, cb: 6 / 18 };
  // Five degrees of freedom, one seed of a thousand.
  expect(chiSquare(counts, promised)).toBeLessThan(20.52);
});

test("consecutive picks are independent", () => {
  const chooser = balancer({ policy: "weighted" }, servers({ a: 1, b: 1, c: 2 }));
  const shares = { a: 0.25, b: 0.25, c: 0.5 };
  const pairs: Record<string, number> = {};
  for (const [a, x] of Object.entries(shares)) for (const [b, y] of Object.entries(shares)) pairs[a + b] = x * y;
  const counts = counted(PICKS / 2, () => {
    const first = chooser.pick()!;
    const second = chooser.pick()!;
    return { ...first, name: first.name + second.name };
  });
  // Eight degrees of freedom, one seed of a thousand.
  expect(chiSquare(counts, pairs)).toBeLessThan(26.12);
});
