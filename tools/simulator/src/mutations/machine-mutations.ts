// Bugs of agents and their machines, which the workload `machines` detects.

import { type Mutation, type PlantedBug, workloadMutations } from "./mutation.ts";

const BUGS: readonly PlantedBug[] = [
  {
    name: "last-resort-ends-early",
    bug: "an expired instance that registers again is out of use until its checks pass",
    rule: "healthy-instances",
    file: "store/src/services/instance-changes.ts",
    find: "if (isAbsent(old)) return isInDoubt(old) &&",
    replace: "if (isAbsent(old)) return false &&",
  },
  {
    name: "missing-report-is-failure",
    bug: "a report that the agent could not deliver counts as a failure of the instance",
    rule: "healthy-instances",
    file: "store/src/services/health.ts",
    find: 'isSilent ? "silence"',
    replace: 'isSilent ? (away ? "silence" : "fail")',
  },
  {
    name: "last-resort-not-extended",
    bug: "an instance that fell silent before its agent keeps the short time as a last resort",
    rule: "healthy-instances",
    file: "store/src/services/machine-changes.ts",
    find: "withNewDeadline(context, onItsMachine(context, settings, old))",
    replace: "onItsMachine(context, settings, old)",
  },
  {
    name: "dns-without-last-resorts",
    bug: "DNS answers only with healthy instances",
    rule: "healthy-instances",
    file: "dns/src/endpoints.ts",
    find: "? lastResorts : healthy",
    replace: "? healthy : healthy",
  },
  {
    name: "address-not-checked",
    bug: "a renewal does not compare the address of the machine",
    rule: "true-catalog",
    file: "server/src/features/agents/agent-server.ts",
    find: "machine.address === address && ",
    replace: "",
  },
  {
    name: "instances-stay-behind",
    bug: "the instances of a machine keep its old address",
    rule: "true-catalog",
    file: "store/src/machines/commands.ts",
    find: "if (address === from) return;",
    replace: "return;",
  },
  {
    name: "away-agent-ignored",
    bug: "the instances of a machine without power stay passing",
    rule: "true-catalog",
    file: "store/src/services/on-its-machine.ts",
    find: "const isAway = lacksAgent(context, drained);",
    replace: "const isAway = false;",
  },
  {
    name: "copy-is-reboot",
    bug: "a copy on another machine counts as a reboot",
    rule: "copies",
    file: "model/src/services/machine.ts",
    find: "return aliases.some((alias) => machine.aliases.includes(alias));",
    replace: "return true;",
  },
  {
    name: "copy-waits-for-cut",
    bug: "a refused copy takes over when the original is cut off",
    rule: "copies",
    file: "model/src/services/machine.ts",
    find: "!(isHeld || claim.isCopy)",
    replace: "!isHeld",
  },
  {
    name: "drain-lost-at-reboot",
    bug: "an instance that registers on a drained machine is in use",
    rule: "drained-machines",
    file: "store/src/services/registration.ts",
    find: "onItsMachine(this.#context, settings, instance)",
    replace: "instance",
  },
  {
    name: "mode-ends-with-lease",
    bug: "an operator's drain or maintenance ends with the lease of its instance",
    rule: "operator-modes",
    file: "store/src/services/apply-services.ts",
    find: "withKeptMode(context, service, next)",
    replace: "next",
  },
  {
    name: "last-resort-wins",
    bug: "a caller gets a last resort although another instance passes",
    rule: "failover",
    file: "balance/src/services/service-balancer.ts",
    find: "if (this.#balancer.size > 0) return this.#balancer;",
    replace: "",
  },
];

export const MACHINE_MUTATIONS: readonly Mutation[] = workloadMutations("machines", BUGS);
