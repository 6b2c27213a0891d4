import type { LogStore } from "@dister/types";
import { type LogSummary, lastIndexOf } from "../simulation/log-model.ts";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/**
 * A reopened log has everything that was durable, and possibly a part of the pending writes, without gaps. If entries
 * are missing because of damage, its repair point covers them.
 */
export class RestartIdentity implements Invariant {
  readonly name = "14-restart-identity";

  opened({ machine, name }: Process, log: LogStore, found: LogSummary): void {
    const { model, damage } = machine;
    if (model === null) return;
    const repairPoint = log.repairPoint();
    if (repairPoint.index === 0) {
      const mismatch = model.findMismatch(found);
      if (mismatch !== undefined) throw new Error(`${name}: ${mismatch}`);
      return;
    }
    if (damage === "none") throw new Error(`${name} reports damage to an undamaged log: ${log.recovery.damage}`);
    const { durable, lastIndexMin } = model;
    if (lastIndexOf(found) < lastIndexMin && repairPoint.index < lastIndexMin) {
      throw new Error(`${name} lost entries up to ${lastIndexMin}, but its repair point is ${repairPoint.index}`);
    }
    if (found.hardState.term < durable.hardState.term) throw new Error(`${name} lost its term`);
    if (found.hardState.term === durable.hardState.term && durable.hardState.vote !== null) {
      if (found.hardState.vote !== durable.hardState.vote) throw new Error(`${name} lost its vote`);
    }
  }
}
