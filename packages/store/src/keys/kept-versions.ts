// The history of a key keeps only what its writer could know that it keeps.

import type { KvRecord, Membership } from "@dister/types";
import { stateVersionOf } from "@dister/types/internal";
import type { Ledger } from "../core/ledger.ts";

/** The first state version in which the history leaves values out, and names who has deleted a key. */
export const DISCREET_HISTORY_VERSION = 6;

export function isHistoryDiscreet(membership: Membership | undefined): boolean {
  return stateVersionOf(membership) >= DISCREET_HISTORY_VERSION;
}

/**
 * Whether a record that is replaced or deleted becomes an earlier version. Consul has no history, so its programs expect none,
 * unless the quota of their token names `versions`.
 */
export function becomesVersion(
  record: KvRecord,
  { viaConsul }: { readonly viaConsul?: true | undefined },
  ledger: Pick<Ledger, "hasOwnQuota">,
): boolean {
  return !(viaConsul && record.viaConsul) || ledger.hasOwnQuota(record.author, "versions");
}
