import { DisterError, LIMITS, type Logger, type StateReader, type Timer } from "@dister/types";
import type { CheckState, StatusChange } from "@dister/types/internal";
import type { Instances, KnownCheck } from "../../features/health/instances.ts";
import { AWAITED_TTL_MS_MAX } from "../../peers/overdue-leases.ts";
import type { LeaseKeeper } from "../lease-keeper.ts";
import type { Term } from "../term.ts";
import { BatchedWrites, type LeaderGateway, startTimers, timeLeftMs } from "../ttl-deadlines.ts";
import { type Decision, logChange, statusChange, WRITE_INSTANCES } from "./status-publisher.ts";

/** Time after which a failed write of an expiry is repeated, in milliseconds. */
const AGAIN_MS = 100;

interface TtlChecksParts {
  readonly gateway: LeaderGateway;
  readonly state: Pick<StateReader, "instance">;
  readonly instances: Pick<Instances, "check" | "checks">;
  readonly leases: Pick<LeaseKeeper, "graceMs">;
  readonly logger: Logger;
}

interface Countdown {
  readonly definedIndex: number;
  timer: Timer;
  /** The number of reports in this term. */
  reportCount: number;
  /** When the last report of this term arrived. */
  reportedMs?: number;
  /**
   * The change of this check's status that the leader is writing to the log. It is cleared when the write has succeeded. Until
   * then, the replicated state may still show an older status.
   */
  pending?: StatusChange | undefined;
}

/**
 * Runs the `ttl` checks during one term of the leader. Each check has a countdown, which a report restarts, and whose end makes
 * the check critical. A report is the application's own statement, so `rise`, `fall`, and damping do not apply. A report that
 * changes nothing is not written to the log.
 *
 * Reports are refused until the deadlines of the new term are in the log (`#isStarted`).
 */
export class TtlChecks {
  readonly #term: Term;
  readonly #parts: TtlChecksParts;
  readonly #writes: BatchedWrites<StatusChange>;
  readonly #countdowns = new Map<string, Countdown>();
  /** The keys of the TTL checks that have a running timer, and whose deadline is also stored in the replicated state. */
  readonly #logged = new Set<string>();
  /** Those of them whose TTL is short enough to say something about a program. */
  readonly #awaited = new Set<string>();
  #isStarted = false;

