import {
  type ChangeEvent,
  type CommandOutcome,
  isDisterError,
  type LogEntry,
  type LogId,
  type LogPosition,
  type LogStore,
  type LogWrite,
  type NodeId,
  type RaftMessage,
} from "@dister/types";
import type { Invariant } from "../invariants/invariant.ts";
import type { LogSummary } from "./log-model.ts";
import type { Process, ProcessListener } from "./process.ts";
import { Violation } from "./violation.ts";

/** Passes all events to all invariants, and after each event the status of all processes that ran. */
export class InvariantChecker implements ProcessListener {
  readonly #invariants: readonly Invariant[];
  readonly #active = new Set<Process>();
  readonly #fail: (violation: Violation) => void;

  constructor(invariants: readonly Invariant[], fail: (violation: Violation) => void) {
    this.#invariants = invariants;
    this.#fail = fail;
  }

  #notify(call: (invariant: Invariant) => void): void {
    for (const invariant of this.#invariants) {
      try {
        call(invariant);
      } catch (error) {
        // The log cannot be read after a disk failure. The process ends soon.
        if (isDisterError(error, "DISTER_ERR_DISK")) continue;
        // Not thrown here, because the caller is a node, which would handle it like a failure of its disk.
        const { message } = error as Error;
        this.#fail(error instanceof Violation ? error : new Violation(invariant.name, message));
      }
    }
  }

  opened(process: Process, log: LogStore, found: LogSummary): void {
    this.#notify((invariant) => invariant.opened?.(process, log, found));
  }

  started(process: Process): void {
    this.#notify((invariant) => invariant.started?.(process));
  }

  ended(process: Process): void {
    this.#active.delete(process);
    this.#notify((invariant) => invariant.ended?.(process));
  }

  appending(process: Process, write: LogWrite): void {
    this.#notify((invariant) => invariant.appending?.(process, write));
  }

  applied(process: Process, entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void {
    this.#notify((invariant) => invariant.applied?.(process, entries, outcomes));
  }

  restored(process: Process, position: LogPosition): void {
    this.#notify((invariant) => invariant.restored?.(process, position));
  }

  syncing(process: Process): void {
    this.#notify((invariant) => invariant.syncing?.(process));
  }

  chunkReceived(process: Process): void {
    this.#notify((invariant) => invariant.chunkReceived?.(process));
  }

  resetting(process: Process): void {
    this.#notify((invariant) => invariant.resetting?.(process));
  }

  compacting(process: Process): void {
    this.#notify((invariant) => invariant.compacting?.(process));
  }

  changed(process: Process, event: ChangeEvent): void {
    this.#notify((invariant) => invariant.changed?.(process, event));
  }

  streamReset(process: Process, logId: LogId): void {
    this.#notify((invariant) => invariant.streamReset?.(process, logId));
  }

  sent(process: Process | null, to: NodeId, message: RaftMessage): void {
    if (process !== null) this.#notify((invariant) => invariant.sent?.(process, to, message));
  }

  received(process: Process | null, message: RaftMessage): void {
    if (process?.raft) this.#notify((invariant) => invariant.received?.(process, message));
  }

  stepped(process: Process): void {
    this.#active.add(process);
  }

  /** Called after each event of the simulation. */
  checkActive(): void {
    for (const process of this.#active) {
      if (!process.isAlive || process.raft === null) continue;
      const { status } = process;
      this.#notify((invariant) => invariant.stepped?.(process, status));
    }
    this.#active.clear();
  }
}
