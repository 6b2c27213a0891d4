import { isAgentDown, NODES_SERVICE } from "@dister/model";
import type { CoreStatus } from "@dister/raft";
import { AGENT_CHECK, type ChangeEvent, type Clock, type Logger, type StatusChange, type Timer } from "@dister/types";
import type { LeaderGateway } from "../../gateway/leader-timers.ts";
import { WRITE_INSTANCES } from "../health/status-publisher.ts";
import { type AgentRegistry, type AgentState, agentsIn } from "./agent-registry.ts";

/** Time in which changes are batched, and after which a failed write is repeated, in milliseconds. */
const COALESCE_MS = 20;
const CAUGHT_UP_MS = 1_000;

interface AgentWatchParts {
  readonly raft: { status(): Pick<CoreStatus, "role" | "term"> };
  readonly state: Pick<AgentState, "service" | "services" | "onChange">;
  readonly agents: AgentRegistry;
  readonly gateway: Pick<LeaderGateway, "writeAsLeader" | "caughtUp">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** On the leader, marks the instances of each agent without a lease as critical, and removes the mark when it has one again. */
export class AgentWatch {
  readonly #parts: AgentWatchParts;
  /** Agents whose instances can have the wrong mark. */
  readonly #open = new Set<string>();
  /** The term in which this node is the leader; 0 while it is not. */
  #term = 0;
  #hasEndedLease = false;
  #timer: Timer | null = null;
  #stopListening: (() => void) | null = null;

  constructor(parts: AgentWatchParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#stopListening = this.#parts.state.onChange((event) => this.#changed(event));
    this.statusChanged();
  }

  stop(): void {
    this.#stopListening?.();
    this.#stopListening = null;
    this.#term = 0;
    this.#timer?.cancel();
  }

  statusChanged(): void {
    const { raft, state } = this.#parts;
    const { role, term } = raft.status();
    const ledTerm = role === "leader" && this.#stopListening !== null ? term : 0;
    if (ledTerm === this.#term) return;
    this.#term = ledTerm;
    this.#open.clear();
    if (ledTerm === 0) return;
    for (const { node } of state.services()) for (const { agent } of node) if (agent) this.#open.add(agent);
    this.#plan();
  }

  #changed(event: ChangeEvent): void {
    if (this.#term === 0) return;
    if (event.type === "service") for (const agent of agentsIn(event)) this.#open.add(agent);
    if (event.type === "lease" && event.lease === null && this.#parts.state.service(NODES_SERVICE))
      this.#hasEndedLease = true;
    this.#plan();
  }

  #plan(): void {
    if (this.#timer !== null || this.#term === 0 || (this.#open.size === 0 && !this.#hasEndedLease)) return;
    this.#timer = this.#parts.clock.setTimer(COALESCE_MS, () => void this.#publish());
  }

  async #publish(): Promise<void> {
    const { gateway, logger } = this.#parts;
    try {
      await gateway.caughtUp(CAUGHT_UP_MS);
      const changes = this.#term === 0 ? [] : this.#dueChanges();
      if (changes.length > 0) await gateway.writeAsLeader({ type: "serviceStatus", changes });
    } catch (error) {
      logger.debug("the instances of agents are not marked yet", { error });
    }
    this.#timer = null;
    this.#plan();
  }

  /** The changes of one write. An agent remains open until the state has all of its changes. */
  #dueChanges(): StatusChange[] {
    const { agents } = this.#parts;
    const alive = new Set<string | undefined>();
    for (const node of agents.nodes()) {
      if (agents.leaseOf(node) !== undefined) alive.add(node.agent);
      else if (node.agent !== undefined && !isAgentDown(node)) this.#open.add(node.agent);
    }
    this.#hasEndedLease = false;
    const changes: StatusChange[] = [];
    for (const agent of this.#open) {
      const isDown = !alive.has(agent);
      const wrong = agents.instancesOf(agent).filter(({ instance }) => isAgentDown(instance) !== isDown);
      if (wrong.length === 0) this.#open.delete(agent);
      const result = isDown
        ? ({ status: "critical", output: "the agent is down" } as const)
        : ({ status: "passing" } as const);
      for (const { service, id, instance } of wrong.slice(0, WRITE_INSTANCES - changes.length))
        changes.push({ service, id, check: AGENT_CHECK, definedIndex: instance.definedIndex, ...result });
      if (changes.length === WRITE_INSTANCES) break;
    }
    return changes;
  }
}
