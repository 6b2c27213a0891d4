import type { WorkloadName } from "../applications/client-run.ts";
import type { Rule } from "../applications/rules.ts";

/** A planted bug, which exists only in a build of the simulator and must be detected. */
export interface Mutation {
  readonly name: string;
  /** Short description, which the documentation repeats. */
  readonly bug: string;
  /** Path from the root of the repository. */
  readonly file: string;
  /** Code that the file contains exactly once, and its replacement. */
  readonly find: string;
  readonly replace: string;
  /** Number of seeds within which it must be detected, starting at 1. */
  readonly seedsMax: number;
  /** Invariants that are expected to detect it, the most frequent one first. */
  readonly detectedBy: readonly string[];
  /** Whether the runs include services, leases, and locks. */
  readonly hasServices?: boolean;
  /** Whether the runs are those of `--restores`. */
  readonly hasRestores?: boolean;
  /** Whether the runs are the groups of `--bootstrap`. */
  readonly hasGroups?: boolean;
  /** Whether the runs are those of `--lifecycle`. */
  readonly hasLifecycle?: boolean;
  /** Whether the runs are those of `--commands`. */
  readonly hasCommands?: boolean;
  /** The runs are those of `--clients`, with this workload. */
  readonly workload?: WorkloadName;
}

/** A bug, with the rules that detect it. The path of its file is relative to `packages`. */
export interface PlantedBug extends Pick<Mutation, "name" | "bug" | "file" | "find" | "replace"> {
  readonly rule: Rule | Rule[];
}

/** Above the limit for `npm run test:deep`, because every change of the simulated code changes the runs. */
const SEEDS_MAX = 500;

export function workloadMutations(workload: WorkloadName, bugs: readonly PlantedBug[]): Mutation[] {
  return bugs.map(({ rule, file, ...bug }) => ({
    ...bug,
    workload,
    file: `packages/${file}`,
    seedsMax: SEEDS_MAX,
    detectedBy: [rule].flat(),
  }));
}
