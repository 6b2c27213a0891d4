import type { KvRecord } from "@dister/types";
import { isReservedKey } from "./reserved-prefix.ts";

/**
 * Whether an export includes a key. A key with a lease belongs to a running process, and an import would make it permanent. The
 * records of deploys are valid only in the cluster that wrote them.
 */
export function isExported({ key, lease }: Pick<KvRecord, "key" | "lease">): boolean {
  return lease === undefined && !isReservedKey(key);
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
