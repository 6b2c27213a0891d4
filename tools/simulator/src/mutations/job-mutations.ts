// Bugs around the release command, which the workload `release-commands` detects.

import type { PlantedBug } from "./mutation.ts";

export const JOB_BUGS: readonly PlantedBug[] = [
  {
    name: "claim-without-condition",
    bug: "an instance claims a release job although another one has claimed it",
    rule: "single-release-commands",
    file: "deploy/src/instance/release-runner.ts",
    find: "[{ key, modifyIndex: this.#now!.jobIndex }, ...conditions]",
    replace: "conditions",
  },
  {
    name: "second-job-does-not-wait",
    bug: "a deploy starts its release command while an earlier one is running",
    rule: "single-release-commands",
    file: "deploy/src/changes/deploy.ts",
    find: 'earlier?.status === "running" && !options.dryRun',
    replace: 'earlier?.status === "running" && false',
  },
  {
    name: "canary-before-the-job",
    bug: "a rollout goes on while its release command is still running",
    rule: "released-code",
    file: "deploy/src/rollout/step.ts",
    find: 'hasSucceeded: status === "succeeded"',
    replace: "hasSucceeded: !isSilent",
  },
  {
    name: "hold-ignored",
    bug: "a machine starts a first version whose release command is pending",
    rule: "released-code",
    file: "deploy/src/instance/local-state.ts",
    find: "now.isHeld && !isPaused",
    replace: "false",
  },
];
