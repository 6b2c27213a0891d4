import type { BackupHead } from "@dister/types";

/** Describes what a local backup of a stale state can lack. */
export function staleBackupText({ ageMs, unappliedEntries }: NonNullable<BackupHead["stale"]>): string {
  const period = ageMs === undefined ? "since its node stopped" : `of the last ${Math.ceil(ageMs / 1_000)} s`;
  const entries = unappliedEntries === 0 ? "" : `; unconfirmed log entries that it lacks: ${unappliedEntries}`;
  return `no leader has confirmed this state, so it may lack writes ${period}${entries}`;
}
