import { DisterError, isDisterError, LIMITS, type LogId, type Timer } from "@dister/types";
import type { OperationReply } from "@dister/types/internal";
import type { CallOptions, CallParts, Schedule } from "./caller.ts";
import { assertOptions, checkedInteger } from "./settings.ts";
import { closedError, isRetryable } from "./tasks.ts";

/** Options of `lease`. */
export interface LeaseOptions extends CallOptions {
  /**
   * Milliseconds after the last renewal at which the cluster ends the lease: 1,000 to 86,400,000, default 15,000. A shorter time
   * frees the locks of a crashed owner earlier; a longer one survives longer outages.
   */
  readonly ttlMs?: number | undefined;
}

/** A lease that renews itself until its release. Its keys, locks, and instances end with it. */
export interface Lease extends AsyncDisposable {
  readonly id: LogId;
  /**
   * Aborts when the lease has ended, or could not be renewed in time: always before another owner can get its locks, unless this
   * process was paused.
   */
  readonly signal: AbortSignal;
  /**
   * Ends the lease. Until it is released, a lease keeps the process running. If the call fails, the cluster ends the lease within
   * its TTL.
   */
  release(options?: CallOptions): Promise<void>;
}

/** A lease as the API returns it. `ttl` is in milliseconds, and `owner` is the name of the token that created the lease. */
export type LeaseView = OperationReply<"lease.get">;

/** A lease that the cluster has created. */
export interface Grant {
  readonly id: LogId;
  readonly ttlMs: number;
  /**
   * When the request for the lease was first sent. The TTL counts from here, so the lease expires in this process before it does
   * in the cluster.
   */
  readonly sentMs: number;
}

const DEFAULT_TTL_MS = 15_000;
/** Renewals per TTL. */
const RENEWALS = 3;
/** Longest delay after a failed renewal, in milliseconds. */
const RETRY_MS = 1_000;
/** Over HTTP, the ids of the leases that end must fit into a URL of 8 KiB, which is the limit of common proxies. */
const ENDS_PER_CALL = 400;
/** A shared lease accepts new keys during this fraction of its TTL, and at most this many keys. */
const SHARED_PART = 0.01;
const SHARED_USES_MAX = LIMITS.leaseKeysMax;
const RELEASED = new DisterError("DISTER_ERR_STOPPED", { what: "the lease" });

