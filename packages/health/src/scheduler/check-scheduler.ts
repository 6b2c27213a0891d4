import { type Clock, DisterError, LIMITS, type Logger, type Rng, STATUS, type Status, type Timer } from "@dister/types";
import {
  accepts,
  CONTRACT_CHECKS,
  checkFunction,
  checkNoSurplus,
  guardedLogger,
} from "@dister/types/internal/arguments";
import { systemClock, systemRng } from "@dister/types/system";
import { ANY_NUMBER, type ProbeResult } from "../probes/probe.ts";
import { CheckQueue, type QueuedCheck } from "./check-queue.ts";
import {
  assertTargets,
  type CheckReport,
  type CheckTarget,
  type LateCheck,
  type StatusDecision,
  sameDefinition,
} from "./check-target.ts";
import { LatencyAverage } from "./latency-average.ts";
import { checkStatus, RiseFall } from "./rise-fall.ts";
import { type CheckSchedule, schedulerOptions } from "./scheduler-options.ts";

/**
 * Runs one check of a target.
 *
 * Requirements:
 * 1. It settles soon after `signal` is aborted; until then it counts as running.
 * 2. A failing target is a result with `ok: false`. A rejection also counts as a failure, but is logged as an error.
 * 3. A check that could not run is a result with the failure `notRun`. It counts as a failure without an answer.
 */
export type Prober<T extends CheckTarget = CheckTarget> = (target: T, signal: AbortSignal) => Promise<ProbeResult>;

/** The options of a {@link CheckScheduler}. Only `prober` is required. */
export interface CheckSchedulerOptions<T extends CheckTarget> extends CheckSchedule {
  /** Default: the clock of the system. */
  readonly clock?: Clock;
  /** Spreads the checks over time. Default: the random numbers of the system. */
  readonly rng?: Pick<Rng, "next">;
  /** Receives the rejections of `prober`. Default: warnings and errors go to standard error. */
  readonly logger?: Logger;
  /** Gets each target as it was given to `update`, with any fields of your own. */
  readonly prober: Prober<T>;
  /**
   * Called when the checks of a target contradict its recorded status. It is called again after every check until `update` or
   * `setCurrentStatus` records the new status, so that the receiver can retry a failed write of that status. Must not throw.
   */
  readonly onChange?: (decision: StatusDecision) => void;
  /**
   * Called after the first check of a target, and whenever the `state` or the `cause` of its `report` changes, even back
   * to the current status. Must not throw.
   */
  readonly onState?: (key: string) => void;
  /** Called for each check that starts late, because the machine is too slow or too few checks may run at once. Must not throw. */
  readonly onLate?: (late: LateCheck) => void;
}

const { optional } = accepts;
const callback = optional(checkFunction);
/** `schedulerOptions` checks the ranges. */
const number = optional(ANY_NUMBER);

const checkOptions = accepts.fields<CheckSchedulerOptions<CheckTarget>>({
  prober: checkFunction,
  onChange: callback,
  onState: callback,
  onLate: callback,
  checksAtOnceMax: number,
  checksOpenMax: number,
  startSpreadMs: number,
  jitter: number,
  dampingMs: number,
  lateFrom: number,
  clock: optional(accepts.methods("nowMs", "setTimer")),
  rng: optional(accepts.methods("next")),
  logger: optional(CONTRACT_CHECKS.logger),
});

/** A target and the results of its checks. */
interface Check<T> {
  target: T;
  riseFall: RiseFall;
  /** Time of the next check without jitter. */
  dueMs: number;
  /** The time at which the next check is to start: `dueMs` plus a random delay. */
  plannedMs: number;
  timer: Timer;
  /** While a check waits in the queue because too many others are running: the time at which it should have started. */
  waitingSinceMs: number;
  /** True if the last check succeeded, or failed within `LIMITS.checkSlotMs`; false before the first. */
  answered: boolean;
  /** True if the last successful check reported a warning. */
  warning: boolean;
  readonly latency: LatencyAverage;
  /** Number of completed checks, and the result of the last one. */
  checks: number;
  last: CheckResult | undefined;
  /** The cause of the last failure. */
  cause: CheckReport["cause"];
  /** The last change that was passed to `onChange`. */
  reported: { readonly status: Status; readonly atMs: number } | undefined;
}

