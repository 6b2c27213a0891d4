import { type Clock, DisterError, type NodeId, type NodeInfo, type NodeProblem, type StateReader } from "@dister/types";
import type { Freshness } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Accounts } from "../../dispatch/accounts.ts";
import type { AgentAnswer, AgentCredentials } from "../../peers/agent-messages.ts";
import {
  HEARTBEAT_HOLD_MS_MAX,
  HEARTBEAT_MS,
  HEARTBEAT_SILENT_MS_MAX,
  type HeartbeatReply,
  untilHeartbeat,
} from "../../peers/client-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import { boundedReport, clientProblemsOf } from "../problems/problem-list.ts";

/** How often held heartbeats look whether an election has ended, in milliseconds. */
const ELECTION_POLL_MS = 25;

type ConnectedClient = Pick<NodeInfo, "id" | "name" | "ip" | "version">;
type Caller = ConnectedClient & Pick<NodeInfo, "role">;

interface LastHeartbeat {
  readonly client: ConnectedClient;
  readonly seenMs: number;
  readonly problems: readonly NodeProblem[];
}

interface ClientNodesParts {
  readonly state: Pick<StateReader, "appliedLogId" | "access" | "machineCount">;
  readonly member: { readonly services: { readonly raft: { readonly leader: NodeId | null; freshness(): Freshness } } };
  /** Takes the part of a heartbeat that concerns the node's agent; see `AgentServer`. */
  readonly agents: {
    heartbeat(agent: AgentCredentials, from: Caller, waits: boolean): Promise<AgentAnswer>;
    canRenew(agent: AgentCredentials): boolean;
    readonly isLeaderWaiting: boolean;
  };
  readonly accounts: Pick<Accounts, "setClientNodeCount">;
  readonly clock: Clock;
}

/** The client nodes that send their heartbeats to this server. */
export class ClientNodes {
  readonly #parts: ClientNodesParts;
  /** The client nodes by their connection, until it closes. The id is no safe key, because a client node can claim the id of another one. */
  readonly #clients = new Map<AbortSignal, LastHeartbeat>();
  readonly #stopped = new AbortController();
  /** The pause that all heartbeats share while they wait for a leader. */
  #electionPause: Promise<void> | undefined;

  constructor(parts: ClientNodesParts) {
    this.#parts = parts;
  }

  /** The client nodes that have sent a heartbeat recently, sorted by id. */
  get connected(): ConnectedClient[] {
    return this.#recent()
      .map(({ client }) => client)
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** The problems that the connected client nodes have reported about themselves. */
  get problems(): NodeProblem[] {
    return this.#recent().flatMap(({ problems }) => problems);
  }

  /**
   * Handles `client.heartbeat`.
   * @throws DisterError if this server may lack changes, or cannot renew the lease of the agent: `DISTER_ERR_NO_LEADER`, `DISTER_ERR_BEHIND`, `DISTER_ERR_STOPPED`.
   */
  async heartbeat(
    { waits, agent, problems }: PeerRequest<"client.heartbeat">,
    from: Caller,
    closed: AbortSignal,
  ): Promise<Omit<HeartbeatReply, "memberIds">> {
    const { state, member, agents, clock } = this.#parts;
    const { id, name, ip, version } = from;
    const seenMs = clock.nowMs();
    const isElection = waits && member.services.raft.leader === null && !this.#stopped.signal.aborted;
    if (!isElection) this.#leader();
    if (agent !== undefined && !agents.canRenew(agent))
      throw new DisterError("DISTER_ERR_BEHIND", { reason: "its calls to the leader fail" });
    this.#record(closed, {
      client: { id, name, ip, version },
      seenMs,
      problems: clientProblemsOf(boundedReport(problems), name),
    });
    const answer = agent === undefined ? null : await agents.heartbeat(agent, from, waits);
    if (waits && agent === undefined)
      await sleep(clock, untilHeartbeat(seenMs, id, HEARTBEAT_MS), this.#stopped.signal);
    if (waits && member.services.raft.leader === null) await this.#awaitLeader(seenMs + HEARTBEAT_HOLD_MS_MAX);
    const { rulesLogId, tokens } = state.access();
    return {
      leader: this.#leader(),
      agent: answer,
      machineCount: state.machineCount(),
      isLeaderWaiting: agents.isLeaderWaiting || undefined,
      logId: state.appliedLogId(),
      rulesLogId,
      hasTokens: tokens.size > 0,
      confirmedMs: clock.nowMs() - member.services.raft.freshness().ageMs - seenMs,
    };
  }

  /** Fails the pending heartbeats, so that the client nodes continue at another server. */
  stop(): void {
    this.#stopped.abort();
  }

  #record(closed: AbortSignal, heartbeat: LastHeartbeat): void {
    const { accounts } = this.#parts;
    if (closed.aborted) return;
    const isNew = !this.#clients.has(closed);
    this.#clients.set(closed, heartbeat);
    if (!isNew) return;
    accounts.setClientNodeCount(this.#clients.size);
    closed.addEventListener("abort", () => {
      this.#clients.delete(closed);
      accounts.setClientNodeCount(this.#clients.size);
    });
  }

  #recent(): LastHeartbeat[] {
    const nowMs = this.#parts.clock.nowMs();
    return [...this.#clients.values()].filter(({ seenMs }) => nowMs - seenMs <= HEARTBEAT_SILENT_MS_MAX);
  }

  async #awaitLeader(endMs: number): Promise<void> {
    const { member, clock } = this.#parts;
    const { signal } = this.#stopped;
    const { raft } = member.services;
    const isWaiting = (): boolean => raft.leader === null || raft.freshness().isStale;
    while (isWaiting() && clock.nowMs() < endMs && !signal.aborted) {
      this.#electionPause ??= sleep(clock, ELECTION_POLL_MS, signal).then(() => {
        this.#electionPause = undefined;
      });
      await this.#electionPause;
    }
  }

  #leader(): NodeId {
    if (this.#stopped.signal.aborted) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
    const { raft } = this.#parts.member.services;
    if (raft.leader === null) throw new DisterError("DISTER_ERR_NO_LEADER");
    if (raft.freshness().isStale) throw new DisterError("DISTER_ERR_BEHIND", { reason: "its state is stale" });
    return raft.leader;
  }
}
