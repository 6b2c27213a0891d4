import { type NodeId, STATUS, type Status } from "@dister/types/internal";
import type { ObserverReport } from "../../peers/member-messages.ts";
import type { KnownCheck } from "./instances.ts";

export type { ObserverReport };

/** The reports of all observers, on the leader. */
export class ObserverReports {
  readonly #votes = new Map<string, Map<NodeId, ObserverReport>>();

  record(observer: NodeId, vote: ObserverReport): void {
    const votes = this.#votes.get(vote.key) ?? new Map<NodeId, ObserverReport>();
    this.#votes.set(vote.key, votes.set(observer, vote));
  }

  /** Removes the reports of a silent observer, because they may be outdated. */
  forget(observer: NodeId): void {
    for (const votes of this.#votes.values()) votes.delete(observer);
  }

  /**
   * Deletes the results of a check from nodes that no longer run it. Otherwise, an outdated result would count again if the check
   * later returned to such a node.
   * @param observers - the nodes that now run the check; empty if the check was removed.
   */
  keep(key: string, observers: readonly NodeId[]): void {
    const votes = this.#votes.get(key);
    if (votes === undefined) return;
    for (const observer of votes.keys()) if (!observers.includes(observer)) votes.delete(observer);
    if (votes.size === 0) this.#votes.delete(key);
  }

  /**
   * Returns the results that the nodes in `observers` have reported for a check, in the order of `observers`. Results for an
   * older definition of the instance are left out.
   */
  of({ key, instance }: Pick<KnownCheck, "key" | "instance">, observers: readonly NodeId[]): NamedReport[] {
    const votes = this.#votes.get(key);
    const reports = observers.map((observer): [NodeId, ObserverReport | undefined] => [observer, votes?.get(observer)]);
    return reports.filter((pair): pair is [NodeId, ObserverReport] => pair[1]?.definedIndex === instance.definedIndex);
  }
}

export type NamedReport = readonly [observer: NodeId, vote: ObserverReport];

/**
 * Returns the status that more than half of the observers report, or null if there is none. Silent observers count toward the
 * total.
 */
export function majorityStatus(votes: readonly NamedReport[], observerCount: number): Status | null {
  for (const status of [STATUS.dead, STATUS.alive]) {
    if (2 * votes.filter(([, vote]) => vote.status === status).length > observerCount) return status;
  }
  return null;
}

/**
 * Whether a failing instance has answered most of its observers, so that the network is not the cause.
 * @param failures - the reports of the observers for which the check fails.
 */
export function hasAnswered(failures: readonly NamedReport[], observerCount: number): boolean {
  return 2 * failures.filter(([, { answered }]) => answered).length > observerCount;
}

/** Average latency of all observers in milliseconds; undefined without measurements. */
export function meanLatencyMs(votes: readonly NamedReport[]): number | undefined {
  const measured = votes.flatMap(([, { latencyMs }]) => (latencyMs === null ? [] : [latencyMs]));
  return measured.length === 0 ? undefined : measured.reduce((sum, ms) => sum + ms, 0) / measured.length;
}
