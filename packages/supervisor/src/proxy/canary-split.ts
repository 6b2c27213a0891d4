// Splits the requests of one proxy between a canary and the old version, and counts what becomes of them.
// It has no clock and no socket. docs/internals/canary.md explains the rules, and what goes wrong without each of them.

import type { Rng } from "@dister/types";
import { type CanaryComparison, latencyBucket, sumComparisons, sumsAfterFailure } from "../core/comparison.ts";
import type { CanaryRules } from "../core/traffic.ts";

/** The assignment of one request's first attempt to the canary or the old version. */
export interface Draw {
  readonly side: "canary" | "old";
  /**
   * The probability with which this request could have gone to the canary. If it is 0, the statistical test that compares the
   * versions ignores a failure of this request.
   */
  readonly share: number;
  readonly startMs: number;
  /**
   * After a failure, the canary *rests*: it gets no requests for a while. This is the number of such rests before this request
   * began.
   */
  readonly restCount: number;
}

/**
 * Failures in this many milliseconds at the start of a comparison are not evidence, because a new process has cold caches and
 * pools.
 */
const WARM_UP_MS = 3_000;
/**
 * The length of a *rest*: after a failure the canary gets no requests for this long, so that one short burst counts once. It
 * doubles until a request succeeds.
 */
const REST = { firstMs: 1_000, maxMs: 8_000 };
/**
 * How many more requests may wait at the canary than is expected from the old version. It limits the harm of a canary that hangs.
 */
const WAITING_EXCESS_MAX = 8;
/** If requests wait at the old version, as long polls do, the canary may have this many times its proportional number waiting. */
const WAITING_SLACK = 1.5;
/** Milliseconds after which a waiting request is overdue. */
const OVERDUE_MS = 1_000;
/** A body that is still being sent this many milliseconds after its request counts as unfinished. */
const UNFINISHED_MS = 3_000;
/**
 * A caller that leaves without a reply after this many milliseconds has given up, which counts as a failure. A caller that leaves
 * sooner has only changed its mind.
 */
const GIVE_UP_MS = 200;

/**
 * Decides which requests go to the canary and which to the old version, and counts their outcomes.
 *
 * The canary is in one of three states. Normally it is *open*, and gets its part of the requests. After a failure it is
 * *resting*, and gets none. It is then *on probation* until a request succeeds, and gets one request at a time, apart from long
 * polls. Whether a request can go to the canary depends only on earlier requests, which keeps the statistical comparison of the
 * versions valid.
 */
export class CanarySplit {
  readonly #rng: Pick<Rng, "next">;
  readonly #warmMs: number;
  readonly #isHarmful: CanaryRules["isHarmful"];
  readonly #tallies = { canary: newTally(), old: newTally() };
  /** The requests that have no outcome yet. */
  readonly #waiting = { canary: new Set<Draw>(), old: new Set<Draw>() };
  /** The requests whose reply body has begun, but has not ended yet. */
  readonly #sending = new Set<Draw>();
  /**
   * How many unanswered requests the canary may have without looking stuck, judging by the unanswered requests at the old
   * version. It is the sum of {@link explainedBy} over those requests.
   */
  #explained = 0;
  #sums = sumComparisons([]).sums;
  #repeated = 0;
  #restCount = 0;
  #restEndMs = 0;
  /**
   * How many times the canary's requests have been paused after a failure, since a request last succeeded at the canary. Each
   * pause doubles the next, up to a limit.
   */
  #streak = 0;

  constructor(rng: Pick<Rng, "next">, nowMs: number, isHarmful?: CanaryRules["isHarmful"]) {
    this.#rng = rng;
    this.#isHarmful = isHarmful;
    this.#warmMs = nowMs + WARM_UP_MS;
  }

