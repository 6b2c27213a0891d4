// The rule for a check whose path is wrong. Waiting for the whole start timeout would be an outage if no other process serves.

import type { CheckResult } from "./launcher.ts";
import type { VersionState } from "./version-state.ts";

/** The limit is a fraction of the start timeout, so that the setting also helps a program that answers 404 while it boots. */
const LIMIT = { fraction: 0.1, minMs: 5_000 };

/** Whether the program redirects or refuses the path of its check. A status from 500 on is usual for a program that is starting. */
export function isWrongPath({ status }: CheckResult): boolean {
  return status !== undefined && status < 500;
}

/**
 * Returns for how many milliseconds a starting process may give only such answers while no other process serves. There is no limit
 * for a version that has passed before or is a rollback, because its path has worked.
 */
export function wrongPathLimitMs({ spec, hasPassed }: VersionState): number {
  if (hasPassed || spec.isRollback) return Number.POSITIVE_INFINITY;
  return Math.max(LIMIT.minMs, Math.round(LIMIT.fraction * spec.program.startTimeoutMs));
}
