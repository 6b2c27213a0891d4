// A deletion of a prefix such as "" or "@" must spare the reserved keys of deploys. The state machine deletes all keys with a prefix,
// and must keep doing so while members of an earlier release can apply the same log. So the member that receives such a deletion
// replaces it with deletions of longer prefixes, one for each character with which a key departs from `@deploy/`.

import { afterFolder, DEPLOY_PREFIX, prefixIncludes, skipsDeployKeys } from "@dister/model";
import {
  type Command,
  DisterError,
  LIMITS,
  type StateReader,
  type TxnCommand,
  type TxnOperation,
} from "@dister/types/internal";

type Keys = Pick<StateReader, "kvPage">;

/** Whether a command deletes a prefix with which the reserved keys start. */
export function hasWideDeletion(command: Command): command is TxnCommand {
  return command.type === "txn" && (command.then.some(isWide) || command.else.some(isWide));
}

/**
 * Returns a transaction that deletes the same keys, except for the reserved ones. The state must be current. A key that another
 * caller creates before the transaction is applied may stay, if no existing key starts like it.
 * @throws DisterError `DISTER_ERR_INVALID` if there are too many keys for one transaction.
 */
export function sparingDeployKeys(txn: TxnCommand, state: Keys): TxnCommand {
  return { ...txn, then: narrowed(txn.then, state), else: narrowed(txn.else, state) };
}

function isWide(operation: TxnOperation): boolean {
  return operation.type === "deletePrefix" && skipsDeployKeys(operation.prefix);
}

function narrowed(operations: readonly TxnOperation[], state: Keys): TxnOperation[] {
  const result: TxnOperation[] = [];
  const written: string[] = [];
  for (const operation of operations) {
    if (operation.type === "put") written.push(operation.key);
    if (operation.type !== "deletePrefix" || !isWide(operation)) {
      result.push(operation);
      continue;
    }
    const { prefix } = operation;
    const ofWritten = written.filter((key) => prefixIncludes(prefix, key)).map(branchOf);
    for (const branch of new Set([...storedBranches(prefix, state), ...ofWritten])) {
      result.push(skipsDeployKeys(branch) ? { type: "delete", key: branch } : { type: "deletePrefix", prefix: branch });
    }
    if (result.length > LIMITS.keysPerWriteMax) {
      const allowed = `prefixes with at most ${LIMITS.keysPerWriteMax} keys together`;
      throw new DisterError("DISTER_ERR_INVALID", { field: "prefix", got: prefix, allowed });
    }
  }
  return result;
}

/** Returns the branches of the stored keys with a prefix. It reads one key of each, and stops when they are too many to delete. */
function storedBranches(prefix: string, state: Keys): string[] {
  const branches: string[] = [];
  let after = "";
  while (branches.length <= LIMITS.keysPerWriteMax) {
    const [record] = state.kvPage({ prefix, after, limit: 1 });
    if (record === undefined) break;
    const branch = branchOf(record.key);
    branches.push(branch);
    const asFolder = { prefix: "", after, limit: 1, separator: branch };
    after = skipsDeployKeys(branch) ? branch : afterFolder(record.key, asFolder);
  }
  return branches;
}

/**
 * Returns the start of a key, up to and including the first character that differs from `@deploy/`. A key such as `@dep` has no
 * such character, and is returned whole.
 */
function branchOf(key: string): string {
  let branch = "";
  for (const character of key) {
    branch += character;
    if (!DEPLOY_PREFIX.startsWith(branch)) break;
  }
  return branch;
}
