import { DisterError, type Logger, type LogStore, type Membership, type StateMachine } from "@dister/types";
import type { CoreStatus } from "./core/status.ts";

/**
 * Reconciles the log and the state machine after a stop or crash, or refuses to start.
 *
 *     log:            base ........... lastIndex
 *     state machine:        applied
 *
 * The log may lack the applied entry in three cases: after a crash between the installation of a snapshot and the reset
 * of the log; after damage that truncated the log, while the state machine has the lost entries; and after damage that
 * also removed the records of an overwrite, so that the log ends with overwritten entries. Their term can be lower or
 * higher than that of the applied entries.
 *
 * A damaged log is repaired if the state machine has all entries that it may have acknowledged.
 * @throws DisterError `DISTER_ERR_DAMAGED`; `DISTER_ERR_DISK` for a temporary failure. Nothing is changed then.
 */
export async function reconcileLogAndState(
  log: LogStore,
  stateMachine: StateMachine<unknown>,
  logger: Logger,
): Promise<void> {
  const applied = stateMachine.applied();
  // The installation of a snapshot stores the sender's term first. An older term therefore means that the log has lost
  // votes (scenario P4), not that an installation was interrupted.
  if (log.hardState().term < applied.term) {
    throw new DisterError("DISTER_ERR_DAMAGED", {
      path: "the database",
      reason: `it holds an entry of term ${applied.term}, the log's hard state is of term ${log.hardState().term}`,
    });
  }
  // An interrupted snapshot installation cannot leave the state behind the log's base, because the state machine switches first.
  if (applied.index < log.base().index) {
    throw new DisterError("DISTER_ERR_DAMAGED", {
      path: "the database",
      reason: `it is at log index ${applied.index}, the log starts after ${log.base().index}: entries are missing`,
    });
  }
  if (log.termAt(applied.index) !== applied.term) await resetLogToState(log, stateMachine, logger);
  await endRepair(log, stateMachine, logger);
}

async function resetLogToState(log: LogStore, stateMachine: StateMachine<unknown>, logger: Logger): Promise<void> {
  const applied = stateMachine.applied();
  const restored = stateMachine.restoredFrom();
  const atSnapshot = restored.index > 0 && restored.index === applied.index;
  if (atSnapshot) {
    logger.info("completing the installation of a snapshot", { index: applied.index });
    return log.reset(applied);
  }
  if (applied.index > log.repairPoint().index) {
    const reason =
      applied.index > log.lastIndex()
        ? `it is at log index ${applied.index}, the log ends at ${log.lastIndex()}: they do not match`
        : `index ${applied.index} has term ${applied.term} in the state and ${log.termAt(applied.index)} in the log`;
    throw new DisterError("DISTER_ERR_DAMAGED", { path: "the database", reason });
  }
  // The applied entries are committed. They must be durable before the log is reset.
  if (!(await isDurable(stateMachine))) {
    const reason = "the applied state cannot be made durable";
    throw new DisterError("DISTER_ERR_DISK", { operation: "sync", path: "the database", reason });
  }
  logger.warn("damaged log reset to the applied state", { index: applied.index });
  await log.reset(applied);
}

/** Marks a damaged log as repaired if all entries that it may have acknowledged are applied and durable. */
async function endRepair(log: LogStore, stateMachine: StateMachine<unknown>, logger: Logger): Promise<void> {
  const { index } = stateMachine.applied();
  const repairPoint = log.repairPoint();
  if (repairPoint.index === 0 || index < repairPoint.index || !(await isDurable(stateMachine))) return;
  await log.markRepaired();
  logger.info("damaged log repaired from the applied state", { index });
}

/**
 * Makes the applied state durable, and returns false if that was not possible. An earlier process may have ended before its sync.
 */
async function isDurable(stateMachine: StateMachine<unknown>): Promise<boolean> {
  const durable = await stateMachine.checkpoint();
  return durable.index >= stateMachine.applied().index;
}

/**
 * Throws if the log has lost acknowledged entries and there is no other voter to repair it from. The node would otherwise wait
 * forever.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT`.
 */
export function assertRecoverable(log: LogStore, { id, membership, membershipIndex }: CoreStatus): void {
  const repairPoint = log.repairPoint();
  const others = membership.members.filter((member) => member.voter && member.id !== id);
  if (repairPoint.index === 0 || others.length > 0 || membership.members.length === 0) return;
  // Voters that joined through lost entries are unknown here, and cannot contact this node while it is stopped.
  const known = `the membership of entry ${membershipIndex} has no other voter that could have them`;
  const lost = `entries up to ${repairPoint.index} may have been acknowledged and are lost, and ${known}`;
  const reason = log.recovery.damage === undefined ? lost : `${lost}. ${log.recovery.damage}`;
  throw new DisterError("DISTER_ERR_LOG_CORRUPT", { file: "the log", offset: 0, reason });
}

/**
 * Returns the stored membership, or the bootstrap membership if none is stored. The state machine and its snapshots contain no
 * membership until the first membership change. A node that joins later gets its membership from the log.
 */
export function effectiveMembership(stored: Membership | undefined, initial: Membership): Membership {
  return stored === undefined || stored.members.length === 0 ? initial : stored;
}
