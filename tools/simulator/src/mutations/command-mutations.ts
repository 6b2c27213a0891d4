import type { Mutation } from "./mutation.ts";

const DEPLOY = "packages/deploy/src";
const OF_COMMANDS = { seedsMax: 200, hasCommands: true };

/** Bugs that break a promise of docs/reference/exit-codes.md. */
export const COMMAND_MUTATIONS: readonly Mutation[] = [
  {
    ...OF_COMMANDS,
    name: "only-canaries-are-judged",
    bug: "a route that fails under `rolling` or `recreate` does not fail the command",
    file: `${DEPLOY}/rollout/step.ts`,
    find: "regressions.filter((one) => !isCompared(state, one))",
    replace: "[]",
    detectedBy: ["bad-releases-fail"],
  },
  {
    ...OF_COMMANDS,
    name: "vain-rollback-succeeds",
    bug: "a rollback that changes nothing is a success",
    file: `${DEPLOY}/changes/outcome.ts`,
    find: '? "unchanged" :',
    replace: '? "success" :',
    detectedBy: ["rollbacks-tell-the-truth"],
  },
  {
    ...OF_COMMANDS,
    name: "change-ends-the-bake",
    bug: "a change that keeps the release ends its bake",
    file: `${DEPLOY}/rollout/continued-bake.ts`,
    find: "!isSameSource(version, head.current)",
    replace: "true",
    detectedBy: ["bakes-belong-to-releases"],
  },
  {
    ...OF_COMMANDS,
    name: "bake-restores-old-variables",
    bug: "a continued bake also rolls back the later variables",
    file: `${DEPLOY}/rollout/continued-bake.ts`,
    find: "variables: version.variables, ",
    replace: "",
    detectedBy: ["bakes-belong-to-releases"],
  },
  {
    ...OF_COMMANDS,
    name: "recreate-goes-back",
    bug: "`recreate` starts the old version on migrated data",
    file: `${DEPLOY}/rollout/plan.ts`,
    find: "!settings.autoRollback",
    replace: "false",
    detectedBy: ["failures-go-back-or-halt"],
  },
  {
    ...OF_COMMANDS,
    name: "killed-recreate-goes-back",
    bug: "`recreate` starts the old version on migrated data when its command dies",
    file: `${DEPLOY}/rollout/writes.ts`,
    find: ", put(keys.halt, halt)",
    replace: "",
    detectedBy: ["failures-go-back-or-halt"],
  },
  {
    ...OF_COMMANDS,
    name: "halted-version-spreads",
    bug: "all instances switch to a version that has halted",
    file: `${DEPLOY}/records/version.ts`,
    find: "haltedAt.includes(name)",
    replace: "true",
    detectedBy: ["failures-go-back-or-halt"],
  },
  {
    ...OF_COMMANDS,
    name: "regression-is-silent",
    bug: "a failed rollout without canaries runs no `notify`",
    file: `${DEPLOY}/rollout/driver.ts`,
    find: "[this.#putAlert(failure)]",
    replace: "[]",
    detectedBy: ["failures-are-announced"],
  },
];
