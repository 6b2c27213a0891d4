import { DisterError, LIMITS } from "@dister/types";
import { checkArray, checkString, invalidArgument } from "@dister/types/internal/arguments";
import { type Candidate, type CandidateId, checkCandidate, checkFinite, exclusionOf, idText } from "./candidate.ts";
import type { Entries, Entry, Strategy } from "./policies/strategy.ts";
import { SLOW_START_STEPS, type SlowStart, slowStartShare } from "./slow-start.ts";

/**
 * A candidate, with a copy of its fields from the balancer's last update. Changes to the original object take effect only at the
 * next update.
 */
export interface PoolEntry<T> {
  readonly candidate: T;
  /** Identifies it across updates. */
  readonly id: string;
  readonly weight: number;
  /** Why the candidate cannot be chosen; null if it can. */
  readonly excluded: string | null;
  readonly healthySinceMs: number | undefined;
  readonly zone: string | undefined;
}

export interface CandidatePoolOptions<T> {
  readonly idOf: (candidate: T, position: number) => CandidateId;
  readonly slowStart: SlowStart | undefined;
  readonly nowMs: () => number;
  /** Whether the field `zone` of the candidates is read. */
  readonly hasZones: boolean;
}

/**
 * Stores a balancer's validated list of candidates, and tracks which of them are eligible and with what weight. It reports each
 * change to a {@link Strategy}, the algorithm that chooses among them.
 */
export class CandidatePool<T extends Candidate> {
  readonly #options: CandidatePoolOptions<T>;
  readonly #strategy: Strategy<T>;
  /** All candidates, by position. A removed candidate leaves a gap until the next rebuild. */
  #members: (PoolEntry<T> | undefined)[] = [];
  /** The eligible candidates with their current weights, at the same positions as in `#members`. */
  #entries: (Entry<T> | undefined)[] = [];
  #positions = new Map<string, number>();
  /**
   * The number of candidate positions for which the balancing algorithm has allocated room. If the list grows beyond this number,
   * it is rebuilt with more room.
   */
  #capacity = 0;
  #size = 0;
  /** Positions of the candidates in slow start. */
  readonly #warming = new Set<number>();
  /** When the weights of the candidates in slow start must be computed again. */
  #staleAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: CandidatePoolOptions<T>, strategy: Strategy<T>) {
    this.#options = options;
    this.#strategy = strategy;
  }

  /** All candidates by position. */
  get members(): readonly (PoolEntry<T> | undefined)[] {
    return this.#members;
  }

  get entries(): Entries<T> {
    return this.#entries;
  }

  /** Number of eligible candidates. */
  get size(): number {
    return this.#size;
  }

  /**
   * Replaces the list.
   * @throws DisterError `DISTER_ERR_INVALID` naming the field; the old list stays in use.
   */
  update(candidates: readonly T[]): void {
    checkArray("candidates", candidates);
    if (candidates.length > LIMITS.serviceInstancesMax) {
      throw invalidArgument("candidates", candidates, `at most ${LIMITS.serviceInstancesMax} candidates`);
    }
    const seen = new Map<string, number>();
    const members = Array.from(candidates, (candidate, position): PoolEntry<T> => {
      checkCandidate(candidate, position);
      const id = idText(`candidates.${position}.id`, this.#options.idOf(candidate, position));
      const before = seen.get(id);
      if (before !== undefined) {
        const details = {
          field: `candidates.${position}`,
          got: `the id of candidates.${before}`,
          allowed: "each id once",
        };
        throw new DisterError("DISTER_ERR_INVALID", details);
      }
      seen.set(id, position);
      return memberOf(id, candidate, this.#zoneOf(candidate, position));
    });
    this.#rebuild(members, this.#nowMs());
  }

  /**
   * Replaces the candidate with this id, or appends it.
   * @throws DisterError `DISTER_ERR_INVALID` naming the field.
   */
  set(id: string, candidate: T): void {
    checkCandidate(candidate, id);
    const nowMs = this.#nowMs();
    const member = memberOf(id, candidate, this.#zoneOf(candidate, id));
    const position = this.#positions.get(id) ?? this.#members.length;
    this.#positions.set(id, position);
    this.#members[position] = member;
    if (position === this.#capacity) this.#rebuild(this.#members, nowMs);
    else this.#weigh(position, nowMs);
  }

  delete(id: string): void {
    const position = this.#positions.get(id);
    if (position === undefined) return;
    const nowMs = this.#nowMs();
    this.#positions.delete(id);
    this.#members[position] = undefined;
    if (2 * this.#positions.size < this.#members.length) this.#rebuild(this.#members, nowMs);
    else this.#weigh(position, nowMs);
  }

  /** Advances slow start if its next step is due. */
  refresh(): void {
    if (this.#warming.size === 0) return;
    const nowMs = this.#nowMs();
    if (nowMs < this.#staleAtMs) return;
    this.#staleAtMs = nowMs + this.#options.slowStart!.durationMs / SLOW_START_STEPS;
    for (const position of this.#warming) this.#weigh(position, nowMs);
  }

  /**
   * Rebuilds the list of candidates without the gaps that removed candidates have left. It reserves room for twice as many
   * candidates, so that rebuilds are rare.
   */
  #rebuild(withGaps: readonly (PoolEntry<T> | undefined)[], nowMs: number): void {
    const members = withGaps.filter((member) => member !== undefined);
    this.#members = members;
    this.#positions = new Map(members.map(({ id }, position) => [id, position]));
    this.#capacity = 2 * members.length;
    this.#warming.clear();
    this.#entries = members.map((_member, position) => this.#entryAt(position, nowMs));
    this.#size = this.#entries.filter(Boolean).length;
    this.#strategy.reset(this.#entries, this.#capacity);
    for (const position of members.keys()) this.#strategy.changed(position);
  }

  #weigh(position: number, nowMs: number): void {
    const entry = this.#entryAt(position, nowMs);
    if (entry === undefined || entry.slowStartShare === 1) this.#warming.delete(position);
    this.#size += Number(entry !== undefined) - Number(this.#entries[position] !== undefined);
    this.#entries[position] = entry;
    this.#strategy.changed(position);
  }

  #entryAt(position: number, nowMs: number): Entry<T> | undefined {
    const member = this.#members[position];
    if (member?.excluded !== null) return undefined;
    const { candidate, id, weight, healthySinceMs, zone } = member;
    const { slowStart } = this.#options;
    const warm = slowStart === undefined ? 1 : slowStartShare(healthySinceMs, nowMs, slowStart);
    if (warm < 1) this.#warming.add(position);
    return { candidate, position, id, weight: weight * warm, slowStartShare: warm, fullWeight: weight, zone };
  }

  #zoneOf(candidate: T, place: CandidateId): string | undefined {
    const zone = this.#options.hasZones ? candidate.zone : undefined;
    if (zone !== undefined) checkString(`candidates.${place}.zone`, zone, 0);
    return zone as string | undefined;
  }

  #nowMs(): number {
    if (this.#options.slowStart === undefined) return 0;
    const nowMs = this.#options.nowMs();
    checkFinite("the result of nowMs", nowMs);
    return nowMs;
  }
}

function memberOf<T extends Candidate>(id: string, candidate: T, zone: string | undefined): PoolEntry<T> {
  const { weight = 1, healthySinceMs } = candidate;
  return { candidate, id, weight, excluded: exclusionOf(candidate), healthySinceMs, zone };
}
