import type { Client, KvRecord } from "@dister/client";
import { isDeployKey } from "@dister/model";
import { LIMITS } from "@dister/types/internal";
import { KeySchema } from "@dister/types/internal/schemas";
import { type Batch, batchesOf, planImport } from "../kv/import.ts";
import { type ImportedKey, textOrBytes } from "../kv/value.ts";
import type { ConsulKey } from "./consul-source.ts";
import type { Difference, Refusal } from "./report.ts";

export interface KeyPlan {
  readonly difference: Difference;
  readonly refused: readonly Refusal[];
  /**
   * The keys that a session has locked in Consul. They are not copied, because the copy would show a holder's value without the
   * lock.
   */
  readonly locked: readonly string[];
  /** The transactions that write the copies. Each fails if one of its keys has been written or locked since it was read. */
  readonly batches: readonly Batch[];
}

/** The message of each copied key. It tells a later migration that the key has not been written in dister since. */
const MESSAGE = "copied from Consul";

/**
 * Compares the keys in Consul with the keys in the cluster, and plans the copies. A key that has been written or locked in the
 * cluster is already in use there, and is not overwritten.
 */
export async function planKeys(client: Client, keys: readonly ConsulKey[]): Promise<KeyPlan> {
  const source = new Map<string, ImportedKey>();
  const refused: Refusal[] = [];
  const locked: string[] = [];
  for (const { Key: key, Value, Flags: flags, Session } of keys) {
    const bytes = Buffer.from(Value ?? "", "base64");
    const reason = refusalReason(key, bytes);
    if (Session) locked.push(key);
    else if (reason === undefined) source.set(key, { key, value: textOrBytes(bytes), flags });
    else refused.push({ key, reason });
  }
  const plan = await planImport(client, source, {});
  const changes = plan.changes.filter(({ before }) => !isInUse(before));
  const added = changes.filter(({ type }) => type === "added").length;
  const kept = plan.changes.filter(({ before }) => isInUse(before)).map(({ key }) => key);
  return {
    difference: { added, changed: changes.length - added, unchanged: plan.unchanged.length, kept },
    refused,
    locked,
    batches: batchesOf({ changes, unchanged: [] }, { message: MESSAGE }),
  };
}

function isInUse(record: KvRecord | undefined): boolean {
  return record !== undefined && (record.lease !== undefined || record.message !== MESSAGE);
}

function refusalReason(key: string, value: Buffer): string | undefined {
  const [problem] = KeySchema.safeParse(key).error?.issues ?? [];
  if (problem !== undefined) return `its name has ${Buffer.byteLength(key)} bytes, expected ${problem.message}`;
  // Consul replaces bytes that are not valid UTF-8 with this character.
  if (key.includes("\uFFFD")) return "its name is not UTF-8";
  if (isDeployKey(key)) return "deploys use this prefix";
  if (value.length <= LIMITS.valueBytesMax) return undefined;
  return `its value has ${value.length} bytes, expected at most ${LIMITS.valueBytesMax}`;
}
