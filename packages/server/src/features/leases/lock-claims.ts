import { type Clock, DisterError, isDisterError, type LeaseId, type LogId, type StateReader } from "@dister/types";
import { NEW_LEASE } from "@dister/types/internal";
import type { LockRequest } from "@dister/types/internal/schemas";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Call } from "../../dispatch/call.ts";
import { CALLER_MOVED } from "../../dispatch/request.ts";
import { callersIdOf } from "../../dispatch/request-id.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import { viewLock } from "../watches/watch-events.ts";
import type { LeaseRenewals } from "./lease-renewals.ts";

/** The lease of a waiting client is renewed this many times per TTL. */
const RENEWALS = 3;
/** While a caller waits for a lock, its token and the node's leader are checked at this interval, in milliseconds. */
const CHECK_MS = 5_000;

/** A lock that a request has acquired. */
interface AcquiredLock {
  readonly lease: LeaseId;
  /** Fencing token: higher than that of every earlier holder. */
  readonly token: LogId;
  readonly logId: LogId;
}

interface LockClaimsParts {
  readonly state: Pick<StateReader, "lock" | "lease" | "appliedLogId">;
  readonly reads: Pick<Reads, "ready">;
  readonly writes: Writes;
  readonly watches: Pick<MemberWatches, "changes">;
  readonly member: MemberState<{ readonly leases: LeaseRenewals }>;
  readonly clock: Clock;
}

/** Waits for locks on behalf of callers. */
export class LockClaims {
  readonly #parts: LockClaimsParts;

  constructor(parts: LockClaimsParts) {
    this.#parts = parts;
  }

  /**
   * Puts the caller in the queue for a lock, and waits until it gets the lock. Callers get a lock in the order of their requests.
   * @param isKept - if true, the caller keeps its place in the queue after the wait has timed out.
   * @throws DisterError `DISTER_ERR_LOCK_HELD` if the wait times out, `DISTER_ERR_LEASE_NOT_FOUND`.
   */
  async acquire(request: LockRequest, call: Call, isKept: boolean): Promise<AcquiredLock> {
    const { name, ttlMs, value, delayMs } = request;
    const deadlineMs = this.#parts.clock.nowMs() + call.waitMs;
    const claim = {
      type: "lock",
      name,
      lease: request.lease ?? NEW_LEASE,
      value,
      delayMs,
      waits: call.waitMs > 0 || isKept,
    } as const;
    const newLease = ttlMs === undefined ? {} : { ttlMs };
    const written = (await this.#isClaimed(request, call))
      ? undefined
      : await this.#parts.writes.write({ type: "txn", compare: [], then: [claim], else: [], ...newLease }, call);
    // Only one change means that the lease was created but the claim was refused. That lease has already ended.
    if (ttlMs !== undefined && written?.changed === 1) throw this.#refusal({ name });
    const lease = request.lease ?? written!.logId;
    const token = await this.#wait({ name, lease, ttlMs }, deadlineMs, call).catch(async (error: unknown) => {
      // A caller that has disconnected keeps its claim if it has its own lease or request id, or its client node has moved. It can continue at another node.
      const isAbandoned =
        ttlMs !== undefined && callersIdOf(call.request) === undefined && call.signal.reason !== CALLER_MOVED;
      const isOver = call.signal.aborted ? isAbandoned : isDisterError(error, "DISTER_ERR_LOCK_HELD") && !isKept;
      const granted = isOver ? await this.#giveUp(name, lease) : undefined;
      if (granted === undefined) throw error;
      return granted;
    });
    // The caller left just as the lock was granted. Without any request id it cannot come back, so end the lease to free the
    // lock.
    if (call.signal.aborted && ttlMs !== undefined && call.requestId === undefined) {
      await this.#parts.writes.write({ type: "leaseEnd", leases: [lease], isExpiry: false });
    }
    // The log id is that of this caller's own entry. That of the newest entry could be the id of somebody else's lease.
    return { lease, token, logId: Math.max(token, written?.logId ?? 0) };
  }

  /**
   * True if the request's lease already holds or waits for the lock, with the same value and delay. A caller that only repeats
   * its request to keep waiting then needs no new log entry.
   */
  async #isClaimed({ name, lease, value, delayMs }: LockRequest, call: Call): Promise<boolean> {
    const { state, reads } = this.#parts;
    const hasClaim = (): boolean =>
      state.lock(name)?.claims.some((one) => one.lease === lease && one.value === value && one.delayMs === delayMs) ??
      false;
    if (!hasClaim()) return false;
    await reads.ready("linearizable");
    call.auth.confirm();
    return hasClaim();
  }

  async #wait(
    { name, lease, ttlMs }: { name: string; lease: LeaseId; ttlMs: number | undefined },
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
      if (claim === undefined || leftMs <= 0) throw this.#refusal({ name, lease });
      await watches.changes(
        query,
        logId,
        Math.min(leftMs, (ttlMs ?? Number.POSITIVE_INFINITY) / RENEWALS, CHECK_MS),
        call.signal,
      );
      call.auth.confirm();
      if (ttlMs !== undefined) await member.services.leases.renew([lease]);
    }
  }

  /** Returns the error for a lock that the caller has not got. A delay has the same code as a holder, because both mean to wait. */
  #refusal(details: { readonly name: string; readonly lease?: LeaseId }): DisterError {
    const lock = this.#parts.state.lock(details.name);
    if (lock === undefined || !viewLock(lock).isDelayed) return new DisterError("DISTER_ERR_LOCK_HELD", details);
    const message = `lock '${details.name}' has no holder, but stays blocked until its last holder has had time to stop`;
    return new DisterError("DISTER_ERR_LOCK_HELD", { ...details, isDelayed: true }, { message });
  }

  /**
   * Withdraws a claim that has not been granted. A lease that was created for the claim ends with it.
   * @returns the fencing token if the claim was granted in the meantime.
   */
  async #giveUp(name: string, lease: LeaseId): Promise<LogId | undefined> {
    const { state, writes } = this.#parts;
    try {
      for (;;) {
        const claims = state.lock(name)?.claims ?? [];
        const claim = claims.find((one) => one.lease === lease);
        if (claim === undefined) break;
        if (claim.token > 0) return claim.token;
        // This node may be behind. So withdraw only if the lock still has the same holder, which proves that the claim was not
        // granted.
        const compare = [{ field: "token", name, is: "=", to: claims[0]!.token }] as const;
        const unlock = { type: "unlock", name, lease } as const;
        const { failed } = await writes.write({ type: "txn", compare, then: [unlock], else: [] });
        if (failed === undefined) break;
      }
    } catch (error) {
      // If the withdrawal fails, the claim ends with its lease.
      if (!isDisterError(error)) throw error;
    }
    return undefined;
  }
}
