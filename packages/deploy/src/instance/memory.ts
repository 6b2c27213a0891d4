// What a machine knows about the versions of its application by itself, and what it makes of the cluster's head. All pure.

import { integer, list, object, optional, text } from "@dister/model/shape";
import type { Now } from "../records/application.ts";
import {
  COUNTS,
  type Counts,
  HEAD,
  type Head,
  type Position,
  purged,
  SUPERSEDED_MAX,
  VERSION,
  type Version,
} from "../records/version.ts";

/** What one `dister run` saves, so that it can start and roll back without the cluster. */
export interface Memory {
  /** The last head that this machine has accepted, or the one that a local rollback has made. */
  readonly head?: Head | undefined;
  readonly counts: Counts;
  /** The last few versions that have worked here, newest first. */
  readonly worked: readonly WorkedVersion[];
  /** The last trial that this machine has seen, unless the head has moved on since. */
  readonly attempt?: Pick<Version, "runId" | "number"> | undefined;
  /** The `runId` of a trial that a local rollback has ended. */
  readonly rejected?: string | undefined;
}

export interface WorkedVersion {
  readonly version: Version;
  /** The setting `cwd` with which it ran, and the folder that this led to. */
  readonly cwd: string;
  readonly folder?: string | undefined;
}

/** What `dister rollback --local` asks a `dister run` to do. */
export interface Order {
  /** A random id, which becomes the identity of the machine's own history. */
  readonly id: string;
  /** The version to run. */
  readonly version: Version;
}

/**
 * How a machine treats what it sees in the cluster:
 * - `follow`: it takes the head.
 * - `stale`: it has seen a later head already, so a node is behind. It waits.
 * - `disagree`: it keeps what it runs, until a person decides.
 */
export type Relation = "follow" | "stale" | "disagree";

export const NO_MEMORY: Memory = { counts: {}, worked: [] };
const WORKED_MAX = 5;

export const MEMORY = object<Memory>({
  head: optional(HEAD),
  counts: COUNTS,
  worked: list(object<WorkedVersion>({ version: VERSION, cwd: text, folder: optional(text) }), WORKED_MAX),
  attempt: optional(object({ runId: text, number: integer() })),
  rejected: optional(text),
});
export const ORDER = object<Order>({ id: text, version: VERSION });

export function relationTo(
  { head: own, rejected }: Memory,
  { head, isRestored }: Pick<Now, "head" | "isRestored">,
): Relation {
  if (head === undefined) return own === undefined ? "follow" : "disagree";
  if (own === undefined) return head.current.runId === rejected ? "disagree" : "follow";
  const isSameVersion = head.current.runId === own.current.runId;
  if (isRestored) return isSameVersion ? "follow" : "disagree";
  if (head.supersedes.some((position) => reaches(position, own))) return "follow";
  const next = { history: head.history, revision: head.revision + 1 };
  if ([own, ...own.supersedes].some((position) => reaches(position, next))) return "stale";
  if (head.current.runId === rejected) return "disagree";
  return head.history === own.history || isSameVersion ? "follow" : "disagree";
}

/** Whether a position is at or after another one, in the same history. */
function reaches(position: Position, other: Position): boolean {
  return position.history === other.history && position.revision >= other.revision;
}

/** Returns the memory of a machine that follows the cluster. */
export function afterFollowing(memory: Memory, { head, counts, trial }: Now): Memory {
  const hasMovedOn = head?.current.runId !== memory.head?.current.runId;
  const purgedBelow = head?.purgedBelow ?? 0;
  const worked = memory.worked.map((one) => {
    // A rollback can have made the same version current under a later number.
    if (one.version.runId === head?.current.runId) return { ...one, version: head.current };
    return one.version.number < purgedBelow ? { ...one, version: purged(one.version) } : one;
  });
  const seen = trial &&
    trial.version.kind !== "restart" && { runId: trial.version.runId, number: trial.version.number };
  const attempt = seen || (hasMovedOn ? undefined : memory.attempt);
  return { head, counts, worked, attempt, rejected: hasMovedOn ? undefined : memory.rejected };
}

/** Returns the memory after a version has proved to work. */
export function afterWorking(memory: Memory, proven: WorkedVersion): Memory {
  const isPurged = proven.version.number < (memory.head?.purgedBelow ?? 0);
  const others = memory.worked.filter(({ version }) => version.runId !== proven.version.runId);
  return {
    ...memory,
    worked: [isPurged ? { ...proven, version: purged(proven.version) } : proven, ...others].slice(0, WORKED_MAX),
  };
}

/** Returns the memory after a local rollback. Applying the same order twice changes nothing more. */
export function afterOrder(memory: Memory, { id, version }: Order): Memory {
  const { head, attempt } = memory;
  const rejected = attempt?.runId ?? memory.rejected;
  if (head === undefined || head.current.runId === version.runId) return { ...memory, rejected };
  const supersedes = [{ history: head.history, revision: head.revision }, ...head.supersedes].slice(0, SUPERSEDED_MAX);
  const own: Head = {
    history: id,
    revision: 0,
    supersedes,
    current: version,
    isUndone: true,
    purgedBelow: head.purgedBelow,
  };
  return { ...memory, head: own, attempt: undefined, rejected };
}
