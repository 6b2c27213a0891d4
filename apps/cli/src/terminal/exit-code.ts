/** Exit codes of `dister`: a public interface, listed in docs/reference/cli.md. */
export const EXIT = Object.freeze({
  /** Success. */
  done: 0,
  /** Rejected or failed; a write is not applied, but earlier batches of the command remain. */
  failed: 1,
  /** Wrong usage; no request was sent. */
  usage: 2,
  /** No node is reachable, or none answered in time. */
  unreachable: 3,
  /** The key, service, or instance does not exist. */
  notFound: 4,
  /** The outcome of a write is unknown. */
  unknown: 5,
  /** `status`: the cluster has no leader, or the node is not ready for another reason. */
  noLeader: 6,
  /** `service drain`: done, but not acknowledged by all nodes and callers in time. */
  notPropagated: 7,
  /** A condition is false: nothing was written, or `txn` ran its `else` list. Or another owner holds the lock. */
  conflict: 8,
  /** The token is missing or invalid, or lacks a right. */
  denied: 9,
  /** `rollout`, `service restart`: an instance or the verification has failed; the key is unchanged. */
  rolloutFailed: 10,
  /** `rollout`, `service restart`: aborted, or interrupted by the loss of the cluster; the key is unchanged. */
  rolloutAborted: 11,
  /** `migrate`: the report has refusals; all else is copied, except with `--dry-run`. */
  incomplete: 12,
  /** Done, and a write is applied, but standard output could not be written. `EX_IOERR` of sysexits.h. */
  outputLost: 74,
  /** `lock`: the lock was lost, and the command was ended. High, because `lock` also returns the codes of commands. */
  lockLost: 125,
} as const);
export type ExitCode = (typeof EXIT)[keyof typeof EXIT];
