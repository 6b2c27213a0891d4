import type { Mutation } from "./mutation.ts";

const SHELL = "packages/raft/src";

/** Bugs in the code around the Raft core, which persists, sends, and applies. */
export const SHELL_MUTATIONS: readonly Mutation[] = [
  {
    name: "read-shares-present-question",
    bug: "a read shares a read index request that was sent before",
    file: `${SHELL}/read-batches.ts`,
    find: "      this.#next.push({ resolve, reject });\n",
    replace: "      (this.#underWay.get(this.#lastId)?.pending ?? this.#next).push({ resolve, reject });\n",
    seedsMax: 3_000,
    detectedBy: ["20-age-of-answers", "10-reads-see-every-commit"],
  },
  {
    name: "read-before-applied",
    bug: "a read does not wait until its read index is applied",
    file: `${SHELL}/raft-node.ts`,
    find: "    await this.whenApplied(index);\n    confirm();",
    replace: "    confirm();",
    seedsMax: 50,
    detectedBy: ["20-age-of-answers", "10-reads-see-every-commit", "13-histories"],
  },
  {
    name: "deposed-leader-reports-not-done",
    bug: "a leader that steps down reports pending writes as not applied",
    file: `${SHELL}/raft-node.ts`,
    find: ['    if (this.#status.role !== "leader") {', "      this.#proposals.rejectAll(unknownOutcome);"].join("\n"),
    replace: [
      '    if (this.#status.role !== "leader") {',
      '      this.#proposals.rejectAll(() => new DisterError("DISTER_ERR_NOT_LEADER"));',
    ].join("\n"),
    seedsMax: 200,
    detectedBy: ["17-write-outcomes", "13-histories"],
  },
  {
    name: "log-reset-before-commit",
    bug: "the log is reset before the new snapshot is in use",
    file: `${SHELL}/raft-node.ts`,
    find: "        await this.#work.include(sink.commit());\n",
    replace: "        await log.reset(header.position);\n        await this.#work.include(sink.commit());\n",
    seedsMax: 20,
    detectedBy: ["12-order-of-positions", "unexpected-stop"],
  },
  {
    name: "installation-not-finished",
    bug: "a restart does not complete the installation of a snapshot after a crash before the log reset",
    file: `${SHELL}/start-state.ts`,
    find: "const atSnapshot = restored.index > 0 && restored.index === applied.index;",
    replace: "const atSnapshot = restored.index > applied.index;",
    seedsMax: 1_000,
    detectedBy: ["unexpected-stop"],
  },
  {
    name: "compacts-what-is-not-durable",
    bug: "the log is compacted up to the applied index, which may not be durable",
    file: `${SHELL}/compactor.ts`,
    find: "const durable = await this.#stateMachine.checkpoint();",
    replace: "const durable = this.#stateMachine.applied();",
    seedsMax: 20,
    detectedBy: ["12-order-of-positions"],
  },
];
