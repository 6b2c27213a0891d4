// Bugs in the health of instances, which the workload `health` detects.

import { type Mutation, type PlantedBug, workloadMutations } from "./mutation.ts";

const BUGS: readonly PlantedBug[] = [
  {
    name: "frozen-result",
    bug: "a check that nobody can run keeps its result",
    rule: "live-instances",
    file: "server/src/features/health/observer-reports.ts",
    find: 'if (voterCount === 0) return { status: "critical", output: reports[0]!.output };',
    replace: "if (voterCount === 0) return null;",
  },
  {
    name: "no-failing-open",
    bug: "an unreachable instance is no last resort",
    rule: "live-instances",
    file: "store/src/services/health.ts",
    find: 'used: "unreachable"',
    replace: 'used: "critical"',
  },
  {
    name: "refusing-last-resort",
    bug: "an instance that refuses connections is a last resort",
    rule: "live-instances",
    file: "store/src/services/instance-changes.ts",
    find: "if (change.reachable)",
    replace: "if (false)",
  },
  {
    name: "machine-checks-ignored",
    bug: "callers get an instance whose machine fails its check",
    rule: "live-instances",
    file: "model/src/services/service.ts",
    find: ' || machineChecks === "critical"',
    replace: "",
  },
  {
    name: "away-is-no-problem",
    bug: "a machine that is away is not in the list of problems",
    rule: "live-instances",
    file: "server/src/features/problems/cluster-problems.ts",
    find: "...awayProblems(facts),",
    replace: "",
  },
];

export const HEALTH_MUTATIONS: readonly Mutation[] = workloadMutations("health", BUGS);
