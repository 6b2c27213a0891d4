import type { CoreStatus } from "@dister/raft/internal";
import type {
  ChangeEvent,
  CommandOutcome,
  LogEntry,
  LogId,
  LogPosition,
  LogStore,
  LogWrite,
  NodeId,
  RaftMessage,
} from "@dister/types";
import type { LogSummary } from "../simulation/log-model.ts";
import type { Process } from "../simulation/process.ts";

/** Receives the events of all processes, and throws if the invariant is violated. Must not change anything. */
export interface Invariant {
  /** Name for reports; usually that of the file. */
  readonly name: string;
  /** A log was opened, and is not in use yet. */
  opened?(process: Process, log: LogStore, found: LogSummary): void;
  started?(process: Process): void;
  ended?(process: Process): void;
  /** Entries or a hard state are about to be appended to a log. */
  appending?(process: Process, write: LogWrite): void;
  /** A state machine has applied entries. */
  applied?(process: Process, entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void;
  /** A snapshot has replaced the state. */
  restored?(process: Process, position: LogPosition): void;
  changed?(process: Process, event: ChangeEvent): void;
  streamReset?(process: Process, logId: LogId): void;
  /** An asynchronous sync has started. */
  syncing?(process: Process): void;
  /** A chunk of a snapshot was stored. */
  chunkReceived?(process: Process): void;
  /** The log is about to restart after a snapshot, or to be compacted. */
  resetting?(process: Process): void;
  compacting?(process: Process): void;
  /** A process sends a message. */
  sent?(process: Process, to: NodeId, message: RaftMessage): void;
  /** A process is about to handle a message. */
  received?(process: Process, message: RaftMessage): void;
  /** The process ran during the last event of the simulation, so its status may have changed. */
  stepped?(process: Process, status: CoreStatus): void;
}
