import { BALANCE_POLICIES, type BalancePolicy, type Rng } from "@dister/types";
import {
  checkArray,
  checkFields,
  checkFunction,
  checkInteger,
  checkMethods,
  checkNoSurplus,
  checkNumber,
  checkOneOf,
  checkString,
} from "@dister/types/internal/arguments";
import { type Candidate, type CandidateId, checkTags, idText } from "./candidate.ts";
import { CandidatePool } from "./candidate-pool.ts";
import { buildExplanation, type Explanation } from "./explanation.ts";
import { BoundedHash, type LoadBound } from "./policies/bounded-hash.ts";
import { FirstInOrder } from "./policies/first-in-order.ts";
import { followsZones, OwnZoneFirst } from "./policies/own-zone-first.ts";
import { SmoothRoundRobin } from "./policies/smooth-round-robin.ts";
import type { Entry, Strategy } from "./policies/strategy.ts";
import { WeightedDraw } from "./policies/weighted-draw.ts";
import { checkSlowStart, type SlowStart } from "./slow-start.ts";

/** How a balancer chooses. The options cannot be changed later; only the candidates can. */
export interface BalancerOptions<T> {
  /** `weighted` chooses at random by weight, `round-robin` in turns by weight, `hash` by a key, and `first` in a fixed order. */
  readonly policy: BalancePolicy;
  /**
   * Identifies a candidate across updates; distinct within a list. `hash` ranks by it, `round-robin` keeps turns by it.
   * Default: the position.
   */
  readonly idOf?: ((candidate: T, position: number) => CandidateId) | undefined;
  /** Raises a candidate's weight gradually after it becomes healthy. Default: candidates start with their full weight. */
  readonly slowStart?: SlowStart | undefined;
  /**
   * For the policy `hash`: limits the load of each candidate, by sending the keys of an overloaded candidate to another one.
   * Default: load is ignored.
   */
  readonly bound?: LoadBound<T> | undefined;
  /**
   * For the policy `first`: tags in order of preference. A candidate whose tag is earlier in this list is chosen first. Default:
   * candidates are preferred in the order of their own list.
   */
  readonly tagOrder?: readonly string[] | undefined;
  /**
   * The caller's zone. Only the candidates with this `zone` are chosen, while they have at least half the weight of an average
   * zone. The policies `hash` and `first` ignore it. Default: zones are ignored.
   */
  readonly zone?: string | undefined;
  /** The policy `weighted` draws one random number per choice. The other policies use none. Default: `Math.random`. */
  readonly rng?: Pick<Rng, "next"> | undefined;
  /** The clock of `healthySinceMs`, in milliseconds. Only slow start reads it. Default: `Date.now`. */
  readonly nowMs?: (() => number) | undefined;
}

/**
 * Chooses from a list of candidates. A candidate is eligible if it is alive, not excluded, and has a weight above 0.
 *
 * Policy `hash` requires a non-empty `key`; the others ignore it.
 */
export interface Balancer<T extends Candidate> {
  readonly policy: BalancePolicy;
  /** Number of eligible candidates, in all zones. */
  readonly size: number;
  /**
   * Replaces the list. Later changes of the array or its candidates have no effect.
   * @throws DisterError `DISTER_ERR_INVALID` naming the field, for example `candidates.2.weight`; the old list stays in use.
   */
  update(candidates: readonly T[]): void;
  /**
   * Replaces the candidate with this id, or appends one. Takes logarithmic time on average, as does `delete`.
   * @throws DisterError `DISTER_ERR_INVALID` naming the field; the old candidate stays in use.
   */
  set(id: CandidateId, candidate: T): void;
  /** Removes the candidate with this id. An unknown id is ignored. */
  delete(id: CandidateId): void;
  /**
   * Returns one candidate, undefined when none is eligible. Takes logarithmic time, with `hash` linear time.
   * @throws DisterError `DISTER_ERR_INVALID` naming `key`, or the load of a candidate.
   */
  pick(key?: string): T | undefined;
  /**
   * Returns up to `count` distinct candidates in the order of choice; the first is chosen as by `pick`. With `round-robin`, only
   * the first uses up its turn. While choices stay in a zone, all are from that zone. Takes as long as `count` picks.
   * @param count - an integer, 1 or more.
   */
  pickMany(count: number, key?: string): T[];
  /** Chooses like `pickMany` and returns the reasons. */
  explain(count?: number, key?: string): Explanation<T>;
}

/**
 * Creates a balancer. The README of this package describes the policies.
 * @throws DisterError `DISTER_ERR_INVALID` naming the option or the candidate's field.
 * @example
 * ```js
 * const backends = [{ host: "10.0.0.1", weight: 3 }, { host: "10.0.0.2" }];
 * const balancer = createBalancer(backends, { policy: "hash", idOf: ({ host }) => host });
 * console.log(balancer.pick("user 7").host); // always the same host for this user
 * ```
 */
