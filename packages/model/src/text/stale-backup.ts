import type { BackupHead } from "@dister/types/internal";

/**
 * Returns a warning that says which writes a backup may lack. It is for a backup of a node's local state that no leader has
 * confirmed as current.
 */
export function staleBackupText({ ageMs, unappliedEntries }: NonNullable<BackupHead["stale"]>): string {
  const period = ageMs === undefined ? "since its node stopped" : `of the last ${Math.ceil(ageMs / 1_000)} s`;
  const entries = unappliedEntries === 0 ? "" : `; unconfirmed log entries that it lacks: ${unappliedEntries}`;
  return `no leader has confirmed this state, so it may lack writes ${period}${entries}`;
}
