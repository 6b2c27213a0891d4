/** Time after which a refusal is logged again, in milliseconds, so that the newest log file contains it too. */
const REPEAT_MS = 600_000;
/** Limit of remembered addresses. More of them indicate a port scan, and the oldest is dropped. */
const ADDRESSES_MAX = 256;
/** Maximum number of different reasons that are logged per address within `REPEAT_MS`, so that one address cannot fill the log. */
const REASONS_MAX = 8;

interface LoggedRefusals {
  readonly reasons: Set<string>;
  readonly sinceMs: number;
}

/** Remembers refusals by address and reason, so that repeated ones are logged once. */
export class Refusals {
  readonly #logged = new Map<string, LoggedRefusals>();

  /** True if this refusal was not logged recently; it then counts as logged. */
  isNew(address: string, reason: string, nowMs: number): boolean {
    const known = this.#logged.get(address);
    if (known !== undefined && nowMs - known.sinceMs < REPEAT_MS) {
      if (known.reasons.has(reason) || known.reasons.size >= REASONS_MAX) return false;
      known.reasons.add(reason);
      return true;
    }
    this.#logged.delete(address);
    this.#logged.set(address, { reasons: new Set([reason]), sinceMs: nowMs });
    const [oldest] = this.#logged.keys();
    if (this.#logged.size > ADDRESSES_MAX && oldest !== undefined) this.#logged.delete(oldest);
    return true;
  }
}
