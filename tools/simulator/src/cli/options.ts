import { parseArgs } from "node:util";
import { WORKLOADS, type WorkloadName } from "../applications/client-run.ts";

export interface SimOptions {
  readonly command:
    | "seeds"
    | "one"
    | "mutations"
    | "bootstrap"
    | "lifecycle"
    | "commands"
    | "restores"
    | "clients"
    | "help";
  readonly from: number;
  readonly seeds: number;
  readonly jobs: number;
  readonly seed: number;
  readonly faults: readonly number[] | undefined;
  readonly trace: boolean;
  readonly services: boolean;
  readonly workload: WorkloadName | undefined;
  readonly without: string | undefined;
  readonly names: readonly string[];
}

export const USAGE = `pnpm sim [--seeds 1000] [--from 1] [--jobs 2]   run seeds, and minimize the faults of violations
pnpm sim --seed N [--faults 1,4] [--trace]      run one seed, with all faults or only some
         … --services                           also register services with health checks, with any of the above
pnpm sim --mutations [NAME ...]                 check that each planted bug is detected
pnpm sim --bootstrap [--seeds 1000] [--from 1]   simulate the bootstrap of clusters, with power losses and mistakes of operators
pnpm sim --lifecycle [--seeds 1000] [--from 1]  simulate an operator who restarts, replaces, renames, and moves nodes
pnpm sim --commands [--seeds 1000] [--from 1]   simulate deploys, rollbacks, and other changes, and check their exit codes
pnpm sim --restores [--seeds 1000] [--from 1]   simulate restores and recoveries under running programs
pnpm sim --clients [--seeds 1000] [--from 1]    simulate applications with the real client and real nodes
         … --seed N [--faults 1,4] [--trace]    one seed of those
         … --workload NAME --without RULE       only one workload; without one rule
`;

/** @throws Error with the usage if an argument is invalid. */
export function readOptions(args: readonly string[]): SimOptions {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      seeds: { type: "string", default: "1000" },
      from: { type: "string", default: "1" },
      jobs: { type: "string", default: "2" },
      seed: { type: "string" },
      faults: { type: "string" },
      trace: { type: "boolean", default: false },
      services: { type: "boolean", default: false },
      mutations: { type: "boolean", default: false },
      bootstrap: { type: "boolean", default: false },
      lifecycle: { type: "boolean", default: false },
      commands: { type: "boolean", default: false },
      restores: { type: "boolean", default: false },
      clients: { type: "boolean", default: false },
      workload: { type: "string" },
      without: { type: "string" },
      help: { type: "boolean", default: false },
    },
  });
  const command = commandOf(values);
  if (positionals.length > 0 && command !== "mutations")
    throw new Error(`unexpected argument: ${positionals[0]}\n${USAGE}`);
  const faults = values.faults?.split(",").filter((text) => text !== "");
  return {
    command,
    from: parseInteger("from", values.seed ?? values.from),
    seeds: values.seed === undefined ? parseInteger("seeds", values.seeds) : 1,
    jobs: parseInteger("jobs", values.jobs),
    seed: parseInteger("seed", values.seed ?? "1"),
    faults: faults?.map((text) => parseInteger("faults", text)),
    trace: values.trace,
    services: values.services,
    workload: parseWorkload(values.workload),
    without: values.without,
    names: positionals,
  };
}

function commandOf(flags: {
  readonly help: boolean;
  readonly mutations: boolean;
  readonly bootstrap: boolean;
  readonly lifecycle: boolean;
  readonly commands: boolean;
  readonly restores: boolean;
  readonly clients: boolean;
  readonly seed?: string | undefined;
}): SimOptions["command"] {
  if (flags.help) return "help";
  if (flags.mutations) return "mutations";
  if (flags.bootstrap) return "bootstrap";
  if (flags.lifecycle) return "lifecycle";
  if (flags.commands) return "commands";
  if (flags.restores) return "restores";
  if (flags.clients) return "clients";
  return flags.seed === undefined ? "seeds" : "one";
}

export function parseWorkload(text: string | undefined): WorkloadName | undefined {
  const name = WORKLOADS.find((one) => one === text);
  if (name !== text) throw new Error(`invalid --workload: got "${text}", expected ${WORKLOADS.join(", ")}\n${USAGE}`);
  return name;
}

function parseInteger(name: string, text: string): number {
  const value = Number(text.replaceAll(/[,_]/g, ""));
  if (!Number.isSafeInteger(value) || value < 0)
    throw new Error(`invalid --${name}: got "${text}", expected a non-negative integer\n${USAGE}`);
  return value;
}
