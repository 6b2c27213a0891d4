/** Of all daemons in a run. The limits of the rules are multiples of it. */
export const ELECTION_TIMEOUT_MS = 1_000;
export const MEDIAN_MS_MAX = 5 * ELECTION_TIMEOUT_MS;
export const STALL_MS_MAX = 20 * ELECTION_TIMEOUT_MS;
/** Shorter gaps between writes are no stalls. The many faults that interrupt nothing would make any median look good. */
const STALL_MS_MIN = ELECTION_TIMEOUT_MS;
/** An ordinary election has ended by then. */
const ELECTION_MS = 2 * ELECTION_TIMEOUT_MS;
/** The median of fewer stalls is chance. */
const MEDIAN_STALLS_MIN = 5;

/** Positions of nodes that have no fault, and none on the links between them. */
export type Majority = readonly number[];

/** A time in which no node of a sound majority acknowledged a write. */
export interface Stall {
  readonly majority: Majority;
  readonly durationMs: number;
}

export interface StallSummary {
  readonly count: number;
  readonly medianMs: number;
  readonly longestMs: number;
}

/** Finds the stalls in a sequence of faults and acknowledged writes. Times must not decrease. */
export class Progress {
  readonly #stalls: Stall[] = [];
  /** For each sound majority, since when it is both sound and without a write. */
  #waiting = new Map<string, { readonly majority: Majority; sinceMs: number }>();
  /** The longest wait of the current stall. */
  #current: Stall | undefined;
  /** The time without what was excused. */
  #nowMs = 0;
  #excusedMs = 0;

  /** Sets the majorities that are sound from now on. */
  observe(nowMs: number, majorities: readonly Majority[]): void {
    this.#advance(nowMs);
    const known = this.#waiting;
    this.#waiting = new Map(
      majorities.map((majority) => [majority.join(), known.get(majority.join()) ?? { majority, sinceMs: this.#nowMs }]),
    );
  }

  /** Records that a node has acknowledged a write. */
  acknowledge(nowMs: number, node: number): void {
    this.#advance(nowMs);
    for (const waiting of this.#waiting.values()) if (waiting.majority.includes(node)) waiting.sinceMs = this.#nowMs;
  }

  /** Leaves some time out of all stalls, because the nodes could not run during that time. */
  excuse(durationMs: number): void {
    this.#excusedMs += durationMs;
  }

  /** True during a stall that is longer than an election, and not yet a violation. */
  get isUndecided(): boolean {
    const { durationMs } = this.#longestWait();
    return durationMs > ELECTION_MS && durationMs <= STALL_MS_MAX;
  }

  /** All stalls so far, including one that still lasts. */
  end(): Stall[] {
    return [...this.#stalls, ...(this.#current === undefined ? [] : [this.#current])];
  }

  #advance(nowMs: number): void {
    // A stall lasts until no majority waits any more, so that it counts once for all of them.
    if (this.#current !== undefined && this.#longestWait().durationMs < STALL_MS_MIN) {
      this.#stalls.push(this.#current);
      this.#current = undefined;
    }
    this.#nowMs = Math.max(this.#nowMs, nowMs - this.#excusedMs);
    const wait = this.#longestWait();
    if (wait.durationMs >= (this.#current?.durationMs ?? STALL_MS_MIN)) this.#current = wait;
  }

  #longestWait(): Stall {
    let longest: Stall = { majority: [], durationMs: 0 };
    for (const { majority, sinceMs } of this.#waiting.values()) {
      if (this.#nowMs - sinceMs > longest.durationMs) longest = { majority, durationMs: this.#nowMs - sinceMs };
    }
    return longest;
  }
}

/** All smallest majorities of a cluster that consist of sound nodes with sound links in both directions. */
export function soundMajorities(
  size: number,
  isSound: { node(position: number): boolean; link(from: number, to: number): boolean },
): Majority[] {
  const quorum = Math.floor(size / 2) + 1;
  let groups: Majority[] = [[]];
  for (let node = 0; node < size; node++) {
    if (!isSound.node(node)) continue;
    const reached = groups.filter((group) => group.every((one) => isSound.link(one, node) && isSound.link(node, one)));
    groups = [...groups, ...reached.filter(({ length }) => length < quorum).map((group) => [...group, node])];
  }
  return groups.filter(({ length }) => length === quorum);
}

export function summarizeStalls(stalls: readonly Stall[]): StallSummary {
  const sorted = stalls.map(({ durationMs }) => Math.round(durationMs)).sort((a, b) => a - b);
  return { count: sorted.length, medianMs: sorted[sorted.length >> 1] ?? 0, longestMs: sorted.at(-1) ?? 0 };
}

/** One text for each stall that is too long. */
export function stallViolations(stalls: readonly Stall[]): string[] {
  return stalls
    .filter(({ durationMs }) => durationMs > STALL_MS_MAX)
    .map(({ majority, durationMs }) => {
      const nodes = majority.map((position) => position + 1).join(", ");
      return `the sound nodes ${nodes} acknowledged no write for ${Math.round(durationMs)} ms, expected at most ${STALL_MS_MAX}`;
    });
}

/** @param stalls - those of a complete run. */
export function medianViolations(stalls: readonly Stall[]): string[] {
  const { count, medianMs } = summarizeStalls(stalls);
  if (count < MEDIAN_STALLS_MIN || medianMs <= MEDIAN_MS_MAX) return [];
  return [`the median of ${count} stalls of a sound majority is ${medianMs} ms, expected at most ${MEDIAN_MS_MAX}`];
}
