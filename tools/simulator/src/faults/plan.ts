import { Random } from "../simulation/random.ts";
import type { RunSettings, Theme } from "../simulation/settings.ts";

/** Kinds of faults, with their category before the dot. */
export const FAULT_KINDS = [
  "process.kill",
  "process.power",
  "process.crash-at",
  "process.crash-at-io",
  "process.power-all",
  "process.pause",
  "process.stutter",
  "network.cut-leader",
  "network.halves",
  "network.one-way",
  "network.bridge",
  "network.ring",
  "network.reset",
  "network.slow-link",
  "network.storm",
  "node.half-working",
  "disk.slow",
  "disk.all-slow",
  "disk.hang",
  "disk.failed-sync",
  "disk.failed-write",
  "disk.full",
  "disk.damage",
  "time.rate",
  "time.jump",
  "operator.transfer",
  "operator.add-learner",
  "operator.promote",
  "operator.remove",
  "operator.replace",
  "operator.burst",
  "operator.checkpoint",
  "operator.scrub",
  "story.fallen-leaders",
  "story.forgotten-leader",
  "story.slow-reader",
  "story.two-changes",
  "story.lost-votes",
  "story.left-behind",
  "story.damaged-voter",
  "story.overwritten-damage",
  "story.slow-disks",
] as const;

export type FaultKind = (typeof FAULT_KINDS)[number];

/** Relative frequencies; default 1. */
const WEIGHTS: Partial<Record<FaultKind, number>> = {
  "process.kill": 2,
  "process.power": 3,
  "process.crash-at": 8,
  "process.crash-at-io": 3,
  "process.pause": 2,
  "network.cut-leader": 3,
  "network.halves": 2,
  "network.storm": 2,
  "node.half-working": 3,
  "operator.transfer": 2,
  "operator.add-learner": 2,
  "operator.promote": 3,
  "operator.remove": 2,
  "disk.damage": 2,
};

/** Faults that are frequent in runs of a theme. */
const THEME_FAULTS: Readonly<Record<Exclude<Theme, "all">, readonly FaultKind[]>> = {
  elections: [
    "process.crash-at",
    "disk.all-slow",
    "network.slow-link",
    "network.cut-leader",
    "operator.transfer",
    "network.storm",
  ],
  replication: [
    "process.crash-at",
    "network.storm",
    "network.halves",
    "disk.slow",
    "disk.all-slow",
    "network.slow-link",
  ],
  membership: ["operator.add-learner", "operator.promote", "operator.remove", "operator.burst", "operator.replace"],
  snapshots: ["process.crash-at", "operator.checkpoint", "network.one-way", "network.reset", "operator.add-learner"],
  disk: ["disk.damage", "disk.damage", "process.crash-at-io", "process.crash-at", "process.power", "disk.slow"],
  reads: ["process.pause", "network.cut-leader", "time.rate", "network.slow-link", "process.kill"],
};

/** Stories of a theme; most runs of the theme contain one. */
const THEME_STORIES: Readonly<Record<Theme, readonly FaultKind[]>> = {
  all: [],
  elections: ["story.lost-votes", "story.fallen-leaders"],
  replication: ["story.fallen-leaders", "story.fallen-leaders", "story.slow-disks"],
  membership: ["story.two-changes"],
  snapshots: ["story.left-behind"],
  disk: [
    "story.damaged-voter",
    "story.damaged-voter",
    "story.overwritten-damage",
    "story.overwritten-damage",
    "story.left-behind",
  ],
  reads: ["story.forgotten-leader", "story.slow-reader"],
};

/** A planned fault. It contains all its random numbers, so that removing it does not change the other faults. */
export interface Fault {
  readonly number: number;
  readonly kind: FaultKind;
  readonly atMs: number;
  readonly durationMs: number;
  /** Random numbers in [0, 1): `target` selects the machine, the others select the details. */
  readonly target: number;
  readonly variant: number;
  readonly extra: number;
}

/** Draws the faults of a run, ordered by time. */
export function planFaults({ seed, theme, faultPhaseMs, raft }: RunSettings): Fault[] {
  const random = Random.of(seed, "faults");
  const independent = FAULT_KINDS.filter((kind) => !kind.startsWith("story."));
  const weighted = independent.flatMap((kind) => Array<FaultKind>(WEIGHTS[kind] ?? 1).fill(kind));
  const { electionTimeoutMs } = raft;
  const drawFault = (kind: FaultKind, atMs: number): Omit<Fault, "number"> => ({
    kind,
    atMs,
    // Most are short; a few last longer than all timeouts.
    durationMs: electionTimeoutMs * (random.chance(0.2) ? random.between(3, 8) : random.between(0.1, 3)),
    target: random.next(),
    variant: random.next(),
    extra: random.next(),
  });
  const firstMs = 3 * electionTimeoutMs;
  const stories = THEME_STORIES[theme];
  const story = stories.length > 0 && random.chance(0.75) ? random.pick(stories) : undefined;
  // Few other faults, because they would interrupt the story.
  const count = story === undefined ? 4 + random.below(10) : random.below(5);
  const faults = Array.from({ length: count }, () => {
    const isOfTheme = theme !== "all" && random.chance(0.6);
    return drawFault(random.pick(isOfTheme ? THEME_FAULTS[theme] : weighted), random.between(firstMs, faultPhaseMs));
  });
  if (story !== undefined) faults.push(drawFault(story, firstMs));
  return faults.sort((a, b) => a.atMs - b.atMs).map((fault, at) => ({ number: at, ...fault }));
}
