import type { CoreStatus, RaftNode } from "@dister/raft";
import { type CommandOutcome, DisterError } from "@dister/types";
import type { MembershipManager } from "../cluster/membership/membership-manager.ts";
import type { StateComparison } from "../cluster/membership/state-comparison.ts";
import type { HealthMonitor } from "../features/health/health-monitor.ts";
import type { LeaseKeeper } from "../features/leases/lease-keeper.ts";
import type { Gateway } from "../gateway/gateway.ts";

/** What a node has once it belongs to a cluster. */
export interface MemberServices {
  readonly raft: RaftNode<CommandOutcome>;
  readonly gateway: Gateway;
  readonly membership: MembershipManager;
  readonly health: HealthMonitor;
  readonly comparison: StateComparison;
  readonly leases: LeaseKeeper;
}

/** A node on its way through a cluster: not a member yet, a member, or removed. */
export class MemberState {
  readonly #waitingFor: () => string;
  #services: MemberServices | null = null;

  /** @param waitingFor - what a node without a cluster waits for. */
  constructor(waitingFor: () => string) {
    this.#waitingFor = () => waitingFor() || "starting";
  }

  enter(services: MemberServices): void {
    this.#services = services;
  }

  /**
   * The services of a current member.
   * @throws DisterError `DISTER_ERR_NOT_FORMED` with what the node waits for, or that it was removed.
   */
  get services(): MemberServices {
    if (this.#services !== null && !this.isRemoved) return this.#services;
    const reason = this.isRemoved ? "it was removed, `dister node reset` lets it join again" : this.#waitingFor();
    throw new DisterError("DISTER_ERR_NOT_FORMED", { reason });
  }

  /** The services, also of a removed member; null before the node belongs to a cluster. */
  get current(): MemberServices | null {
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
