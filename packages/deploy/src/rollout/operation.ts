// What all operations on an application share: their options, and calls that wait through an outage.

import type { Condition, Operation } from "@dister/client";
import { backoffMs } from "@dister/model/scheduling";
import { commandLine } from "@dister/model/text";
import { type Clock, DisterError, type ErrorCode, isDisterError, LIMITS, type Rng } from "@dister/types";
import { drawHexId } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { DeployClient } from "../records/application.ts";

/** The options of every operation that changes an application. */
export interface OperationOptions {
  /** Who makes the change, for the history, such as `alice@laptop`. Default: `a program`. */
  readonly author?: string | undefined;
  /** Why the change is made, at most 1 KiB. */
  readonly message?: string | undefined;
  /** Only finds out what would happen. */
  readonly dryRun?: boolean | undefined;
  /** Aborts a rollout. Anything that is already stored stays, and only the wait for the machines ends. */
  readonly signal?: AbortSignal | undefined;
  /** Called with a sentence whenever the operation begins to wait for the cluster, or for another rollout. */
  readonly onWait?: ((reason: string) => void) | undefined;
  /** Replacements for the real clock and random numbers, for tests and simulations. */
  readonly clock?: Clock | undefined;
  /** The source of the ids of versions and requests. */
  readonly rng?: Rng | undefined;
}

/** The longest outage that an operation waits through, in milliseconds. */
export const PAUSE_MS_MAX = 120_000;

/** These work in browsers too. */
const CLOCK: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  setTimer(delayMs, fire) {
    const timer = setTimeout(fire, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};
const RNG: Rng = { next: Math.random, bytes: (count) => crypto.getRandomValues(new Uint8Array(count)) };

/** One running operation. */
export class Context {
  readonly client: DeployClient;
  readonly service: string;
  readonly clock: Clock;
  readonly signal: AbortSignal | undefined;
  readonly onWait: (reason: string) => void;
  readonly #options: OperationOptions;
  readonly #rng: Rng;

  /** @throws DisterError `DISTER_ERR_INVALID` for an author or a message that is too long. */
  constructor(client: DeployClient, service: string, options: OperationOptions) {
    for (const name of ["author", "message"] as const) {
      const bytes = new TextEncoder().encode(options[name]).length;
      const details = { field: name, got: `${bytes} bytes`, allowed: `at most ${LIMITS.keyMessageBytesMax}` };
      if (bytes > LIMITS.keyMessageBytesMax) throw new DisterError("DISTER_ERR_INVALID", details);
    }
    this.client = client;
    this.service = service;
    this.clock = options.clock ?? CLOCK;
    this.signal = options.signal;
    this.onWait = options.onWait ?? (() => {});
    this.#options = options;
    this.#rng = options.rng ?? RNG;
  }

  /** The fields that say who makes a version, when, and why. */
  get stamp() {
    const { author = "a program", message } = this.#options;
    return { author, message, at: new Date(this.clock.wallMs()).toISOString() };
  }

  newId(): string {
    return drawHexId(this.#rng);
  }

  /** Waits between two looks at the cluster. @throws the reason of the signal. */
  async pause(ms: number): Promise<void> {
    await sleep(this.clock, ms, this.signal);
    this.signal?.throwIfAborted();
  }

  /**
   * Repeats a call while the cluster is unavailable, for at most {@link PAUSE_MS_MAX}.
   * @throws the last error, or the reason of the signal.
   */
  async persist<T>(call: (options: { readonly signal: AbortSignal | undefined }) => Promise<T>): Promise<T> {
    const endMs = this.clock.nowMs() + PAUSE_MS_MAX;
    for (let failures = 0; ; failures++) {
      try {
        return await call({ signal: this.signal });
      } catch (error) {
        if (!isOutage(error) || this.clock.nowMs() > endMs) throw error;
        const advice = `To roll back without it, run "${commandLine("rollback --local", this.service)}" on each machine`;
        if (failures === 0) this.onWait(`waiting for the cluster: ${(error as Error).message}. ${advice}`);
      }
      await this.pause(backoffMs(failures, this.#rng));
    }
  }

  /**
   * Applies operations exactly once, if all conditions are true. Returns the log id of the write, or undefined if one is false.
   * @throws DisterError `DISTER_ERR_UNKNOWN_OUTCOME` if the write may have been applied.
   */
  async write(compare: readonly Condition[], then: readonly Operation[]): Promise<number | undefined> {
    const requestId = this.newId();
    let mayBeApplied = false;
    const attempt = () =>
      // The signal does not cancel a write, because nobody would learn its outcome.
      this.client.txn({ compare, then }, { requestId }).catch((error: unknown) => {
        mayBeApplied ||= isDisterError(error) && error.effect === "unknown";
        throw error;
      });
    try {
      const { succeeded, logId } = await this.persist(attempt);
      return succeeded ? logId : undefined;
    } catch (error) {
      if (!mayBeApplied) throw error;
      const message = `the cluster did not confirm the change of ${this.service}, so it may or may not be stored`;
      throw new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", {}, { message, cause: error });
    }
  }
}

/** Whether an error says that the cluster cannot be used at the moment. */
export function isOutage(error: unknown): boolean {
  return isDisterError(error) && error.code !== "DISTER_ERR_CLOSED" && (error.retryable || error.effect === "unknown");
}

/** Returns the error for an operation that refuses to act, and has changed nothing. The default code is for a wrong value. */
export function refused(message: string, code: ErrorCode = "DISTER_ERR_INVALID"): DisterError {
  return new DisterError(code, {}, { message });
}

/** Returns the error for an application that lacks what an operation needs. */
export function notFound(service: string, message = `${service} has no stored version`): DisterError {
  return new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name: service }, { message });
}
