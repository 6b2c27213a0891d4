// The operations with which a transaction stores a version, or ends a rollout.

import type { Condition, Operation } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import type { Application } from "../records/application.ts";
import { type Lists, listKey, makeRoom, nextNumber } from "../records/history.ts";
import type { Rollout } from "../records/rollout.ts";
import {
  beginsGeneration,
  type Head,
  isSameContent,
  type Position,
  SUPERSEDED_MAX,
  type Version,
} from "../records/version.ts";
import type { NextBake } from "./continued-bake.ts";
import { isCurrentRejected } from "./plan.ts";

/** All that a change is decided on. */
export type Stored = Application & Lists;

/** Returns the conditions under which the head, the verdict, the trial, and the latest rollout are still as they were read. */
export function unchanged({ service, headIndex, verdictIndex, trialIndex, rollouts }: Stored): Condition[] {
  const keys = deployKeys(service);
  const latest = rollouts.slice(-1).map(({ key, modifyIndex }) => ({ key, modifyIndex }));
  return [
    { key: keys.head, modifyIndex: headIndex },
    { key: keys.verdict, modifyIndex: verdictIndex },
    { key: keys.trial, modifyIndex: trialIndex },
    ...latest,
  ];
}

export function nextVersionNumber(stored: Stored): number {
  return Math.max(nextNumber(stored, deployKeys(stored.service).versions), (stored.head?.current.number ?? 0) + 1);
}

/**
 * Returns the position of the next head. After a restore, the history gets a new identity, because other machines may have seen
 * other heads at the same revisions.
 * @param overruled - the positions of machines that a person has decided about.
 */
export function nextPosition(
  { head, isRestored }: Pick<Stored, "head" | "isRestored">,
  newId: string,
  overruled?: readonly Position[],
): Pick<Head, "history" | "revision" | "supersedes"> {
  const revision = (head?.revision ?? 0) + 1;
  if (head !== undefined && !isRestored && overruled === undefined) {
    return { history: head.history, revision, supersedes: head.supersedes };
  }
  const all = [...(head ? [head] : []), ...(overruled ?? []), ...(head?.supersedes ?? [])];
  const highest = new Map<string, number>();
  for (const one of all) highest.set(one.history, Math.max(one.revision, highest.get(one.history) ?? 0));
  const supersedes = [...highest].map(([history, upTo]) => ({ history, revision: upTo })).slice(0, SUPERSEDED_MAX);
  return { history: newId, revision, supersedes };
}

/**
 * Returns the head after a new version. A version that changes nothing, such as a restart, is not what a rollback undoes. A version
 * that the machines have rejected, or that has never been released, is not what a rollback restores.
 */
export function headWith(
  stored: Pick<Stored, "head" | "isRestored"> & Partial<Pick<Stored, "instances" | "isHeld">>,
  version: Version,
  newId: string,
): Head {
  const { head } = stored;
  const next = { ...nextPosition(stored, newId), current: version, purgedBelow: head?.purgedBelow };
  if (version.kind === "rollback") return { ...next, isRolledBack: true };
  if (head !== undefined && isSameContent(head.current, version) && !beginsGeneration(version))
    return { ...next, previous: head.previous, isRolledBack: head.isRolledBack };
  if (stored.isHeld) return { ...next, previous: head!.previous };
  const beforeRejected = isCurrentRejected(stored.instances ?? []) ? head?.previous : undefined;
  return { ...next, previous: beforeRejected ?? head?.current };
}

/**
 * Returns the operations that store a head, and its current version if that is new. They end any bake and alert, and the hold of another version.
 * @param bake - the bake that begins, or goes on, with this head.
 */
export function storeHead(stored: Stored, head: Head, bake?: NextBake): Operation[] {
  const keys = deployKeys(stored.service);
  const endsHold = stored.isHeld && head.current.runId !== stored.head!.current.runId;
  const ended = [keys.head, keys.bake, keys.verdict, keys.alert, ...(endsHold ? [keys.hold] : [])];
  const deletions = ended.map((key): Operation => ({ op: "delete", key }));
  const pointer = [...deletions, put(keys.head, { ...head, bake: bake?.policy, bakeTarget: bake?.target })];
  if (bake !== undefined) pointer.push({ op: "put", key: keys.bake, value: JSON.stringify(bake.progress) });
  // The version of an automatic rollback gets into the list only with the next change.
  const unlisted = stored.verdict?.status === "rejected" ? [stored.head!.current] : [];
  const unreleased = endsHold ? [{ ...stored.head!.current, isUnreleased: true }] : [];
  const added = head.current.number === stored.head?.current.number ? unlisted : [...unlisted, head.current];
  return [
    ...(added.length > 0 ? makeRoom(stored, keys.versions, added.length) : []),
    ...[...unreleased, ...added].map((version) => put(listKey(keys.versions, version.number), version)),
    ...pointer,
  ];
}

/** Returns the operations that keep a stored version from starting until its release command has succeeded, if that runs. */
export function holdFor({ service }: Stored, { runId }: Version, job: JobWrites): Operation[] {
  return job.runs ? [{ op: "put", key: deployKeys(service).hold, value: runId }] : [];
}

/** With `autoPurge`, a record leaves no variables in the history of its key. */
function put(key: string, value: object): Operation {
  return { op: "put", key, value: JSON.stringify(value), autoPurge: true };
}

/**
 * Returns the operations that end the latest rollout for good, if its record is still open. Its command can then neither go on
 * nor come back.
 */
export function closeRollout(
  stored: Stored,
  reason: string,
  at: string,
  changes?: Pick<Rollout, "isKept">,
): Operation[] {
  const latest = stored.rollouts.at(-1);
  const trial: Operation[] = stored.trialIndex === 0 ? [] : [{ op: "delete", key: deployKeys(stored.service).trial }];
  if (!latest?.isOpen) return trial;
  const { rollout, key } = latest;
  const aborted = { status: "aborted", failure: { reason }, updatedAt: at } as const;
  // The stored counts date from the start of the last phase. Only the rollout's own command knows the final ones.
  const ended: Rollout = { ...rollout, ...changes, traffic: undefined, ...(rollout.status === "running" && aborted) };
  return [...trial, { op: "put", key, value: JSON.stringify(ended) }];
}

/** What the first write of a change does about the release command. */
export interface JobWrites {
  /** True if they create a pending job. */
  readonly runs: boolean;
  readonly compare: readonly Condition[];
  readonly operations: readonly Operation[];
}

export const NO_JOB: JobWrites = { runs: false, compare: [], operations: [] };
