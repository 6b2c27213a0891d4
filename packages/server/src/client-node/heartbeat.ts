import { withJitter } from "@dister/model/scheduling";
import type { Clock, Logger, LogId, NodeId, Rng, Timer } from "@dister/types";
import type { Finding } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Agent } from "../features/agents/agent.ts";
import { boundedReport } from "../features/problems/problem-list.ts";
import { HEARTBEAT_SILENT_MS_MAX, type HeartbeatReply, heartbeatPeriodMs } from "../peers/client-messages.ts";
import { PEER_CALLS } from "../peers/peer-calls.ts";
import { HomeServer } from "./home-server.ts";
import type { Servers } from "./servers.ts";

/** The range of the pause between two attempts to find a server, in milliseconds. It is a tenth of the time without one. */
const RETRY_MS_MIN = 50;
const RETRY_MS_MAX = 1_000;
/**
 * For each machine of the fleet, a node waits this many milliseconds longer for an answer, and between failed attempts. Moving a fleet
 * would not help a slow server, and its calls would disturb an election.
 */
const PATIENCE_MS_PER_MACHINE = 2.5;
/** The longest wait for an answer, unless a third of the lease is shorter. */
const TIMEOUT_MS_MAX = 5_000;
/** Routine work slows down with the fleet, so that all machines together do as much as this many. It is at most 30 times slower. */
const ROUTINE = { machines: 25, factorMax: 30 };
/** An answer is due this many milliseconds after the longest usual hold, because a move costs more than a short stall. */
const SLACK_MS = 250;
/** How long after the loss of its server a node expects another server to answer, in milliseconds. */
const FAILOVER_MS = 1_000;
/** How long a node waits for the answer of its former server, in milliseconds. The followed one gets no heartbeat meanwhile. */
const RETURN_MS = 500;

export interface HeartbeatParts {
  readonly servers: Pick<Servers, "stopped" | "ranked" | "call" | "avoid">;
  /** The id of this node. It determines which server is preferred, which spreads the client nodes over the servers. */
  readonly self: NodeId;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  /** Called after each answer, when the server is lost, and when a failover times out. */
  readonly onChange: () => void;
  /** The problems of this node, which each heartbeat reports. */
  readonly problems: () => readonly Finding[];
  /** The agent of this node, whose lease each heartbeat renews. */
  readonly agent: Pick<Agent, "heartbeat" | "answered">;
  /** If true, the cluster is assumed to have tokens, even before a server has answered. */
  readonly requiresTokens?: boolean | undefined;
}

/**
 * Keeps a client node in touch with one server, the *followed* server. The node repeats a call that the server answers once a
 * second, as long as the server's state is current. The node's cache has its subscriptions at the same server. Each answer
 * therefore also confirms that a cached value is still current if its subscription has reported no change. The call is the only sign of life that the
 * node's agent gives.
 *
 * The heartbeat is in one of four states: a server is followed and its last answer is recent (`isFresh`); a server is followed
 * and its answer is late; the server was just lost, and the node tries the next one (`isFailingOver`); or the node has no server.
 * In the last two, `following` is null. The last reply is kept when the server is lost, so that the age of the cache stays known.
 */
export class Heartbeat {
  readonly #parts: HeartbeatParts;
  readonly #home = new HomeServer();
  #following: NodeId | null = null;
  /** The last reply of any server. It is always set while a server is followed. */
  #last: HeartbeatReply | undefined;
  /** The log id that the server reported in its first answer after a connect, or after a gap in the heartbeats. */
  #firstLogId: LogId = 0;
  /**
   * When this node sent the last heartbeat that a server has answered. The arrival time of the answer is not used, because the
   * answer may have been delayed on its way.
   */
  #sentMs = Number.NEGATIVE_INFINITY;
  /** Runs from the loss of a server until another server answers, for at most `FAILOVER_MS`. */
  #failover: Timer | undefined;
  /** When this node lost its server, or started. */
  #lostMs: number;
  /** Ends the pause between two attempts to find a server. */
  #pause: AbortController | undefined;