export async function createLease(leases: Leases, options: LeaseOptions = {}): Promise<HeldLease> {
  assertOptions(options, ["ttlMs", "signal", "timeoutMs"]);
  const { ttlMs, ...call } = options;
  return await leases.create(checkedTtl(ttlMs), call);
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
export function checkedTtl(ttlMs = DEFAULT_TTL_MS, field = "ttlMs"): number {
  return checkedInteger(field, ttlMs, LIMITS.leaseTtlMsMin, LIMITS.leaseTtlMsMax);
}

/** The leases of a client. One timer renews all of them together, three times within the shortest TTL. */
export class Leases {
  readonly #parts: CallParts;
  /** The leases that have not ended yet, by id. */
  readonly #held = new Map<LogId, HeldLease>();
  /** The next renewal; undefined while no lease is held. */
  #renewal: { readonly dueMs: number; readonly timer: Timer } | undefined;
  /**
   * For each TTL, the newest lease that `shared` has created. Expiring keys that are written at about the same time all use that
   * one lease.
   */
  readonly #shared = new Map<number, { readonly id: LogId; readonly untilMs: number; useCount: number }>();
  #isClosed = false;

  constructor(parts: CallParts) {
    this.#parts = parts;
  }

  /** Creates a lease that renews itself. */
  async create(ttlMs: number, options: CallOptions, schedule: Schedule = {}): Promise<HeldLease> {
    const { platform, caller } = this.#parts;
    const sentMs = platform.clock.nowMs();
    const { id } = await caller.call("lease.create", { body: { ttlMs }, ...schedule }, options);
    return await this.add({ id, ttlMs, sentMs }, options);
  }

  /**
   * Takes over a granted lease, and renews it from now on. If the grant took more than half of the TTL, as during an election,
   * the lease is renewed before it is returned.
   */
  async add({ id, ttlMs, sentMs }: Grant, options: CallOptions): Promise<HeldLease> {
    const { platform, caller } = this.#parts;
    let renewedMs = sentMs;
    for (let count = 0; platform.clock.nowMs() - renewedMs > ttlMs / 2; count++) {
      if (count === RENEWALS) throw new DisterError("DISTER_ERR_TIMEOUT", { what: "a renewal", timeoutMs: ttlMs / 2 });
      renewedMs = platform.clock.nowMs();
      await caller.call("lease.renew", { query: { id } }, options);
    }
    if (this.#isClosed) throw closedError();
    const lease = new HeldLease(this.#parts, { id, ttlMs, sentMs: renewedMs }, () => this.#remove(lease));
    this.#held.set(id, lease);
    this.#renewAt(renewedMs + ttlMs / RENEWALS);
    return lease;
  }

  /**
   * Returns a lease for a key that should expire. The lease is never renewed. Keys written at about the same time share it,
   * because the number of leases per owner is limited.
   */
  async shared(ttlMs: number, options: CallOptions): Promise<LogId> {
    const { platform, caller } = this.#parts;
    const nowMs = platform.clock.nowMs();
    for (const [ttl, { untilMs }] of this.#shared) if (nowMs >= untilMs) this.#shared.delete(ttl);
    const known = this.#shared.get(ttlMs);
    if (known !== undefined && ++known.useCount <= SHARED_USES_MAX) return known.id;
    const { id } = await caller.call("lease.create", { body: { ttlMs } }, options);
    this.#shared.set(ttlMs, { id, untilMs: nowMs + ttlMs * SHARED_PART, useCount: 1 });
    return id;
  }

  /** Releases a lease. Never rejects, so it suits cleanup code that cannot handle an error. */
  release({ id }: Lease): Promise<void> {
    const lease = this.#held.get(id);
    return this.#releaseAll(lease === undefined ? [] : [lease], RELEASED);
  }

  /** Releases all leases. Never rejects. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#releaseAll([...this.#held.values()], closedError());
  }

  /**
   * Ends leases. If the cluster is down, it returns anyway and keeps trying in the background, until the leases would have
   * expired.
   */
  async #releaseAll(leases: readonly HeldLease[], reason: DisterError): Promise<void> {
    const { caller, platform, settings, tasks } = this.#parts;
    for (const lease of leases) lease.end(reason);
    const ends = batches(leases, ENDS_PER_CALL).map(async (batch) => {
      const input = { query: { id: batch.map(({ id }) => id) }, retries: settings.urls.length };
      const expiredMs = platform.clock.nowMs() + Math.max(...batch.map(({ ttlMs }) => ttlMs));
      const repeat = async (signal: AbortSignal): Promise<void> => {
        const end = () => caller.call("lease.end", { query: input.query, isBackground: true }, { signal });
        await tasks.retry(end, signal, (error) => isRetryable(error) && platform.clock.nowMs() < expiredMs);
      };
      await caller
        .call("lease.end", input)
        .catch((error) => (isRetryable(error) && !this.#isClosed ? tasks.run(repeat) : tasks.report(error)));
    });
    await Promise.all(ends);
  }

  #remove(lease: HeldLease): void {
    this.#held.delete(lease.id);
    if (this.#held.size > 0) return;
    this.#renewal?.timer.cancel();
    this.#renewal = undefined;
  }

  #renewAt(dueMs: number): void {
    if (this.#held.size === 0 || dueMs >= (this.#renewal?.dueMs ?? Number.POSITIVE_INFINITY)) return;
    const { clock } = this.#parts.platform;
    this.#renewal?.timer.cancel();
    this.#renewal = { dueMs, timer: clock.setTimer(Math.max(0, dueMs - clock.nowMs()), () => this.#renewAll()) };
  }

  /**
   * Sends a renewal for all leases of this client, even if an earlier renewal has not been answered yet. The earlier renewal is
   * not enough: it extends the leases only from the time when it was sent, and does not include leases created since.
   */
  #renewAll(): void {
    const { platform, settings, tasks } = this.#parts;
    const leases = [...this.#held.values()];
    const shortestMs = leases.reduce((least, { ttlMs }) => Math.min(least, ttlMs), LIMITS.leaseTtlMsMax as number);
    this.#renewal = undefined;
    this.#renewAt(platform.clock.nowMs() + shortestMs / RENEWALS);
    // With several nodes, give each node half of the TTL: enough for a slow node to reply, and for trying the next node if one
    // hangs. A single node gets the whole TTL. The client's `timeoutMs` limits the total in both cases.
    const timeoutMs = Math.min(settings.timeoutMs, Math.max(1, settings.urls.length / 2) * shortestMs);
    for (const batch of batches(leases, LIMITS.leasesPerWriteMax)) {
      this.#renew(batch, timeoutMs).catch((error: unknown) => {
        if (this.#isClosed) return;
        tasks.report(error);
        this.#renewAt(platform.clock.nowMs() + RETRY_MS);
      });
    }
  }

  async #renew(leases: readonly HeldLease[], timeoutMs: number): Promise<void> {
    const { caller, platform } = this.#parts;
    for (let held = leases; held.length > 0; held = held.filter(({ id }) => this.#held.has(id))) {
      const sentMs = platform.clock.nowMs();
      try {
        await caller.call("lease.renewMany", { body: held.map(({ id }) => id), isBackground: true }, { timeoutMs });
        for (const lease of held) lease.renewed(sentMs);
        return;
      } catch (error) {
        // The whole renewal fails if one lease has ended, so drop that lease and renew the others again.
        const endedId = isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND") && error.details["id"];
        const ended = held.find(({ id }) => id === endedId);
        if (ended === undefined) throw error;
        ended.lost();
      }
    }
  }
}

/**
 * A lease that this process holds. It is valid until `#expiresMs`, which each renewal moves forward. It ends once and for good,
 * when it is released, expires, or turns out to be lost; its signal then aborts.
 */
export class HeldLease implements Lease {
  readonly id: LogId;
  readonly ttlMs: number;
  onRenewed: (() => void) | undefined;
  readonly #parts: CallParts;
  readonly #ended = new AbortController();
  readonly #onEnd: () => void;
  readonly #endHold: () => void;
  #expiresMs: number;
  #expiry: Timer;

  constructor(parts: CallParts, { id, ttlMs, sentMs }: Grant, onEnd: () => void) {
    this.id = id;
    this.ttlMs = ttlMs;
    this.#parts = parts;
    this.#onEnd = onEnd;
    this.#endHold = parts.tasks.hold();
    this.#expiresMs = sentMs + ttlMs;
    this.#expiry = this.#expiryTimer();
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  get leftMs(): number {
    return this.signal.aborted ? 0 : Math.max(0, this.#expiresMs - this.#parts.platform.clock.nowMs());
  }

  async release(options: CallOptions = {}): Promise<void> {
    if (this.signal.aborted) return;
    this.end(RELEASED);
    await this.#parts.caller.call("lease.end", { query: { id: this.id } }, options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  renewed(sentMs: number): void {
    this.#expiresMs = Math.max(this.#expiresMs, sentMs + this.ttlMs);
    this.onRenewed?.();
  }

  /**
   * Throws unless the lease is still held. It compares the expiry time with the clock, so it also detects an expiry right after
   * this process was paused, before any timer has run.
   * @throws the abort reason of the lease's `signal`.
   */
  assertHeld(): void {
    if (this.#parts.platform.clock.nowMs() >= this.#expiresMs) this.lost();
    this.signal.throwIfAborted();
  }

  lost(): void {
    this.end(new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: this.id }));
  }

  /** Aborts the signal and ends the renewals. */
  end(reason: DisterError): void {
    if (this.signal.aborted) return;
    this.#expiry.cancel();
    this.#onEnd();
    this.#endHold();
    this.#ended.abort(reason);
  }

  #expiryTimer(): Timer {
    const { clock } = this.#parts.platform;
    return clock.setTimer(Math.max(0, this.#expiresMs - clock.nowMs()), () => {
      if (clock.nowMs() >= this.#expiresMs) this.lost();
      else this.#expiry = this.#expiryTimer();
    });
  }
}

function batches(leases: readonly HeldLease[], size: number): HeldLease[][] {
  return Array.from({ length: Math.ceil(leases.length / size) }, (_, at) => leases.slice(at * size, (at + 1) * size));
}
