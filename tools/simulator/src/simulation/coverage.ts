/** Situations that a large number of runs must reach. Otherwise, the simulator does not test them. */
export const COVERAGE_GOALS = [
  "leader elected",
  "leader stepped down for a higher term",
  "leader stepped down without a majority",
  "leader stepped down because its disk hung",
  "leader stepped down because replication stalled",
  "leadership transferred",
  "log overwritten",
  "entry of an earlier term committed",
  "log compacted",
  "snapshot sent",
  "snapshot installed",
  "snapshot transfer interrupted",
  "snapshot transfer resumed",
  "snapshot installation completed after a restart",
  "membership changed",
  "membership rolled back",
  "uncommitted entry of an earlier term on a majority",
  "learner promoted",
  "voter demoted",
  "leader removed itself",
  "node removed",
  "torn log recovered",
  "node restarted",
  "all nodes down at once",
  "state machine ended with unsaved changes",
  "damaged log opened",
  "damaged peer probed",
  "damaged log repaired",
  "start refused because of a damaged log",
  "failed sync stopped a node",
  "failed write stopped a node",
  "full disk stopped a node",
  "paused leader",
  "wrong clock",
  "write with an unknown outcome",
  "write rejected",
  "retried write applied once",
  "read failed",
  "read served by a follower",
  "write rejected during a leadership transfer",
  "write forwarded",
  "batch partly rejected",
  "call between nodes timed out",
  "lease renewed",
  "renewal of an expired lease",
  "write with a token",
  "token revoked during a write",
  "rules changed during a write",
  "two leaders at once",
  "late vote ignored",
  "append reply of an earlier term",
  "crash at a chosen event",
] as const;

/** Additional goals of runs with services. */
export const SERVICE_GOALS = [
  "instance unreachable",
  "service command rejected by the state machine",
  "conditional write after a raise of the state version",
  "lock with waiting claims",
] as const;

const ALL_GOALS: readonly CoverageGoal[] = [...COVERAGE_GOALS, ...SERVICE_GOALS];

export type CoverageGoal = (typeof COVERAGE_GOALS)[number] | (typeof SERVICE_GOALS)[number];

/** Counts how often each goal was reached. */
export class Coverage {
  readonly #counts = new Map<CoverageGoal, number>();

  reached(goal: CoverageGoal, times = 1): void {
    this.#counts.set(goal, (this.#counts.get(goal) ?? 0) + times);
  }

  count(goal: CoverageGoal): number {
    return this.#counts.get(goal) ?? 0;
  }

  add(other: Coverage): void {
    for (const goal of ALL_GOALS) if (other.count(goal) > 0) this.reached(goal, other.count(goal));
  }

  toJSON(): Record<string, number> {
    return Object.fromEntries(ALL_GOALS.map((goal) => [goal, this.count(goal)]));
  }

  static from(counts: Record<string, number>): Coverage {
    const coverage = new Coverage();
    for (const goal of ALL_GOALS) if ((counts[goal] ?? 0) > 0) coverage.reached(goal, counts[goal]!);
    return coverage;
  }
}
