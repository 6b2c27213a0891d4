import {
  addTallies,
  FIRST_HITS_MAX,
  SYMPTOMS,
  type Symptom,
  type Tally,
  type Unit,
  type VoterHit,
} from "../core/counts.ts";

/** The callers after which a window starts again, so that harm which begins late is not diluted. */
const WINDOW_CALLERS: Readonly<Record<Unit, number>> = { visitors: 200, requests: 2_000, checks: 2_000 };
/** A window also starts again after this time. Otherwise the regular users of a small site would be counted once and for all. */
const WINDOW_MS = 3_600_000;
/** The baseline is halved when it is larger than this many windows, so that it follows the site. */
const BASELINE_WINDOWS = 10;
const CALLER_BIT = 1 << SYMPTOMS.length;
export const NO_CALLERS: Tally = { callers: 0 };

/** One caller with one outcome. */
export interface Vote {
  /** A voter counts once in each column. Without one, each vote counts. */
  readonly voter: number | undefined;
  readonly symptom: Symptom | undefined;
  /** Whether the caller has reached the version that is being judged. */
  readonly isJudged: boolean;
  readonly nowMs: number;
}

/** The counts of one row of the table of routes. Its size is fixed. */
export class Counter {
  readonly #windowCallers: number;
  /** The full windows of earlier versions. */
  #earlier: Tally;
  #stable = new Window();
  #judged: Window;

  constructor(unit: Unit, baseline = NO_CALLERS, recent = NO_CALLERS) {
    this.#windowCallers = WINDOW_CALLERS[unit];
    this.#earlier = baseline;
    this.#judged = new Window(recent);
  }

  get baseline(): Tally {
    return addTallies(this.#earlier, this.#stable.tally);
  }

  get recent(): Tally {
    return { ...this.#judged.tally };
  }

  get firstHits(): readonly VoterHit[] | undefined {
    return this.#judged.firstHits;
  }

  get baselineCallers(): number {
    return this.#earlier.callers + this.#stable.tally.callers;
  }

  get callers(): number {
    return this.baselineCallers + this.#judged.tally.callers;
  }

  /** Returns whether the caller is new in its window. */
  add(vote: Vote): boolean {
    if (vote.isJudged) {
      if (this.#judged.isOver(this.#windowCallers, vote.nowMs)) this.forgetRecent();
      return this.#judged.add(vote);
    }
    if (this.#stable.isOver(this.#windowCallers, vote.nowMs)) {
      this.#remember(this.#stable.tally);
      this.#stable = new Window();
    }
    return this.#stable.add(vote);
  }

  /** Whether the recent callers have met a symptom more than twice as often as the callers in the baseline. */
  isWorse(symptom: Symptom): boolean {
    const recent = this.#judged.tally;
    const baselineHits = (this.#earlier[symptom] ?? 0) + (this.#stable.tally[symptom] ?? 0);
    return (recent[symptom] ?? 0) * (this.baselineCallers + 1) > 2 * baselineHits * recent.callers;
  }

  forgetRecent(): void {
    this.#judged = new Window();
  }

  /** Called when a version is no longer judged. Its counts become the baseline, unless they would lower what the next version must meet. */
  settle(): void {
    if (!SYMPTOMS.some((symptom) => this.isWorse(symptom))) this.#remember(this.#judged.tally);
    this.forgetRecent();
  }

  #remember(tally: Tally): void {
    const sum = addTallies(this.#earlier, tally);
    const halves = Object.entries(sum).map(([column, count]) => [column, Math.floor(count! / 2)]);
    this.#earlier = sum.callers > BASELINE_WINDOWS * this.#windowCallers ? Object.fromEntries(halves) : sum;
  }
}

class Window {
  readonly tally: { -readonly [Name in keyof Tally]: Tally[Name] };
  firstHits: readonly VoterHit[] | undefined;
  /** For each voter, a bit for each column in which it was counted. */
  readonly #counted = new Map<number, number>();
  #sinceMs: number | undefined;

  constructor(tally = NO_CALLERS) {
    this.tally = { ...tally };
  }

  isOver(callersMax: number, nowMs: number): boolean {
    return this.tally.callers >= callersMax || nowMs - (this.#sinceMs ?? nowMs) > WINDOW_MS;
  }

  add({ voter, symptom, nowMs }: Vote): boolean {
    const before = voter === undefined ? 0 : (this.#counted.get(voter) ?? 0);
    const symptomBit = symptom === undefined ? 0 : 1 << SYMPTOMS.indexOf(symptom);
    const after = before | CALLER_BIT | symptomBit;
    if (after === before) return false;
    this.#sinceMs ??= nowMs;
    if (voter !== undefined) this.#counted.set(voter, after);
    if (before === 0) this.tally.callers++;
    if (symptom !== undefined) this.tally[symptom] = (this.tally[symptom] ?? 0) + 1;
    if (symptom !== undefined && voter !== undefined) this.#noteHit({ voter, symptom });
    return before === 0;
  }

  #noteHit(hit: VoterHit): void {
    const { firstHits = [] } = this;
    if (firstHits.length < FIRST_HITS_MAX) this.firstHits = [...firstHits, hit];
  }
}
