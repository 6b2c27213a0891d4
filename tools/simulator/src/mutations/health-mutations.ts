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
  {
    name: "silence-unnoticed",
    bug: "a machine without power keeps its instances until its lease ends",
    rule: "dead-addresses",
    file: "server/src/features/health/ports/agent-silence.ts",
    find: "if (heardMs > dueMs) break;",
    replace: "if (heardMs > dueMs - 60_000) break;",
  },
  {
    name: "stop-unannounced",
    bug: "a node that stops does not tell the leader",
    rule: "dead-addresses",
    file: "server/src/features/agents/agent.ts",
    find: "if (credentials === undefined) return;",
    replace: "return;",
  },
  {
    name: "outdated-pass",
    bug: "after a reboot, an instance returns with the result that its check had before",
    rule: "dead-addresses",
    file: "server/src/features/health/ports/port-checks.ts",
    find: "this.#hasNewResults(known)",
    replace: "true",
  },
  {
    name: "firewall-is-failure",
    bug: "a port that the leader could never reach fails when its agent is silent",
    rule: "false-alarms",
    file: "server/src/features/health/ports/port-checks.ts",
    find: "!reachable.has(key) || ",
    replace: "",
  },
  {
    name: "replaced-primary-returns",
    bug: "a primary stays a last resort after its replica was given its tag",
    rule: "replaced-instances",
    file: "store/src/services/replaced-instances.ts",
    find: "[...byPassing, ...byTag]",
    replace: "byPassing",
  },
  {
    name: "taken-address-returned",
    bug: "an instance stays a last resort after another machine has got its address",
    rule: "replaced-instances",
    file: "store/src/services/on-its-machine.ts",
    find: "machine?.addressTaken === true",
    replace: "false",
  },
];

export const HEALTH_MUTATIONS: readonly Mutation[] = workloadMutations("health", BUGS);