/** Result of a check; without a latency if the check did not end by itself. */
type CheckResult = Pick<ProbeResult, "ok" | "answered" | "failure" | "output" | "warning"> &
  Partial<Pick<ProbeResult, "latencyMs">>;

/** A running probe. */
interface Run {
  readonly controller: AbortController;
  readonly slot: QueuedCheck;
  /** True if the check has taken longer than `LIMITS.checkSlotMs`. */
  isSlow: boolean;
  timer: Timer;
  /** True if the check has timed out and was counted as a failure, but the promise of its probe has not settled yet. */
  overdue: boolean;
  /** True if the checked target was removed or redefined while this check ran. The result of the check is then ignored. */
  dropped: boolean;
}

/**
 * Runs health checks of targets periodically, and reports when the results contradict a target's recorded status.
 *
 * Each check goes through these states: its timer is pending, it waits in a queue while too many checks are running, and it runs.
 * `intervalMs` is the time from the start of one check to the start of the next. A check is skipped if the previous check still
 * runs or waits. A target, identified by its key, never has two checks running at once, not even while its definition changes.
 * @example
 * ```js
 * const scheduler = new CheckScheduler({
 *   prober: ({ key, timeoutMs }, signal) => httpProbe({ url: key, timeoutMs, signal }),
 *   onState: (key) => console.log(key, scheduler.report(key).state),
 * });
 * const timing = { intervalMs: 2_000, timeoutMs: 1_000, rise: 1, fall: 2 };
 * scheduler.update([{ key: "http://127.0.0.1:8080/health", definedIndex: 1, status: null, ...timing }]);
 * ```
 */
export class CheckScheduler<T extends CheckTarget = CheckTarget> {
  readonly #options: CheckSchedulerOptions<T> &
    Required<CheckSchedule & Pick<CheckSchedulerOptions<T>, "clock" | "rng" | "logger">>;
  readonly #checks = new Map<string, Check<T>>();
  /**
   * The checks that are due, but wait because too many others are running. Checks that start a process have their own queue and
   * limit.
   */
  readonly #queues: { readonly sockets: CheckQueue<Check<T>>; readonly processes: CheckQueue<Check<T>> };
  /** The running probe of each key. It stays here until it settles, even if its target was removed. */
  readonly #runs = new Map<string, Run>();
  readonly #lateness = { checks: 0, late: 0, worstMs: 0 };
  #stopped = false;

