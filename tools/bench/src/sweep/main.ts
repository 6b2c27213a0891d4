// Times every operation through each interface that has it, at a usual size and at ten times that. The exit code is 1 if a call fails.

import { parseArgs } from "node:util";
import { ROOT, rebuildCli } from "@dister/build";
import { checkOut } from "../checkout.ts";
import { commandScript, connectLibrary, LINES, type Line, runNode } from "./lines.ts";
import { heading, type Result, rowOf, SCALE, summary, type Times } from "./report.ts";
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

/** The sites of one checkout. */
interface Subject {
  readonly sites: readonly [usual: Site, large: Site];
  /** The time of a command that does nothing. */
  readonly startMs: number;
}

const lines = LINES.filter(({ title }) => new RegExp(values.rows).test(title));
if (lines.length === 0) throw new Error(`No line matches ${values.rows}.`);
using checkout = values.against === undefined ? undefined : checkOut(values.against);
await using cleanup = new AsyncDisposableStack();

async function startSite(root: string, scale: number): Promise<Site> {
  const site = await Site.start({ root, scale, seed: Number(values.seed) });
  cleanup.defer(() => site.stop());
  await fill(site);
  cleanup.defer(await connectLibrary(site));
  return site;
}

async function timeStart(site: Site, args: readonly string[]): Promise<number> {
  const times: number[] = [];
  while (times.length < START_ROUNDS) {
    const startMs = performance.now();
    await runNode(site, args);
    times.push(performance.now() - startMs);
  }
  return Math.min(...times);
}

async function startSubject(root: string): Promise<Subject> {
  if (root !== ROOT) await rebuildCli(root);
  const sites = [await startSite(root, 1), await startSite(root, SCALE)] as const;
  if (!lines.some(({ through }) => through === "command")) return { sites, startMs: 0 };
  const nodeMs = await timeStart(sites[0], ["-e", "0"]);
  const startMs = await timeStart(sites[0], [commandScript(sites[0]), "version"]);
  const program = root === ROOT ? "A command" : `A command of ${values.against}`;
  console.log(`${program} starts in ${startMs.toFixed(0)} ms, of which Node.js takes ${nodeMs.toFixed(0)} ms.`);
  return { sites, startMs };
}

/** Returns the lower median, which of two calls is the one that was not disturbed. */
const typical = (times: readonly number[]): number => times.toSorted((a, b) => a - b)[(times.length - 1) >> 1]!;

/** Calls the sites in turn, so that both are equally warm, and a change of the machine's speed affects both. */
async function timesOf(line: Line, { sites, startMs }: Subject): Promise<Times> {
  const endMs = performance.now() + 1_000 * Number(values.seconds);
  const usual: number[] = [];
  const large: number[] = [];
  while (usual.length < Number(values.rounds) || performance.now() < endMs) {
    usual.push(await line.time(sites[0]));
    large.push(await line.time(sites[1]));
  }
  const fixedMs = line.through === "command" ? startMs : 0;
  const ownMs = (times: number[]): number => Math.max(typical(times) - fixedMs, START_NOISE * fixedMs);
  return [ownMs(usual), ownMs(large)];
}

const subject = await startSubject(ROOT);
const other = checkout && (await startSubject(checkout.root));
const results: Result[] = [];
console.log(heading(`Seed ${values.seed}; commands without their start`, other !== undefined));
for (const line of lines) {
  try {
    const times = await timesOf(line, subject);
    // Another commit can lack an operation.
    const otherTimes = other && (await timesOf(line, other).catch(() => undefined));
    results.push({ ...line, times, otherTimes });
    console.log(rowOf(results.at(-1)!));
  } catch (error) {
    console.log(`${line.title} has failed: ${(error as Error).message.trim()}`);
    process.exitCode = 1;
  }
}
console.log(summary(results, other !== undefined));
