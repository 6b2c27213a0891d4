import type { InstanceView } from "./records.ts";

/** The balancing policies. `@dister/balance` implements them. */
export const BALANCE_POLICIES = Object.freeze(["weighted", "round-robin", "hash", "first"] as const);
/**
 * How a candidate is chosen: `weighted` at random by weight, `round-robin` in turns by weight, `hash` by a key, and `first` in
 * a fixed order.
 */
export type BalancePolicy = (typeof BALANCE_POLICIES)[number];

/** In place of the name of a zone: no zone is preferred. */
export const ANY_ZONE = "*";

/** Why a choice has stayed in the caller's zone, or has left it. The weights are those of eligible instances, before slow start. */
export interface ZoneReport {
  /** The caller's zone. */
  readonly name: string;
  /** True if only this zone was chosen from. */
  readonly stays: boolean;
  /** The weight in this zone. */
  readonly weight: number;
  /** The average weight of the zones that have any. */
  readonly averageWeight: number;
  /** The fields above as a sentence. */
  readonly summary: string;
}

/** How one instance of a service fared in a choice. */
export interface BalanceCandidate {
  /** The instance's id. */
  readonly id: string;
  /** Host name or address; null if the instance has none. */
  readonly host: string | null;
  readonly port: number | null;
  readonly weight: number;
  /**
   * The weight that balancing uses. It is reduced while a recovered instance warms up (slow start), and is 0 for an excluded
   * instance.
   */
  readonly effectiveWeight: number;
  /** Why it is excluded, for example `critical` or `weight 0`; null when it is eligible. */
  readonly excluded: string | null;
  /** 1 for the first choice, 2 for the second …; null when not chosen. */
  readonly chosen: number | null;
  /** The fields above as text. */
  readonly summary: string;
}

/** A choice among the instances of a service, with its reasons. */
export interface BalanceExplanation {
  readonly policy: string;
  /** The chosen instances in order, without passwords; empty when none is eligible. */
  readonly chosen: readonly InstanceView[];
  /** All instances, in the order of the service. */
  readonly candidates: readonly BalanceCandidate[];
  /** Sum of the effective weights. */
  readonly totalWeight: number;
  /** One sentence that explains each of `chosen`, or a single sentence if nothing was chosen. */
  readonly draws: readonly string[];
  /** Absent if no zone was preferred. */
  readonly zone?: ZoneReport;
}
