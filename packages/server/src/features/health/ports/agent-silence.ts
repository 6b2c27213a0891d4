import type { Clock, Scheduler, Timer } from "@dister/types";
import type { Machine, MachineChange } from "@dister/types/internal";
import { AGENT_SILENT_MS } from "../../../peers/agent-messages.ts";

interface AgentSilenceParts {
  /** Stands still while this process is paused, because it receives no heartbeats then. */
  readonly clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly scheduler: Scheduler;
  /** Called when an agent falls silent, and when its silence ends because it is heard or removed. */
  readonly onChange: (agent: string, isSilent: boolean) => void;
}

/**
 * Runs on the leader, and knows which agents are silent: those that have sent no heartbeat for `AGENT_SILENT_MS`, have said that they stop,
 * or have lost their lease. Each agent is either in `#heardMs` or in `#silent`.
 */
export class AgentSilence {
  readonly #parts: AgentSilenceParts;
  /** When each agent was last heard, from the oldest time to the newest. So only the first entry needs a timer. */
  readonly #heardMs = new Map<string, number>();
  readonly #silent = new Set<string>();
  #timer: Timer | undefined;

  constructor(parts: AgentSilenceParts) {
    this.#parts = parts;
  }

  /** Takes a sign of life of a machine's agent. It does not count if the agent must first join again. */
  heard({ agent, lease, stopped }: Machine): void {
    if (agent === undefined) return;
    if (stopped || lease === undefined) return this.fallSilent(agent);
    this.#heardMs.delete(agent);
    this.#heardMs.set(agent, this.#parts.clock.nowMs());
    this.#endSilence(agent);
    this.#plan();
  }

  fallSilent(agent: string): void {
    if (this.#silent.has(agent)) return;
    this.#heardMs.delete(agent);
    this.#silent.add(agent);
    this.#parts.onChange(agent, true);
  }

  machineChanged({ machine, previous }: MachineChange): void {
    if (previous?.agent !== undefined && previous.agent !== machine?.agent) {
      this.#heardMs.delete(previous.agent);
      this.#endSilence(previous.agent);
    }
    // Other changes, such as a drain, do not come from the agent.
    if (machine !== null && (machine.lease !== previous?.lease || machine.stopped !== previous?.stopped))
      this.heard(machine);
  }

  stop(): void {
    this.#heardMs.clear();
    this.#timer?.cancel();
  }

  #endSilence(agent: string): void {
    if (this.#silent.delete(agent)) this.#parts.onChange(agent, false);
  }

  #plan(): void {
    const { clock } = this.#parts;
    if (this.#timer !== undefined) return;
    const [oldestMs] = this.#heardMs.values();
    if (oldestMs === undefined) return;
    this.#timer = clock.setTimer(Math.max(1, oldestMs + AGENT_SILENT_MS - clock.nowMs()), () => void this.#judge());
  }

  async #judge(): Promise<void> {
    const { clock, scheduler } = this.#parts;
    const dueMs = clock.nowMs() - AGENT_SILENT_MS;
    // A timer can run before the heartbeats that have already arrived are read.
    await scheduler.next();
    for (const [agent, heardMs] of this.#heardMs) {
      if (heardMs > dueMs) break;
      this.fallSilent(agent);
    }
    this.#timer = undefined;
    this.#plan();
  }
}
