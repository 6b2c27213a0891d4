// Adds up what the proxies of several machines have counted.

import { groupsOf } from "@dister/model/collections";
import {
  addressOf,
  addTallies,
  type Hit,
  type JudgedCounts,
  type Row,
  type Sample,
} from "@dister/supervisor/internal/reports";
import type { TypedAnomaly } from "./analysis.ts";
import type { Proportion } from "./statistics.ts";

/** The counts of one instance. */
export interface TypedCounts {
  readonly type: string;
  readonly counts: JudgedCounts;
}

export interface TypedRow extends Omit<Row, "firstHits"> {
  readonly type: string;
}

/** The sample of all machines, in which each voter counts once. */
export interface Pooled extends Proportion {
  readonly list: readonly Hit[];
}

/**
 * Each second counts for at most as many hits as the second with this rank. Even a burst of one second touches two of the counted
 * seconds, so four such bursts, or one of seven seconds, weigh no more than single hits.
 */
const BURST_RANK = 9;

/** A visitor counts on at most this many machines. Otherwise one bot at a page that always fails would make every version suspect. */
const MACHINES_MAX = 3;

/** Returns the rows of all machines, by {@link rowKey}. */
export function sumRows(all: readonly TypedCounts[]): Map<string, TypedRow> {
  const sums = new Map<string, TypedRow>();
  const machineCounts = new Map<string, number>();
  for (const { type, counts } of all) {
    for (const { route, unit, baseline, recent: reported, firstHits = [] } of counts.rows) {
      const key = rowKey({ type, route, unit });
      const sum = sums.get(key);
      let recent = reported;
      for (const { voter, symptom } of firstHits) {
        const hit = `${key} ${voter} ${symptom}`;
        const machineCount = (machineCounts.get(hit) ?? 0) + 1;
        machineCounts.set(hit, machineCount);
        if (machineCount > MACHINES_MAX) recent = { ...recent, [symptom]: Math.max(0, (recent[symptom] ?? 0) - 1) };
      }
      sums.set(key, {
        type,
        route,
        unit,
        baseline: sum === undefined ? baseline : addTallies(sum.baseline, baseline),
        recent: sum === undefined ? recent : addTallies(sum.recent, recent),
      });
    }
  }
  return sums;
}

export function rowKey({ type, route, unit }: Pick<TypedRow, "type" | "route" | "unit">): string {
  return `${type} ${unit} ${route}`;
}

export function poolEvidence(
  all: readonly TypedCounts[],
  { id, type, unit }: Pick<TypedAnomaly, "id" | "type" | "unit">,
): Record<"fresh" | "new" | "old", Pooled> {
  const files = all.flatMap((one) => (one.type === type && one.counts.evidence.find((file) => file.id === id)) || []);
  const pool = (name: "fresh" | "new" | "old"): Pooled => {
    const samples = files.map((file) => file[name]);
    return unit === "visitors" ? poolVoters(samples) : poolCalls(samples);
  };
  return { fresh: pool("fresh"), new: pool("new"), old: pool("old") };
}

/** Returns a sample of visitors without the hits of the address that has the most. */
export function withoutWorstAddress({ list, callers }: Pooled): Proportion {
  const groups = [...groupsOf(list, (hit) => [addressOfHit(hit)]).values()];
  const worst = Math.max(0, ...groups.map(({ length }) => length));
  return { hits: list.length - worst, callers: callers - worst };
}

export function secondCount({ list }: Pooled): number {
  return new Set(list.map(({ second }) => second)).size;
}

/** Returns a sample without the hits that a few bursts, or the worst address, have beyond the others. */
export function trimmed({ list, callers }: Pooled): Proportion {
  const steady = capped(list, ({ second }) => second, BURST_RANK);
  const hasVoters = list[0]?.voter !== undefined;
  const kept = hasVoters ? capped(steady, addressOfHit, 2) : steady;
  return { hits: kept.length, callers: callers - (list.length - kept.length) };
}

/** Keeps of each group only as many hits as the group with this rank has, and at least one. */
function capped(hits: readonly Hit[], groupOf: (hit: Hit) => number, rank: number): Hit[] {
  const groups = [...groupsOf(hits, (hit) => [groupOf(hit)]).values()];
  const sizes = groups.map(({ length }) => length).sort((a, b) => b - a);
  return groups.flatMap((group) => group.slice(0, sizes[rank - 1] ?? 1));
}

function addressOfHit({ voter = 0 }: Hit): number {
  return addressOf(voter);
}

function poolVoters(samples: readonly Sample[]): Pooled {
  const hits = new Map(samples.flatMap((sample) => sample.hits.map((hit) => [hit.voter ?? 0, hit])));
  const voters = new Set([...samples.flatMap((sample) => sample.voters), ...hits.keys()]);
  return { list: [...hits.values()], hits: hits.size, callers: voters.size };
}

function poolCalls(samples: readonly Sample[]): Pooled {
  const list = samples.flatMap((sample) => sample.hits);
  const callers = samples.reduce((sum, sample) => sum + sample.callers, 0);
  return { list, hits: list.length, callers: Math.max(callers, list.length) };
}
