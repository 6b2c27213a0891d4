import { DisterError, LIMITS } from "@dister/types";

/** The options of a check scheduler that say when checks run, and how many at once. */
export interface CheckSchedule {
  /**
   * The most checks that run at once, 1 or more, default `LIMITS.checksAtOnceMax`. Further checks wait in the order in which they
   * became due, so a limit that is too low makes checks late. A slow check stops counting towards this limit after
   * `LIMITS.checkSlotMs`, unless it runs a process.
   */
  readonly checksAtOnceMax?: number;
  /**
   * The most checks that run at once, including slow checks that no longer count towards `checksAtOnceMax`: 1 or more, default
   * `LIMITS.checksOpenMax`. Each running check holds a file descriptor.
   */
  readonly checksOpenMax?: number;
  /**
   * The first check of a new target starts after a random part of this time or of its interval, whichever is shorter;
   * default 5,000. With 0, all targets of a list are always checked at the same moment.
   */
  readonly startSpreadMs?: number;
  /**
   * Maximum random delay of each check, as a fraction of its interval: 0 to 0.5, default 0. It keeps several schedulers from
   * checking a shared target at the same moment. The interval itself does not drift.
   */
  readonly jitter?: number;
  /**
   * Time in milliseconds with at most one reported change per target, default 0 (no limit). A suppressed change is
   * reported by the first check after that time, if it still applies.
   */
  readonly dampingMs?: number;
  /** A check is late if its delay exceeds this part of its interval; above 0, default 0.2. */
  readonly lateFrom?: number;
}

/**
 * Validates the schedule among the options, and fills in the defaults.
 * @throws DisterError `DISTER_ERR_INVALID` with the name of the option.
 */
export function schedulerOptions(options: CheckSchedule): Required<CheckSchedule> {
  const { checksAtOnceMax = LIMITS.checksAtOnceMax, checksOpenMax = LIMITS.checksOpenMax } = options;
  const { startSpreadMs = 5_000, jitter = 0, dampingMs = 0, lateFrom = 0.2 } = options;
  for (const [name, value] of Object.entries({ checksAtOnceMax, checksOpenMax })) {
    if (!Number.isSafeInteger(value) || value < 1) throw invalid(name, value, "a whole number from 1");
  }
  if (!(startSpreadMs >= 0)) throw invalid("startSpreadMs", startSpreadMs, "milliseconds from 0");
  if (!(jitter >= 0 && jitter <= 0.5)) throw invalid("jitter", jitter, "a number from 0 to 0.5");
  if (!(dampingMs >= 0)) throw invalid("dampingMs", dampingMs, "milliseconds from 0");
  if (!(lateFrom > 0)) throw invalid("lateFrom", lateFrom, "a number above 0");
  return { checksAtOnceMax, checksOpenMax, startSpreadMs, jitter, dampingMs, lateFrom };
}

function invalid(field: string, got: number, allowed: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got: String(got), allowed });
}
