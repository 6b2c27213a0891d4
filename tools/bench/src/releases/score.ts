// Turns the outcomes of runs into the rows and sums that the benchmark prints.

import { median } from "../load.ts";
import type { Case } from "./cases.ts";
import type { Outcome } from "./run.ts";

/** All runs of one case at one load. The first has the seed `firstSeed`, and the others follow. */
export interface CaseRuns {
  readonly case: Case;
  readonly firstSeed: number;
  readonly outcomes: readonly Outcome[];
}

/** A rollback counts as early if no more visitors than this were harmed. */
const HARMED_MAX = 25;
const COLUMNS = [
  "rolled back",
  "not deployed",
  "stored",
  "harmed",
  "at most",
  "by skew",
  "sessions",
  "rollback s",
  "command s",
];

const count = (outcomes: readonly Outcome[], result: Outcome["result"]): number =>
  outcomes.filter((one) => one.result === result).length;
const share = (part: number, all: number): string => `${part} of ${all} (${((100 * part) / all).toFixed(1)} %)`;
const middle = (numbers: readonly number[]): string => (numbers.length === 0 ? "-" : median(numbers).toFixed(0));
const highest = (numbers: readonly number[]): number => numbers.reduce((a, b) => Math.max(a, b), 0);
const harmedOf = (outcomes: readonly Outcome[]): number[] => outcomes.map(({ harmed }) => harmed);
const line = (name: string, cells: readonly (string | number)[]): string =>
  name.padEnd(28) + cells.map((cell) => String(cell).padStart(13)).join("");

export const headerRow = (load: string): string => line(load, COLUMNS);

/** The first three cells count runs, `at most` is the highest harm of a run, and the other cells are medians. */
export function caseRow({ case: { name, isBad }, outcomes }: CaseRuns): string {
  return line(`${isBad ? "bad " : "good"} ${name}`, [
    count(outcomes, "rolled back"),
    count(outcomes, "not deployed"),
    count(outcomes, "stored"),
    middle(harmedOf(outcomes)),
    highest(harmedOf(outcomes)),
    middle(outcomes.map(({ skewed }) => skewed)),
    middle(outcomes.map(({ lostSessions }) => lostSessions)),
    middle(outcomes.flatMap(({ rollbackSeconds }) => rollbackSeconds ?? [])),
    middle(outcomes.map(({ commandSeconds }) => commandSeconds)),
  ]);
}

/** Returns the first verdict of a case, with the seed that repeats it. */
export function verdictRows({ case: { name }, firstSeed, outcomes }: CaseRuns): string[] {
  const at = outcomes.findIndex(({ result }) => result !== "stored");
  return at < 0 ? [] : [`${name}, seed ${firstSeed + at}: ${outcomes[at]!.verdict}`];
}

export function sumRows(all: readonly CaseRuns[]): string[] {
  const bad = all.filter((runs) => runs.case.group === "bad");
  const good = all.filter((runs) => runs.case.group === "good");
  const disturbed = good.filter((runs) => runs.case.isDisturbed);
  const cutCount = all.flatMap(({ outcomes }) => outcomes).filter(({ isCutShort }) => isCutShort).length;
  return [
    ...(bad.length > 0 ? badRows(bad) : []),
    ...(good.length > 0 ? goodRows("good", good) : []),
    ...(disturbed.length > 0 ? goodRows("good and disturbed", disturbed) : []),
    ...(cutCount > 0 ? [`${cutCount} runs ended before their bake did, and count as stored`] : []),
  ];
}

function badRows(bad: readonly CaseRuns[]): string[] {
  const outcomes = bad.flatMap((runs) => runs.outcomes);
  const harmed = harmedOf(outcomes.filter(({ result }) => result !== "stored"));
  const early = harmed.filter((visitors) => visitors <= HARMED_MAX);
  const worst = worstOf(bad, (runs) => highest(harmedOf(runs.filter(({ result }) => result !== "stored"))));
  return [
    `bad: rolled back or not deployed ${share(harmed.length, outcomes.length)}; after at most ${HARMED_MAX} harmed visitors ${share(early.length, outcomes.length)}`,
    `bad: harmed visitors in those runs: median ${middle(harmed)}, highest ${worst}`,
  ];
}

function goodRows(title: string, good: readonly CaseRuns[]): string[] {
  const outcomes = good.flatMap((runs) => runs.outcomes);
  const row = (what: string, countIn: (runs: readonly Outcome[]) => number): string =>
    `${title}: ${what} ${share(countIn(outcomes), outcomes.length)}; most in one case: ${worstOf(good, countIn)}`;
  return [
    row("rolled back", (runs) => count(runs, "rolled back")),
    row("not deployed", (runs) => count(runs, "not deployed")),
    row("runs with a harmed visitor", (runs) => runs.filter(({ harmed }) => harmed > 0).length),
  ];
}

/** Returns the highest value, with the name of its case. */
function worstOf(all: readonly CaseRuns[], valueIn: (outcomes: readonly Outcome[]) => number): string {
  const worst = all.reduce((a, b) => (valueIn(b.outcomes) > valueIn(a.outcomes) ? b : a));
  const value = valueIn(worst.outcomes);
  return value === 0 ? "0" : `${value} (${worst.case.name})`;
}
