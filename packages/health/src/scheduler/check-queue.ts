/** Limits of a queue of checks. */
export interface QueueLimits {
  /** Checks that hold a slot. */
  readonly slotsMax: number;
  /** The most checks that may run at once. It includes slow checks, which keep running but no longer count towards `slotsMax`. */
  readonly openMax: number;
}

interface Class<C> {
  readonly waiting: Set<C>;
  slots: number;
  open: number;
}

/** The slot of a running check. */
export interface QueuedCheck {
  /**
   * Frees this check's place among the `slotsMax` checks, so that another check can start. The check continues, and still counts
   * towards `openMax`. A second call does nothing.
   */
  release(): void;
  /** Records that the check has ended, so that it no longer counts towards `slotsMax` or `openMax`. */
  end(): void;
}

/**
 * Decides which health checks start and which wait. A check needs one of `slotsMax` slots to start, and at most `openMax` checks
 * run at once.
 *
 * Targets that responded to their last check have their own queue, apart from new and hanging targets. New and hanging targets
 * get at most half of each limit, but start first. So they cannot block the responsive targets, and are still checked when
 * responsive targets could fill every slot.
 */
export class CheckQueue<C extends { readonly answered: boolean }> {
  readonly #limits: QueueLimits;
  readonly #answered: Class<C> = { waiting: new Set(), slots: 0, open: 0 };
  readonly #others: Class<C> = { waiting: new Set(), slots: 0, open: 0 };

  constructor(limits: QueueLimits) {
    this.#limits = limits;
  }

  /** Checks that wait for a slot. */
  get waiting(): number {
    return this.#others.waiting.size + this.#answered.waiting.size;
  }

  has(check: C): boolean {
    return this.#others.waiting.has(check) || this.#answered.waiting.has(check);
  }

  /** Adds a check at the end of the queue. */
  add(check: C): void {
    (check.answered ? this.#answered : this.#others).waiting.add(check);
  }

  delete(check: C): void {
    this.#others.waiting.delete(check);
    this.#answered.waiting.delete(check);
  }

  /**
   * Takes the next check that may start out of the queue, and returns it with a handle that frees its place among the running
   * checks. Returns undefined if no check may start.
   */
  next(isReady: (check: C) => boolean): { readonly check: C; readonly slot: QueuedCheck } | undefined {
    const { slotsMax, openMax } = this.#limits;
    const answered = this.#answered;
    const others = this.#others;
    if (answered.slots + others.slots >= slotsMax || answered.open + others.open >= openMax) return undefined;
    const othersMayStart = others.slots < Math.ceil(slotsMax / 2) && others.open < Math.ceil(openMax / 2);
    for (const one of othersMayStart ? [others, answered] : [answered]) {
      for (const check of one.waiting) {
        if (!isReady(check)) continue;
        one.waiting.delete(check);
        return { check, slot: take(one) };
      }
    }
    return undefined;
  }
}

function take<C>(from: Class<C>): QueuedCheck {
  from.slots += 1;
  from.open += 1;
  let held = true;
  const release = (): void => {
    if (held) from.slots -= 1;
    held = false;
  };
  const end = (): void => {
    release();
    from.open -= 1;
  };
  return { release, end };
}
