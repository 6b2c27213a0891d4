/** Exit codes of `dister`: a public interface. The comments below are their text in docs/reference/cli.md. */
export const EXIT = Object.freeze({
  /** Success. */
  done: 0,
  /** The command was rejected or failed. Its write was not applied, but earlier batches of the same command remain. */
  failed: 1,
  /** Wrong usage, in the command line or in `DISTER_URL`; no request was sent. */
  usage: 2,
  /** No node is reachable, or none answered in time. */
  unreachable: 3,
  /** The key, service, or instance does not exist. */
  notFound: 4,
  /** A write may or may not have been applied. Repeat it with the same `--request-id`. */
  unknown: 5,
  /** `status`: the cluster has no leader, or the node is not ready for another reason. */
  noLeader: 6,
  /**
   * A drain is done, but not all nodes and callers have acknowledged it within `--wait`, or requests still arrive at `dister
   * run`. The output lists them.
   */
  notPropagated: 7,
  /** A condition is false: nothing was written, or `txn` ran its `else` list. Or another owner holds the lock. */
  conflict: 8,
  /** The token is missing or invalid, or lacks a right. */
  denied: 9,
  /**
   * `deploy`, `env`, `restart`: the version has failed, and stays only with the strategy `recreate`, or it was not deployed
   * because its result was inconclusive. With `--wait`, also after a rollback during the bake.
   */
  rolloutFailed: 10,
  /**
   * `deploy`, `env`, `restart`: aborted, or interrupted by the loss of the cluster; no version was stored. With `--wait`, also if a
   * person has rolled the version back, or has ended the waiting.
   */
  rolloutAborted: 11,
  /**
   * `status`: the node is ready, but there is a problem, such as a dead member, a failing backup, or a version that was rolled
   * back. `reconcile`: a machine has drifted, or cannot be compared. `--wait`: the bake has raised an alert.
   */
  problem: 13,
  /** A change of a service is stored, but an instance has not followed it. The output names the instance. */
  notFollowed: 14,
  /** `rollback`: there was nothing to roll back, so the same version still serves. */
  unchanged: 15,
  /**
   * The command succeeded, and any write was applied, but standard output could not be written. This is `EX_IOERR` of sysexits.h.
   */
  outputLost: 74,
  /**
   * `lock`: the lock was lost, and the command was ended. The number is high, because `lock` also passes on the exit code of its
   * command.
   */
  lockLost: 125,
} as const);
export type ExitCode = (typeof EXIT)[keyof typeof EXIT];