  constructor(term: Term, parts: TtlChecksParts) {
    this.#term = term;
    this.#parts = parts;
    const changesMax = WRITE_INSTANCES * LIMITS.instanceChecksMax;
    this.#writes = new BatchedWrites({ term, gateway: parts.gateway }, changesMax, (changes) => ({
      type: "serviceStatus",
      changes,
    }));
    void this.#start();
  }

  /**
   * True if the replicated state contains a deadline of a `ttl` check. The leader must then write the time to the log at
   * intervals, because the state has no other clock.
   */
  get hasLoggedDeadlines(): boolean {
    return this.#logged.size > 0;
  }

  /** True while a check from before this term has had no report, and so may be that of a dead instance. */
  get isWaiting(): boolean {
    return this.#awaited.size > 0;
  }

  reportCount(key: string): number {
    return this.#countdowns.get(key)?.reportCount ?? 0;
  }

  /** Milliseconds since the last report; the whole TTL if there has been none in this term. */
  silentMs({ key, definition }: KnownCheck): number {
    const reportedMs = this.#countdowns.get(key)?.reportedMs;
    return reportedMs === undefined ? definition.ttlMs! : Math.round(this.#term.clock.nowMs() - reportedMs);
  }

  /** Starts or ends the countdown of a check that may be new, redefined, or removed. */
  update(key: string): void {
    if (!this.#isStarted) return;
    const known = this.#parts.instances.check(key);
    const old = this.#countdowns.get(key);
    if (known?.type === "ttl" && old?.definedIndex === known.instance.definedIndex) return;
    old?.timer.cancel();
    this.#countdowns.delete(key);
    this.#logged.delete(key);
    this.#awaited.delete(key);
    if (known?.type !== "ttl") return;
    const { endsAtMs } = this.#stored(known);
    if (endsAtMs !== undefined) this.#logged.add(key);
    if (endsAtMs !== undefined && known.definition.ttlMs! <= AWAITED_TTL_MS_MAX) this.#awaited.add(key);
    const { logClock } = this.#parts.gateway;
    const leftMs = endsAtMs === undefined ? known.definition.ttlMs! : timeLeftMs(endsAtMs, logClock.nowMs());
    const timer = this.#expireIn(key, leftMs);
    this.#countdowns.set(key, { definedIndex: known.instance.definedIndex, timer, reportCount: 0 });
  }

  /**
   * Records a report, and resolves when this node has applied it.
   * @throws DisterError `DISTER_ERR_NO_LEADER`, and as {@link BatchedWrites.write}.
   */
  async report(known: KnownCheck, decision: Decision): Promise<void> {
    if (!this.#isStarted) throw new DisterError("DISTER_ERR_NO_LEADER");
    this.update(known.key);
    const countdown = this.#countdowns.get(known.key)!;
    countdown.timer.cancel();
    countdown.timer = this.#expireIn(known.key, known.definition.ttlMs!);
    countdown.reportCount++;
    countdown.reportedMs = this.#term.clock.nowMs();
    const change = statusChange(known, decision);
    const { status, output, endsAtMs } = this.#stored(known);
    if (status === change.status && output === change.output && endsAtMs === undefined && !countdown.pending) return;
    await this.#write(known, countdown, change);
    // If the check was redefined in the meantime, the state machine has ignored the change, so report again.
    const current = this.#parts.instances.check(known.key);
    const isRedefined = current?.type === "ttl" && current.instance.definedIndex !== change.definedIndex;
    if (isRedefined) await this.report(current, decision);
  }

  async #start(): Promise<void> {
    const all = (): KnownCheck[] => [...this.#parts.instances.checks()].filter(({ type }) => type === "ttl");
    const lacksDeadline = ({ status, endsAtMs }: CheckState): boolean => status !== "critical" && !endsAtMs;
    const isMissing = (): boolean => all().some((known) => lacksDeadline(this.#stored(known)));
    await startTimers({ term: this.#term, gateway: this.#parts.gateway }, "checks", isMissing);
    this.#isStarted = !this.#term.isOver;
    for (const { key } of all()) this.update(key);
  }

  /**
   * Returns the stored status and deadline of a TTL check. They are read directly from the replicated state, because the deadline
   * can change without a change event. If the check has just been removed from the state, this returns the last known values.
   */
  #stored({ service, instance: { id }, published }: KnownCheck): CheckState {
    return this.#parts.state.instance({ service, id })?.checkStates.find((one) => one.id === published.id) ?? published;
  }

  /** @param dueMs - when the TTL runs out, if that is not when the timer fires. */
  #expireIn(key: string, ms: number, dueMs = this.#term.unpausedClock.nowMs() + ms): Timer {
    return this.#term.unpausedClock.setTimer(Math.max(0, ms), () => void this.#expire(key, dueMs));
  }

  async #expire(key: string, dueMs: number): Promise<void> {
    const known = this.#parts.instances.check(key);
    const countdown = this.#countdowns.get(key);
    if (known === undefined || countdown?.definedIndex !== known.instance.definedIndex) return;
    const { status } = known.published;
    if (status === "critical" && !countdown.pending) return;
    const overdueMs = this.#term.unpausedClock.nowMs() - dueMs;
    const graceMs = this.#parts.leases.graceMs({
      agent: known.instance.agent,
      ttlMs: known.definition.ttlMs!,
      overdueMs,
    });
    if (graceMs > 0) {
      countdown.timer = this.#expireIn(key, graceMs, dueMs);
      return;
    }
    const output = status === "unknown" ? "no report yet" : `no report within ${known.definition.ttlMs} ms`;
    const { reportCount } = countdown;
    await this.#write(known, countdown, statusChange(known, { status: "critical", output })).catch(() => {
      const isCurrent = this.#countdowns.get(key) === countdown && countdown.reportCount === reportCount;
      if (isCurrent) countdown.timer = this.#expireIn(key, AGAIN_MS, dueMs);
    });
  }

  async #write(known: KnownCheck, countdown: Countdown, change: StatusChange): Promise<void> {
    countdown.pending = change;
    await this.#writes.write(change);
    if (countdown.pending === change) countdown.pending = undefined;
    this.#logged.delete(known.key);
    this.#awaited.delete(known.key);
    const after = this.#parts.instances.check(known.key);
    if (after !== undefined && after.instance.health !== known.instance.health)
      logChange(this.#parts.logger, after, change.output ?? "");
  }
}
