import type { Watches } from "@dister/model";
import {
  type Clock,
  DisterError,
  isDisterError,
  type Lease,
  type LeaseId,
  type LogId,
  NEW_LEASE,
  type StateReader,
} from "@dister/types";
import type { LockRequest } from "@dister/types/schemas";
import type { AcquiredLock, Leases, LockClient, Writes } from "../../api/api-node.ts";
import type { MemberState } from "../../node/member-state.ts";

/** The lease of a waiting client is renewed this many times per TTL. */
const RENEWALS = 3;
/** Interval in which a disconnected client is detected. */
const GONE_MS = 5_000;

interface MemberLeasesParts {
  readonly state: StateReader;
  readonly writes: Writes;
  readonly watches: Watches;
  readonly member: MemberState;
  readonly clock: Clock;
}

/** Leases and locks of a member. */
export class MemberLeases implements Leases {
  readonly #parts: MemberLeasesParts;

  constructor(parts: MemberLeasesParts) {
    this.#parts = parts;
  }

  async read(): Promise<StateReader> {
    await this.#parts.member.services.gateway.readBarrier();
    return this.#parts.state;
  }

  renew(ids: readonly LeaseId[]): Promise<readonly Lease[]> {
    return this.#parts.member.services.leases.renew(ids);
  }

  /**
   * Claims a lock and waits for it; claims are served in order.
   * @throws DisterError `DISTER_ERR_LOCK_HELD` after the wait, `DISTER_ERR_LEASE_NOT_FOUND`.
   */
  async acquire(request: LockRequest, waitMs: number, client: LockClient): Promise<AcquiredLock> {
    const { from, isGone, isKept } = client;
    const { name, ttl, value, delay: delayMs } = request;
    const { clock, writes } = this.#parts;
    const deadlineMs = clock.nowMs() + waitMs;
    const claim = { type: "lock", name, lease: request.lease ?? NEW_LEASE, value, delayMs, waits: waitMs > 0 } as const;
    const ttlMs = ttl === undefined ? {} : { ttlMs: ttl };
    const { logId } = await writes.write({ type: "txn", compare: [], then: [claim], else: [], ...ttlMs }, from);
    const lease = request.lease ?? logId;
    const token = await this.#wait({ name, lease, ttl }, deadlineMs, client).catch(async (error: unknown) => {
      // Otherwise the client can repeat the request at another node, which continues the claim.
      const isOver = isDisterError(error, "DISTER_ERR_LOCK_HELD") && !isKept && !isGone();
      const granted = isOver ? await this.#giveUp(name, lease, ttl !== undefined) : undefined;
      if (granted === undefined) throw error;
      return granted;
    });
    return { lease, token, logid: this.#parts.state.appliedLogId() };
  }

  async #wait(
    { name, lease, ttl }: { name: string; lease: LeaseId; ttl: number | undefined },
    deadlineMs: number,
    { from, isGone }: LockClient,
  ): Promise<LogId> {
    const { state, watches, clock } = this.#parts;
    const query = { target: { type: "lock", name }, previous: false } as const;
    for (;;) {
      const logId = state.appliedLogId();
      const claim = state.lock(name)?.claims.find((one) => one.lease === lease);
      if (claim !== undefined && claim.token > 0) return claim.token;
      if (state.lease(lease) === undefined) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: lease });
      const leftMs = deadlineMs - clock.nowMs();
      if (claim === undefined || leftMs <= 0 || isGone()) throw new DisterError("DISTER_ERR_LOCK_HELD", { name });
      await watches.changes(query, logId, Math.min(leftMs, (ttl ?? Number.POSITIVE_INFINITY) / RENEWALS, GONE_MS));
      from.permit?.confirm();
      if (ttl !== undefined) await this.renew([lease]);
    }
  }

  /**
   * Ends a claim that has not been granted.
   * @returns the token if it has been.
   */
  async #giveUp(name: string, lease: LeaseId, isNewLease: boolean): Promise<LogId | undefined> {
    const { state, writes } = this.#parts;
    const from = { address: "", requestId: undefined };
    try {
      for (;;) {
        const claims = state.lock(name)?.claims ?? [];
        const claim = claims.find((one) => one.lease === lease);
        if (claim === undefined) break;
        if (claim.token > 0) return claim.token;
        // This node can be late: while the lock has the same holder, the claim has not been granted.
        const compare = [{ field: "token", name, is: "=", to: claims[0]!.token }] as const;
        const unlock = { type: "unlock", name, lease } as const;
        const { failed } = await writes.write({ type: "txn", compare, then: [unlock], else: [] }, from);
        if (failed === undefined) break;
      }
      if (isNewLease) await writes.write({ type: "leaseEnd", leases: [lease], isExpiry: false }, from);
    } catch (error) {
      // Otherwise the claim ends with its lease.
      if (!isDisterError(error)) throw error;
    }
    return undefined;
  }
}
