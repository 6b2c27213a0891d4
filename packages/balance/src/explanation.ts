import { staysInZone } from "@dister/model/services";
import type { BalancePolicy, ZoneReport } from "@dister/types";
import type { PoolEntry } from "./candidate-pool.ts";
import { followsZones, weightsOf } from "./policies/own-zone-first.ts";
import { type Entries, type Entry, formatNumber } from "./policies/strategy.ts";

/** How one candidate fared in a choice. */
export interface CandidateReport<T> {
  readonly candidate: T;
  /** The configured weight; 0 or more. */
  readonly weight: number;
  /** The weight after slow start; 0 for an excluded candidate. */
  readonly effectiveWeight: number;
  /** Why the candidate is excluded: `dead`, `weight 0`, `overloaded`, `other zone`, or its own reason; null when it is eligible. */
  readonly excluded: string | null;
  /** 1 for the first choice, 2 for the second …; null when not chosen. */
  readonly chosen: number | null;
  /** The fields above as text. */
  readonly summary: string;
}

/** A choice and its reasons. */
export interface Explanation<T> {
  readonly policy: string;
  /** The chosen candidates in order; empty when none is eligible. */
  readonly chosen: readonly T[];
  /** All candidates, in the order of the list. */
  readonly candidates: readonly CandidateReport<T>[];
  /** The sum of the effective weights of all eligible candidates, before any of them was chosen. */
  readonly totalWeight: number;
  /** One sentence that explains each of `chosen` and names its id, or a single sentence if nothing was chosen. */
  readonly draws: readonly string[];
  /** Why the choice has stayed in the caller's zone, or has left it. Absent without the option `zone`. */
  readonly zone?: ZoneReport;
}

interface Outcome<T> {
  readonly policy: BalancePolicy;
  /** The caller's zone. */
  readonly zone: string | undefined;
  /** All candidates by position, with gaps. */
  readonly members: readonly (PoolEntry<T> | undefined)[];
  /** The eligible candidates, by position. */
  readonly entries: Entries<T>;
  readonly chosen: readonly Entry<T>[];
  /** The reason for each of `chosen`. */
  readonly reasons: readonly string[];
  /** The candidates that were skipped for too much load. Maps each one's list position to a text with its load and its limit. */
  readonly overloaded: ReadonlyMap<number, string>;
}

export function buildExplanation<T>(outcome: Outcome<T>): Explanation<T> {
  const { policy, members, entries, chosen, reasons, overloaded } = outcome;
  const zone = outcome.zone === undefined ? undefined : zoneReportOf(outcome.zone, outcome);
  const rankAt = new Map(chosen.map(({ position }, rank) => [position, rank + 1]));
  const candidates = members.flatMap((member, position) => {
    if (member === undefined) return [];
    if (zone?.stays && member.excluded === null && member.zone !== zone.name) {
      return reportOf({ ...member, excluded: "other zone" }, undefined, { chosen: null, overload: undefined });
    }
    const rank = rankAt.get(position) ?? null;
    // A candidate can be chosen in one draw and be over its bound in a later one.
    const overload = rank === null ? overloaded.get(position) : undefined;
    return reportOf(member, entries[position], { chosen: rank, overload });
  });
  return {
    policy,
    chosen: chosen.map(({ candidate }) => candidate),
    candidates,
    totalWeight: candidates.reduce((sum, { effectiveWeight }) => sum + effectiveWeight, 0),
    draws:
      chosen.length === 0
        ? [`No candidate was chosen: 0 of ${candidates.length} are eligible.`]
        : reasons.map((reason, draw) => `Candidate ${chosen[draw]!.id} was chosen: ${reason}.`),
    ...(zone && { zone }),
  };
}

function zoneReportOf<T>(name: string, { policy, entries }: Outcome<T>): ZoneReport {
  const share = weightsOf(entries).shareOf(name);
  const { weight, totalWeight, zoneCount } = share;
  const averageWeight = totalWeight / Math.max(1, zoneCount);
  const facts = { name, weight, averageWeight };
  if (!followsZones(policy)) return { ...facts, stays: false, summary: `The policy ${policy} ignores zones.` };
  const average = `an average zone's ${formatNumber(averageWeight)} (${totalWeight} in ${zoneCount} ${zoneCount === 1 ? "zone" : "zones"})`;
  if (staysInZone(share)) {
    const summary = `The choice stays in zone ${name}: its weight ${weight} is at least half of ${average}.`;
    return { ...facts, stays: true, summary };
  }
  const reason = weight === 0 ? "has no eligible weight" : `has weight ${weight}, less than half of ${average}`;
  return { ...facts, stays: false, summary: `The choice is among all zones: zone ${name} ${reason}.` };
}

function reportOf<T>(
  { candidate, weight, excluded }: PoolEntry<T>,
  entry: Entry<T> | undefined,
  { chosen, overload }: { readonly chosen: number | null; readonly overload: string | undefined },
): CandidateReport<T> {
  const facts = { candidate, weight, chosen };
  if (overload !== undefined) {
    return { ...facts, effectiveWeight: 0, excluded: "overloaded", summary: `excluded: overloaded (${overload})` };
  }
  if (entry === undefined) return { ...facts, effectiveWeight: 0, excluded, summary: `excluded: ${excluded}` };
  const reduced = entry.slowStartShare < 1 ? ` of ${weight} (slow start: ${percent(entry.slowStartShare)})` : "";
  const rank = chosen === null ? "" : chosen === 1 ? "; chosen" : `; chosen as number ${chosen}`;
  const summary = `eligible with weight ${formatNumber(entry.weight)}${reduced}${rank}`;
  return { ...facts, effectiveWeight: entry.weight, excluded: null, summary };
}

function percent(share: number): string {
  return `${Number((share * 100).toFixed(1))} %`;
}
