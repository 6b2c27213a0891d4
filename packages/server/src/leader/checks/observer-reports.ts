import { type NodeId, STATUS } from "@dister/types";
import type { KnownCheck } from "../../features/health/instances.ts";
import type { ObserverReport } from "../../peers/member-messages.ts";
import type { Decision } from "./status-publisher.ts";

export type { ObserverReport };

/** The reports of all observers, on the leader. */
export class ObserverReports {
  readonly #votes = new Map<string, Map<NodeId, ObserverReport>>();

  record(observer: NodeId, vote: ObserverReport): void {
    this.#votes.getOrInsertComputed(vote.key, () => new Map()).set(observer, vote);
  }

  /** Removes the reports of silent observers, because they may be outdated. */
  forget(observers: ReadonlySet<NodeId>): void {
    if (observers.size === 0) return;
    for (const votes of this.#votes.values()) {
      for (const observer of votes.keys()) if (observers.has(observer)) votes.delete(observer);
    }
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
 * Decides the status of a check, or returns null while that depends on observers that have no result yet. An observer that cannot
 * run the check does not vote. The check is critical if it fails for most voters, or if nobody votes.
 * @param observerCount - the observers that are up, whether or not they have reported; at least 1.
 */
export function majorityDecision(reports: readonly ObserverReport[], observerCount: number): Decision | null {
  const votes = reports.filter(({ cause }) => cause !== "notRun");
  const voterCount = observerCount - (reports.length - votes.length);
  if (voterCount === 0) return { status: "critical", output: reports[0]!.output };
  const decision = (status: Decision["status"], agreeing: readonly ObserverReport[]): Decision => {
    const count = observerCount === 1 ? "" : ` (${status} for ${agreeing.length} of ${voterCount})`;
    return { status, output: (agreeing[0]?.output ?? "") + count };
  };
  const failures = votes.filter(({ status }) => status === STATUS.dead);
  if (2 * failures.length > voterCount) {
    const answers = failures.filter(({ cause }) => cause === "answered");
    return { ...decision("critical", failures), reachable: 2 * answers.length >= voterCount };
  }
  const successes = votes.filter(({ status }) => status === STATUS.alive);
  if (2 * successes.length < voterCount) return null;
  const warnings = successes.filter(({ warning }) => warning);
  if (2 * (warnings.length + failures.length) > voterCount) return decision("warning", warnings);
  const passes = successes.filter(({ warning }) => !warning);
  return passes.length === 0 ? null : decision("passing", passes);
}

/** Average latency of all observers in milliseconds; undefined without measurements. */
export function meanLatencyMs(votes: readonly NamedReport[]): number | undefined {
  const measured = votes.flatMap(([, { latencyMs }]) => (latencyMs === null ? [] : [latencyMs]));
  return measured.length === 0 ? undefined : measured.reduce((sum, ms) => sum + ms, 0) / measured.length;
}
