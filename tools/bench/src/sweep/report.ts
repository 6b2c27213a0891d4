// Judges the times of the lines, and writes them as tables.

import { INTERFACES, type Line } from "./lines.ts";

/** The large size over the usual one. */
export const SCALE = 10;

/** The milliseconds of one call at the usual and at the large size. */
export type Times = readonly [usual: number, large: number];

export interface Result extends Pick<Line, "through" | "title" | "grows"> {
  readonly times: Times;
  /** Those of another commit. */
  readonly otherTimes?: Times | undefined;
}

const TITLE_CHARS = 52;
const CELL_CHARS = 10;
const COSTS_SHOWN = 5;
const GROWTHS_SHOWN = 15;

/** The growth of the time over that of the job. Up to 1 is in proportion. */
export function excessOf({ times: [usual, large], grows }: Result): number {
  return large / usual / (grows ? SCALE : 1);
}

export function heading(title: string, hasOther: boolean): string {
  const ratios = hasOther ? ["to other", "at 10x"] : [];
  return row(title, ["ms", "at 10x", "growth", "job", "excess", ...ratios]);
}

export function rowOf(result: Result): string {
  const { title, times, grows, otherTimes = [] } = result;
  const growths = [(times[1] / times[0]).toFixed(1), String(grows ? SCALE : 1), excessOf(result).toFixed(1)];
  const ratios = otherTimes.map((ms, at) => (times[at]! / ms).toFixed(2));
  return row(title, [...times.map((ms) => ms.toFixed(2)), ...growths, ...ratios]);
}

/** Lists the worst costs of each interface, so that a slow interface hides no other, and the worst growth of all. */
export function summary(results: readonly Result[], hasOther: boolean): string {
  const worst = (some: readonly Result[], by: (result: Result) => number, count: number): string[] =>
    some
      .toSorted((a, b) => by(b) - by(a))
      .slice(0, count)
      .map(rowOf);
  const costs = INTERFACES.flatMap((name) => {
    const own = results.filter(({ through }) => through === name);
    return worst(own, ({ times }) => times[1], COSTS_SHOWN);
  });
  const growths = worst(results, excessOf, GROWTHS_SHOWN);
  return [
    "",
    heading("The worst costs", hasOther),
    ...costs,
    "",
    heading("The worst growth", hasOther),
    ...growths,
  ].join("\n");
}

function row(title: string, cells: readonly string[]): string {
  return title.padEnd(TITLE_CHARS) + cells.map((cell) => cell.padStart(CELL_CHARS)).join("");
}
