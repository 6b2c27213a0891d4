import { decodeCommand } from "@dister/store";
import { encodeStamped } from "@dister/store/internal";
import {
  type Command,
  type CommandOutcome,
  ENTRY_KIND,
  entryLogId,
  isDisterError,
  type LogEntry,
  type LogId,
  logIdIndex,
} from "@dister/types";
import type { Process } from "../simulation/process.ts";
import { Violation } from "../simulation/violation.ts";
import type { Invariant } from "./invariant.ts";

interface Write {
  /** Calls that are open, or have ended without excluding an effect. */
  calls: number;
  appliedAt?: LogId;
}

/**
 * A write through a gateway is applied at most once, exactly once if it is acknowledged, and never if each of its calls fails
 * with an error that excludes an effect. Writes are identified by their commands, because the gateway chooses request ids.
 */
export class WriteOutcomes implements Invariant {
  readonly name = "17-write-outcomes";
  readonly #writes = new Map<string, Write>();
  #lastIndex = 0;

  /**
   * Runs a call of a gateway and checks its outcome.
   * @param command - equal only for calls that repeat one request.
   */
  async track(process: Process, command: Command, call: () => Promise<CommandOutcome>): Promise<CommandOutcome> {
    const key = identify(command);
    const write = this.#writes.get(key) ?? { calls: 0 };
    this.#writes.set(key, write);
    write.calls++;
    const outcome = await call().catch((error: unknown) => {
      if (!isDisterError(error) || error.effect === "unknown") throw error;
      if (--write.calls > 0 || write.appliedAt === undefined) throw error;
      throw new Violation(this.name, `${process.name} reported ${error.code} for the write at ${write.appliedAt}`);
    });
    if (!process.isAlive) return outcome;
    if (outcome.logId !== write.appliedAt) {
      throw new Violation(this.name, `${process.name} acknowledged ${outcome.logId} for a write at ${write.appliedAt}`);
    }
    if (process.state.applied().index < logIdIndex(outcome.logId)) {
      throw new Violation(this.name, `${process.name} acknowledged ${outcome.logId} before it has applied it`);
    }
    return outcome;
  }

  applied(_process: Process, entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void {
    for (const [at, entry] of entries.entries()) {
      if (entry.index <= this.#lastIndex) continue;
      this.#lastIndex = entry.index;
      if (!hasEffect(entry, outcomes[at])) continue;
      const write = this.#writes.get(identify(decodeCommand(entry.payload).command));
      if (write === undefined) continue;
      const logId = entryLogId(entry);
      if (write.appliedAt !== undefined)
        throw new Error(`the write at ${write.appliedAt} was applied again at ${logId}`);
      if (write.calls === 0) throw new Error(`the write at ${logId} was reported as having no effect`);
      write.appliedAt = logId;
    }
  }
}

/** True if the entry has a command that was neither rejected nor a repetition. */
export function hasEffect(entry: LogEntry, outcome: CommandOutcome | undefined): boolean {
  return entry.kind === ENTRY_KIND.command && outcome?.logId === entryLogId(entry) && outcome.error === undefined;
}

function identify(command: Command): string {
  return Buffer.from(encodeStamped({ requestId: "r", timeMs: 0, wallMs: 0, command })).toString("latin1");
}
