import type { Clock, Logger, Timer } from "@dister/types";
import type { Freshness } from "@dister/types/internal";
import { untilTick } from "@dister/types/internal/timers";
import type { InstrumentedLog, StoredWrite } from "./instrumented-log.ts";

const CHECK_MS = 250;
/**
 * A timer that fires this many milliseconds late is logged as a stall, because heartbeats, requests, and checks are delayed too.
 */
const LATE_MS = 250;
/** A log write that takes this many milliseconds is logged as slow. An intact disk needs a few milliseconds. */
const SLOW_WRITE_MS = 100;
/** A write of this duration is reported before it completes, because it may never complete. */
const STALLED_WRITE_MS = 1_000;
/** Minimum interval between equal events. */
const REPORT_MS = 10_000;

/** The additional sources that are monitored on a member, but not on a client node. */
interface Member {
  readonly log: Pick<InstrumentedLog, "waitingMs">;
  /** Returns how current the state is. Undefined without a leader, because the loss of the leader is logged separately. */
  readonly freshness: () => Freshness | undefined;
}

/** Logs slow disk writes, event loop stalls, and a stale state, each at most once in ten seconds. */
export class SlownessMonitor {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #onDelay: ((delayMs: number) => void) | undefined;
  readonly #late = new RateLimiter(REPORT_MS);
  readonly #slow = new RateLimiter(REPORT_MS);
  readonly #stalled = new RateLimiter(REPORT_MS);
  readonly #stale = new RateLimiter(REPORT_MS);
  #member: Member | undefined;
  #timer: Timer | null = null;

  /** @param parts.onDelay - receives each sample of the delay of the event loop. */
  constructor(parts: { clock: Clock; logger: Logger; onDelay?: (delayMs: number) => void }) {
    this.#onDelay = parts.onDelay;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
  }

  start(member?: Member): void {
    this.#member = member;
    this.#check();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Checks the duration of a durable log write. */
  stored({ durationMs, entryCount }: StoredWrite): void {
    if (durationMs < SLOW_WRITE_MS) return;
    const omitted = this.#slow.admit(this.#clock.nowMs());
    if (omitted === null) return;
    const fields = { durationMs: Math.round(durationMs), entryCount, thresholdMs: SLOW_WRITE_MS, omitted };
    this.#logger.warn("log write was slow", fields);
  }

  #check(): void {
    const delayMs = untilTick(this.#clock, CHECK_MS);
    const dueMs = this.#clock.nowMs() + delayMs;
    this.#timer = this.#clock.setTimer(delayMs, () => {
      this.#reportLate(this.#clock.nowMs() - dueMs);
      this.#reportStalled(this.#member?.log.waitingMs ?? 0);
      this.#reportStale(this.#member?.freshness());
      this.#check();
    });
  }

  #reportLate(lateMs: number): void {
    this.#onDelay?.(lateMs);
    if (lateMs < LATE_MS) return;
    const omitted = this.#late.admit(this.#clock.nowMs());
    if (omitted === null) return;
    this.#logger.warn("event loop stalled", { lateMs: Math.round(lateMs), thresholdMs: LATE_MS, omitted });
  }

  #reportStale(freshness: Freshness | undefined): void {
    if (!freshness?.isStale || !Number.isFinite(freshness.ageMs)) return;
    if (this.#stale.admit(this.#clock.nowMs()) === null) return;
    this.#logger.warn("the state is stale", { ageMs: Math.round(freshness.ageMs) });
  }

  #reportStalled(waitingMs: number): void {
    if (waitingMs < STALLED_WRITE_MS) return;
    if (this.#stalled.admit(this.#clock.nowMs()) === null) return;
    this.#logger.error("log write stalled", { waitingMs: Math.round(waitingMs) });
  }
}

/** Admits one event per interval and counts the others. */
class RateLimiter {
  readonly #intervalMs: number;
  #nextMs = Number.NEGATIVE_INFINITY;
  #dropped = 0;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /**
   * Lets an event through if the interval since the last such event has passed, and otherwise drops it.
   * @returns null if the event is dropped; otherwise the number of events dropped since the last one that was let through.
   */
  admit(nowMs: number): number | null {
    if (nowMs < this.#nextMs) {
      this.#dropped++;
      return null;
    }
    const dropped = this.#dropped;
    this.#dropped = 0;
    this.#nextMs = nowMs + this.#intervalMs;
    return dropped;
  }
}
