// `pnpm bench routes [--against COMMIT] [LIST...]` scores rules for the names of routes. tools/bench/README.md explains the output.

import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { RoutePatterns } from "@dister/supervisor/internal";
import { routeName } from "../../../../packages/supervisor/src/routes/route-name.ts";
import { checkOut } from "../checkout.ts";
import { RULES, type Rule } from "./rules.ts";
import { apartCount, keptFraction, LISTS, readList, samplesOf, TOKENS, unmergedFraction } from "./score.ts";

const ROUNDS = 20;

const { values, positionals } = parseArgs({ options: { against: { type: "string" } }, allowPositionals: true });
const files = positionals.length > 0 ? positionals : LISTS;
const lists = files.map(readList);
const measured: [string, Rule][] = [["the default rule", routeName]];
if (values.against !== undefined) measured.unshift([values.against, await ruleAt(values.against)]);
const rules = [...measured, ...Object.entries(RULES)];

printTable(
  [
    "routes apart; paths that keep a value",
    ...files.map((file, at) => `${basename(file, ".txt")} (${lists[at]!.length})`),
  ],
  (rule) => lists.map((list) => `${apartCount(rule, list)}; ${percent(unmergedFraction(rule, list))}`),
);
printTable(["tokens that stay in a name", ...Object.keys(TOKENS)], (rule) =>
  Object.values(TOKENS).map((tokens) => percent(keptFraction(rule, tokens))),
);

const patterns = new RoutePatterns(Array.from({ length: 100 }, (_, at) => `/:owner/:project/page${at}`));
for (const [name, rule] of measured) console.log(`${name}: ${microsecondsOf(rule).toFixed(1)} µs for each path`);
console.log(`after 100 patterns that miss: ${microsecondsOf(patterns.routeOf.bind(patterns)).toFixed(1)} µs`);

async function ruleAt(commit: string): Promise<Rule> {
  using checkout = checkOut(commit);
  return (await import(join(checkout.root, "packages/supervisor/src/routes/route-name.ts"))).routeName;
}

/** Returns the mean time for a path in the fastest round. */
function microsecondsOf(rule: Rule): number {
  const samples = lists.flat().flatMap(samplesOf);
  const timesMs = Array.from({ length: ROUNDS }, () => {
    const startMs = performance.now();
    for (const { method, path } of samples) rule(method, path);
    return performance.now() - startMs;
  });
  return (1_000 * Math.min(...timesMs)) / samples.length;
}

function printTable(titles: readonly string[], cellsOf: (rule: Rule) => string[]): void {
  const rows = [titles, titles.map(() => "---"), ...rules.map(([name, rule]) => [name, ...cellsOf(rule)])];
  console.log(rows.map((row) => `| ${row.join(" | ")} |\n`).join(""));
}

function percent(fraction: number): string {
  return `${(100 * fraction).toFixed(1)} %`;
}
