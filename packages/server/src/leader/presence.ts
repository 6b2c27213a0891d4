import type { NodeId, Scheduler, StateReader, Timer } from "@dister/types";
import type { Machine, MachineChange } from "@dister/types/internal";
import { AGENT_SILENT_MS } from "../peers/agent-messages.ts";
import type { Term } from "./term.ts";

/** Heartbeats are too rare to show a shorter interruption, so they prove nothing about a shorter time than this. */
const PROOF_MS_MIN = 2 * AGENT_SILENT_MS;

export interface PresenceParts {
  readonly state: Pick<StateReader, "machines" | "machineOfAgent" | "onChange">;
  readonly scheduler: Scheduler;
}

/** A lease or a `ttl` report that has run out. */
export interface Expiry {
  readonly atMs: number;
  readonly ttlMs: number;
}

interface PresenceListener {
  /** Called when an agent falls silent, and when its silence ends because it is heard or removed. */
  silenceChanged?(agent: string, isSilent: boolean): void;
  /** Called for the first heartbeat after a gap of `AGENT_SILENT_MS` or more. @param heardMs - the start of that gap. */
  returned?(agent: string, heardMs: number): void;
}

/** What the leader knows about one agent or member. */
interface Contact {
  /** The last sign of life. */
  heardMs: number;
  /** The first of the heartbeats that have followed each other without a gap or a restart. */
  steadySinceMs: number | undefined;
  /** The last heartbeat that has ended a gap. */
  returnedMs: number | undefined;
}

/**
 * The one table of when the leader has heard each node in its term. All times are those of the term's unpaused clock. A new leader
 * cannot know the last heartbeats, so the start of the term counts as a sign of life of each agent.
 *
 * An agent is *silent* if it has sent no heartbeat for `AGENT_SILENT_MS`, has said that it stops, or has lost its lease. Otherwise,
 * it is in `#expected`.
 *
 * @see packages/server/docs/liveness.md for the rules that follow from a silence.
 */
export class Presence {
  readonly #term: Term;
  readonly #parts: PresenceParts;
  readonly #agents = new Map<string, Contact>();
  readonly #members = new Map<NodeId, Contact>();
  /** The agents that are not silent, from the oldest sign of life to the newest. So only the first needs a timer. */
  readonly #expected = new Set<string>();
  readonly #listeners: PresenceListener[] = [];
  #timer: Timer | undefined;

  constructor(term: Term, parts: PresenceParts) {
    this.#term = term;
    this.#parts = parts;
    for (const machine of parts.state.machines()) this.#runChanged(machine);
    const stopListening = parts.state.onChange((event) => {
      if (event.type === "machine") this.#machineChanged(event);
    });
    term.onEnd(stopListening);
  }

  listen(listener: PresenceListener): void {
    this.#listeners.push(listener);
  }

