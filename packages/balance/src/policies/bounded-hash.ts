import { invalidArgument } from "@dister/types/internal/arguments";
import { hashOf, ID_SEED, KEY_SEED, scoreOf, winsTie } from "../rendezvous.ts";
import { type Draw, type Entries, type Entry, formatNumber, type Strategy } from "./strategy.ts";

/**
 * Limits the load of each candidate under the policy `hash`. If the best candidate for a key has too much load, the key goes to
 * its next best candidate.
 */
export interface LoadBound<T> {
  /** Current load of the candidate, for example open requests: finite, 0 or more. Called at each pick. */
  readonly loadOf: (candidate: T) => number;
  /**
   * How far a candidate's load may exceed its fair part of the total load, as a factor: 1 or more, default 1.25.
   * Near 1, the load is even, but many keys move to another candidate. With a large factor, keys stay where they are, but the
   * load is uneven.
   */
  readonly factor?: number | undefined;
}

export const BOUND_FACTOR = 1.25;

/** Converts a score to a number between 0 and 1: (score + 0.5) * UNIT. */
const UNIT = 2 ** -32;

/**
 * Policy `hash`, weighted rendezvous hashing: with s the score of key and candidate as a number between 0 and 1, the lowest
 * -ln(s) / weight wins. Each candidate gets keys in proportion to its weight, and one that is added or removed moves only its
 * own share of the keys. Each choice scores all candidates.
 */
export class BoundedHash<T> implements Strategy<T> {
  readonly #bound: LoadBound<T> | undefined;
  #entries: Entries<T> = [];
  #hashes = new Int32Array(0);
  /** 1 / weight for each position; 0 where there is no eligible candidate. */
  #inverses = new Float64Array(0);

  constructor(bound: LoadBound<T> | undefined) {
    this.#bound = bound;
  }

  reset(entries: Entries<T>, capacity: number): void {
    this.#entries = entries;
    this.#hashes = new Int32Array(capacity);
    this.#inverses = new Float64Array(capacity);
  }

  changed(position: number): void {
    const entry = this.#entries[position];
    this.#hashes[position] = hashOf(entry?.id ?? "", ID_SEED);
    this.#inverses[position] = entry === undefined ? 0 : 1 / entry.weight;
  }

  next(key: string | undefined): Entry<T> | undefined {
    const keyHash = hashOf(checkedKey(key), KEY_SEED);
    return this.#best(keyHash, NONE, this.#withRoom(FIRST_DRAW));
  }

  nextOf(draw: Draw, key: string | undefined): Entry<T> | undefined {
    const keyHash = hashOf(checkedKey(key), KEY_SEED);
    const room = this.#withRoom(draw);
    const best = this.#best(keyHash, draw.taken, room);
    const count = () => room?.filter((has) => has).length ?? this.#entries.filter(Boolean).length - draw.taken.size;
    if (best !== undefined) draw.explain?.(`best score for the key among ${count()}`);
    return best;
  }

  /**
   * Returns the best candidate for a hashed key. It skips the positions in `taken`, which were chosen already, and those for
   * which `room` is false, which have reached their load limit.
   */
  #best(keyHash: number, taken: ReadonlySet<number>, room?: readonly boolean[]): Entry<T> | undefined {
    const hashes = this.#hashes;
    const inverses = this.#inverses;
    let best = -1;
    let bestScore = 0;
    let bestCost = Number.POSITIVE_INFINITY;
    for (let at = 0, count = this.#entries.length; at < count; at++) {
      const score = scoreOf(keyHash, hashes[at]!);
      const inverse = inverses[at]!;
      const share = (score + 0.5) * UNIT;
      // Skip the logarithm for most candidates: 1 - s is a lower bound of -ln(s).
      if ((1 - share) * inverse > bestCost || inverse === 0) continue;
      const cost = -Math.log(share) * inverse;
      if (cost > bestCost || room?.[at] === false) continue;
      if (taken.size > 0 && taken.has(at)) continue;
      if (cost === bestCost && score === bestScore && !winsTie(keyHash, this.#idAt(at), this.#idAt(best))) continue;
      best = at;
      bestScore = score;
      bestCost = cost;
    }
    return this.#entries[best];
  }

  /** Returns the position of the candidate with the lowest load relative to its weight. In a tie, the first wins. */
  #leastLoaded(loads: readonly number[]): number {
    const inverses = this.#inverses;
    const relative = (at: number): number => (inverses[at] ? loads[at]! * inverses[at] : Number.POSITIVE_INFINITY);
    return loads.reduce((best, _load, at) => (relative(at) < relative(best) || !inverses[best] ? at : best), 0);
  }

  #idAt(at: number): string {
    return this.#entries[at]!.id;
  }

  /**
   * Returns, for each candidate, whether it can be chosen: it has not been chosen already, and its load is below its limit. The
   * limit is the candidate's share of the total load, including this pick, times `bound.factor`. Returns undefined if the option
   * `bound` is not set.
   */
  #withRoom({ taken, overloaded }: Draw): boolean[] | undefined {
    const bound = this.#bound;
    if (bound === undefined) return undefined;
    const loads = this.#entries.map((entry, at) => (entry ? checkedLoad(bound.loadOf(entry.candidate), at) : 0));
    const total = this.#entries.reduce((sum, entry) => sum + (entry?.weight ?? 0), 0);
    const factor = bound.factor ?? BOUND_FACTOR;
    const allowed = factor * (loads.reduce((sum, load) => sum + load, 0) + 1);
    const leastLoaded = this.#leastLoaded(loads);
    return this.#entries.map((entry, at) => {
      if (entry === undefined || taken.has(at)) return false;
      // The limits sum up to more than the total load, so the least loaded candidate always has room; with huge loads
      // only rounding could deny that.
      const limit = Math.ceil((allowed * entry.weight) / total);
      if (loads[at]! < limit || at === leastLoaded) return true;
      overloaded?.(at, `load ${formatNumber(loads[at]!)}, limit ${limit}`);
      return false;
    });
  }
}

const NONE: ReadonlySet<number> = new Set();
const FIRST_DRAW: Draw = { taken: NONE };

function checkedKey(key: string | undefined): string {
  if (typeof key !== "string" || key === "") {
    throw invalidArgument("key", key, "a non-empty string with policy hash");
  }
  return key;
}

function checkedLoad(load: number, position: number): number {
  if (!(Number.isFinite(load) && load >= 0)) {
    throw invalidArgument(`candidates.${position}.load`, load, "a finite number, 0 or more");
  }
  return load;
}
