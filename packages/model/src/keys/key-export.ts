import type { KvRecord } from "@dister/types";
import { isRolloutKey } from "./rollout.ts";

/**
 * Whether an export includes a key. Keys with a lease and the keys of rollouts are left out: they belong to a running process,
 * and an import would make them permanent.
 */
export function isExported({ key, lease }: Pick<KvRecord, "key" | "lease">): boolean {
  return lease === undefined && !isRolloutKey(key);
}

/** Returns the line of a key in an export, with its line feed. */
export function exportLine({
  key,
  value,
  encoding,
  flags,
}: Pick<KvRecord, "key" | "value" | "encoding" | "flags">): string {
  return `${JSON.stringify({ key, value, encoding, flags })}\n`;
}