  constructor(parts: HeartbeatParts) {
    this.#parts = parts;
    this.#lostMs = parts.clock.nowMs();
  }

  /** Starts sending heartbeats, which continue until this client node stops. */
  start(): void {
    void this.#run();
  }

  /** Forgets the followed server and its last reply. Called when the node changes to another cluster. */
  reset(): void {
    this.#lose("the cluster was replaced");
    this.#last = undefined;
    this.#startFailover();
    this.tryNow();
  }

  /** Ends the pause between two attempts to find a server. Call it when a connection has opened. */
  tryNow(): void {
    this.#pause?.abort();
  }

  /** The pause between two attempts to find a server, in milliseconds. It grows, because a whole fleet may be waiting. */
  get retryMs(): number {
    const lostForMs = this.#following === null ? this.#parts.clock.nowMs() - this.#lostMs : 0;
    return Math.min(RETRY_MS_MAX, Math.max(RETRY_MS_MIN, lostForMs / 10));
  }

  /** The number of machines in the cluster; undefined until a heartbeat has been answered. */
  get machineCount(): number | undefined {
    return this.#last?.machineCount;
  }

  /** True if the last reply has said that the leader waits for machines or programs that may be dead. */
  get isLeaderWaiting(): boolean {
    return this.#last?.isLeaderWaiting ?? false;
  }

  /** What the last reply has said about the last outage. */
  get sinceOutageMs(): number | undefined {
    return this.#last?.sinceOutageMs;
  }

