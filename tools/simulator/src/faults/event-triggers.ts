import type { CoreStatus } from "@dister/raft/internal";
import { ENTRY_KIND, type LogWrite, type NodeId, type RaftMessage } from "@dister/types";
import type { Invariant } from "../invariants/invariant.ts";
import type { Process } from "../simulation/process.ts";

/** Events of a process that a fault can react to. A crash at these events is the most likely to reveal a bug. */
export const PROCESS_EVENTS = [
  "sends a vote request",
  "grants a vote",
  "sends an append",
  "accepts an append",
  "rejects an append",
  "replies to a heartbeat",
  "replies to a read",
  "transfers leadership",
  "starts a sync",
  "becomes leader",
  "commits",
  "applies",
  "receives a snapshot chunk",
  "installs a snapshot",
  "resets its log",
  "compacts its log",
  "overwrites its log",
  "appends a membership",
] as const;

export type ProcessEvent = (typeof PROCESS_EVENTS)[number];

/** An action that runs once, when an event occurs. */
interface Trigger {
  readonly event: ProcessEvent;
  /** Undefined for any machine. */
  readonly machine: NodeId | undefined;
  /** Number of occurrences until the action runs. */
  remaining: number;
  readonly action: (process: Process) => void;
}

/** Detects the events of all processes and runs the actions that wait for them. */
export class EventTriggers implements Invariant {
  readonly name = "event-triggers";
  #triggers: Trigger[] = [];
  readonly #previous = new Map<Process, { role: CoreStatus["role"]; commit: number }>();

  /**
   * Runs an action at the n-th occurrence of an event from now on, on one machine or on any.
   * @returns a function that removes the trigger.
   */
  on(
    event: ProcessEvent,
    { machine, nth = 1 }: { machine?: NodeId | undefined; nth?: number },
    action: (process: Process) => void,
  ): () => void {
    const trigger: Trigger = { event, machine, remaining: nth, action };
    this.#triggers.push(trigger);
    return () => {
      this.#triggers = this.#triggers.filter((other) => other !== trigger);
    };
  }

  /** Removes all triggers. */
  clear(): void {
    this.#triggers = [];
  }

  #fire(process: Process, event: ProcessEvent): void {
    for (const trigger of this.#triggers) {
      if (trigger.event !== event || !process.isAlive) continue;
      if (trigger.machine !== undefined && trigger.machine !== process.machine.id) continue;
      if (--trigger.remaining > 0) continue;
      this.#triggers = this.#triggers.filter((other) => other !== trigger);
      process.machine.simulation.trace.line(`  ${process.name} ${event}: trigger runs`);
      trigger.action(process);
    }
  }

  sent(process: Process, _to: NodeId, message: RaftMessage): void {
    if (this.#triggers.length === 0) return;
    const event = eventOf(message);
    if (event !== undefined) this.#fire(process, event);
  }

  syncing(process: Process): void {
    this.#fire(process, "starts a sync");
  }

  applied(process: Process): void {
    this.#fire(process, "applies");
  }

  chunkReceived(process: Process): void {
    this.#fire(process, "receives a snapshot chunk");
  }

  restored(process: Process): void {
    this.#fire(process, "installs a snapshot");
  }

  resetting(process: Process): void {
    this.#fire(process, "resets its log");
  }

  compacting(process: Process): void {
    this.#fire(process, "compacts its log");
  }

  appending(process: Process, { entries }: LogWrite): void {
    if (this.#triggers.length === 0) return;
    const first = entries[0];
    if (first !== undefined && first.index <= process.log.lastIndex()) this.#fire(process, "overwrites its log");
    if (entries.some(({ kind }) => kind === ENTRY_KIND.membership)) this.#fire(process, "appends a membership");
  }

  stepped(process: Process, { role, commitIndex }: CoreStatus): void {
    const previous = this.#previous.get(process);
    this.#previous.set(process, { role, commit: commitIndex });
    if (role !== "leader") return;
    if (previous?.role !== "leader") this.#fire(process, "becomes leader");
    else if (commitIndex > previous.commit) this.#fire(process, "commits");
  }

  ended(process: Process): void {
    this.#previous.delete(process);
  }
}

/** Event that a sent message causes, if any. */
function eventOf(message: RaftMessage): ProcessEvent | undefined {
  switch (message.type) {
    case "vote":
      return message.pre ? undefined : "sends a vote request";
    case "voteReply":
      return message.granted && !message.pre ? "grants a vote" : undefined;
    case "append":
      return "sends an append";
    case "appendReply":
      return message.ok ? "accepts an append" : "rejects an append";
    case "heartbeatReply":
      return "replies to a heartbeat";
    case "readIndexReply":
      return "replies to a read";
    case "timeoutNow":
      return "transfers leadership";
    default:
      return undefined;
  }
}