export function createBalancer<T extends Candidate>(
  candidates: readonly T[],
  options: BalancerOptions<T>,
  ...surplus: undefined[]
): Balancer<T> {
  checkNoSurplus(surplus);
  checkArray("candidates", candidates);
  checkOptions(options);
  const balancer = new ListBalancer(options);
  balancer.update(candidates);
  return balancer;
}

/** The balancer of {@link createBalancer}. It trusts its options. */
export class ListBalancer<T extends Candidate> implements Balancer<T> {
  readonly policy: BalancePolicy;
  readonly #pool: CandidatePool<T>;
  readonly #strategy: Strategy<T>;
  readonly #zone: string | undefined;

  constructor(options: BalancerOptions<T>) {
    const { policy, slowStart, idOf, zone } = options;
    const create = (): Strategy<T> => strategyFor(options);
    this.policy = policy;
    this.#zone = zone;
    this.#strategy = zone !== undefined && followsZones(policy) ? new OwnZoneFirst(zone, create) : create();
    this.#pool = new CandidatePool(
      {
        idOf: idOf ?? ((_candidate, position) => String(position)),
        slowStart,
        nowMs: options.nowMs ?? Date.now,
        hasZones: zone !== undefined,
      },
      this.#strategy,
    );
  }

  get size(): number {
    return this.#pool.size;
  }

  update(candidates: readonly T[]): void {
    this.#pool.update(candidates);
  }

  set(id: CandidateId, candidate: T): void {
    this.#pool.set(idText("id", id), candidate);
  }

  delete(id: CandidateId): void {
    this.#pool.delete(idText("id", id));
  }

  pick(key?: string): T | undefined {
    this.#pool.refresh();
    return this.#strategy.next(key)?.candidate;
  }

  pickMany(count: number, key?: string): T[] {
    return this.#pickDistinct(count, (taken) => this.#strategy.nextOf({ taken }, key)).map(
      ({ candidate }) => candidate,
    );
  }

  /**
   * Like `pickMany`, but while choices stay in a zone, it chooses among the candidates of the other zones. It is static, because
   * the methods of a balancer are public.
   */
  static pickElsewhere<T extends Candidate>(balancer: ListBalancer<T>, count: number, key?: string): T[] {
    return balancer
      .#pickDistinct(count, (taken) => balancer.#strategy.nextOf({ taken, leavesZone: true }, key))
      .map(({ candidate }) => candidate);
  }

  explain(count = 1, key?: string): Explanation<T> {
    const reasons: string[] = [];
    const overloaded = new Map<number, string>();
    const chosen = this.#pickDistinct(count, (taken) =>
      this.#strategy.nextOf(
        {
          taken,
          explain: (reason) => reasons.push(reason),
          overloaded: (position, load) => overloaded.set(position, load),
        },
        key,
      ),
    );
    const { members, entries } = this.#pool;
    return buildExplanation({ policy: this.policy, zone: this.#zone, members, entries, chosen, reasons, overloaded });
  }

  #pickDistinct(count: number, next: (taken: ReadonlySet<number>) => Entry<T> | undefined): Entry<T>[] {
    checkInteger("count", count, 1);
    this.#pool.refresh();
    const taken = new Set<number>();
    const chosen: Entry<T>[] = [];
    try {
      while (chosen.length < count) {
        const entry = next(taken);
        if (entry === undefined) break;
        taken.add(entry.position);
        chosen.push(entry);
      }
    } finally {
      // The strategy has left the chosen candidates out. They must return even if a function of the caller has thrown.
      for (const position of taken) this.#strategy.changed(position);
    }
    return chosen;
  }
}

function checkOptions<T>(options: BalancerOptions<T>): void {
  checkFields("options", options, ["policy", "idOf", "slowStart", "bound", "tagOrder", "zone", "rng", "nowMs"]);
  const { policy, idOf, slowStart, bound, tagOrder, zone, rng, nowMs } = options;
  checkOneOf("policy", policy, BALANCE_POLICIES);
  if (idOf !== undefined) checkFunction("idOf", idOf);
  if (slowStart !== undefined) checkSlowStart(slowStart);
  if (tagOrder !== undefined) checkTags("tagOrder", tagOrder);
  if (zone !== undefined) checkString("zone", zone, 1);
  if (rng !== undefined) checkMethods("rng", rng, ["next"]);
  if (nowMs !== undefined) checkFunction("nowMs", nowMs);
  if (bound === undefined) return;
  checkFields("bound", bound, ["loadOf", "factor"]);
  checkFunction("bound.loadOf", bound.loadOf);
  if (bound.factor !== undefined) checkNumber("bound.factor", bound.factor, 1, Number.MAX_VALUE);
}

function strategyFor<T extends Candidate>(options: BalancerOptions<T>): Strategy<T> {
  const { policy, bound, tagOrder, rng = { next: Math.random } } = options;
  const strategies: Record<BalancePolicy, () => Strategy<T>> = {
    weighted: () => new WeightedDraw(rng),
    "round-robin": () => new SmoothRoundRobin(),
    hash: () => new BoundedHash(bound),
    first: () => new FirstInOrder(tagOrder ?? []),
  };
  return strategies[policy]();
}
