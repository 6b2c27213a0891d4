import { rankByKey } from "@dister/balance";
import {
  type Clock,
  type ClusterId,
  DisterError,
  isDisterError,
  type Logger,
  type NodeId,
  type NodeInfo,
  RAFT_ROLE,
  ROLE,
} from "@dister/types";
import { REMOVED_REASON } from "@dister/types/internal";
import type { Discovery } from "../cluster/discovery/discovery.ts";
import type { KnownPeer, PeerDirectory } from "../cluster/discovery/peer-directory.ts";
import { isSameLineage } from "../cluster/identity/lineage.ts";
import { boundedReport } from "../features/problems/problem-list.ts";
import { classifyError } from "../gateway/retry.ts";
import type { PeerCall, PeerReply, PeerRequest } from "../peers/peer-calls.ts";
import type { Peers } from "../peers/peers.ts";
import { type Expectation, ServerSilence } from "./server-silence.ts";

/** Time for which a failed server is ranked last, in milliseconds. */
const AVOID_MS = 2_000;
/** Time without a leader after which a cluster counts as lost, in milliseconds. It is far longer than an election. */
const LEADERLESS_MS = 10_000;
/** How long a node without a cluster waits for the connection to a known server of a second cluster, in milliseconds. */
const DOUBT_MS = 3_000;
/** The time limit of a probe, in milliseconds. A silent server is ranked last until then, which is longer than its connection lasts. */
const PROBE_MS = 10_000;
/** For how long an error repeats the same reason why no server is available, in milliseconds. */
const REASON_MS = 1_000;
/** The first state version whose servers serve subscriptions, and know the request ids of Consul's writes. */
const SUBSCRIPTIONS_VERSION = 6;

/** How one call is made. `timeoutMs` overrides the time limit of its kind. */
export type CallOptions = Expectation & { readonly timeoutMs?: number | undefined };

/**
 * Tracks the servers to which a client node is connected, ranks them, and calls them.
 *
 * The node follows one cluster at a time. `#cluster` is empty until exactly one cluster is found. From then on, it changes only to
 * a cluster of the same lineage, in {@link refresh}. Servers of other clusters are never used. They only hear why the node cannot follow them.
 */
export class Servers {
  readonly #directory: Pick<PeerDirectory, "formed" | "all" | "get">;
  readonly #discovery: Pick<Discovery, "isBusy" | "refusal" | "isRemoved">;
  readonly #peers: Peers;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #holdMs: number;
  readonly #replaced: () => void;
  /** For each server that has failed, the time until which it is ranked last. */
  readonly #avoidUntilMs = new Map<NodeId, number>();
  readonly #silence: ServerSilence;
  #cluster: ClusterId;
  /** Since when the followed cluster has had no leader; null while it has one. */
  #leaderlessSinceMs: number | null = null;
  /** When a server of any cluster was first connected. */
  #doubtSinceMs: number | undefined;
  #noServer: { readonly error: DisterError; readonly untilMs: number } | undefined;
  #isReporting = false;
  #stopped = false;

