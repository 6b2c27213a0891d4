import { DisterError, LIMITS, type Status } from "@dister/types";
import { checkStatus } from "./rise-fall.ts";

/** A target of checks and its current status. */
export interface CheckTarget {
  /** Unique name of the target. */
  readonly key: string;
  /** Log index of the definition. A different index means a different target, even with the same key. */
  readonly definedIndex: number;
  /** Milliseconds from the start of one check to the start of the next. */
  readonly intervalMs: number;
  /** Timeout of a check, in milliseconds. */
  readonly timeoutMs: number;
  /** Consecutive successes that make the target alive. */
  readonly rise: number;
  /** Consecutive failures that make the target dead. */
  readonly fall: number;
  /**
   * The status that is currently recorded for the target, whether or not this scheduler has determined it; null if there is none.
   */
  readonly status: Status | null;
  /** Replaces the `jitter` option of the scheduler for this target. */
  readonly jitter?: number | undefined;
  /**
   * True if each check runs a child process. Processes cost more than sockets, so such checks have a separate limit on how many
   * run at once, and count towards it until they end.
   */
  readonly isProcess?: boolean | undefined;
}

/** Results of the checks of one target. */
export interface CheckReport {
  /**
   * The status that the checks have found. It is `unknown` until they decide a status or confirm the current one; a single
   * failure of a target that counts as alive may do neither. `warning` means alive, with a warning in the last success.
   */
  readonly state: "unknown" | "alive" | "warning" | "dead";
  /** Output of the last check; undefined before the first. */
  readonly output: string | undefined;
  /**
   * While the state is `dead`, the cause of the last failure: the target has `answered` with an error or a refusal, there was
   * `noAnswer`, or the check was `notRun`.
   */
  readonly cause: "answered" | "noAnswer" | "notRun" | undefined;
  /** Moving average of the successful checks, in milliseconds; undefined before the first success. */
  readonly latencyMs: number | undefined;
  /** Number of completed checks. */
  readonly checks: number;
}

/** A check that starts late. */
export interface LateCheck {
  readonly key: string;
  /** Delay in milliseconds. */
  readonly lateMs: number;
}

/** Says that the checks of a target contradict its recorded status, and which status the target should have instead. */
export interface StatusDecision {
  readonly key: string;
  readonly definedIndex: number;
  readonly status: Status;
  /** Output of the deciding check. */
  readonly output: string;
}

/** True if the checks and counters of `before` continue for `after`. */
export function sameDefinition(before: CheckTarget, after: CheckTarget): boolean {
  return (
    before.definedIndex === after.definedIndex &&
    before.intervalMs === after.intervalMs &&
    before.timeoutMs === after.timeoutMs &&
    before.rise === after.rise &&
    before.fall === after.fall &&
    before.jitter === after.jitter &&
    before.isProcess === after.isProcess
  );
}

/** @throws DisterError `DISTER_ERR_INVALID` with the name of the field, `targets.<position>.<field>`. */
export function assertTargets(targets: readonly CheckTarget[]): void {
  const keys = new Set<string>();
  targets.forEach((target, position) => {
    assertRange(position, "intervalMs", target.intervalMs, [LIMITS.checkIntervalMsMin, LIMITS.checkIntervalMsMax]);
    assertRange(position, "timeoutMs", target.timeoutMs, [1, LIMITS.checkIntervalMsMax]);
    assertRange(position, "rise", target.rise, [1, Number.MAX_SAFE_INTEGER]);
    assertRange(position, "fall", target.fall, [1, Number.MAX_SAFE_INTEGER]);
    checkStatus(`targets.${position}.status`, target.status);
    const { jitter = 0 } = target;
    if (!(jitter >= 0 && jitter <= 0.5)) {
      throw invalid(`targets.${position}.jitter`, String(jitter), "a number from 0 to 0.5");
    }
    if (keys.has(target.key)) throw invalid(`targets.${position}.key`, "a duplicate key", "a unique key");
    keys.add(target.key);
  });
}

function assertRange(position: number, field: string, value: number, [min, max]: [number, number]): void {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return;
  throw invalid(`targets.${position}.${field}`, String(value), `a whole number from ${min} to ${max}`);
}

function invalid(field: string, got: string, allowed: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got, allowed });
}
