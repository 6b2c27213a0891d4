import type { Command } from "@dister/types";

/**
 * Newest version of commands and snapshots that this package supports. Increases with each command, or field of one,
 * that older versions cannot decode. The active version of a cluster is `Membership.stateVersion`.
 * @see docs/formats/membership.md
 */
export const STATE_VERSION = 2;

/** Minimum active state version for proposing a command. */
const SINCE: Readonly<Record<Command["type"], number>> = {
  kvSet: 1,
  kvDelete: 1,
  txn: 1,
  leaseAdd: 1,
  leaseEnd: 1,
  serviceSet: 1,
  serviceDelete: 1,
  serviceStatus: 1,
  instanceSet: 1,
  instanceDelete: 1,
  instanceMode: 1,
  tokenAdd: 1,
  tokenDelete: 1,
  roleSet: 1,
  roleDelete: 1,
};

/** Returns the minimum active state version for proposing a command. */
export function commandStateVersion(command: Command): number {
  if (command.type === "serviceStatus" && command.changes.some(({ reachable }) => reachable)) return 2;
  return SINCE[command.type];
}
