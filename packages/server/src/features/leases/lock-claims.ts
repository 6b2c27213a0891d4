import {
  type Clock,
  DisterError,
  isDisterError,
  type LeaseId,
  type LogId,
  NEW_LEASE,
  type StateReader,
} from "@dister/types";
import type { LockRequest } from "@dister/types/schemas";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Call, Writes } from "../../dispatch/call.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { LeaseKeeper } from "./lease-keeper.ts";

/** The lease of a waiting client is renewed this many times per TTL. */
const RENEWALS = 3;
/** Interval in which a waiting caller is checked for a revoked token, and its node for a lost leader. */
const CHECK_MS = 5_000;

/** A lock that a request has acquired. */
interface AcquiredLock {
  readonly lease: LeaseId;
  /** Fencing token: higher than that of every earlier holder. */
  readonly token: LogId;
  readonly logid: LogId;
}

interface LockClaimsParts {
  readonly state: Pick<StateReader, "lock" | "lease" | "appliedLogId">;
  readonly reads: Pick<Reads, "ready">;
  readonly writes: Writes;
  readonly watches: Pick<MemberWatches, "changes">;
  readonly member: MemberState<{ readonly leases: LeaseKeeper }>;
  readonly clock: Clock;
}

/** Waits for locks on behalf of callers. */
export class LockClaims {
  readonly #parts: LockClaimsParts;

  constructor(parts: LockClaimsParts) {
    this.#parts = parts;
  }

  /**
   * Claims a lock and waits for it; claims are served in order.
   * @param isKept - whether the claim remains when the wait is over.
   * @throws DisterError `DISTER_ERR_LOCK_HELD` after the wait, `DISTER_ERR_LEASE_NOT_FOUND`.
   */
  async acquire(request: LockRequest, call: Call, isKept: boolean): Promise<AcquiredLock> {
    const { name, ttl, value, delay: delayMs } = request;
    const deadlineMs = this.#parts.clock.nowMs() + call.waitMs;
    const claim = {
      type: "lock",
      name,
      lease: request.lease ?? NEW_LEASE,
      value,
      delayMs,
      waits: call.waitMs > 0 || isKept,
    } as const;
    const ttlMs = ttl === undefined ? {} : { ttlMs: ttl };
    const written = (await this.#isClaimed(request, call))
      ? undefined
      : await call.write({ type: "txn", compare: [], then: [claim], else: [], ...ttlMs });
    // Only the new lease, which has ended at once without its claim.
    if (ttl !== undefined && written?.changed === 1) throw new DisterError("DISTER_ERR_LOCK_HELD", { name });
    const lease = request.lease ?? written!.logId;
    const token = await this.#wait({ name, lease, ttl }, deadlineMs, call).catch(async (error: unknown) => {
      // With its own lease or request id, a caller that is gone can continue the claim at another node.
      const isAbandoned = ttl !== undefined && call.request.requestId === undefined;
      const isOver = call.signal.aborted ? isAbandoned : isDisterError(error, "DISTER_ERR_LOCK_HELD") && !isKept;
      const granted = isOver ? await this.#giveUp(name, lease) : undefined;
      if (granted === undefined) throw error;
      return granted;
    });
    // The caller left at the moment of the grant. Without a request id, also one of a client node, it cannot come back.
    if (call.signal.aborted && ttl !== undefined && call.requestId === undefined) {
      await this.#parts.writes.write({ type: "leaseEnd", leases: [lease], isExpiry: false });
    }
    return { lease, token, logid: this.#parts.state.appliedLogId() };
  }

  /** A caller that continues its wait needs no log entry. */
  async #isClaimed({ name, lease, value, delay }: LockRequest, call: Call): Promise<boolean> {
    const { state, reads } = this.#parts;
    const hasClaim = (): boolean =>
      state.lock(name)?.claims.some((one) => one.lease === lease && one.value === value && one.delayMs === delay) ??
      false;
    if (!hasClaim()) return false;
    await reads.ready("linearizable");
    call.auth.confirm();
    return hasClaim();
  }

  async #wait(
    { name, lease, ttl }: { name: string; lease: LeaseId; ttl: number | undefined },
    deadlineMs: number,
    call: Call,
  ): Promise<LogId> {
    const { state, watches, clock, member } = this.#parts;
    const query = { target: { type: "lock", name }, previous: false } as const;
    for (;;) {
      const logId = state.appliedLogId();
      const claim = state.lock(name)?.claims.find((one) => one.lease === lease);
      if (claim !== undefined && claim.token > 0) return claim.token;
      if (state.lease(lease) === undefined) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: lease });
      const leftMs = deadlineMs - clock.nowMs();
      if (claim === undefined || leftMs <= 0) throw new DisterError("DISTER_ERR_LOCK_HELD", { name, lease });
      await watches.changes(
        query,
        logId,
        Math.min(leftMs, (ttl ?? Number.POSITIVE_INFINITY) / RENEWALS, CHECK_MS),
        call.signal,
      );
      call.auth.confirm();
      if (ttl !== undefined) await member.services.leases.renew([lease]);
    }
  }

  /**
   * Ends a claim that has not been granted, and with it an implicit lease.
   * @returns the token if it has been.
   */
  async #giveUp(name: string, lease: LeaseId): Promise<LogId | undefined> {
    const { state, writes } = this.#parts;
    try {
      for (;;) {
        const claims = state.lock(name)?.claims ?? [];
        const claim = claims.find((one) => one.lease === lease);
        if (claim === undefined) break;
        if (claim.token > 0) return claim.token;
        // This node can be late: while the lock has the same holder, the claim has not been granted.
        const compare = [{ field: "token", name, is: "=", to: claims[0]!.token }] as const;
        const unlock = { type: "unlock", name, lease } as const;
        const { failed } = await writes.write({ type: "txn", compare, then: [unlock], else: [] });
        if (failed === undefined) break;
      }
    } catch (error) {
      // Otherwise the claim ends with its lease.
      if (!isDisterError(error)) throw error;
    }
    return undefined;
  }
}
