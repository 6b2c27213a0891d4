import type { Clock, LogFields, Logger } from "@dister/types";

/** Maximum number of lines per message within {@link WINDOW_MS}. */
const LINES_MAX = 20;
const WINDOW_MS = 10_000;
/** The kinds of audit lines contain the names of tokens, which come and go. The oldest kinds beyond this number are forgotten. */
const KINDS_MAX = 10_000;

interface Window {
  endMs: number;
  lines: number;
  suppressed: number;
}

/**
 * Limits a logger to 20 lines per message in ten seconds. The 20th line announces the suppression, and the next line after it
 * has the number of suppressed lines. Debug lines are not limited.
 */
export function rateLimitedLogger(logger: Logger, clock: Pick<Clock, "nowMs">): Logger {
  const limiter = new LineLimiter(LINES_MAX);
  const at =
    (level: "info" | "warn" | "error") =>
    (message: string, fields?: LogFields): void => {
      const more = limiter.admit(message, clock.nowMs());
      if (more === null) return;
      logger[level](message, Object.keys(more).length === 0 ? fields : { ...fields, ...more });
    };
  return {
    debug: (message, fields) => logger.debug(message, fields),
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
  };
}

/**
 * Limits the number of lines of each kind within ten seconds. There must be only a few kinds, because the counter of a kind is
 * never removed.
 */
export class LineLimiter {
  readonly #windows = new Map<string, Window>();
  readonly #linesMax: number;

  constructor(linesMax: number) {
    this.#linesMax = linesMax;
  }

  /**
   * Counts a log line against the rate limit of its kind. Returns null if the line must be suppressed, and otherwise the fields
   * to add to it, such as the number of lines that were suppressed before it.
   */
  admit(kind: string, nowMs: number): LogFields | null {
    const known = this.#windows.get(kind);
    if (known === undefined || nowMs >= known.endMs) {
      this.#windows.set(kind, { endMs: nowMs + WINDOW_MS, lines: 1, suppressed: 0 });
      if (this.#windows.size > KINDS_MAX) this.#windows.delete(this.#windows.keys().next().value!);
      return known === undefined || known.suppressed === 0 ? {} : { suppressed: known.suppressed };
    }
    if (known.lines === this.#linesMax) {
      known.suppressed++;
      return null;
    }
    known.lines++;
    return known.lines < this.#linesMax ? {} : { suppressedForMs: Math.ceil(known.endMs - nowMs) };
  }
}