  /** Takes the agents that have sent a heartbeat to any member. */
  heard(agents: readonly string[]): void {
    const nowMs = this.#term.unpausedClock.nowMs();
    for (const agent of agents) {
      const machine = this.#parts.state.machineOfAgent(agent);
      if (machine === undefined) continue;
      const contact = this.#contactOf(agent);
      const { heardMs } = contact;
      extend(contact, nowMs);
      if (nowMs - heardMs >= AGENT_SILENT_MS) {
        contact.returnedMs = nowMs;
        for (const listener of this.#listeners) listener.returned?.(agent, heardMs);
      }
      if (isRunning(machine)) this.#expect(agent);
    }
  }

  /** Takes the time of the last Raft message from a member. */
  memberHeard(member: NodeId, atMs: number): void {
    extend(
      this.#members.getOrInsertComputed(member, () => newContact(atMs)),
      atMs,
    );
  }

  /** Counts an agent as silent until its next heartbeat. */
  fallSilent(agent: string): void {
    if (this.#expected.delete(agent)) this.#announce(agent, true);
  }

  silentAgents(): string[] {
    return [...this.#agents.keys()].filter((agent) => !this.#expected.has(agent));
  }

  /** The last sign of life of an agent; undefined if no machine has that agent. */
  heardMs(agent: string): number | undefined {
    return this.#agents.get(agent)?.heardMs;
  }

  /** When an agent was last heard after a gap; undefined if it has had no gap in this term. */
  returnedMs(agent: string): number | undefined {
    return this.#agents.get(agent)?.returnedMs;
  }

  /**
   * Whether an agent or a member was heard for the whole of a TTL that has run out. That needs a heartbeat after the expiry, because a
   * cut in the last moments of the TTL shows only later.
   */
  wasHeardThroughout(node: NodeId, { atMs, ttlMs }: Expiry): boolean {
    const contact = this.#agents.get(node) ?? this.#members.get(node);
    if (contact?.steadySinceMs === undefined) return false;
    const startMs = atMs - ttlMs;
    return contact.steadySinceMs <= startMs && contact.heardMs > startMs + Math.max(ttlMs, PROOF_MS_MIN);
  }

  #machineChanged({ machine, previous }: MachineChange): void {
    if (previous?.agent !== undefined && previous.agent !== machine?.agent) this.#forget(previous.agent);
    if (machine === null) return;
    // Other changes, such as a drain, do not come from the agent.
    const isSameRun =
      machine.agent === previous?.agent &&
      machine.lease === previous?.lease &&
      machine.stopped === previous?.stopped &&
      machine.place?.boot === previous?.place?.boot;
    if (isSameRun) return;
    this.#runChanged(machine);
  }

  /** Takes the start or the end of an agent. A node that has restarted was down, and not late, so its first heartbeat is no return. */
  #runChanged(machine: Machine): void {
    const { agent } = machine;
    if (agent === undefined) return;
    const contact = this.#contactOf(agent);
    contact.steadySinceMs = undefined;
    if (!isRunning(machine)) return this.fallSilent(agent);
    contact.heardMs = this.#term.unpausedClock.nowMs();
    this.#expect(agent);
  }

  #contactOf(agent: string): Contact {
    return this.#agents.getOrInsertComputed(agent, () => {
      this.#expected.add(agent);
      return newContact(this.#term.unpausedClock.nowMs());
    });
  }

  #expect(agent: string): void {
    const wasSilent = !this.#expected.delete(agent);
    this.#expected.add(agent);
    if (wasSilent) this.#announce(agent, false);
    this.#plan();
  }

  #forget(agent: string): void {
    const wasExpected = this.#expected.delete(agent);
    if (this.#agents.delete(agent) && !wasExpected) this.#announce(agent, false);
  }

  #announce(agent: string, isSilent: boolean): void {
    for (const listener of this.#listeners) listener.silenceChanged?.(agent, isSilent);
  }

  #plan(): void {
    if (this.#timer !== undefined) return;
    const [oldest] = this.#expected;
    if (oldest === undefined) return;
    const clock = this.#term.unpausedClock;
    const leftMs = this.heardMs(oldest)! + AGENT_SILENT_MS - clock.nowMs();
    this.#timer = clock.setTimer(Math.max(1, leftMs), () => void this.#judge());
  }

  async #judge(): Promise<void> {
    const dueMs = this.#term.unpausedClock.nowMs() - AGENT_SILENT_MS;
    // A timer can run before the heartbeats that have already arrived are read.
    await this.#parts.scheduler.next();
    for (const agent of this.#expected) {
      if (this.heardMs(agent)! > dueMs) break;
      this.fallSilent(agent);
    }
    this.#timer = undefined;
    this.#plan();
  }
}

/** False if the agent must first join again. */
function isRunning({ lease, stopped }: Machine): boolean {
  return lease !== undefined && !stopped;
}

function newContact(heardMs: number): Contact {
  return { heardMs, steadySinceMs: undefined, returnedMs: undefined };
}

function extend(contact: Contact, atMs: number): void {
  if (atMs - contact.heardMs >= AGENT_SILENT_MS) contact.steadySinceMs = atMs;
  contact.steadySinceMs ??= atMs;
  contact.heardMs = Math.max(contact.heardMs, atMs);
}
