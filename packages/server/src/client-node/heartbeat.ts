import { withJitter } from "@dister/model/scheduling";
import { type Clock, LIMITS, type Logger, type LogId, type NodeId, type Rng, type Timer } from "@dister/types";
import type { Finding } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Agent } from "../features/agents/agent.ts";
import { boundedReport } from "../features/problems/problem-list.ts";
import { HEARTBEAT_SILENT_MS_MAX, type HeartbeatReply } from "../peers/client-messages.ts";
import { PEER_CALLS } from "../peers/peer-calls.ts";
import type { Servers } from "./servers.ts";

/** The range of the pause between two attempts to find a server, in milliseconds. It is a tenth of the time without one. */
const RETRY_MS_MIN = 50;
const RETRY_MS_MAX = 1_000;
/**
 * After a gap of this many milliseconds between two answers, the watches start again. After a shorter one, they only catch up, because
 * their server still lists them for drains. Starting them costs four times as much, just when a machine or its server is slow.
 */
const GAP_MS_MAX = LIMITS.propagationWaitMsMax / 2;
/** In a large cluster, a node waits this long for an answer, or a third of its lease. Moving a fleet would not help a slow server. */
const LARGE_TIMEOUT_MS = 5_000;
/** In a large cluster, routine work is done this many times less often. */
const LARGE_FACTOR = 30;
/** How long after the loss of its server a node expects another server to answer, in milliseconds. */
const FAILOVER_MS = 1_000;

export interface HeartbeatParts {
  readonly servers: Pick<Servers, "stopped" | "ranked" | "call" | "avoid">;
  /** The id of this node. It determines which server is preferred, which spreads the client nodes over the servers. */
  readonly self: NodeId;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  /** Called when the node starts or stops following a server, when a failover times out, and after a very late heartbeat. */
  readonly onFollowing: () => void;
  /** Called when `minLogId` has grown: a caller may have lost rights, or a heartbeat was late. */
  readonly onDoubt: () => void;
  /** The problems of this node, which each heartbeat reports. */
  readonly problems: () => readonly Finding[];
  /** The agent of this node, whose lease each heartbeat renews. */
  readonly agent: Pick<Agent, "heartbeat" | "answered">;
  /** If true, the cluster is assumed to have tokens, even before a server has answered. */
  readonly requiresTokens?: boolean | undefined;
  /** Default: `LIMITS.smallClusterMachinesMax`. */
  readonly smallMachinesMax?: number | undefined;
  /** Called when the cluster has turned out to be small or large, or has changed between the two. */
  readonly onSize: () => void;
}

/**
 * Keeps a client node in touch with one server, the *followed* server. The node repeats a call that the server answers once a
 * second, as long as the server's state is current. The node's cache watches keys and services at the same server. Each answer
 * therefore also confirms that a cached value is still current if its watch has reported no change. The call is the only sign of life that the
 * node's agent gives.
 *
 * The heartbeat is in one of four states: a server is followed and its last answer is recent (`isFresh`); a server is followed
 * and its answer is late; the server was just lost, and the node tries the next one (`isFailingOver`); or the node has no server.
 * In the last two, `following` is null. The last reply is kept when the server is lost, so that the age of the cache stays known.
 */
export class Heartbeat {
  readonly #parts: HeartbeatParts;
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

  /** True if the cluster is known to have more machines than a small one. */
  get isLarge(): boolean {
    return (this.machineCount ?? 0) > (this.#parts.smallMachinesMax ?? LIMITS.smallClusterMachinesMax);
  }

  /** Returns the time until the next turn of some routine work, which a small cluster does every `smallMs`. */
  routineMs(smallMs: number): number {
    return this.isLarge ? Math.round(withJitter(LARGE_FACTOR * smallMs, this.#parts.rng)) : smallMs;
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
   * The log id that a cached watch must reach to count as current. A watch that is further behind may have missed changes while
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
      // If a second server fails too, there is probably an election, which thousands of calls would disturb.
      const pauseMs = this.isLarge && failureCount > 1 ? withJitter(RETRY_MS_MAX, rng) : this.retryMs;
      this.#pause = new AbortController();
      await sleep(clock, pauseMs, this.#pause.signal);
    }
    this.#endFailover();
  }

  async #beat(server: NodeId): Promise<void> {
    const { servers, clock, logger, onFollowing, onDoubt } = this.#parts;
    const sentMs = clock.nowMs();
    const problems = boundedReport(this.#parts.problems());
    const agent = this.#parts.agent.heartbeat();
    const reply = await servers.call(
      server,
      "client.heartbeat",
      { waits: this.isFresh, agent, problems },
      this.#timeoutMs(agent?.leaseMs),
    );
    const wasFresh = this.isFresh;
    const isListed = this.#following !== null && clock.nowMs() - this.#sentMs <= GAP_MS_MAX;
    const wasLarge = this.#last && this.isLarge;
    const rulesLogId = this.#last?.rulesLogId;
    if (this.#following === null) logger.info("following a server", { server, logId: reply.logId });
    this.#endFailover();
    this.#following = server;
    this.#last = reply;
    this.#sentMs = sentMs;
    if (!wasFresh) this.#firstLogId = reply.logId;
    if (!isListed) onFollowing();
    if (reply.rulesLogId !== rulesLogId || (isListed && !wasFresh)) onDoubt();
    if (this.isLarge !== wasLarge) this.#parts.onSize();
    if (reply.agent !== null) this.#parts.agent.answered(reply.agent);
  }

  #timeoutMs(leaseMs = Number.POSITIVE_INFINITY): number {
    const { timeoutMs } = PEER_CALLS["client.heartbeat"];
    return this.isLarge ? Math.max(timeoutMs, Math.min(LARGE_TIMEOUT_MS, leaseMs / 3)) : timeoutMs;
  }

  #lose(reason: string): void {
    if (this.#following === null) return;
    const { clock, logger, onFollowing } = this.#parts;
    logger.warn("following no server", { reason });
    this.#following = null;
    this.#lostMs = clock.nowMs();
    this.#startFailover();
    onFollowing();
  }

  #startFailover(): void {
    const { clock, onFollowing } = this.#parts;
    this.#failover?.cancel();
    this.#failover = clock.setTimer(FAILOVER_MS, () => {
      this.#endFailover();
      onFollowing();
    });
  }

  #endFailover(): void {
    this.#failover?.cancel();
    this.#failover = undefined;
  }
}
