import type { Clock, Logger, Timer } from "@dister/types";
import type { ObserverReport } from "../../peers/member-messages.ts";

/** Maximum time between two reports of a member, in milliseconds. */
export const VOTES_EVERY_MS = 2_000;

/** Time in which changes are batched, in milliseconds. */
const COALESCE_MS = 20;
/** Delay before the next call while reports are left over, in milliseconds. `RETRY_MS` is the delay after a failed call. */
const MORE_MS = 20;
const RETRY_MS = 500;
/** Maximum number of reports in one call. */
const VOTES_MAX = 1_000;
/** How often all reports are sent again, so that the leader has current latencies and outputs, in milliseconds. */
export const ALL_EVERY_MS = 5 * VOTES_EVERY_MS;

interface SenderParts {
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Sends reports to the leader; resolves with undefined without a leader, on the leader itself, and for an agent.
   * @param isAll - true in the first call after `sendAll`.
   */
  readonly send: (votes: ObserverReport[], isAll: boolean) => Promise<{ readonly wantsAll: boolean } | undefined>;
  /**
   * Set for an agent, whose heartbeats say that its results still hold. It sends no empty reports, unless it is asked. The function
   * returns the milliseconds between two times at which it sends all results.
   */
  readonly agentEveryMs?: () => number;
  readonly keys: () => Iterable<string>;
  readonly vote: (key: string) => ObserverReport | undefined;
}

/** Sends the check results of this node to the leader: changes at once, all results periodically. */
export class ReportSender {
  readonly #parts: SenderParts;
  /** The keys of the checks whose reports are waiting to be sent. */
  readonly #changed = new Set<string>();
  /**
   * While this node sends the results of all its checks to the leader, this iterates over the checks that are still to be queued.
   */
  #rest: Iterator<string> | undefined;
  #timer: Timer | null = null;
  /** Due time of the timer. */
  #dueMs = 0;
  #sending = false;
  #stopped = false;
  /** When all reports are sent next. */
  #allDueMs: number;
  /** True from `sendAll` until the next call begins, and again if that call fails. */
  #isAsked = false;

  constructor(parts: SenderParts) {
    this.#parts = parts;
    this.#allDueMs = parts.clock.nowMs() + ALL_EVERY_MS;
    this.#plan(VOTES_EVERY_MS);
  }

  changed(key: string): void {
    this.#changed.add(key);
    this.#plan(COALESCE_MS);
  }

  /**
   * Sends the results of all of this node's checks again. This is needed after an election, because a new leader has no results.
   */
  sendAll(): void {
    this.#isAsked = true;
    this.#addAll();
    this.#plan(COALESCE_MS);
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #plan(ms: number): void {
    if (this.#stopped || this.#sending) return;
    const { clock } = this.#parts;
    const dueMs = clock.nowMs() + ms;
    if (this.#timer !== null && this.#dueMs <= dueMs) return;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    this.#timer = clock.setTimer(ms, () => void this.#send());
  }

  async #send(): Promise<void> {
    const { send, clock, vote, logger } = this.#parts;
    if (clock.nowMs() >= this.#allDueMs) this.#addAll();
    const sent = this.#takeKeys();
    const isAll = this.#isAsked;
    this.#isAsked = false;
    this.#sending = true;
    this.#timer = null;
    let nextMs = VOTES_EVERY_MS;
    try {
      const votes = sent.map(vote).filter((one) => one !== undefined);
      const reply = this.#isNeeded(votes, isAll) ? await send(votes, isAll) : undefined;
      if (reply?.wantsAll) this.#addAll();
      const hasLeader = reply !== undefined || this.#parts.agentEveryMs !== undefined;
      if (hasLeader && (this.#changed.size > 0 || this.#rest !== undefined)) nextMs = MORE_MS;
    } catch (error) {
      for (const key of sent) this.#changed.add(key);
      this.#isAsked ||= isAll;
      nextMs = RETRY_MS;
      logger.debug("cannot send reports to the leader, retrying", { error });
    }
    this.#sending = false;
    this.#plan(nextMs);
  }

  /** A member with checks also sends empty reports, which tell the leader that its results still hold. */
  #isNeeded(votes: readonly ObserverReport[], isAll: boolean): boolean {
    if (this.#parts.agentEveryMs !== undefined) return votes.length > 0 || isAll;
    const [anyKey] = this.#parts.keys();
    return anyKey !== undefined;
  }

  #addAll(): void {
    const { clock, agentEveryMs } = this.#parts;
    this.#allDueMs = clock.nowMs() + (agentEveryMs?.() ?? ALL_EVERY_MS);
    this.#rest = this.#parts.keys()[Symbol.iterator]();
  }

  /**
   * Takes the keys of the checks whose results go into the next call to the leader out of the queue. Checks whose results have
   * changed come first.
   */
  #takeKeys(): string[] {
    while (this.#rest !== undefined && this.#changed.size < VOTES_MAX) {
      const next = this.#rest.next();
      if (next.done) this.#rest = undefined;
      else this.#changed.add(next.value);
    }
    const keys: string[] = [];
    for (const key of this.#changed.keys()) {
      if (keys.length === VOTES_MAX) break;
      keys.push(key);
      this.#changed.delete(key);
    }
    return keys;
  }
}
