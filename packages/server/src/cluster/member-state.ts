import type { CoreStatus, RaftNode } from "@dister/raft/internal";
import { type CommandOutcome, DisterError, type NodeId } from "@dister/types";
import { type Freshness, REMOVED_REASON } from "@dister/types/internal";
import type { MembershipManager } from "./membership/membership-manager.ts";

/** The components that a member has once it belongs to a cluster. */
interface ClusterServices {
  readonly raft: RaftNode<CommandOutcome>;
  readonly membership: MembershipManager;
  readonly isUp: (peer: NodeId) => boolean;
  /** Says which client nodes a restarted server still waits for. */
  readonly fleetReason: () => string | undefined;
}

/**
 * Tracks whether a server or monitor belongs to a cluster, and holds the components that only a member has, such as Raft and the
 * gateway (`services`). The node is in one of three states: not a member yet (there are no such components), a member, or removed
 * (the components exist, but must not answer requests).
 * @typeParam More - further components of a member that the user of this object needs.
 */
export class MemberState<More extends object = object> {
  readonly #waitingFor: () => string;
  #services: (ClusterServices & More) | null = null;

  /** @param waitingFor - what a node without a cluster waits for. */
  constructor(waitingFor: () => string) {
    this.#waitingFor = () => waitingFor() || "starting";
  }

  enter(services: ClusterServices & More): void {
    this.#services = services;
  }

  /**
   * The components that only a member has, such as Raft and the gateway.
   * @throws DisterError `DISTER_ERR_NOT_FORMED` if the node has no cluster yet, or was removed from it.
   */
  get services(): ClusterServices & More {
    if (this.#services !== null && !this.isRemoved) return this.#services;
    const reason = this.isRemoved
      ? "it was removed. To let it join again, stop it and run `dister node reset`. An invited node needs `dister leave` and a new invitation instead"
      : this.#waitingFor();
    throw new DisterError("DISTER_ERR_NOT_FORMED", { reason });
  }

  /**
   * The components that only a member has, such as Raft; null before the node belongs to a cluster. Unlike {@link services}, this
   * still returns them after the node was removed from the cluster.
   */
  get current(): (ClusterServices & More) | null {
    return this.#services;
  }

  /** True if the node was removed from the cluster. Its state is then outdated for good, and no request is answered from it. */
  get isRemoved(): boolean {
    return this.#services?.membership.removal.isRemoved ?? false;
  }

  /** The status of Raft, or null before the node belongs to a cluster. */
  get status(): CoreStatus | null {
    return this.#services?.raft.status() ?? null;
  }

  /** How current the state of this node is. Before the node belongs to a cluster, the state counts as infinitely old. */
  get freshness(): Freshness {
    return this.#services?.raft.freshness() ?? { ageMs: Number.POSITIVE_INFINITY, isStale: true, isBehind: true };
  }

  /** Why this node is no working member; undefined if it is one. A server must vote for that. */
  get notWorking(): string | undefined {
    if (this.#services === null) return this.#waitingFor();
    if (this.isRemoved) return REMOVED_REASON;
    const { raft, isUp, membership } = this.#services;
    return membership.removal.leftBehindReason ?? notReadyReason(raft, isUp) ?? membership.withoutVoteReason;
  }

  /** Why this node is not ready; undefined if it is. A server is ready only when the next one can be stopped. */
  get notReady(): string | undefined {
    return this.notWorking ?? this.#services!.fleetReason();
  }
}

export const NO_LEADER_REASON = "no leader";

/** Returns why a member cannot serve; undefined if it can. */
export function notReadyReason(
  raft: Pick<RaftNode, "id" | "status" | "freshness" | "staleMs">,
  isUp: (peer: NodeId) => boolean,
): string | undefined {
  const { leader, writingMs } = raft.status();
  const { ageMs, isStale } = raft.freshness();
  if (writingMs > raft.staleMs) return `log write stalled for ${Math.round(writingMs)} ms`;
  if (leader === null) return NO_LEADER_REASON;
  if (leader !== raft.id && !isUp(leader)) return "no connection to the leader";
  if (!isStale) return undefined;
  return Number.isFinite(ageMs) ? `the state is ${Math.round(ageMs)} ms old` : "catching up with the leader";
}
