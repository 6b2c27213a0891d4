import type { Mutation } from "./mutation.ts";

const LOG = "packages/log/src";

/** Bugs in the log. */
export const LOG_MUTATIONS: readonly Mutation[] = [
  {
    name: "log-reports-durable-early",
    bug: "entries are reported as durable before they are synced",
    file: `${LOG}/store/log-writer.ts`,
    find: "if (!isCopied) await written;",
    replace: "if (!isCopied) written.catch((error: unknown) => this.fail(error));",
    seedsMax: 50,
    detectedBy: ["14-restart-identity"],
  },
  {
    name: "chain-not-seeded",
    bug: "the checksum chain does not continue in a new file",
    file: `${LOG}/store/log-writer.ts`,
    find: "const beginning = { hardState, previousCrc: previous.chain, syncedIndex: this.#syncedIndex };",
    replace: "const beginning = { hardState, previousCrc: file.chain, syncedIndex: this.#syncedIndex };",
    seedsMax: 50,
    detectedBy: ["14-restart-identity", "unexpected-stop"],
  },
  {
    name: "directory-not-synced",
    bug: "the directory is not synced after a new file is added",
    file: `${LOG}/files/file-making.ts`,
    find: "  await background.rename(draft, file.path);\n  await background.syncDirectory(directory);\n",
    replace: "  await background.rename(draft, file.path);\n",
    seedsMax: 50,
    detectedBy: ["unexpected-stop", "14-restart-identity"],
  },
  {
    name: "second-copy-not-written",
    bug: "the second copy of the hard state is not updated",
    file: `${LOG}/store/log-writer.ts`,
    find: "this.#writeCopy(hardState, Math.min(this.#syncedIndex, rangeOf(steps)[0] - 1))",
    replace: "Promise.resolve()",
    seedsMax: 1_000,
    detectedBy: ["06-nothing-goes-back", "14-restart-identity"],
  },
  {
    name: "damage-not-marked",
    bug: "the repair point of a damaged log does not cover all lost entries",
    file: `${LOG}/recovery/truncate-damage.ts`,
    find: "const repairPoint = { index, term: before.hardState.term };",
    replace: "const repairPoint = { index: Math.min(index, damage.lastIndex), term: before.hardState.term };",
    seedsMax: 100,
    detectedBy: ["14-restart-identity"],
  },
];
