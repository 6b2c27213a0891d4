import { DisterError, STATUS, type Status } from "@dister/types";
import { checkFields, checkNoSurplus, invalidArgument } from "@dister/types/internal/arguments";

/** Number of consecutive results that change a status. */
export interface RiseFallOptions {
  /** Successes that change the status from dead to alive, 1 or more. */
  readonly rise: number;
  /** Failures that change the status from alive to dead, 1 or more. */
  readonly fall: number;
  /** Null if unknown: `rise` successes or `fall` failures then decide the first status. */
  readonly initial: Status | null;
}

/**
 * Derives a status from single results, so that one lost packet does not remove an instance. Has no timers or I/O.
 * @example
 * ```js
 * const riseFall = new RiseFall({ rise: 1, fall: 2, initial: 1 });
 * riseFall.observe(false); // undefined: still alive
 * riseFall.observe(false); // 0: dead
 * ```
 */
export class RiseFall {
  readonly #rise: number;
  readonly #fall: number;
  #status: Status | null;
  #found: Status | null = null;
  /** The latest run of consecutive results that contradict the current status: the status that they indicate, and their number. */
  #against: { status: Status; count: number } = { status: STATUS.dead, count: 0 };

  /** @throws DisterError `DISTER_ERR_INVALID` if `rise` or `fall` is not a whole number from 1, or `initial` is no status. */
  constructor(options: RiseFallOptions, ...surplus: undefined[]) {
    checkNoSurplus(surplus);
    checkFields("options", options, ["rise", "fall", "initial"]);
    this.#rise = countOf("rise", options.rise);
    this.#fall = countOf("fall", options.fall);
    checkStatus("initial", options.initial);
    this.#status = options.initial;
  }

  /** Null if there was no initial status and no decision yet. */
  get status(): Status | null {
    return this.#status;
  }

  /**
   * The status, once results have confirmed or decided it; null before. Unlike `status`, it never returns the initial status
   * unchecked, which may be outdated.
   */
  get found(): Status | null {
    return this.#found;
  }

  /** Adds a result and returns the new status if it changed. A result that matches the status resets the counter. */
  observe(ok: boolean): Status | undefined {
    const status = ok ? STATUS.alive : STATUS.dead;
    const count = status === this.#status ? 0 : status === this.#against.status ? this.#against.count + 1 : 1;
    this.#against = { status, count };
    if (status === this.#status) this.#found = status;
    if (count < (ok ? this.#rise : this.#fall)) return undefined;
    this.#against.count = 0;
    this.#status = status;
    this.#found = status;
    return status;
  }
}

/** Accepts a status, or null for an unknown one. @throws DisterError `DISTER_ERR_INVALID`. */
export function checkStatus(field: string, value: unknown): void {
  if (value !== null && value !== STATUS.alive && value !== STATUS.dead)
    throw invalidArgument(field, value, "1 (alive), 0 (dead), or null (unknown)");
}

function countOf(field: string, count: number): number {
  if (Number.isSafeInteger(count) && count >= 1) return count;
  throw new DisterError("DISTER_ERR_INVALID", { field, got: String(count), allowed: "a whole number from 1" });
}
