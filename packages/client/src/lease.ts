import { DisterError, isDisterError, LIMITS, type LogId, type OperationReply, type Timer } from "@dister/types";
import type { Caller, CallOptions, WriteOptions } from "./caller.ts";
import { checkedName, invalid, type Settings } from "./settings.ts";
import { watch } from "./watch.ts";

export interface LeaseOptions extends CallOptions {
  /**
   * Milliseconds after the last renewal at which the cluster ends the lease: 1,000 to 86,400,000, default 15,000. A shorter time
   * frees the locks of a crashed owner earlier; a longer one survives longer outages.
   */
  readonly ttlMs?: number;
}

/** A lease that renews itself until its release. Its keys, locks, and instances end with it. */
export interface Lease extends AsyncDisposable {
  readonly id: LogId;
  /**
   * Aborts when the lease has ended, or could not be renewed in time: always before another owner can get its locks, unless this
   * process was paused.
   */
  readonly signal: AbortSignal;
  /** Ends the lease. Until then, its renewals keep the process running. */
  release(): Promise<void>;
}

/** A lease in replies: its `ttl` in milliseconds, and as `owner` the name of the token that created it. */
export type LeaseView = OperationReply<"lease.get">;

export interface LockOptions extends LeaseOptions {
  /** Text that others see, for example the address of an elected leader. */
  readonly value?: string;
  /** Milliseconds to wait for the lock, 0 to 600,000; default: without a limit. */
  readonly waitMs?: number;
  /** Milliseconds for which the lock remains free after its holder has crashed, default 0. */
  readonly delayMs?: number;
}

/** A held lock. Its signal also aborts as soon as another program releases it. */
export interface Lock extends Lease {
  readonly name: string;
  /** Fencing token: higher than that of every earlier holder. Pass it on with each write that the lock protects. */
  readonly token: LogId;
  /** The same as `fence` for `client.kv` writes. */
  readonly fence: string;
}

/** Parts of a client that leases need. */
export interface LeaseParts {
  readonly caller: Caller;
  readonly settings: Settings;
}

const DEFAULT_TTL_MS = 15_000;
/** Longest wait at one node: it can lose its power without closing the connection. */
const WAIT_MS = 20_000;
/** Renewals per TTL: two can fail. */
const RENEWALS = 3;

export async function acquireLease(parts: LeaseParts, options: LeaseOptions = {}): Promise<RenewedLease> {
  const { ttlMs = DEFAULT_TTL_MS, ...call } = options;
  const { leaseTtlMsMin: min, leaseTtlMsMax: max } = LIMITS;
  if (!Number.isSafeInteger(ttlMs) || ttlMs < min || ttlMs > max) {
    throw invalid("ttlMs", String(ttlMs), `milliseconds from ${min} to ${max}`);
  }
  const startMs = parts.settings.clock.nowMs();
  const { id } = await parts.caller.call("lease.create", { body: { ttl: ttlMs } }, call);
  return new RenewedLease(parts, id, { ttlMs, startMs });
}

export async function acquireLock(parts: LeaseParts, name: string, options: LockOptions = {}): Promise<Lock> {
  checkedName(name, "name");
  for (let hasWaited = false; ; ) {
    try {
      return await claimLock(parts, name, options);
    } catch (error) {
      // An outage can outlast the lease: a wait without a limit then starts again, behind all other claims.
      if (options.waitMs !== undefined || options.signal?.aborted === true || !isDisterError(error)) throw error;
      hasWaited ||= error.code === "DISTER_ERR_LEASE_NOT_FOUND";
      if (!hasWaited || (error.code !== "DISTER_ERR_LEASE_NOT_FOUND" && !error.retryable)) throw error;
    }
  }
}

