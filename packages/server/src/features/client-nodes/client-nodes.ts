import {
  type Clock,
  DisterError,
  type Freshness,
  type NodeId,
  type NodeInfo,
  type NodeProblem,
  type StateReader,
  sleep,
} from "@dister/types/internal";
import type { AgentCredentials, ChecksVersion } from "../../peers/agent-messages.ts";
import { HEARTBEAT_MS, HEARTBEAT_SILENT_MS_MAX, type HeartbeatReply } from "../../peers/client-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import { boundedReport, clientProblemsOf } from "../problems/problem-list.ts";

type ConnectedClient = Pick<NodeInfo, "id" | "name" | "ip" | "version">;
type Caller = ConnectedClient & Pick<NodeInfo, "role">;

interface LastHeartbeat {
  readonly client: ConnectedClient;
  readonly seenMs: number;
  readonly problems: readonly NodeProblem[];
}

interface ClientNodesParts {
  readonly state: Pick<StateReader, "appliedLogId" | "access">;
  readonly member: { readonly services: { readonly raft: { readonly leader: NodeId | null; freshness(): Freshness } } };
  /** Takes the part of a heartbeat that concerns the node's agent; see `AgentServer`. */
  readonly agents: {
    heartbeat(agent: AgentCredentials, from: Caller, waits: boolean): Promise<ChecksVersion>;
    canRenew(agent: AgentCredentials): boolean;
  };
  readonly clock: Clock;
}

/** The client nodes that send their heartbeats to this server. */
export class ClientNodes {
  readonly #parts: ClientNodesParts;
  /** The client nodes by their connection. The id is no safe key, because a client node can claim the id of another one. */
  readonly #clients = new Map<AbortSignal, LastHeartbeat>();
  readonly #stopped = new AbortController();

  constructor(parts: ClientNodesParts) {
    this.#parts = parts;
  }

  /** The client nodes that have sent a heartbeat recently, sorted by id. */
  get connected(): ConnectedClient[] {
    this.#removeGone();
    return [...this.#clients.values()].map(({ client }) => client).sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** The problems that the connected client nodes have reported about themselves. */
  get problems(): NodeProblem[] {
    this.#removeGone();
    return [...this.#clients.values()].flatMap(({ problems }) => problems);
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
    this.#leader();
    if (agent !== undefined && !agents.canRenew(agent))
      throw new DisterError("DISTER_ERR_BEHIND", { reason: "its calls to the leader fail" });
    if (!this.#clients.has(closed)) this.#removeGone();
    this.#clients.set(closed, {
      client: { id, name, ip, version },
      seenMs,
      problems: clientProblemsOf(boundedReport(problems), name),
    });
    const checksVersion = agent === undefined ? null : await agents.heartbeat(agent, from, waits);
    if (waits && agent === undefined) await sleep(clock, HEARTBEAT_MS, this.#stopped.signal);
    const { rulesLogId, tokens } = state.access();
    return {
      leader: this.#leader(),
      checksVersion,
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

  #removeGone(): void {
    const nowMs = this.#parts.clock.nowMs();
    for (const [closed, { seenMs }] of this.#clients) {
      if (closed.aborted || nowMs - seenMs > HEARTBEAT_SILENT_MS_MAX) this.#clients.delete(closed);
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