  /** @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
  constructor(options: CheckSchedulerOptions<T>, ...surplus: undefined[]) {
    checkNoSurplus(surplus);
    checkOptions("options", options);
    const { clock = systemClock, rng = systemRng } = options;
    this.#options = { ...options, ...schedulerOptions(options), clock, rng, logger: guardedLogger(options.logger) };
    const { checksAtOnceMax: slotsMax, checksOpenMax: openMax } = this.#options;
    this.#queues = {
      sockets: new CheckQueue({ slotsMax, openMax }),
      processes: new CheckQueue({ slotsMax, openMax }),
    };
  }

  /** Number of targets, of running checks, and of checks that wait for a slot. */
  counts(): { readonly targets: number; readonly running: number; readonly waiting: number } {
    const { sockets, processes } = this.#queues;
    return { targets: this.#checks.size, running: this.#runs.size, waiting: sockets.waiting + processes.waiting };
  }

  /** Number of started checks, number of late ones, and the longest delay in milliseconds. */
  lateness(): { readonly checks: number; readonly late: number; readonly worstMs: number } {
    return { ...this.#lateness };
  }

  /** Results of the checks of a target; undefined for an unknown key. */
  report(key: string): CheckReport | undefined {
    const check = this.#checks.get(key);
    if (check === undefined) return undefined;
    const { checks, last, latency } = check;
    return {
      state: stateOf(check),
      output: last?.output,
      cause: causeOf(check),
      latencyMs: latency.ms,
      checks,
    };
  }

  /**
   * Replaces the list of targets. A target with the same definition keeps its counters, even if its `status` differs. A
   * redefined target starts from its `status`. Missing targets are removed.
   * @param scope - the keys that are removed if they are missing; default: all.
   * @throws DisterError `DISTER_ERR_INVALID` (the old list stays active), `DISTER_ERR_STOPPED`.
   */
  update(targets: readonly T[], scope: Iterable<string> = this.#checks.keys()): void {
    if (this.#stopped) throw new DisterError("DISTER_ERR_STOPPED", { what: "the check scheduler" });
    assertTargets(targets);
    const keys = new Set(targets.map((target) => target.key));
    for (const key of scope) if (!keys.has(key)) this.#remove(key);
    for (const target of targets) {
      const check = this.#checks.get(target.key);
      if (check !== undefined && sameDefinition(check.target, target)) {
        check.target = target;
        continue;
      }
      this.#remove(target.key);
      this.#add(target);
    }
  }

  /**
   * Updates the current status of one target. If its checks have no result yet, they continue from this status;
   * otherwise their result is kept. An unknown key is ignored.
   * @throws DisterError `DISTER_ERR_INVALID` for a wrong status, which changes nothing.
   */
  setCurrentStatus(key: string, status: Status | null): void {
    checkStatus("status", status);
    const check = this.#checks.get(key);
    if (check === undefined) return;
    check.target = { ...check.target, status };
    if (check.riseFall.found !== null || check.riseFall.status === status) return;
    const { rise, fall } = check.target;
    check.riseFall = new RiseFall({ rise, fall, initial: status });
  }

  /** Aborts all probes. `onChange` is not called afterwards. */
  stop(): void {
    this.#stopped = true;
    for (const key of [...this.#checks.keys()]) this.#remove(key);
  }

  #add(target: T): void {
    const { clock, rng } = this.#options;
    const delayMs = rng.next() * Math.min(target.intervalMs, this.#options.startSpreadMs);
    const dueMs = clock.nowMs() + delayMs;
    const check: Check<T> = {
      target,
      riseFall: new RiseFall({ rise: target.rise, fall: target.fall, initial: target.status }),
      dueMs,
      plannedMs: dueMs,
      timer: clock.setTimer(delayMs, () => this.#tick(check)),
      waitingSinceMs: dueMs,
      answered: false,
      warning: false,
      latency: new LatencyAverage(),
      checks: 0,
      last: undefined,
      cause: undefined,
      reported: undefined,
    };
    this.#checks.set(target.key, check);
  }

  #remove(key: string): void {
    const check = this.#checks.get(key);
    if (check === undefined) return;
    check.timer.cancel();
    this.#checks.delete(key);
    this.#queueOf(check).delete(check);
    const run = this.#runs.get(key);
    if (run === undefined) return;
    // The run stays until it has settled, because an aborted probe may still hold a socket.
    run.dropped = true;
    run.timer.cancel();
    run.controller.abort();
  }

  #tick(check: Check<T>): void {
    const { clock, rng } = this.#options;
    const { key, intervalMs, jitter = this.#options.jitter } = check.target;
    const { plannedMs } = check;
    // Based on the time when the check was due, so that the interval does not drift. Checks missed during a pause are
    // skipped.
    const missed = Math.floor(Math.max(0, clock.nowMs() - check.dueMs) / intervalMs);
    check.dueMs += (missed + 1) * intervalMs;
    check.plannedMs = check.dueMs + (jitter === 0 ? 0 : rng.next() * jitter * intervalMs);
    check.timer = clock.setTimer(check.plannedMs - clock.nowMs(), () => this.#tick(check));

    const run = this.#runs.get(key);
    const queue = this.#queueOf(check);
    if (run?.overdue === true || (run?.dropped === true && queue.has(check))) {
      // Count a failure, so that a prober that ignores its abort signal cannot keep its target alive forever.
      this.#observe(check, { ok: false, answered: false, output: "the previous check is still running" });
    } else if (run === undefined || run.dropped) this.#enqueue(check, plannedMs);
  }

  #enqueue(check: Check<T>, plannedMs: number): void {
    const queue = this.#queueOf(check);
    // A check that already waits keeps its position and its planned start.
    if (!queue.has(check)) {
      check.waitingSinceMs = plannedMs;
      queue.add(check);
    }
    this.#startWaiting(queue);
  }

  #queueOf({ target }: Check<T>): CheckQueue<Check<T>> {
    return target.isProcess === true ? this.#queues.processes : this.#queues.sockets;
  }

  #startWaiting(queue: CheckQueue<Check<T>>): void {
    // A probe of the previous definition may still be running.
    const isReady = ({ target }: Check<T>): boolean => !this.#runs.has(target.key);
    for (let next = queue.next(isReady); next !== undefined; next = queue.next(isReady))
      this.#start(next.check, next.slot);
  }

  #start(check: Check<T>, slot: QueuedCheck): void {
    const { clock, prober, logger } = this.#options;
    const { target } = check;
    this.#recordLateness(check);
    const controller = new AbortController();
    const expire = (): void => {
      run.overdue = true;
      controller.abort();
      this.#observe(check, { ok: false, answered: false, output: `timed out after ${target.timeoutMs} ms` });
    };
    const slotMs = Math.min(LIMITS.checkSlotMs, target.timeoutMs);
    const slow = (): void => {
      run.isSlow = true;
      run.timer = clock.setTimer(target.timeoutMs - slotMs, expire);
      if (target.isProcess === true) return;
      slot.release();
      this.#startWaiting(this.#queueOf(check));
    };
    const run: Run = {
      controller,
      slot,
      isSlow: false,
      overdue: false,
      dropped: false,
      timer: clock.setTimer(slotMs, slow),
    };
    this.#runs.set(target.key, run);
    const probe = async (): Promise<ProbeResult> => prober(target, controller.signal);
    probe().then(
      (result) => this.#settle(check, run, result),
      (error: unknown) => {
        if (!run.dropped) logger.error("prober failed", { key: target.key, error });
        this.#settle(check, run, { ok: false, answered: false, output: "the check failed to run" });
      },
    );
  }

  #recordLateness({ target: { key, intervalMs }, waitingSinceMs }: Check<T>): void {
    const { clock, logger, onLate } = this.#options;
    const lateMs = clock.nowMs() - waitingSinceMs;
    this.#lateness.checks += 1;
    this.#lateness.worstMs = Math.max(this.#lateness.worstMs, lateMs);
    if (lateMs <= this.#options.lateFrom * intervalMs) return;
    this.#lateness.late += 1;
    try {
      onLate?.({ key, lateMs });
    } catch (error) {
      logger.error("listener for late checks failed", { key, error });
    }
  }

  #settle(check: Check<T>, run: Run, result: CheckResult): void {
    run.timer.cancel();
    run.slot.end();
    this.#runs.delete(check.target.key);
    if (!run.dropped) check.answered = !run.isSlow || (result.ok && !run.overdue);
    if (!run.overdue && !run.dropped) this.#observe(check, result);
    this.#startWaiting(this.#queueOf(check));
  }

  #observe(check: Check<T>, result: CheckResult): void {
    const { ok, output, latencyMs, warning = false } = result;
    const { logger } = this.#options;
    const { key } = check.target;
    check.checks += 1;
    check.last = result;
    // Record only the latency of clean successes. An overloaded target rejects requests quickly, and must not look fast.
    if (ok && !warning && latencyMs !== undefined) check.latency.observe(latencyMs);
    const before = { state: stateOf(check), cause: causeOf(check) };
    if (ok) check.warning = warning;
    else check.cause = result.answered ? "answered" : result.failure === "notRun" ? "notRun" : "noAnswer";
    const changed = check.riseFall.observe(ok);
    if (changed !== undefined) logger.debug("check status changed", { key, status: changed, output });
    try {
      const isNew = stateOf(check) !== before.state || causeOf(check) !== before.cause;
      if (isNew || check.checks === 1) this.#options.onState?.(key);
      this.#reportChange(check, output);
    } catch (error) {
      logger.error("listener for check results failed", { key, error });
    }
  }

  #reportChange(check: Check<T>, output: string): void {
    const { onChange } = this.#options;
    const { status } = check.riseFall;
    if (onChange === undefined || status === null) return;
    const { key, definedIndex, status: current } = check.target;
    if (status !== current && !this.#isDamped(check, status)) onChange({ key, definedIndex, status, output });
  }

  /**
   * Returns true if a status change must not be reported yet, because a different change was reported less than `dampingMs` ago.
   * Reporting the same status again is always allowed.
   */
  #isDamped(check: Check<T>, status: Status): boolean {
    const nowMs = this.#options.clock.nowMs();
    if (check.reported?.status === status) return false;
    if (check.reported !== undefined && nowMs - check.reported.atMs < this.#options.dampingMs) return true;
    check.reported = { status, atMs: nowMs };
    return false;
  }
}

function causeOf(check: Check<unknown>): CheckReport["cause"] {
  return stateOf(check) === "dead" ? check.cause : undefined;
}

function stateOf({ riseFall: { found }, warning }: Check<unknown>): CheckReport["state"] {
  if (found === STATUS.alive) return warning ? "warning" : "alive";
  return found === null ? "unknown" : "dead";
}