  /**
   * @param options.cluster - the cluster that the node followed before its restart; empty for none.
   * @param options.replaced - called after a change to another cluster. All data from the former cluster is then invalid.
   */
  constructor(
    parts: {
      directory: Pick<PeerDirectory, "formed" | "all" | "get">;
      discovery: Pick<Discovery, "isBusy" | "refusal" | "isRemoved">;
      peers: Peers;
      clock: Clock;
      logger: Logger;
    },
    options: { cluster: ClusterId; holdMs: number; replaced: () => void },
  ) {
    this.#directory = parts.directory;
    this.#discovery = parts.discovery;
    this.#peers = parts.peers;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
    this.#cluster = options.cluster;
    this.#holdMs = options.holdMs;
    this.#replaced = options.replaced;
    this.#silence = new ServerSilence({
      probe: (id) => parts.peers.call(id, "client.cancel", { id: 0 }, PROBE_MS),
      connected: () => (this.#stopped ? [] : this.connected.map(({ id }) => id)),
      clock: parts.clock,
    });
  }

  /** Ends all waits and retries. */
  stop(): void {
    this.#stopped = true;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  get holdMs(): number {
    return this.#holdMs;
  }

  /** Id of the followed cluster, empty until a server was found. */
  get cluster(): ClusterId {
    this.#settle();
    return this.#cluster;
  }

  /** Connected servers of the cluster, sorted by id. */
  get connected(): NodeInfo[] {
    this.#settle();
    const servers = this.#found().flatMap(({ info }) => (info.cluster === this.#cluster ? [info] : []));
    return servers.sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** False for a server of 0.6.0, to which a cluster can return until its upgrade is finished. */
  isOfThisRelease(id: NodeId): boolean {
    return (this.#directory.get(id)?.info.stateVersion ?? 0) >= SUBSCRIPTIONS_VERSION;
  }

  /** True if a server has refused this node as removed from the cluster. */
  get isRemoved(): boolean {
    return this.#discovery.isRemoved;
  }

  /** True if no server of the followed cluster is connected, or the connected ones have had no leader for ten seconds. */
  get isLost(): boolean {
    const nowMs = this.#clock.nowMs();
    return this.connected.length === 0 || nowMs - (this.#leaderlessSinceMs ?? nowMs) >= LEADERLESS_MS;
  }

  /** True if the followed cluster is lost, and a server of one that could replace it has been found. */
  get mayBeReplaced(): boolean {
    const isSuccessor = (cluster: ClusterId) => cluster !== this.#cluster && isSameLineage(cluster, this.#cluster);
    return this.cluster !== "" && this.isLost && [...this.#clusters].some(isSuccessor);
  }

  /**
   * Switches to a cluster that was restored or recovered from the same data, if the followed cluster is lost. The other cluster
   * must have a leader, because a leftover server of an earlier cluster belongs to the lineage too. Call this periodically.
   * @param hasLeader - whether the followed cluster has a leader, according to the last heartbeat.
   */
  refresh(hasLeader: boolean): void {
    this.#leaderlessSinceMs = hasLeader ? null : (this.#leaderlessSinceMs ?? this.#clock.nowMs());
    if (this.cluster === "" || !this.isLost) return;
    const leaders = this.#found().filter(
      ({ info }) => info.raft === RAFT_ROLE.leader && isSameLineage(info.cluster, this.#cluster),
    );
    if (leaders.length !== 1 || this.#discovery.isBusy) return;
    const { cluster } = leaders[0]!.info;
    if (cluster === this.#cluster) return;
    this.#logger.warn("the followed cluster was replaced by another one", {
      cluster,
      former: this.#cluster,
    });
    this.#cluster = cluster;
    this.#leaderlessSinceMs = null;
    this.#avoidUntilMs.clear();
    this.#replaced();
  }

  /**
   * Tells the servers that were found why this node follows none of them. They have no record of its machine, so their list of
   * problems would not miss it. Call this periodically.
   */
  async reportObstacle(): Promise<void> {
    const obstacle = this.#obstacle;
    if (obstacle === undefined || this.#isReporting) return;
    const title = `The node follows no cluster (${obstacle.reason})`;
    const request = { waits: true, problems: boundedReport([{ type: "agent", title, advice: `${obstacle.remedy}.` }]) };
    this.#isReporting = true;
    await Promise.allSettled(this.#found().map(({ info }) => this.#peers.call(info.id, "client.heartbeat", request)));
    this.#isReporting = false;
  }

  /** Reason why no server is available, as text for operators. */
  get unavailableReason(): string {
    if (this.isRemoved) return `this node was ${REMOVED_REASON}`;
    const obstacle = this.#obstacle;
    if (obstacle !== undefined) return `${obstacle.reason}. ${obstacle.remedy}`;
    if (this.#clusters.size === 0) return this.#discovery.refusal ?? "no server of the group is reachable";
    if (this.connected.length === 0) return "the restored or recovered cluster has no leader yet, or there are several";
    const ports = new Set(this.connected.map(({ ports }) => ports.repl));
    return `no server answers: the servers have no leader, or port ${[...ports].join(", ")} is blocked`;
  }

  /**
   * Connected servers in order of preference for a key; then come those that have failed recently, in that order, and then silent ones.
   * @param preferred - ranked first if connected.
   */
  ranked(key: string, preferred: NodeId | null = null): NodeId[] {
    const nowMs = this.#clock.nowMs();
    const ids = rankByKey(key, this.connected, ({ id }) => id).map(({ id }) => id);
    const usableMs = (id: NodeId): number => Math.max(nowMs, this.#avoidUntilMs.get(id) ?? nowMs);
    // The sort is stable and keeps the order by key.
    return ids.sort(
      (a, b) =>
        Number(this.#silence.isSilent(a)) - Number(this.#silence.isSilent(b)) ||
        usableMs(a) - usableMs(b) ||
        Number(b === preferred) - Number(a === preferred),
    );
  }

  /** Ranks a failed server last for a while. */
  avoid(id: NodeId): void {
    this.#avoidUntilMs.set(id, this.#clock.nowMs() + AVOID_MS);
  }

  /**
   * Ranks a server last for a while if the error is temporary or specific to that server.
   * @returns true if a retry can succeed.
   */
  recordFailure(id: NodeId, error: unknown): boolean {
    if (classifyError(error) === "final" && !isDisterError(error, "DISTER_ERR_BUSY")) return false;
    this.avoid(id);
    return true;
  }

  /** Calls one server. @throws DisterError as {@link Peers.call} and {@link ServerSilence.watch}. */
  call<N extends PeerCall>(
    to: NodeId,
    name: N,
    request: PeerRequest<N>,
    options: CallOptions = {},
  ): Promise<PeerReply<N>> {
    const call = this.#peers.call(to, name, request, options.timeoutMs);
    return this.#silence.watch(to, call, options).catch(rethrowAsUnavailable);
  }

  /** In an outage, each attempt of each held request asks for this error, so one without a cause is reused for a while. */
  unavailable(cause?: unknown): DisterError {
    const create = () => new DisterError("DISTER_ERR_NO_SERVER", { reason: this.unavailableReason }, { cause });
    if (cause !== undefined) return create();
    const nowMs = this.#clock.nowMs();
    if (this.#noServer === undefined || nowMs >= this.#noServer.untilMs)
      this.#noServer = { error: create(), untilMs: nowMs + REASON_MS };
    return this.#noServer.error;
  }

  /** Undefined unless the node has found servers, and can follow none of them until an operator acts. */
  get #obstacle(): { reason: string; remedy: string } | undefined {
    const { cluster: own } = this;
    const clusters = [...this.#clusters];
    if (clusters.length === 0) return undefined;
    if (own === "") return { reason: `found ${clusters.length} clusters of this group`, remedy: "Keep one of them" };
    if (clusters.some((cluster) => isSameLineage(cluster, own))) return undefined;
    return {
      reason: `the servers found belong to cluster ${clusters.join(", ")}, which does not have the data of this node's cluster, ${own}`,
      remedy:
        "Start or restore that cluster. To move this node to the other cluster instead, stop it, run `dister node reset`, and start it again. An invited node needs `dister leave --force` and a new invitation instead",
    };
  }

  #found(): KnownPeer[] {
    return this.#directory.formed().filter(({ info }) => info.role === ROLE.server);
  }

  get #clusters(): ReadonlySet<ClusterId> {
    return new Set(this.#found().map(({ info }) => info.cluster));
  }

  /**
   * Chooses the cluster that this client node will use, if none is chosen yet and all servers found belong to the same cluster. A
   * client node never uses servers of two clusters at once.
   */
  #settle(): void {
    if (this.#cluster !== "") return;
    const clusters = [...this.#clusters];
    if (clusters.length !== 1) return;
    // The servers are dialed one after the other, so one of another cluster may have answered a hello, and not be connected yet.
    const hasDoubt = this.#directory.all().some(({ info }) => info.cluster !== "" && info.cluster !== clusters[0]);
    this.#doubtSinceMs ??= this.#clock.nowMs();
    if (hasDoubt && this.#clock.nowMs() - this.#doubtSinceMs < DOUBT_MS) return;
    this.#cluster = clusters[0]!;
    this.#logger.info("found the cluster", { cluster: this.#cluster });
  }
}

/** Turns the error of a stopping server into `DISTER_ERR_NO_SERVER`. The call was certainly not executed, so it can be retried. */
function rethrowAsUnavailable(error: unknown): never {
  if (!isDisterError(error, "DISTER_ERR_STOPPED")) throw error;
  throw new DisterError("DISTER_ERR_NO_SERVER", { reason: "the server is stopping" }, { cause: error });
}