  /** Returns the time until the next turn of some routine work, which a few machines do every `smallMs`. */
  routineMs(smallMs: number): number {
    const factor = Math.min((this.machineCount ?? 0) / ROUTINE.machines, ROUTINE.factorMax);
    return Math.max(smallMs, Math.round(withJitter(factor * smallMs, this.#parts.rng)));
  }

  /** The ids of the members, according to the last heartbeat. */
  get memberIds(): readonly NodeId[] {
    return this.#last?.memberIds ?? [];
  }

  /** The id of the server to which this client node sends its heartbeats; null if there is none. */
  get following(): NodeId | null {
    return this.#following;
  }

  /** The leader, as the server named it in its last reply to a heartbeat. Null if there is no leader or no server. */
  get leader(): NodeId | null {
    return this.#following === null ? null : this.#last!.leader;
  }

  /** False if the last heartbeat did not list the node as a member. A removed server can still accept connections. */
  isMember(id: NodeId): boolean {
    return this.#last?.memberIds.includes(id) ?? true;
  }

  /** The log id of the last change of tokens or roles. Undefined while no server is followed. */
  get rulesLogId(): LogId | undefined {
    return this.#following === null ? undefined : this.#last!.rulesLogId;
  }

  get hasTokens(): boolean {
    return this.#parts.requiresTokens || (this.#last?.hasTokens ?? false);
  }

  /** The log id that the server had applied when it last answered a heartbeat of this client node. */
  get logId(): LogId {
    return this.#last?.logId ?? 0;
  }

  /**
   * The log id that a copy must reach to count as current. A copy that is further behind may have missed changes while
   * this node was disconnected, or may not have been checked against the newest access rules.
   */
  get minLogId(): LogId {
    return Math.max(this.#firstLogId, this.#last?.rulesLogId ?? 0);
  }

  /** When the server that answers this node's heartbeats last knew its own state to be current, by the clock of this node. */
  get confirmedMs(): number {
    return this.#last === undefined ? Number.NEGATIVE_INFINITY : this.#sentMs + this.#last.confirmedMs;
  }

  /**
   * Milliseconds since the server last knew its own state to be current (`confirmedMs`). Null until a heartbeat has been
   * answered.
   */
  get ageMs(): number | null {
    return this.#last === undefined ? null : Math.max(0, Math.round(this.#parts.clock.nowMs() - this.confirmedMs));
  }

  /**
   * True if a server has recently answered a heartbeat of this client node. It is false after a long pause of this process,
   * because the server may meanwhile have taken an instance out of use without waiting for this node's cache to learn of it.
   */
  get isFresh(): boolean {
    return this.#following !== null && this.#parts.clock.nowMs() - this.#sentMs <= HEARTBEAT_SILENT_MS_MAX;
  }

  /** True if the followed server was lost, or the cluster replaced, less than a second ago, and any server is still connected. */
  get isFailingOver(): boolean {
    const { servers, self } = this.#parts;
    return this.#failover !== undefined && servers.ranked(self).length > 0;
  }

  /** True from the change to a restored cluster, which empties the cache, until a server answers or a second has passed. */
  get isChangingCluster(): boolean {
    return this.#last === undefined && this.isFailingOver;
  }

  async #run(): Promise<void> {
    const { servers, clock, rng } = this.#parts;
    let failureCount = 0;
    while (!servers.stopped) {
      const home = this.#home.takeTurn(this.#following, () => servers.ranked(this.#parts.self));
      if (home !== undefined) await this.#beat(home).catch(() => undefined);
      const server = this.#following ?? servers.ranked(this.#parts.self)[0];
      try {
        if (server !== undefined) await this.#beat(server);
        failureCount = 0;
      } catch (error) {
        failureCount++;
        servers.avoid(server!);
        if (!servers.stopped) this.#lose((error as Error).message);
      }
      if (this.#following !== null || servers.stopped) continue;
      if (failureCount === 1 && this.isFailingOver) continue;
      // If a second server fails too, there is probably an election, which thousands of calls would disturb.
      const patienceMs = failureCount > 1 ? withJitter(Math.min(RETRY_MS_MAX, this.#patienceMs), rng) : 0;
      const pauseMs = Math.max(this.retryMs, patienceMs);
      this.#pause = new AbortController();
      await sleep(clock, pauseMs, this.#pause.signal);
    }
    this.#endFailover();
  }

  async #beat(server: NodeId): Promise<void> {
    const { servers, clock, logger, onChange } = this.#parts;
    const sentMs = clock.nowMs();
    const problems = boundedReport(this.#parts.problems());
    const agent = this.#parts.agent.heartbeat();
    const isReturn = this.#following !== null && this.#following !== server;
    const waits = this.isFresh && !isReturn;
    const waitMs = waits ? heartbeatPeriodMs(agent?.leaseMs) + SLACK_MS : 0;
    const timing = { waitMs, timeoutMs: isReturn ? RETURN_MS : this.#timeoutMs(agent?.leaseMs), canMove: true };
    const reply = await servers.call(server, "client.heartbeat", { waits, agent, problems }, timing);
    if (!this.isFresh || isReturn) this.#firstLogId = reply.logId;
    if (this.#following !== server) logger.info("following a server", { server, logId: reply.logId });
    this.#endFailover();
    this.#following = server;
    this.#last = reply;
    this.#sentMs = sentMs;
    onChange();
    if (reply.agent !== null) this.#parts.agent.answered(reply.agent);
  }

  get #patienceMs(): number {
    return (this.machineCount ?? 0) * PATIENCE_MS_PER_MACHINE;
  }

  #timeoutMs(leaseMs = Number.POSITIVE_INFINITY): number {
    const { timeoutMs } = PEER_CALLS["client.heartbeat"];
    return Math.max(timeoutMs, Math.min(timeoutMs + this.#patienceMs, TIMEOUT_MS_MAX, leaseMs / 3));
  }

  #lose(reason: string): void {
    if (this.#following === null) return;
    const { clock, logger, onChange } = this.#parts;
    logger.warn("following no server", { reason });
    this.#home.lost(this.#following, (id) => this.isMember(id));
    this.#following = null;
    this.#lostMs = clock.nowMs();
    this.#startFailover();
    onChange();
  }

  #startFailover(): void {
    const { clock, onChange } = this.#parts;
    this.#failover?.cancel();
    this.#failover = clock.setTimer(FAILOVER_MS, () => {
      this.#endFailover();
      onChange();
    });
  }

  #endFailover(): void {
    this.#failover?.cancel();
    this.#failover = undefined;
  }
}
