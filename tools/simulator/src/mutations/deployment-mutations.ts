// Bugs in the supervisor and in rollouts, which the workload `deployments` detects.

import type { Rule } from "../applications/rules.ts";
import type { Mutation } from "./mutation.ts";

/** Above the limit for `npm run test:deep`, because every change of the client or the supervisor changes the runs. */
const SEEDS_MAX = 200;

const BUGS: readonly (Pick<Mutation, "name" | "bug" | "file" | "find" | "replace"> & { readonly rule: Rule })[] = [
  {
    name: "siblings-stopped",
    bug: "a process that fails takes its siblings with it",
    rule: "healthy-processes",
    file: "supervisor/src/core/supervisor.ts",
    find: "if (!isSuccessor) seat.restarts++;",
    replace:
      "for (const other of this.#seats) if (other !== seat && other.current && !other.successor) this.#retire(other, other.current);",
  },
  {
    name: "failing-process-restarted",
    bug: "a process that answers its check with an error is restarted",
    rule: "healthy-processes",
    file: "supervisor/src/core/supervisor.ts",
    find: '(kind === "check" || kind === "never-passed")',
    replace: 'kind === "never-passed"',
  },
  {
    name: "successor-not-awaited",
    bug: "a process is retired as soon as its successor has been started",
    rule: "serving-count",
    file: "supervisor/src/core/supervisor.ts",
    find: 'seat.successor?.state === "serving" &&',
    replace: "seat.successor?.process !== undefined &&",
  },
  {
    name: "exclusive-overlap",
    bug: "an exclusive process starts while the last one is still stopping",
    rule: "exclusive-programs",
    file: "supervisor/src/core/supervisor.ts",
    find: " || (this.#options.isExclusive && this.#children.size > 0)",
    replace: "",
  },
  {
    name: "turn-released-early",
    bug: "an exclusive instance ends its turn before its new process serves",
    rule: "exclusive-programs",
    file: "supervisor/src/core/supervisor.ts",
    find: 'if (this.#turn?.state === "taken" && isComing) return;',
    replace: "",
  },
  {
    name: "stop-without-drain",
    bug: "a process is told to stop before its requests have ended",
    rule: "no-request-lost",
    file: "supervisor/src/core/child.ts",
    find: "await traffic?.drain(",
    replace: "void traffic?.drain(",
  },
  {
    name: "old-route-kept",
    bug: "the router keeps its last processes while it is to hold requests",
    rule: "no-request-lost",
    file: "supervisor/src/proxy/router.ts",
    find: "this.#backendAt(port)) : [];",
    replace: "this.#backendAt(port)) : before;",
  },
  {
    name: "requests-not-held",
    bug: "requests are rejected while an exclusive process is replaced",
    rule: "no-request-lost",
    file: "supervisor/src/core/seats.ts",
    find: '{ kind: "hold" }',
    replace: '{ kind: "refuse" }',
  },
  {
    name: "end-before-the-processes",
    bug: "the supervisor ends while its processes are still stopping",
    rule: "no-process-left",
    file: "supervisor/src/core/supervisor.ts",
    find: "if (this.#children.size + this.#fetches.size === 0) this.#stopping",
    replace: "this.#stopping",
  },
  {
    name: "hanging-process-kept",
    bug: "a process that hangs is replaced, but never stopped",
    rule: "no-process-left",
    file: "supervisor/src/core/child.ts",
    find: "await process.stop();",
    replace: "if (this.#drainLimitMs > 0 || this.#parts.timing.isExclusive) await process.stop();",
  },
  {
    name: "trial-saved",
    bug: "a trial that passes its check becomes the version to fall back on",
    rule: "trial-not-saved",
    file: "supervisor/src/core/versions.ts",
    find: "    version.hasPassed = true;\n",
    replace: "    version.hasPassed = true;\n    if (version.isTrial) this.#fallback = version;\n",
  },
  {
    name: "one-check-is-proof",
    bug: "a plain write is saved when it has passed one check",
    rule: "saved-version",
    file: "supervisor/src/core/supervisor.ts",
    find: "nowMs - servingSinceMs >= PROOF_MS && ",
    replace: "",
  },
  {
    name: "start-needs-the-cluster",
    bug: "a start with a saved version waits for the cluster",
    rule: "saved-version",
    file: "supervisor/src/instance/supervised-instance.ts",
    find: "this.supervisor.want();",
    replace: "",
  },
  {
    name: "stored-version-given-up",
    bug: "a stored version that has failed is never tried again",
    rule: "stored-version",
    file: "supervisor/src/core/versions.ts",
    find: "version.isTrial ? Number.POSITIVE_INFINITY : nowMs + delayMs",
    replace: "Number.POSITIVE_INFINITY",
  },
  {
    name: "trial-outlives-its-rollout",
    bug: "an instance keeps a trial that has ended",
    rule: "stored-version",
    file: "supervisor/src/core/versions.ts",
    find: "if (trial?.id !== lastTrial?.proposal.id)",
    replace: "if (trial && trial.id !== lastTrial?.proposal.id)",
  },
  {
    name: "no-soak",
    bug: "a stage ends as soon as its instances pass",
    rule: "broken-rollouts",
    file: "client/src/rollout/rollout-run.ts",
    find: "const overtimeMs = passedMs - silentMs - soakMs;",
    replace: "const overtimeMs = passedMs;",
  },
  {
    name: "slow-trial-refused",
    bug: "a process on trial gets one check interval for its start",
    rule: "good-rollouts",
    file: "supervisor/src/core/child.ts",
    find: "this.#waitedMs < timing.startTimeoutMs",
    replace: "this.#waitedMs < (this.version.isTrial ? timing.checkIntervalMs : timing.startTimeoutMs)",
  },
];

export const DEPLOYMENT_MUTATIONS: readonly Mutation[] = BUGS.map(({ rule, file, ...bug }) => ({
  ...bug,
  file: `packages/${file}`,
  workload: "deployments",
  seedsMax: SEEDS_MAX,
  detectedBy: [rule],
}));
