// Times every operation through each interface that has it, at a usual size and at ten times that. The exit code is 1 if a call fails.

import { parseArgs } from "node:util";
import { ROOT, rebuildCli } from "@dister/build";
import { checkOut } from "../checkout.ts";
import { alternate } from "../load.ts";
import { commandScript, connectLibrary, LINES, type Line, runNode } from "./lines.ts";
import { heading, type Result, rowOf, SCALE, summary } from "./report.ts";
import { Site } from "./site.ts";
import { fill } from "./state.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    // A regular expression for the titles of the lines.
    rows: { type: "string", default: "" },
    // The time of a line, with its preparations.
    seconds: { type: "string", default: "0.08" },
    // The least number of calls of a line at each size.
    rounds: { type: "string", default: "2" },
    // A commit, or the directory of an installed checkout.
    against: { type: "string" },
  },
});
const START_ROUNDS = 7;
/** Starts of a program differ by about this share, so a smaller remainder of a command is noise. */
const START_NOISE = 0.1;

const lines = LINES.filter(({ title }) => new RegExp(values.rows).test(title));
if (lines.length === 0) throw new Error(`No line matches ${values.rows}.`);
using checkout = values.against === undefined ? undefined : checkOut(values.against);
await using cleanup = new AsyncDisposableStack();

/** Returns the usual and the large site of a checkout. */
async function startSites(root: string): Promise<Site[]> {
  if (root !== ROOT) await rebuildCli(root);
  const sites: Site[] = [];
  for (const scale of [1, SCALE]) {
    const site = await Site.start({ root, scale, seed: Number(values.seed) });
    cleanup.defer(() => site.stop());
    await fill(site);
    cleanup.defer(await connectLibrary(site));
    sites.push(site);
  }
  return sites;
}

/** Returns the time of a command that does nothing, by checkout. */
async function timeStarts(sites: readonly Site[]): Promise<Map<string, number>> {
  const scripts = new Map(sites.map((site) => [site.root, [commandScript(site), "version"]]));
  const rounds = await alternate([["-e", "0"], ...scripts.values()], START_ROUNDS, async (args) => {
    const startMs = performance.now();
    await runNode(sites[0]!, args);
    return performance.now() - startMs;
  });
  const [nodeMs, ...startsMs] = rounds.map(typical);
  const starts = startsMs.map((ms) => `${ms.toFixed(0)} ms`).join(", and of the other programs in ");
  console.log(`Node.js starts in ${nodeMs!.toFixed(0)} ms. A command starts in ${starts}.`);
  return new Map([...scripts.keys()].map((root, at) => [root, startsMs[at]!]));
}

/** Returns the lower median, which of two calls is the one that was not disturbed. */
const typical = (times: readonly number[]): number => times.toSorted((a, b) => a - b)[(times.length - 1) >> 1]!;

/** Calls the sites in turn, so that all are equally warm, and a change of the machine's speed affects all. */
async function resultOf(line: Line, sites: readonly Site[]): Promise<Result> {
  const endMs = performance.now() + 1_000 * Number(values.seconds);
  const times = sites.map((): number[] => []);
  while (times[0]!.length < Number(values.rounds) || performance.now() < endMs) {
    for (const [at, site] of sites.entries()) times[at]!.push(await line.time(site));
  }
  const [usual, large, otherUsual, otherLarge] = sites.map(({ root }, at) => {
    const startMs = line.through === "command" ? starts.get(root)! : 0;
    return Math.max(typical(times[at]!) - startMs, START_NOISE * startMs);
  });
  return {
    ...line,
    times: [usual!, large!],
    otherTimes: otherUsual === undefined ? undefined : [otherUsual, otherLarge!],
  };
}

const own = await startSites(ROOT);
const all = checkout === undefined ? own : [...own, ...(await startSites(checkout.root))];
const starts = lines.some(({ through }) => through === "command") ? await timeStarts(all) : new Map<string, number>();
const results: Result[] = [];
console.log(heading(`Seed ${values.seed}; commands without their start`, all !== own));
for (const line of lines) {
  try {
    results.push(await resultOf(line, all));
    console.log(rowOf(results.at(-1)!));
  } catch (error) {
    console.log(`${line.title} has failed: ${(error as Error).message.trim()}`);
    process.exitCode = 1;
  }
}
console.log(summary(results, all !== own));
