// What a machine knows about the versions of its application by itself, and what it makes of the cluster's head. All pure.

import { integer, list, object, oneOf, optional, text } from "@dister/model/shape";
import type { DeployState } from "../records/application.ts";
import {
  COUNTS,
  type Counts,
  HEAD,
  type Head,
  isOtherGeneration,
  type Position,
  purged,
  SUPERSEDED_MAX,
  VERSION,
  type Version,
} from "../records/version.ts";
import { LINK_PIN, type LinkPin } from "./link-pin.ts";

/** What one `dister run` saves, so that it can start and roll back without the cluster. */
export interface LocalState {
  /** The last head that this machine has accepted, or the one that a local rollback has made. */
  readonly head?: Head | undefined;
  /** True from the head of another generation on, until all old code has stopped and the release command has succeeded. */
  readonly isPaused?: true | undefined;
  /** True during that pause, as long as the release command is not known to have ended. */
  readonly isMigrating?: true | undefined;
  readonly linkPin?: LinkPin | undefined;
  readonly counts: Counts;
  /** The last few versions that have worked here, newest first. */
  readonly worked: readonly WorkedVersion[];
  /** The last trial that this machine has seen, unless the head has moved on since. */
  readonly attempt?: Pick<Version, "runId" | "number"> | undefined;
  /** The `runId` of a trial that a local rollback has ended. */
  readonly rolledBack?: string | undefined;
}

export interface WorkedVersion {
  readonly version: Version;
  /** The setting `cwd` with which it ran, and the directory that this led to. */
  readonly cwd: string;
  readonly directory?: string | undefined;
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
 * - `drift`: it keeps what it runs, until a person decides.
 */
export type Relation = "follow" | "stale" | "drift";

export const NO_LOCAL_STATE: LocalState = { counts: {}, worked: [] };
const WORKED_MAX = 5;

export const LOCAL_STATE = object<LocalState>({
  head: optional(HEAD),
  isPaused: optional(oneOf(true)),
  isMigrating: optional(oneOf(true)),
  linkPin: optional(LINK_PIN),
  counts: COUNTS,
  worked: list(object<WorkedVersion>({ version: VERSION, cwd: text, directory: optional(text) }), WORKED_MAX),
  attempt: optional(object({ runId: text, number: integer() })),
  rolledBack: optional(text),
});
export const ORDER = object<Order>({ id: text, version: VERSION });

export function relationTo(
  { head: own, rolledBack }: LocalState,
  { head, isRestored }: Pick<DeployState, "head" | "isRestored">,
): Relation {
  if (head === undefined) return own === undefined ? "follow" : "drift";
  if (own === undefined) return head.current.runId === rolledBack ? "drift" : "follow";
  const isSameVersion = head.current.runId === own.current.runId;
  if (isRestored) return isSameVersion ? "follow" : "drift";
  if (head.supersedes.some((position) => reaches(position, own))) return "follow";
  const next = { history: head.history, revision: head.revision + 1 };
  if ([own, ...own.supersedes].some((position) => reaches(position, next))) return "stale";
  if (head.current.runId === rolledBack) return "drift";
  return head.history === own.history || isSameVersion ? "follow" : "drift";
}

/** Whether a position is at or after another one, in the same history. */
function reaches(position: Position, other: Position): boolean {
  return position.history === other.history && position.revision >= other.revision;
}

/** Returns the local state of a machine that follows the cluster. */
export function afterFollowing(localState: LocalState, now: DeployState): LocalState {
  const { counts, trial } = now;
  const isPaused =
    localState.isPaused || (now.head !== undefined && isOtherGeneration(localState.head?.current, now.head.current));
  // Without a pause, a version that is held is not saved, so that it cannot start without the cluster either.
  const head = now.isHeld && !isPaused ? localState.head : now.head;
  const hasMovedOn = head?.current.runId !== localState.head?.current.runId;
  const purgedBelow = head?.purgedBelow ?? 0;
  const worked = localState.worked.map((one) => {
    // A rollback can have made the same version current under a later number.
    if (one.version.runId === head?.current.runId) return { ...one, version: head.current };
    return one.version.number < purgedBelow ? { ...one, version: purged(one.version) } : one;
  });
  const seen = trial &&
    trial.version.runId !== head?.current.runId &&
    trial.version.kind !== "restart" && { runId: trial.version.runId, number: trial.version.number };
  const attempt = seen || (hasMovedOn ? undefined : localState.attempt);
  const rolledBack = hasMovedOn ? undefined : localState.rolledBack;
  const status = now.jobRecord?.status;
  const isMigrating = (isPaused && (status === "running" || (now.isHeld && status === "pending"))) || undefined;
  const { linkPin } = localState;
  return { head, isPaused: isPaused || undefined, isMigrating, linkPin, counts, worked, attempt, rolledBack };
}

/** Returns the local state after a version has proved to work. */
export function afterWorking(localState: LocalState, proven: WorkedVersion): LocalState {
  const isPurged = proven.version.number < (localState.head?.purgedBelow ?? 0);
  const others = localState.worked.filter(({ version }) => version.runId !== proven.version.runId);
  return {
    ...localState,
    worked: [isPurged ? { ...proven, version: purged(proven.version) } : proven, ...others].slice(0, WORKED_MAX),
  };
}

/** Returns the local state after a local rollback. Applying the same order twice changes nothing more. */
export function afterOrder(localState: LocalState, { id, version }: Order): LocalState {
  const { head, attempt } = localState;
  const rolledBack = attempt?.runId ?? localState.rolledBack;
  if (head === undefined || head.current.runId === version.runId) return { ...localState, rolledBack };
  const supersedes = [{ history: head.history, revision: head.revision }, ...head.supersedes].slice(0, SUPERSEDED_MAX);
  const own: Head = {
    history: id,
    revision: 0,
    supersedes,
    current: version,
    isRolledBack: true,
    purgedBelow: head.purgedBelow,
  };
  return { ...localState, head: own, isPaused: undefined, isMigrating: undefined, attempt: undefined, rolledBack };
}