  /**
   * Chooses whether a new request goes to the canary or to the old version. The caller must report the request's outcome with
   * `replied`, `failed`, `abandoned`, or `discard`.
   */
  draw(wantedShare: number, nowMs: number): Draw {
    const excess = this.#waiting.canary.size - Math.round(this.#explained);
    const isOpen = nowMs >= this.#restEndMs && excess < (this.#streak > 0 ? 1 : WAITING_EXCESS_MAX);
    const share = isOpen ? wantedShare : 0;
    const side = this.#rng.next() < share ? "canary" : "old";
    const draw = { side, share, startMs: nowMs, restCount: this.#restCount } as const;
    this.#waiting[side].add(draw);
    this.#explained += explainedBy(draw);
    return draw;
  }

  /** Records that the headers of a reply have arrived, with a status that does not count as a failure. */
  replied(draw: Draw, status: number, nowMs: number): void {
    const tally = this.#count(draw);
    if (status >= 400) tally.clientErrors++;
    const bucket = latencyBucket(nowMs - draw.startMs);
    while (tally.latencies.length <= bucket) tally.latencies.push(0);
    tally.latencies[bucket]!++;
    if (draw.side === "old" || draw.restCount !== this.#restCount) return;
    // Rest a canary that answers mostly with 4xx, as when it has lost its routes. Otherwise it would keep its full share until
    // the rollout reads the next report.
    const isLost = tally.clientErrors > tally.requests / 2 && this.#isHarmful?.(this.comparison(nowMs));
    if (isLost) this.#rest(nowMs);
    else this.#streak = 0;
  }

  bodyBegun(draw: Draw): void {
    this.#sending.add(draw);
  }

  bodyEnded(draw: Draw, isComplete: boolean): void {
    if (this.#sending.delete(draw) && !isComplete) this.#tallies[draw.side].unfinished++;
  }

  /**
   * Records that a request has failed. It may follow `replied`, if the body of the reply breaks off. The statistical test ignores
   * an `error` in the first seconds of the comparison, or if the request was already in flight when an earlier failure paused the
   * canary. It always counts a `hang`, because a hang has outlasted any cold start or short burst.
   */
  failed(draw: Draw, kind: "error" | "hang", nowMs: number): void {
    const isAtCanary = draw.side === "canary";
    const isFresh = draw.restCount === this.#restCount;
    this.#count(draw).failures++;
    this.#sending.delete(draw);
    if (kind === "hang" || (isFresh && draw.startMs >= this.#warmMs)) {
      this.#sums = sumsAfterFailure(this.#sums, isAtCanary, draw.share);
    }
    if (isAtCanary && isFresh) this.#rest(nowMs);
  }

  /**
   * Records that the sender of a request has disconnected before the reply began. This counts as a failure if the sender has
   * waited for at least `GIVE_UP_MS`.
   */
  abandoned(draw: Draw, nowMs: number): void {
    if (nowMs - draw.startMs >= GIVE_UP_MS) this.failed(draw, "error", nowMs);
    else this.discard(draw);
  }

  /**
   * Leaves a request out of the counts, because its outcome says nothing about the version that got it. Returns whether the
   * request was still waiting for an outcome.
   */
  discard(draw: Draw): boolean {
    const wasWaiting = this.#waiting[draw.side].delete(draw);
    if (wasWaiting) this.#explained -= explainedBy(draw);
    return wasWaiting;
  }

  /** Records that a request which failed at the canary is retried at a process of the old version. */
  repeated(): void {
    this.#repeated++;
  }

  comparison(nowMs: number): CanaryComparison {
    const lasting = [...this.#sending].filter(({ startMs }) => nowMs - startMs > UNFINISHED_MS);
    const copy = (side: Draw["side"]) => {
      const tally = this.#tallies[side];
      const unfinished = tally.unfinished + lasting.filter((draw) => draw.side === side).length;
      return { ...tally, unfinished, latencies: [...tally.latencies] };
    };
    const overdueAt = (side: Draw["side"]) =>
      [...this.#waiting[side]].filter(({ startMs }) => nowMs - startMs > OVERDUE_MS);
    const explained = overdueAt("old").reduce((sum, draw) => sum + explainedBy(draw), 0);
    // Until the canary has replied once, nothing shows that its waiting requests are long polls.
    const hasReplied = this.#tallies.canary.latencies.length > 0;
    const overdue = Math.max(0, overdueAt("canary").length - (hasReplied ? Math.round(explained) : 0));
    return { canary: copy("canary"), old: copy("old"), sums: this.#sums, repeated: this.#repeated, overdue };
  }

  #rest(nowMs: number): void {
    this.#restCount++;
    this.#restEndMs = nowMs + Math.min(REST.firstMs * 2 ** this.#streak++, REST.maxMs);
  }

  /**
   * Counts a request, unless it has been counted already. Returns the counters of the version that got the request: the canary or
   * the old version.
   */
  #count(draw: Draw) {
    const tally = this.#tallies[draw.side];
    if (this.discard(draw)) tally.requests++;
    return tally;
  }
}

/** Returns how many waiting requests are expected at the canary because this request is waiting at the old version. */
function explainedBy({ side, share }: Draw): number {
  return side === "old" ? (WAITING_SLACK * share) / (1 - share) : 0;
}

function newTally() {
  return { requests: 0, failures: 0, clientErrors: 0, unfinished: 0, latencies: [] as number[] };
}
