// How often the canary analysis is right. Each test prints its row of the tables in docs/internals/canary.md.

import { expect, test } from "vitest";
import { type Disturbance, HARMFUL, HARMLESS, rates, type Shape } from "./canary-model.ts";

const ROLLOUT_COUNT = 2_000;
const SHAPES: readonly Shape[] = [
  [1, 0.2],
  [1, 5],
  [1, 50],
  [3, 50],
  [30, 50],
  [30, 500],
];

function row(name: string, disturbance: Disturbance) {
  const cells = SHAPES.map((shape) => ({ perSecond: shape[1], ...rates(disturbance, shape, ROLLOUT_COUNT) }));
  const texts = cells.map(({ undone, harmed }) => (name in HARMFUL && undone > 0 ? `${undone} (${harmed})` : undone));
  process.stdout.write(`| ${name} | ${texts.join(" | ")} |\n`);
  return cells;
}

test.each(Object.entries(HARMLESS))("a harmless change is rarely undone: %s", (name, disturbance) => {
  const limit = name === "a quiet service" ? 0.2 : 2;
  expect(row(name, disturbance).filter(({ undone }) => undone > limit)).toEqual([]);
});

test.each(Object.entries(HARMFUL))("a harmful change is undone from 50 requests a second: %s", (name, disturbance) => {
  const busy = row(name, disturbance).filter(({ perSecond }) => perSecond >= 50);
  // One percent is below what the default soak promises to find.
  expect(busy.filter(({ undone }) => undone < (name === "1% more errors" ? 50 : 99))).toEqual([]);
  if (["all requests fail", "5% more errors"].includes(name))
    expect(busy.filter(({ harmed }) => harmed! > 15)).toEqual([]);
});
