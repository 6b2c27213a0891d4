// The history of a service: the versions of its environment, merged with the records of its rollouts.

import {
  type EnvironmentChanges,
  environmentChanges,
  parseEnvironment,
  parseRollout,
  RELEASE_VARIABLE,
  type Rollout,
  releaseProblem,
  rolloutHistoryKey,
} from "@dister/model";
import { logIdIndex } from "@dister/types";
import type { CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import type { KvRecord, Value } from "../connection/values.ts";
import { type KeyHistory, Kv } from "../kv/kv.ts";
import { readRollout } from "./rollout-record.ts";

/** Options of `rollouts.history`. */
export interface HistoryOptions extends CallOptions {
  /** The key of the environment. Default: `SERVICE/env`. */
  readonly key?: string | undefined;
}

/** One change of a service, or one attempted change. It contains no values of variables, except the name of the release. */
export interface HistoryEntry {
  /** The index of this change in the cluster's log. No two entries of a service's history have the same index. */
  readonly index: number;
  /** `written` and `deleted`: the key was changed without a rollout, or the record of the rollout is no longer kept. */
  readonly status: Rollout["status"] | "written" | "deleted";
  /**
   * The version of the environment that this change stored. Absent if the key has been recreated since, which restarts the
   * numbers.
   */
  readonly version?: number | undefined;
  /**
   * The time of the change, in ISO 8601. Absent if a plain write created the key, because the cluster does not record that time.
   */
  readonly at?: string | undefined;
  /**
   * Who made the change. For a write without a rollout, this is the name of the writer's token. For a rollout, it is the name of
   * the client that ran it, followed by the token's name in parentheses if the rollout stored its value.
   */
  readonly author?: string | undefined;
  readonly message?: string | undefined;
  readonly release?: string | undefined;
  /** The variables that changed. Absent if the cluster no longer keeps the previous value. */
  readonly changes?: EnvironmentChanges | undefined;
  /** The rollout that made or tried the change. It may also be a restart, or concern another key. */
  readonly rollout?: Rollout | undefined;
}

export async function readHistory(
  core: Core,
  service: string,
  key: string,
  call: CallOptions,
): Promise<HistoryEntry[]> {
  const kv = new Kv(core.caller, "");
  const latest = await readRollout(core, service, call);
  const archive = recordsOf(await kv.history(rolloutHistoryKey(service), call));
  const entries = new Map(keyEntries(await kv.history(key, call)).map((entry) => [entry.index, entry]));
  const add = (rollout: Rollout, index: number): void => {
    const { status, updatedAt: at, startedBy, message, release, changes } = rollout;
    const stored = entries.get(index);
    const author = stored?.author === undefined ? startedBy : `${startedBy} (${stored.author})`;
    entries.set(index, { index, message, release, changes, ...stored, status, at, author, rollout });
  };
  // One transaction stores a value and archives its rollout, so both have the same index. Other rollouts are placed at their start.
  const ended = archive.map(({ value, modifyIndex }) => ({ rollout: parseRollout(value, service), modifyIndex }));
  for (const { rollout, modifyIndex } of ended) {
    if (rollout !== undefined) add(rollout, rollout.status === "done" ? modifyIndex : logIdIndex(rollout.id));
  }
  if (latest !== undefined && !ended.some(({ rollout }) => rollout?.id === latest.id))
    add(latest, logIdIndex(latest.id));
  return [...entries.values()].sort((a, b) => b.index - a.index);
}

/** Returns all values that the cluster keeps of a key, newest first. */
export function recordsOf({ current, versions }: KeyHistory): readonly KvRecord[] {
  return current === null ? versions : [current, ...versions];
}

/** Returns the variable `RELEASE` from a stored environment, or undefined if it is missing or is not a valid release name. */
export function releaseOf(value: Value = ""): string | undefined {
  const release = parseEnvironment(value).variables?.[RELEASE_VARIABLE] ?? "";
  return releaseProblem(release) ? undefined : release;
}

/** Returns the variables that differ between two values. A value that is missing, or is not an environment, counts as empty. */
export function changesBetween(before: Value = "", after: Value = ""): EnvironmentChanges {
  return environmentChanges(parseEnvironment(before).variables ?? {}, parseEnvironment(after).variables ?? {});
}

function keyEntries(history: KeyHistory): HistoryEntry[] {
  const records = recordsOf(history);
  const writes = records.map(({ modifyIndex: index, createIndex, version, value, author, message }): HistoryEntry => {
    // The cluster records only when a version ended, so take the time of this write from the previous version.
    const before = history.versions.find(({ untilIndex }) => untilIndex === index);
    return {
      index,
      status: "written",
      version: createIndex === records[0]!.createIndex ? version : undefined,
      at: before?.until,
      author,
      message,
      release: releaseOf(value),
      ...((before !== undefined || version === 1) && { changes: changesBetween(before?.value, value) }),
    };
  });
  const deletions = history.versions
    .filter(({ untilIndex }) => !writes.some(({ index }) => index === untilIndex))
    .map(({ untilIndex, until }): HistoryEntry => ({ index: untilIndex, status: "deleted", at: until }));
  return [...writes, ...deletions];
}
