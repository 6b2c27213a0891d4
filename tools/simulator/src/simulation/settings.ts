import type { LogTuning } from "@dister/log";
import type { CompactionOptions } from "@dister/raft";
import type { RaftOptions } from "@dister/raft/internal";
import { Random } from "./random.ts";

/** Focus of the faults of a run. Runs with all kinds of faults rarely reach complex situations. */
export const THEMES = ["all", "elections", "replication", "membership", "snapshots", "disk", "reads"] as const;
export type Theme = (typeof THEMES)[number];

/** Settings of a run, determined by its seed. */
export interface RunSettings {
  readonly seed: number;
  readonly theme: Theme;
  /** Number of initial voters, 1 to 7, and of machines that can join later. */
  readonly voters: number;
  readonly spares: number;
  readonly clients: number;
  readonly leaseClients: number;
  readonly hasTokens: boolean;
  /** Time for which a gateway retries a request, and the time limit of a call between nodes. */
  readonly holdMs: number;
  readonly callTimeoutMs: number;
  /** Simulated time with faults, before the cluster must recover. */
  readonly faultPhaseMs: number;
  readonly raft: Partial<RaftOptions> & { readonly electionTimeoutMs: number };
  readonly log: Partial<LogTuning>;
  readonly compaction: CompactionOptions;
}

/** Numbers of voters. Three is the most frequent, because a second failure already stops such a cluster. */
const VOTERS = [3, 3, 3, 3, 3, 3, 3, 3, 5, 5, 5, 4, 4, 2, 1, 6, 7] as const;
/** Even numbers are frequent, because only they allow concurrent changes with disjoint majorities (scenario M2). */
const MEMBERSHIP_VOTERS = [3, 3, 4, 4, 4, 2, 5] as const;

export function settingsOf(seed: number): RunSettings {
  const random = Random.of(seed, "setting");
  const theme = random.chance(0.2) ? "all" : random.pick(THEMES);
  const voters = random.pick(theme === "membership" ? MEMBERSHIP_VOTERS : VOTERS);
  const heartbeatMs = random.pick([20, 30, 50]);
  const electionTimeoutMs = heartbeatMs * random.pick([3, 4, 6]);
  const isSnapshotTheme = theme === "snapshots";
  const server = Random.of(seed, "server setting");
  return {
    seed,
    theme,
    voters,
    spares: random.chance(theme === "membership" ? 0.9 : 0.3) ? 1 : 0,
    clients: 2 + random.below(theme === "reads" ? 4 : 2),
    leaseClients: server.pick([0, 3]),
    hasTokens: server.chance(0.3),
    holdMs: electionTimeoutMs * server.pick([0.5, 1.5, 3]),
    callTimeoutMs: electionTimeoutMs * server.pick([0.3, 1]),
    // In proportion to the election timeout, so that all runs have a similar number of elections.
    faultPhaseMs: electionTimeoutMs * random.between(8, 18),
    raft: {
      heartbeatMs,
      electionTimeoutMs,
      compareMs: heartbeatMs / 2,
      measureMs: 2_000,
      inflightAppendsMax: random.pick([1, 2, 8]),
      appendBytesMax: random.pick(theme === "replication" ? [64, 64, 128] : [64, 256, 4_096]),
      uncommittedBytesMax: random.pick([400, 16_384]),
    },
    log: {
      entriesPerFile: random.pick(theme === "disk" || theme === "replication" ? [3, 3, 4, 64] : [4, 16, 64]),
      fileBytesMax: random.pick([2_048, 65_536]),
      preallocateBytes: random.pick([0, 2_048]),
      cacheBytes: random.pick([0, 512, 65_536]),
      openFilesMax: 2,
    },
    compaction: {
      checkpointEntries: random.pick(isSnapshotTheme ? [3, 5] : [5, 20, 1_000]),
      keepEntries: random.pick(isSnapshotTheme ? [0, 0, 3] : [0, 5, 30]),
      // Only the numbers of entries trigger compaction, because the logs are too small for limits in bytes.
      checkpointBytes: 2 ** 30,
      keepBytes: 2 ** 30,
      holdBytes: 2 ** 30,
      holdEntries: 8,
    },
  };
}
