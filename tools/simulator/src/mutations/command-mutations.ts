import type { Mutation } from "./mutation.ts";

const DEPLOY = "packages/deploy/src";
const OF_COMMANDS = { seedsMax: 200, hasCommands: true };

/** Bugs that break a promise of docs/deploys/exit-codes.md. */
export const COMMAND_MUTATIONS: readonly Mutation[] = [
  {
    ...OF_COMMANDS,
    name: "only-canaries-are-judged",
    bug: "a route that fails under `rolling` or `max-surge: 0` does not fail the command",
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
    name: "recreate-falls-back",
    bug: "a machine falls back to older code when the code of `recreate` crashes",
    file: "packages/supervisor/src/core/versions.ts",
    find: "this.#fallback.generation !== generation",
    replace: "false",
    detectedBy: ["no-older-code", "old-code-stops-first"],
  },
  {
    ...OF_COMMANDS,
    name: "recreate-does-not-wait",
    bug: "the code of `recreate` starts while another instance still runs older code",
    file: `${DEPLOY}/instance/reconciler.ts`,
    find: "unstoppedInstances(instances, head.current).length === 0",
    replace: "true",
    detectedBy: ["no-older-code", "old-code-stops-first"],
  },
  {
    ...OF_COMMANDS,
    name: "migration-does-not-wait",
    bug: "the release command of `recreate` runs beside older code",
    file: `${DEPLOY}/instance/reconciler.ts`,
    find: "isKnown && !this.#mayOldCodeRun",
    replace: "isKnown",
    detectedBy: ["no-older-code", "old-code-stops-first"],
  },
  {
    ...OF_COMMANDS,
    name: "variables-follow-the-link",
    bug: "a change of variables starts new code with `recreate`",
    file: `${DEPLOY}/instance/process-spec.ts`,
    find: "isPinned && other",
    replace: "false && other",
    detectedBy: ["no-older-code", "old-code-stops-first"],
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
