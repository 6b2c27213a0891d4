import { RoutePatterns } from "@dister/supervisor/internal";
import { expect, test } from "vitest";
import { routeName } from "../../../packages/supervisor/src/routes/route-name.ts";
import { apartCount, LISTS, readList, unmergedFraction } from "../src/routes/score.ts";

test("the default rule has the scores that the README reports", () => {
  const lists = LISTS.map(readList);
  expect(lists.map((list) => apartCount(routeName, list))).toEqual([338, 132, 41, 86]);
  expect(lists.map((list) => (100 * unmergedFraction(routeName, list)).toFixed(1))).toEqual([
    "0.0",
    "11.7",
    "0.0",
    "4.2",
  ]);
});

test("patterns keep all routes of the shop apart in every language, and merge all values", () => {
  const list = readList(LISTS.at(-1)!);
  const patterns = new RoutePatterns(list);
  const rule = patterns.routeOf.bind(patterns);
  expect([apartCount(rule, list), unmergedFraction(rule, list)]).toEqual([list.length, 0]);
});
