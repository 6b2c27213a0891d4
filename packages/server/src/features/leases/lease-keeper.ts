import { isDependencyMet } from "@dister/model";
import type { CoreStatus } from "@dister/raft";
import {
  type Clock,
  DisterError,
  type Lease,
  type LeaseId,
  LIMITS,
  type Logger,
  type StateReader,
  type Timer,
} from "@dister/types";
import type { Gateway } from "../../gateway/gateway.ts";
import { retryUntilKnown } from "../../gateway/retry.ts";
import { PEER_CALLS } from "../../peers/peer-calls.ts";
import type { Peers } from "../../peers/peers.ts";

/** Shortest time between two searches for expired leases, which limits their cost. */
const SEARCH_MS = 100;
/** Keys after which the other expired leases end later: deleting this many takes about 2 ms. */
const KEYS_MAX = 1_000;

/** Expiry of a lease that cannot be renewed: it has lost its member or an instance, or its end was proposed. */
const OVER = Number.NEGATIVE_INFINITY;

export interface LeaseKeeperParts {
  readonly raft: { status(): Pick<CoreStatus, "role" | "membership"> };
  readonly state: Pick<
    StateReader,
    "lease" | "leases" | "leaseKeyCount" | "locks" | "instance" | "onChange" | "onReset"
  >;
  readonly gateway: Pick<Gateway, "writeAsLeader" | "logTimeMs">;
  readonly peers: Pick<Peers, "atLeader">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Ends leases that are not renewed in time or have lost their member or an instance, and the delays of locks. Only the leader
 * does this. Renewals are not in the log: a new leader restarts the time of every lease, so that a change of leaders never
 * shortens one.
 */
export class LeaseKeeper {
  readonly #parts: LeaseKeeperParts;
  /** Time at which each lease expires; null while this node is not the leader. */
  #expiresMs: Map<LeaseId, number> | null = null;
  /** Log time at which the delay of each lock is over. */
  readonly #delays = new Map<string, number>();
  /** Leases that depend on instances. */
  readonly #dependent = new Map<LeaseId, Lease>();
  /** Leases whose end is being written. */
  readonly #ending = new Set<LeaseId>();
  #timer: Timer | null = null;
  #dueMs = Number.POSITIVE_INFINITY;
  readonly #stopListening: (() => void)[] = [];

  constructor(parts: LeaseKeeperParts) {
    this.#parts = parts;
  }

