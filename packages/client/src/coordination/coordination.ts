import { isDisterError, LIMITS, type LogId } from "@dister/types";
import type { Core } from "../connection/core.ts";
import { checkedTtl } from "../connection/lease.ts";
import { assertFunction, assertOptions } from "../connection/settings.ts";
import { isRetryable, whenAborted } from "../connection/tasks.ts";
import {
  acquireLock,
  type HeldLock,
  LOCK_OPTIONS,
  type LockHolding,
  type LockOptions,
  type LockRequest,
  lockRequest,
} from "./lock.ts";
import { assertNotNested, runInsideLock } from "./nested-locks.ts";

/** A function that runs under a lock. */
export type LockedWork<T> = (holding: LockHolding) => T | Promise<T>;

/** Options of `campaign`. */
export type CampaignOptions = Pick<LockOptions, "value" | "ttlMs" | "delayMs">;

/** This process as a candidate in an election. A campaign keeps the process running. */
export interface Campaign extends AsyncDisposable {
  readonly isLeader: boolean;
  /**
   * Aborts the signal of the `lead` function, waits until that function has returned, and leaves the election. Do not await it
   * inside `lead`, which would then wait for itself.
   */
  stop(): Promise<void>;
}

/** Options of `once`. */
export interface OnceOptions extends Omit<LockOptions, "value"> {
  /**
   * Milliseconds for which the cluster remembers that the job is done: 1,000 to 86,400,000, default: a day. The actual time may
   * be up to 1 % shorter.
   */
  readonly retainMs?: number | undefined;
}

/** The result of `once`. `ran` is false if another call has done the job, or is still running it after `waitMs`. */
export type OnceResult<T> = { readonly ran: true; readonly value: T } | { readonly ran: false; readonly value?: never };

/** Appended to the name of a job to form the key that marks the job as done. */
const DONE_SUFFIX = ".done";

export async function withLock<T>(
  core: Core,
  name: string,
  work: LockedWork<T>,
  options: LockOptions = {},
): Promise<T> {
  assertOptions(options, LOCK_OPTIONS);
  assertFunction(work, "work");
  const request = lockRequest(name, options);
  assertNotNested(core, name);
  return await core.tasks.runFor(options.signal, (signal) =>
    whileHeld(core, request, signal, async (holding, lock) => {
      const result = await work(holding);
      lock.assertHeld();
      return result;
    }),
  );
}

export function campaign(core: Core, name: string, lead: LockedWork<unknown>, options: CampaignOptions = {}): Campaign {
  assertOptions(options, ["value", "ttlMs", "delayMs"]);
  assertFunction(lead, "lead");
  const { tasks } = core;
  const request = lockRequest(name, options);
  let term: AbortSignal | undefined;
  const leadUntilLost = async (holding: LockHolding): Promise<never> => {
    term = holding.signal;
    await lead(holding);
    await whenAborted(holding.signal);
    throw holding.signal.reason;
  };
  const task = tasks.run((signal) =>
    tasks
      .retry(
        () => whileHeld(core, request, signal, leadUntilLost),
        signal,
        () => true,
      )
      .finally(tasks.hold()),
  );
  return {
    get isLeader() {
      return term?.aborted === false;
    },
    stop: () => task.stop(),
    [Symbol.asyncDispose]: () => task.stop(),
  };
}

export async function once<T>(
  core: Core,
  name: string,
  job: LockedWork<T>,
  options: OnceOptions = {},
): Promise<OnceResult<T>> {
  assertOptions(options, ["retainMs", ...LOCK_OPTIONS.filter((option) => option !== "value")]);
  assertFunction(job, "job");
  const { caller, leases, platform, settings, tasks } = core;
  const request = lockRequest(name, options);
  assertNotNested(core, name);
  const { timeoutMs } = request;
  const key = name + DONE_SUFFIX;
  const ttlMs = checkedTtl(options.retainMs ?? LIMITS.leaseTtlMsMax, "retainMs");
  const deadlineMs = platform.clock.nowMs() + request.waitMs;
  const isRepeated = (error: unknown): boolean => isRetryable(error) && platform.clock.nowMs() < deadlineMs;
  const isDone = async (signal: AbortSignal): Promise<boolean> => {
    const read = () =>
      caller.call("txn.run", { body: { compare: [{ key, exists: true }] }, onlyReads: true }, { signal, timeoutMs });
    return (await tasks.retry(read, signal, isRepeated)).succeeded;
  };
  // The mark is written even after an abort or the loss of the lock, because the job has been done.
  const markDone = async (reserved: LogId): Promise<unknown> => {
    const write = (query: { lease: LogId } | { ttlMs: number }) =>
      caller.call("kv.setMany", { query, body: { [key]: settings.name } }, { timeoutMs });
    const lease = await leases.shared(ttlMs, { timeoutMs }).catch(() => reserved);
    return await write({ lease }).catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND")) throw error;
      return write({ ttlMs });
    });
  };
  let hasStarted = false;

  return await tasks.runFor(options.signal, async (signal): Promise<OnceResult<T>> => {
    const run = async (holding: LockHolding, lock: HeldLock): Promise<OnceResult<T>> => {
      if (await isDone(holding.signal)) return { ran: false };
      // Reserve the lease for the mark before running the job. If the owner could not create a lease afterwards, the job would
      // run again and again.
      const reserve = () => leases.shared(ttlMs, { signal: holding.signal, timeoutMs });
      const reserved = await tasks.retry(reserve, holding.signal, isRepeated);
      lock.assertHeld();
      hasStarted = true;
      const value = await completed(job, holding);
      await tasks.retry(() => markDone(reserved), signal);
      return { ran: true, value };
    };
    for (;;) {
      try {
        return (await isDone(signal)) ? { ran: false } : await whileHeld(core, request, signal, run);
      } catch (error) {
        if (hasStarted) throw error;
        if (isDisterError(error, "DISTER_ERR_LOCK_HELD")) return { ran: false };
        if (!isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND") || platform.clock.nowMs() >= deadlineMs) throw error;
      }
    }
  });
}

/**
 * Runs a job, and throws if it may have been cut short. A job that has read its `signal` may have returned early after an abort,
 * so it counts as interrupted. A job that never read the signal has run to its end, and must not be repeated.
 */
async function completed<T>(job: LockedWork<T>, { signal, token, fence }: LockHolding): Promise<T> {
  let hasSignal = false;
  const value = await job({
    token,
    fence,
    get signal() {
      hasSignal = true;
      return signal;
    },
  });
  if (hasSignal) signal.throwIfAborted();
  return value;
}

/** Acquires a lock and runs work under it. The lock is released only when the work has ended, even after an abort. */
async function whileHeld<T>(
  core: Core,
  request: LockRequest,
  signal: AbortSignal,
  work: (holding: LockHolding, lock: HeldLock) => Promise<T>,
): Promise<T> {
  const lock = await acquireLock(core, request, signal);
  const scope = core.tasks.scope(signal);
  lock.signal.addEventListener("abort", () => scope.end(lock.signal.reason));
  try {
    lock.assertHeld();
    scope.signal.throwIfAborted();
    const holding = { signal: scope.signal, token: lock.token, fence: lock.fence };
    return await runInsideLock(core, lock, () => work(holding, lock));
  } finally {
    scope.end();
    await core.leases.release(lock);
  }
}
