// The lists of versions and rollouts of an application.

import type { KvRecord, Operation, ReadOptions } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import { type Application, type DeployClient, type DeployState, readApplication, readRecords } from "./application.ts";
import { interrupted, parseRollout, type Rollout } from "./rollout.ts";
import {
  type Changes,
  changesBetween,
  type Description,
  descriptionOf,
  NO_VERSION,
  parseVersion,
  type Version,
} from "./version.ts";

/** The record of a rollout, with its place in the list. */
export interface ListedRollout {
  readonly key: string;
  readonly modifyIndex: number;
  /** Its status is `interrupted` if the record says `running`, but the trial is gone. */
  readonly rollout: Rollout;
  /** True if the record says `running`. The command may still come back then, until somebody writes another status. */
  readonly isOpen: boolean;
}

/** The lists of an application, both oldest first. */
export interface Lists {
  readonly versions: readonly (Version & { readonly token?: string | undefined })[];
  readonly rollouts: readonly ListedRollout[];
  /** The keys of both lists, including those of malformed records. */
  readonly keys: readonly string[];
}

/** One version, or one attempt that has made none. It contains no values of variables. */
export interface HistoryEntry extends Description, Pick<Version, "at" | "restores"> {
  /** The number of the version. An attempt has none. */
  readonly number?: number | undefined;
  /** `current`, `replaced`, and `rolled back` describe a version. The others are the status of a rollout. */
  readonly status: "current" | "replaced" | "rolled back" | Exclude<Rollout["status"], "done">;
  /** The name of the token that stored the version. Unlike `author`, the cluster vouches for it. */
  readonly token?: string | undefined;
  /** Absent if the version before is no longer kept. The variables are left out if either version was purged. */
  readonly changes?: Changes | undefined;
  readonly isPurged?: true | undefined;
  readonly failure?: Rollout["failure"];
}

/** How many versions stay, and how many rollouts. */
export const KEPT_COUNT = 50;
const DIGITS = 9;

/** Reads an application with its lists. The lists are read last, so they are at least as new as the head. */
export async function readWithLists(
  client: DeployClient,
  service: string,
  options: ReadOptions = {},
): Promise<Application & Lists> {
  const keys = deployKeys(service);
  const application = await readApplication(client, service, options);
  const lists = await Promise.all([keys.versions, keys.rollouts].map((prefix) => readRecords(client, prefix, options)));
  return { ...application, ...listsOf(service, application, lists.flat()) };
}

/** @param records - any records; only those of the two lists count. */
export function listsOf(
  service: string,
  { trial, head }: Pick<DeployState, "trial" | "head">,
  records: readonly KvRecord[],
): Lists {
  const keys = deployKeys(service);
  const below = (prefix: string): KvRecord[] =>
    records
      .filter(({ key }) => key.startsWith(prefix) && numberOfKey(key) > 0)
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  const rollouts = below(keys.rollouts).flatMap(({ key, value, modifyIndex }) => {
    const rollout = parseRollout(value);
    if (rollout === undefined) return [];
    const isOpen = rollout.status === "running";
    const isDead = isOpen && trial?.version.runId !== rollout.runId;
    return [{ key, modifyIndex, isOpen, rollout: isDead ? interrupted(rollout) : rollout }];
  });
  const versions = below(keys.versions).flatMap(({ key, value, author }) => {
    const version = parseVersion(value);
    // In these cases, the author of the key is whoever has made a later change.
    const token = version?.isPurged || version?.isAutoRollback || version?.isUnreleased ? undefined : author;
    return version?.number === numberOfKey(key) ? [{ ...version, token }] : [];
  });
  const derived = head?.current.isAutoRollback ? head.current : undefined;
  if (derived && !versions.some(({ number }) => number === derived.number))
    versions.push({ ...derived, token: undefined });
  return { versions, rollouts, keys: [...below(keys.versions), ...below(keys.rollouts)].map(({ key }) => key) };
}

export function listKey(prefix: string, number: number): string {
  return prefix + String(number).padStart(DIGITS, "0");
}

/** Returns the number after the highest one in a list. */
export function nextNumber({ keys }: Lists, prefix: string): number {
  return Math.max(0, ...keys.filter((key) => key.startsWith(prefix)).map(numberOfKey)) + 1;
}

/** Returns the deletions that make room for further records in a list. */
export function makeRoom({ keys }: Lists, prefix: string, count = 1): Operation[] {
  const listed = keys.filter((key) => key.startsWith(prefix));
  return listed
    .slice(0, count - KEPT_COUNT)
    .slice(0, KEPT_COUNT)
    .map((key) => ({ op: "delete", key }));
}

/** Whether a rollback has gone back past a version, and no later rollback has restored it. */
export function wasRolledBack({ number }: Version, versions: readonly Version[]): boolean {
  const last = versions.findLast(
    ({ number: own, restores }) => restores !== undefined && restores <= number && own > number,
  );
  return last !== undefined && last.restores !== number;
}

/** Returns the versions and the attempts that were rolled back or are running, newest first. */
export function historyOf({ head, versions, rollouts }: Pick<DeployState, "head"> & Lists): HistoryEntry[] {
  const stored = versions.map((version, at) => {
    const { number, at: time, restores, token, isPurged } = version;
    const before = versions[at - 1] ?? (number === 1 ? NO_VERSION : undefined);
    const compared = before?.isPurged || isPurged ? { ...before!, variables: version.variables } : before;
    const changes = before && changesBetween(compared!, version);
    const earlier = versions[at + 1]?.isAutoRollback || wasRolledBack(version, versions) ? "rolled back" : "replaced";
    const status = number === head?.current.number ? "current" : earlier;
    const entry: HistoryEntry = { number, status, ...descriptionOf(version), token, at: time, restores, isPurged };
    return { order: number, entry: { ...entry, changes } };
  });
  const attempts = rollouts.flatMap(({ rollout }) => {
    const { number, status, updatedAt: at, changes, failure } = rollout;
    if (status === "done" || versions.some(({ runId }) => runId === rollout.runId)) return [];
    return [{ order: number, entry: { status, ...descriptionOf(rollout), at, changes, failure } }];
  });
  // The sort is stable, so attempts stay before the version that finally got their number.
  return [...attempts, ...stored]
    .sort((a, b) => a.order - b.order)
    .map(({ entry }) => entry)
    .reverse();
}

function numberOfKey(key: string): number {
  return Number(/\/(\d{9})$/.exec(key)?.[1] ?? 0);
}