  start(): void {
    const { state } = this.#parts;
    this.#stopListening.push(
      state.onChange((event) => {
        if (this.#expiresMs === null) return;
        if (event.type === "lease") this.#leaseChanged(event.id, event.lease);
        if (event.type === "lock") this.#lockChanged(event.name, event.lock?.delayedUntilMs ?? 0);
        if (event.type === "members") for (const lease of state.leases()) this.#endIfOrphaned(lease);
        if (event.type === "service") this.#serviceChanged(event.name);
      }),
      state.onReset(() => this.#load()),
    );
    this.statusChanged();
  }

  stop(): void {
    for (const end of this.#stopListening) end();
    this.#timer?.cancel();
    this.#expiresMs = null;
  }

  /** Call this after a change of Raft's status. */
  statusChanged(): void {
    const isLeader = this.#parts.raft.status().role === "leader";
    if (isLeader === (this.#expiresMs !== null)) return;
    this.#expiresMs = isLeader ? new Map() : null;
    this.#load();
  }

  /**
   * Renews leases from any member.
   * @returns the leases, each valid for its TTL from the call on, whichever node leads then.
   * @throws DisterError `DISTER_ERR_LEASE_NOT_FOUND` if one has ended or is inherited, then none is renewed; `DISTER_ERR_NO_LEADER`.
   */
  renew(ids: readonly LeaseId[]): Promise<readonly Lease[]> {
    const { peers, clock } = this.#parts;
    const attempt = (): Promise<readonly Lease[]> => peers.atLeader("lease.renew", ids);
    const holdMs = PEER_CALLS["lease.renew"].timeoutMs;
    return retryUntilKnown({ clock, holdMs, requestId: "", isRead: true, attempt });
  }

  /** Handles `lease.renew`, after its read barrier. */
  renewAsLeader(ids: readonly LeaseId[]): readonly Lease[] {
    const { state, clock } = this.#parts;
    const expiresMs = this.#expiresMs;
    if (expiresMs === null) throw new DisterError("DISTER_ERR_NO_LEADER");
    const leases = ids.map((id) => {
      const lease = state.lease(id);
      if (lease === undefined || lease.isInherited || expiresMs.get(id) === OVER)
        throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
      return lease;
    });
    for (const { id, ttlMs } of leases) expiresMs.set(id, Math.max(expiresMs.get(id) ?? 0, clock.nowMs() + ttlMs));
    return leases;
  }

  #load(): void {
    this.#timer?.cancel();
    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#delays.clear();
    this.#dependent.clear();
    if (this.#expiresMs === null) return;
    this.#expiresMs.clear();
    const { state } = this.#parts;
    for (const lease of state.leases()) this.#leaseChanged(lease.id, lease);
    for (const { name, delayedUntilMs } of state.locks()) this.#lockChanged(name, delayedUntilMs);
  }

  #leaseChanged(id: LeaseId, lease: Lease | null): void {
    if (lease === null) {
      this.#expiresMs!.delete(id);
      this.#dependent.delete(id);
      return;
    }
    if (lease.instances !== undefined) this.#dependent.set(id, lease);
    this.#expire(id, this.#parts.clock.nowMs() + (lease.ttlMs || Number.POSITIVE_INFINITY));
    if (lease.isInherited && lease.ttlMs === 0) this.#expire(id, OVER);
    this.#endIfOrphaned(lease);
  }

  #serviceChanged(name: string): void {
    for (const lease of this.#dependent.values()) {
      if (lease.instances!.some(({ service }) => service === name)) this.#endIfOrphaned(lease);
    }
  }

  #endIfOrphaned({ id, member, instances = [] }: Lease): void {
    const { raft, state } = this.#parts;
    const hasMember = member === undefined || raft.status().membership.members.some((one) => one.id === member);
    const hasInstances = instances.every((one) => isDependencyMet(one, state.instance(one)));
    if (!hasMember || !hasInstances) this.#expire(id, OVER);
  }

  #expire(id: LeaseId, atMs: number): void {
    this.#expiresMs!.set(id, atMs);
    this.#schedule(atMs);
  }

  #lockChanged(name: string, delayedUntilMs: number): void {
    if (delayedUntilMs === 0) this.#delays.delete(name);
    else {
      this.#delays.set(name, delayedUntilMs);
      this.#schedule(this.#parts.clock.nowMs() + delayedUntilMs - this.#parts.gateway.logTimeMs());
    }
  }

  #schedule(dueMs: number): void {
    if (dueMs >= this.#dueMs) return;
    const { clock } = this.#parts;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    this.#timer = clock.setTimer(Math.max(SEARCH_MS, dueMs - clock.nowMs()), () => void this.#endDue());
  }

  async #endDue(): Promise<void> {
    const { clock, gateway, logger, state } = this.#parts;
    this.#dueMs = Number.POSITIVE_INFINITY;
    const [nowMs, logTimeMs] = [clock.nowMs(), gateway.logTimeMs()];
    const leases: LeaseId[] = [];
    let nextMs = Number.POSITIVE_INFINITY;
    let keys = 0;
    for (const [id, expiresMs] of this.#expiresMs ?? []) {
      if (this.#ending.has(id)) continue;
      const isIncluded = expiresMs <= nowMs && leases.length < LIMITS.leasesPerWriteMax && keys < KEYS_MAX;
      if (isIncluded) {
        leases.push(id);
        keys += state.leaseKeyCount(id);
      } else nextMs = Math.min(nextMs, expiresMs);
    }
    let isDelayOver = false;
    for (const untilMs of this.#delays.values()) {
      if (untilMs <= logTimeMs) isDelayOver = true;
      else nextMs = Math.min(nextMs, nowMs + untilMs - logTimeMs);
    }
    this.#schedule(nextMs);
    if (leases.length === 0 && !isDelayOver) return;
    for (const id of leases) {
      this.#ending.add(id);
      // Also after the write has failed: its entry can still be committed.
      this.#expiresMs!.set(id, OVER);
    }
    try {
      await gateway.writeAsLeader({ type: "leaseEnd", leases, isExpiry: true });
      if (leases.length > 0) logger.info("leases expired", { count: leases.length, first: leases.slice(0, 10) });
    } catch (error) {
      logger.debug("expired leases not ended yet", { count: leases.length, error });
      this.#schedule(clock.nowMs() + SEARCH_MS);
    } finally {
      for (const id of leases) this.#ending.delete(id);
    }
  }
}