async function claimLock(parts: LeaseParts, name: string, options: LockOptions): Promise<Lock> {
  const { value = "", waitMs, delayMs = 0, signal } = options;
  const lease = await acquireLease(parts, options);
  const body = { name, lease: lease.id, value, delay: delayMs };
  const { clock } = parts.settings;
  const deadlineMs = clock.nowMs() + (waitMs ?? Number.POSITIVE_INFINITY);
  const both = signal === undefined ? lease.signal : AbortSignal.any([signal, lease.signal]);
  try {
    for (;;) {
      const leftMs = Math.max(0, Math.ceil(deadlineMs - clock.nowMs()));
      const wait = Math.min(leftMs, WAIT_MS);
      const isLast = wait === leftMs;
      try {
        const query = { wait, keep: isLast ? undefined : "1" } as const;
        const { token } = await parts.caller.call("lock.acquire", { query, body, holdMs: wait }, { signal: both });
        const lock = new HeldLock(lease, name, token);
        // If the watch fails, the next renewal still detects the end of the lease.
        endWhenLost(parts, lock, lease).catch(() => undefined);
        return lock;
      } catch (error) {
        if (isLast || !isDisterError(error, "DISTER_ERR_LOCK_HELD")) throw error;
      }
    }
  } catch (error) {
    // Otherwise the claim ends with the lease.
    await lease.release().catch(() => undefined);
    throw error;
  }
}

async function endWhenLost(parts: LeaseParts, { name, token, signal }: Lock, lease: RenewedLease): Promise<void> {
  let isHeld = false;
  for await (const event of watch(parts, { lock: name }, { signal })) {
    if (event.type === "lock") isHeld = event.lock?.holder?.token === token;
    // The current state follows, which has no event for a free lock.
    if (event.type === "compacted") isHeld = false;
    else if (!isHeld) return lease.lost();
  }
}

export class RenewedLease implements Lease {
  readonly id: LogId;
  readonly #parts: LeaseParts;
  readonly #ttlMs: number;
  readonly #ended = new AbortController();
  #expiresMs: number;
  #renewal: Timer;
  #expiry: Timer;

  constructor(parts: LeaseParts, id: LogId, { ttlMs, startMs }: { readonly ttlMs: number; readonly startMs: number }) {
    this.id = id;
    this.#parts = parts;
    this.#ttlMs = ttlMs;
    this.#expiresMs = startMs + ttlMs;
    this.#renewal = this.#after(ttlMs / RENEWALS, () => void this.#renew());
    this.#expiry = this.#after(this.#expiresMs - parts.settings.clock.nowMs(), () => this.#checkExpiry());
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  async release(options: WriteOptions = {}): Promise<void> {
    if (this.signal.aborted) return;
    this.#end(new DisterError("DISTER_ERR_STOPPED", { what: "the lease" }));
    await this.#parts.caller.call("lease.end", { body: [this.id] }, options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  async #renew(): Promise<void> {
    const { caller, settings } = this.#parts;
    const startMs = settings.clock.nowMs();
    const leftMs = this.#expiresMs - startMs;
    if (leftMs <= 0) return;
    try {
      await caller.call("lease.renew", { body: [this.id] }, { timeoutMs: Math.max(1, leftMs), signal: this.signal });
      // From the time of the request on, so that this process stops before the cluster ends the lease.
      this.#expiresMs = Math.max(this.#expiresMs, startMs + this.#ttlMs);
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND")) this.#end(error);
    }
    if (!this.signal.aborted) this.#renewal = this.#after(this.#ttlMs / RENEWALS, () => void this.#renew());
  }

  #checkExpiry(): void {
    const leftMs = this.#expiresMs - this.#parts.settings.clock.nowMs();
    if (leftMs > 0) this.#expiry = this.#after(leftMs, () => this.#checkExpiry());
    else this.lost();
  }

  /** Aborts the signal and ends the renewals. */
  lost(): void {
    this.#end(new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: this.id }));
  }

  #after(delayMs: number, run: () => void): Timer {
    return this.#parts.settings.clock.setTimer(Math.max(0, delayMs), run);
  }

  #end(reason: DisterError): void {
    this.#renewal.cancel();
    this.#expiry.cancel();
    this.#ended.abort(reason);
  }
}

class HeldLock implements Lock {
  readonly name: string;
  readonly token: LogId;
  readonly #lease: Lease;

  constructor(lease: Lease, name: string, token: LogId) {
    this.#lease = lease;
    this.name = name;
    this.token = token;
  }

  get id(): LogId {
    return this.#lease.id;
  }

  get signal(): AbortSignal {
    return this.#lease.signal;
  }

  get fence(): string {
    return `${this.name}:${this.token}`;
  }

  release(): Promise<void> {
    return this.#lease.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
