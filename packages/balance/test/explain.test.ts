import { expect, test } from "vitest";
import { type BalancePolicy, createBalancer } from "../src/index.ts";
import { balancer, nameOf, type Server, servers } from "./scenario.ts";

const summaries = (policy: BalancePolicy, list: readonly Server[], value = 0.5, more: object = {}): string[] => {
  const components = { rng: { next: () => value }, nowMs: () => 500 };
  const chooser = createBalancer(list, { policy, idOf: ({ name }: Server) => name, ...more, ...components });
  const { candidates, draws } = chooser.explain(1, "some key");
  return [...candidates.map(({ candidate, summary }) => `${candidate.name} ${summary}`), ...draws];
};

test("an explanation lists excluded candidates with the reason", () => {
  const list = servers({
    broken: { alive: false },
    off: 0,
    leaving: { excluded: "draining" },
    repaired: { excluded: "maintenance" },
    brokenAndOff: { alive: false, weight: 0 },
    fine: 7,
  });
  expect(summaries("first", list)).toEqual([
    "broken excluded: dead",
    "off excluded: weight 0",
    "leaving excluded: draining",
    "repaired excluded: maintenance",
    "brokenAndOff excluded: dead",
    "fine eligible with weight 7; chosen",
    "Candidate fine was chosen: first in the list.",
  ]);
});

test("an explanation of weighted has the random number and the range of the chosen candidate", () => {
  expect(summaries("weighted", servers({ a: 10, b: 60, c: 30 }), 0.35)).toEqual([
    "a eligible with weight 10",
    "b eligible with weight 60; chosen",
    "c eligible with weight 30",
    "Candidate b was chosen: drew 35 of 100, its range is 10 to 70.",
  ]);
});

test("an explanation shows how slow start reduces the weight", () => {
  const list = servers({ old: {}, back: { healthySinceMs: 0 } });
  expect(summaries("weighted", list, 0.99, { slowStart: { durationMs: 1_000 } }).slice(0, 2)).toEqual([
    "old eligible with weight 100",
    "back eligible with weight 55 of 100 (slow start: 55 %); chosen",
  ]);
});

test("an explanation of round-robin counts as a pick", () => {
  const chooser = balancer({ policy: "round-robin" }, servers({ a: 2, b: 1, off: 0 }));
  const draws = [1, 2, 3].map(() => chooser.explain().draws[0]);
  expect(draws).toEqual([
    "Candidate a was chosen: next in turn.",
    "Candidate b was chosen: next in turn.",
    "Candidate a was chosen: next in turn.",
  ]);
  expect(nameOf(chooser.pick())).toBe("a");
});

test("an explanation of hash has the candidates over their load bound", () => {
  const list = servers({ a: 100, b: 100, c: 100 });
  const full = balancer({ policy: "hash" }, list).pick("hot")!;
  const bound = { loadOf: (server: Server) => (server === full ? 9 : 1) };
  const { candidates, draws, chosen } = balancer({ policy: "hash", bound }, list).explain(1, "hot");
  const report = candidates.find(({ candidate }) => candidate === full)!;
  expect(report).toEqual({
    candidate: full,
    weight: 100,
    effectiveWeight: 0,
    excluded: "overloaded",
    chosen: null,
    summary: "excluded: overloaded (load 9, limit 5)",
  });
  expect(draws).toEqual([`Candidate ${chosen[0]!.name} was chosen: best score for the key among 2.`]);
});

test("an explanation of several choices numbers them", () => {
  const { candidates, draws, chosen, totalWeight, policy } = balancer(
    { policy: "first" },
    servers({ a: 1, dead: { alive: false }, b: 2, c: 3 }),
  ).explain(2);
  expect(policy).toBe("first");
  expect(chosen.map(nameOf)).toEqual(["a", "b"]);
  expect(candidates.map((report) => report.chosen)).toEqual([1, null, 2, null]);
  expect(candidates.map(({ summary }) => summary)).toEqual([
    "eligible with weight 1; chosen",
    "excluded: dead",
    "eligible with weight 2; chosen as number 2",
    "eligible with weight 3",
  ]);
  expect(totalWeight).toBe(6);
  expect(draws[1]).toBe("Candidate b was chosen: next in the list.");
});
