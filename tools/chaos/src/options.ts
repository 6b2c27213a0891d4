import { parseArgs } from "node:util";
import { NEMESES } from "./nemesis/nemeses.ts";
import type { NetworkKind } from "./network/peer-network.ts";
import type { Rates } from "./workload/workloads.ts";

/** Command line options of a run. */
export interface Options {
  readonly minutes: number;
  /** Cluster sizes, tested one after the other. */
  readonly nodes: readonly number[];
  readonly seed: number;
  /** Names of the enabled nemeses. */
  readonly nemeses: readonly string[];
  /** Number of restores and recoveries that run in place of the nemeses. */
  readonly restores: number | undefined;
  /** Runs rollouts of services in place of the workloads. */
  readonly rollouts: boolean;
  /** With `rollouts`: only servers fail, and nine in ten good rollouts must finish. */
  readonly progress: boolean;
  /** Runs agents with instances and callers in place of the workloads. */
  readonly machines: "scenario" | "random" | undefined;
  readonly rates: Rates;
  readonly network: NetworkKind;
  /** Parent directory for the data of the run; the system's temporary directory by default. */
  readonly directory: string | undefined;
  /** Keeps logs and data even if there is no violation. */
  readonly keep: boolean;
}

export const USAGE = `pnpm chaos [--minutes 10] [--nodes 3,5] [--seed N] [--nemesis ${[...NEMESES.keys()].join(",")}] [--restores N] [--rollouts [--progress]] [--machines scenario|random] [--cas-rate N] [--watch-rate N] [--network proxy|namespaces] [--directory PATH] [--keep]`;

/** @throws Error with a message of one line. */
export function optionsOf(argv: readonly string[], randomSeed: () => number): Options {
  const { values } = parseArgs({
    // The package manager passes the dashes that separate its own options.
    args: argv.filter((arg) => arg !== "--"),
    options: {
      minutes: { type: "string", default: "10" },
      nodes: { type: "string", default: "3,5" },
      seed: { type: "string" },
      nemesis: { type: "string" },
      restores: { type: "string" },
      rollouts: { type: "boolean", default: false },
      progress: { type: "boolean", default: false },
      machines: { type: "string" },
      "cas-rate": { type: "string" },
      "watch-rate": { type: "string" },
      network: { type: "string", default: "proxy" },
      directory: { type: "string" },
      keep: { type: "boolean", default: false },
    },
  });
  if (values.progress && !values.rollouts) throw new Error("--progress requires --rollouts");
  const ofRollouts = values.progress ? ["kill", "partition", "rolling-restart"] : ["kill", "pause"];
  const nemeses = values.nemesis?.split(",") ?? (values.rollouts ? ofRollouts : [...NEMESES.keys()]);
  const unknown = nemeses.find((name) => !NEMESES.has(name));
  if (unknown !== undefined)
    throw new Error(`unknown nemesis ${unknown}, expected one of ${[...NEMESES.keys()].join(", ")}`);
  const rateOf = (name: "cas-rate" | "watch-rate"): number | undefined =>
    values[name] === undefined ? undefined : integerOf(name, values[name], { low: 1, high: 100_000 });
  if (values.rollouts && values.network !== "proxy") throw new Error("--rollouts requires --network proxy");
  const { machines } = values;
  if (machines !== undefined && machines !== "scenario" && machines !== "random")
    throw new Error(`invalid --machines: got ${JSON.stringify(machines)}, expected scenario or random`);
  return {
    machines,
    minutes: numberOf("minutes", values.minutes, { low: 0.1, high: 10_000 }),
    nodes: machines ? [3] : values.nodes.split(",").map((text) => integerOf("nodes", text, { low: 1, high: 9 })),
    seed: values.seed === undefined ? randomSeed() : integerOf("seed", values.seed, { low: 0, high: 2 ** 31 - 1 }),
    nemeses,
    restores:
      values.restores === undefined ? undefined : integerOf("restores", values.restores, { low: 1, high: 1_000 }),
    rollouts: values.rollouts,
    progress: values.progress,
    rates: { compareAndSet: rateOf("cas-rate"), watch: rateOf("watch-rate") },
    network: machines ? "namespaces" : networkOf(values.network),
    directory: values.directory,
    keep: values.keep,
  };
}

function networkOf(text: string): NetworkKind {
  if (text === "proxy" || text === "namespaces") return text;
  throw new Error(`invalid --network: got ${JSON.stringify(text)}, expected proxy or namespaces`);
}

interface Range {
  readonly low: number;
  readonly high: number;
}

function numberOf(name: string, text: string, { low, high }: Range): number {
  const value = Number(text);
  if (text !== "" && value >= low && value <= high) return value;
  throw new Error(`invalid --${name}: got ${JSON.stringify(text)}, expected ${low} to ${high}`);
}

function integerOf(name: string, text: string, range: Range): number {
  const value = numberOf(name, text, range);
  if (Number.isInteger(value)) return value;
  throw new Error(`invalid --${name}: got ${text}, expected an integer`);
}
