import type { CoreStatus, RaftNode } from "@dister/raft";
import { type CommandOutcome, DisterError } from "@dister/types";
import type { MembershipManager } from "./membership/membership-manager.ts";

/** What every node has once it belongs to a cluster. */
interface ClusterServices {
  readonly raft: RaftNode<CommandOutcome>;
  readonly membership: MembershipManager;
}

/**
 * A node on its way through a cluster: not a member yet, a member, or removed.
 * @typeParam More - the other services of a member that the user of this object needs.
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
   * The services of a current member.
   * @throws DisterError `DISTER_ERR_NOT_FORMED` with what the node waits for, or that it was removed.
   */
  get services(): ClusterServices & More {
    if (this.#services !== null && !this.isRemoved) return this.#services;
    const reason = this.isRemoved ? "it was removed, `dister node reset` lets it join again" : this.#waitingFor();
    throw new DisterError("DISTER_ERR_NOT_FORMED", { reason });
  }

  /** The services, also of a removed member; null before the node belongs to a cluster. */
  get current(): (ClusterServices & More) | null {
    return this.#services;
  }

  /** The state of a removed node is outdated for good: nothing is answered from it. */
  get isRemoved(): boolean {
    return this.#services?.membership.isRemoved ?? false;
  }

  /** Raft's view, null before the node belongs to a cluster. */
  get status(): CoreStatus | null {
    return this.#services?.raft.status() ?? null;
  }

  /** Why the node does not serve; undefined if it does. */
  get notReady(): string | undefined {
    if (this.#services === null) return this.#waitingFor();
    if (this.isRemoved) return "removed from the cluster";
    return this.#services.raft.leader === null ? "no leader" : undefined;
  }
}
