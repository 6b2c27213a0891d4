import { isDisterError, LIMITS, type LogId, type Timer } from "@dister/types";
import { conflict, type LockView, type WatchEvent } from "@dister/types/internal";
import { CALL_OPTIONS, type CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { checkedTtl, type HeldLease, type Lease, type LeaseOptions } from "../connection/lease.ts";
import { assertConditions, assertOptions, checkedInteger, checkedName } from "../connection/settings.ts";
import { isRetryable } from "../connection/tasks.ts";
import { followState } from "../watches/watch-state.ts";
import { assertNotNested } from "./nested-locks.ts";

/** Options of `lock` and `withLock`. */
export interface LockOptions extends LeaseOptions {
  /** Text that others see, for example the address of an elected leader. */
  readonly value?: string | undefined;
  /**
   * Milliseconds to wait for the lock; default: no limit. A request that is open when this time ends still gets its full
   * `timeoutMs`.
   */
  readonly waitMs?: number | undefined;
  /** Milliseconds that the work needs to stop once the lock is lost. The next holder waits that much longer. Default: 0. */
  readonly delayMs?: number;
}

/** Options of `releaseLock`. */
export interface ReleaseLockOptions extends CallOptions {
  /** Release the lock only if it is still held with this fencing token. */
  readonly token?: LogId | undefined;
}

/** What a function that runs under a lock receives. */
export interface LockHolding {
  /**
   * Aborts when the work under the lock must stop. This happens before anyone else can get the lock, unless this process was
   * paused.
   */
  readonly signal: AbortSignal;
  /** Fencing token: higher than that of every earlier holder. Pass it on with each write that the lock protects. */
  readonly token: LogId;
  /** The lock's name and token in one string. Pass it as the option `fence` to writes of `client.kv`. */
  readonly fence: string;
}

/** A held lock. Its signal also aborts as soon as another program releases it. */
export interface Lock extends Lease, LockHolding {
  readonly name: string;
  /** Milliseconds for which the lock stays held without another renewal; 0 once it has ended. */
  readonly leftMs: number;
}

/** The validated options of a lock. */
export interface LockRequest {
  readonly name: string;
  readonly value: string;
  readonly ttlMs: number;
  readonly waitMs: number;
  readonly delayMs: number;
  readonly timeoutMs: number | undefined;
}

export const LOCK_OPTIONS = ["value", "ttlMs", "waitMs", "delayMs", "signal", "timeoutMs"] as const;

/**
 * Longest time that one call waits for the lock. Over HTTP, a node can lose power without closing the connection, and only a
 * timeout shows it.
 */
const WAIT_MS = 20_000;
/**
 * How long an aborted claim still waits for its reply. The reply names the lease to release; without it, the claim could block
 * the lock for its TTL.
 */
const LATE_CLAIM_MS = 1_000;
/** Delay before the holder starts to watch its lock. Most locks are released sooner, and need no watch. */
const UNWATCHED_MS = 100;

export async function lock(core: Core, name: string, options: LockOptions = {}): Promise<Lock> {
  assertOptions(options, LOCK_OPTIONS);
  const request = lockRequest(name, options);
  assertNotNested(core, name);
  return await core.tasks.runFor(options.signal, (signal) => acquireLock(core, request, signal));
}

export async function releaseLock(
  { caller }: Core,
  name: string,
  options: ReleaseLockOptions = {},
): Promise<LockView["holder"]> {
  assertConditions(options, ["token"]);
  const allowed = ["token", ...CALL_OPTIONS] as const;
  const { holder } = await caller.call("lock.get", { query: { name } }, options, allowed);
  const { token = holder?.token } = options;
  if (token !== holder?.token) {
    throw conflict("fence", `lock '${name}' is not held with token ${token}`, { lock: name });
  }
  // A node forces every release that comes from the library. Nodes of 0.6.0 would refuse the parameter `force`.
  if (holder !== null)
    await caller.call("lock.release", { query: { name, lease: holder.lease, token } }, options, allowed);
  return holder;
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
export function lockRequest(name: string, options: LockOptions): LockRequest {
  assertConditions(options, ["delayMs"]);
  const { value = "", ttlMs, waitMs, delayMs = 0, timeoutMs } = options;
  const waitMsMax = Number.MAX_SAFE_INTEGER;
  return {
    name: checkedName(name),
    value,
    ttlMs: checkedTtl(ttlMs),
    waitMs: checkedInteger("waitMs", waitMs ?? waitMsMax, 0, waitMsMax),
    delayMs: checkedInteger("delayMs", delayMs, 0, LIMITS.leaseTtlMsMax),
    timeoutMs,
  };
}

/**
 * Acquires a lock, and retries through outages. A lease holds this client's place in the lock's queue. If that lease expires
 * during the wait, the client queues again at the end.
 */
export function acquireLock(core: Core, request: LockRequest, signal: AbortSignal): Promise<HeldLock> {
  const claim = new Claim(core, request, signal);
  const isRepeated = (error: unknown): boolean =>
    claim.leftMs > 0 && (isRetryable(error) || isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND"));
  return core.tasks.retry(() => claim.acquire(), signal, isRepeated);
}

/**
 * A request to acquire a lock. A single write to the cluster creates a lease, and lets that lease take the lock or queue for it.
 */
class Claim {
  readonly #core: Core;
  readonly #request: LockRequest;
  readonly #signal: AbortSignal;
  readonly #deadlineMs: number;
  /**
   * An earlier request for the lock whose outcome is unknown. The next attempt reuses its request id. With a new id, this client
   * could end up queued behind its own earlier request, until the lease of that request expires.
   */
  #unknown: { readonly requestId: string; readonly sentMs: number } | undefined;

  constructor(core: Core, request: LockRequest, signal: AbortSignal) {
    this.#core = core;
    this.#request = request;
    this.#signal = signal;
    this.#deadlineMs = core.platform.clock.nowMs() + request.waitMs;
  }

  get leftMs(): number {
    return Math.max(0, Math.ceil(this.#deadlineMs - this.#core.platform.clock.nowMs()));
  }

  async acquire(): Promise<HeldLock> {
    const { platform, leases } = this.#core;
    const { name, ttlMs, timeoutMs } = this.#request;
    this.#signal.throwIfAborted();
    const sentMs = this.#unknown?.sentMs ?? platform.clock.nowMs();
    const claimed = await this.#claim(sentMs);
    const lease = await leases.add({ id: claimed.lease, ttlMs, sentMs }, { signal: this.#signal, timeoutMs });
    try {
      const token = claimed.token ?? (await this.#wait(lease));
      this.#signal.throwIfAborted();
      lease.assertHeld();
      return new HeldLock(this.#core, lease, name, token);
    } catch (error) {
      await leases.release(lease);
      throw error;
    }
  }

  /**
   * Takes the lock, or a place in its queue. It returns at once, so that this client knows the lease and can renew it while it
   * waits.
   */
  async #claim(sentMs: number): Promise<{ readonly lease: LogId; readonly token?: LogId }> {
    const { caller, platform } = this.#core;
    const { name, value, ttlMs, delayMs, waitMs, timeoutMs } = this.#request;
    const late = new AbortController();
    let timer: Timer | undefined;
    const abortLater = (): void => {
      timer = platform.clock.setTimer(LATE_CLAIM_MS, () => late.abort(this.#signal.reason));
    };
    this.#signal.addEventListener("abort", abortLater);
    const unknown = this.#unknown;
    this.#unknown = undefined;
    try {
      const input = { query: { name, keep: waitMs > 0 }, body: { ttlMs, value, delayMs } } as const;
      return await caller.call("lock.acquire", input, {
        signal: late.signal,
        timeoutMs,
        requestId: unknown?.requestId,
      });
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME")) {
        this.#unknown = { requestId: String(error.details["requestId"]), sentMs };
      } else if (isRetryable(error)) this.#unknown = unknown;
      const lease = isDisterError(error, "DISTER_ERR_LOCK_HELD") && waitMs > 0 && error.details["lease"];
      if (typeof lease !== "number") throw error;
      return { lease };
    } finally {
      timer?.cancel();
      this.#signal.removeEventListener("abort", abortLater);
    }
  }

  /** Waits for the lock, and returns the fencing token. The claim keeps its place in the queue as long as its lease lasts. */
  async #wait(lease: HeldLease): Promise<LogId> {
    const { caller, tasks } = this.#core;
    const { name, value, delayMs, timeoutMs } = this.#request;
    const signal = AbortSignal.any([this.#signal, lease.signal]);
    const input = { query: { name, keep: true }, body: { lease: lease.id, value, delayMs } } as const;
    const wait = () =>
      caller.call("lock.acquire", { ...input, waitMs: Math.min(this.leftMs, WAIT_MS) }, { signal, timeoutMs });
    for (;;) {
      try {
        return (await tasks.retry(wait, signal, (error) => this.leftMs > 0 && isRetryable(error))).token;
      } catch (error) {
        if (this.leftMs === 0 || !isDisterError(error, "DISTER_ERR_LOCK_HELD")) throw error;
      }
    }
  }
}

export class HeldLock implements Lock {
  readonly id: LogId;
  readonly name: string;
  readonly token: LogId;
  readonly fence: string;
  readonly signal: AbortSignal;
  readonly release: Lease["release"];
  readonly assertHeld: () => void;
  readonly #lease: HeldLease;

  constructor(core: Core, lease: HeldLease, name: string, token: LogId) {
    this.#lease = lease;
    this.id = lease.id;
    this.name = name;
    this.token = token;
    this.fence = `${name}:${token}`;
    this.signal = lease.signal;
    this.release = (options) => lease.release(options);
    this.assertHeld = () => lease.assertHeld();
    // Ignore errors of the watch, such as a missing right to read the lock: the next renewal still detects the end of the lease.
    const watch = (): void => void this.#endWhenLost(core, lease, name).catch(() => undefined);
    const timer = core.platform.clock.setTimer(UNWATCHED_MS, watch);
    lease.signal.addEventListener("abort", () => timer.cancel());
  }

  get leftMs(): number {
    return this.#lease.leftMs;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  async #endWhenLost(core: Core, lease: HeldLease, name: string): Promise<void> {
    const options = { signal: this.signal, isRepeated: isRetryable };
    const tokenOf = (event: WatchEvent) => (event.type === "lock" ? event.lock?.holder?.token : undefined);
    for await (const { entries } of followState(core, { lock: name }, options, tokenOf)) {
      if (entries.get(name) !== this.token) return lease.lost();
    }
  }
}
