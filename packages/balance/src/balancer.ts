import { BALANCE_POLICIES, type BalancePolicy, type Rng } from "@dister/types";
import { type Candidate, invalid } from "./candidate.ts";
import { CandidatePool } from "./candidate-pool.ts";
import { buildExplanation, type Explanation } from "./explanation.ts";
import { BoundedHash, type LoadBound } from "./policies/bounded-hash.ts";
import { FirstInOrder } from "./policies/first-in-order.ts";
import { SmoothRoundRobin } from "./policies/smooth-round-robin.ts";
import type { Entry, Strategy } from "./policies/strategy.ts";
import { WeightedDraw } from "./policies/weighted-draw.ts";
import { checkSlowStart, type SlowStart } from "./slow-start.ts";

export interface BalancerComponents {
  /** The policy `priority` draws one random number per choice. The other policies use none. */
  readonly rng: Pick<Rng, "next">;
  /** Monotonic milliseconds, the clock of `healthySinceMs`; required for slow start only. */
  readonly nowMs?: (() => number) | undefined;
}

export interface BalancerOptions<T> {
  readonly policy: BalancePolicy;
  /**
   * Identifies a candidate across updates; distinct within a list. `hash` ranks by it, `round-robin` keeps turns by it.
   * Default: the position.
   */
  readonly idOf?: ((candidate: T, position: number) => string) | undefined;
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
}

/**
 * Chooses from a list of candidates. A candidate is eligible if it is alive, not excluded, and has a weight above 0.
 *
 * Policy `hash` requires a non-empty `key`; the others ignore it.
 */
export interface Balancer<T extends Candidate> {
  readonly policy: BalancePolicy;
  /** Number of eligible candidates. */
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
  set(id: string, candidate: T): void;
  delete(id: string): void;
  /**
   * Returns one candidate, undefined when none is eligible. Takes logarithmic time, with `hash` linear time.
   * @throws DisterError `DISTER_ERR_INVALID` naming `key`, or the load of a candidate.
   */
  pick(key?: string): T | undefined;
  /**
   * Returns up to `count` distinct candidates in the order of choice; the first is chosen as by `pick`. With `round-robin`, only
   * the first uses up its turn. Takes as long as `count` picks.
   * @param count - an integer, 1 or more.
   */
  pickMany(count: number, key?: string): T[];
  /** Chooses like `pickMany` and returns the reasons. */
  explain(count?: number, key?: string): Explanation<T>;
}

/**
 * Creates a balancer. The README of this package describes the policies.
 * @throws DisterError `DISTER_ERR_INVALID` naming the option or the candidate's field.
 */
export function createBalancer<T extends Candidate>(
  components: BalancerComponents,
  options: BalancerOptions<T>,
  candidates: readonly T[] = [],
): Balancer<T> {
  const balancer = new ListBalancer(components, options);
  balancer.update(candidates);
  return balancer;
}

class ListBalancer<T extends Candidate> implements Balancer<T> {
  readonly policy: BalancePolicy;
  readonly #pool: CandidatePool<T>;
  readonly #strategy: Strategy<T>;

  constructor(components: BalancerComponents, options: BalancerOptions<T>) {
    const { policy, slowStart, idOf } = options;
    this.policy = policy;
    this.#strategy = strategyFor(components, options);
    if (slowStart !== undefined) checkSlowStart(slowStart);
    if (slowStart !== undefined && components.nowMs === undefined) {
      throw invalid("nowMs", undefined, "a clock, required for slow start");
    }
    this.#pool = new CandidatePool(
      {
        idOf: idOf ?? ((_candidate, position) => String(position)),
        slowStart,
        nowMs: components.nowMs ?? (() => 0),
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

  set(id: string, candidate: T): void {
    this.#pool.set(id, candidate);
  }

  delete(id: string): void {
    this.#pool.delete(id);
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
    return buildExplanation({ policy: this.policy, members, entries, chosen, reasons, overloaded });
  }

  #pickDistinct(count: number, next: (taken: ReadonlySet<number>) => Entry<T> | undefined): Entry<T>[] {
    if (!Number.isSafeInteger(count) || count < 1) throw invalid("count", count, "an integer, 1 or more");
    this.#pool.refresh();
    const taken = new Set<number>();
    const chosen: Entry<T>[] = [];
    while (chosen.length < count) {
      const entry = next(taken);
      if (entry === undefined) break;
      taken.add(entry.position);
      chosen.push(entry);
    }
    for (const position of taken) this.#strategy.changed(position);
    return chosen;
  }
}

function strategyFor<T extends Candidate>({ rng }: BalancerComponents, options: BalancerOptions<T>): Strategy<T> {
  const { policy, bound, tagOrder } = options;
  if (bound?.factor !== undefined && !(Number.isFinite(bound.factor) && bound.factor >= 1)) {
    throw invalid("bound.factor", bound.factor, "a finite number, 1 or more");
  }
  if (!BALANCE_POLICIES.includes(policy)) throw invalid("policy", policy, `one of ${BALANCE_POLICIES.join(", ")}`);
  const strategies: Record<BalancePolicy, () => Strategy<T>> = {
    priority: () => new WeightedDraw(rng),
    "round-robin": () => new SmoothRoundRobin(),
    hash: () => new BoundedHash(bound),
    first: () => new FirstInOrder(tagOrder ?? []),
  };
  return strategies[policy]();
}
