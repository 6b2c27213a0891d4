// Decides which version a rollback restores, in the cluster and on one machine.

import { commandLine } from "@dister/model/text";
import { wasRolledBack } from "../records/history.ts";
import {
  type Head,
  hashOf,
  isSameContent,
  isSameRelease,
  shortHash,
  type Version,
  versionText,
} from "../records/version.ts";
import { refused } from "../rollout/operation.ts";

/** Where a rollback goes. Without a field, it undoes the last change that changed something. */
export interface Destination {
  /**
   * Restores this release with its settings, and keeps today's variables. It is the name of the release, the start of its commit's
   * hash, or `RELEASE-FETCHID`. Of several fetches, it means the current one, or else the newest that was not rolled back.
   */
  readonly release?: string | undefined;
  /** Restores all of the version with this number. */
  readonly to?: number | undefined;
}

export interface RollbackSource {
  readonly service: string;
  readonly head: Head;
  /** The versions that can be named, oldest first. */
  readonly versions: readonly Version[];
  /** True if a change after the current version is being tried, or was rolled back. */
  readonly hasLaterAttempt: boolean;
  /** True if `versions` are those that one machine has saved. */
  readonly isLocal?: boolean;
}

/** A hash, abbreviated to no fewer digits than Git accepts. */
const HASH = /^[0-9a-f]{4,64}$/;

/**
 * Returns the earlier version as it is to run again, or undefined if the current version is to stay.
 * @param newId - the `runId` for a combination of release and variables that has never run.
 * @throws DisterError `DISTER_ERR_NO_ROLLBACK_TARGET` if there is no such version.
 */
export function restoredVersion(way: RollbackSource, { release, to }: Destination, newId: string): Version | undefined {
  const { service, head } = way;
  const { current, previous } = head;
  const withTodaysVariables = (version: Version): Version => {
    const combined = { ...version, variables: current.variables, isPurged: undefined };
    return isSameContent(combined, version) && !version.isPurged ? version : { ...combined, runId: newId };
  };
  if (release !== undefined && to !== undefined)
    throw refused("give a release or the number of a version, but not both");
  if (to !== undefined) {
    const found = numberedVersion(way, to);
    return found.runId === current.runId ? undefined : found;
  }
  if (release !== undefined) {
    const found = namedVersion(way, release);
    return found === current ? undefined : withTodaysVariables(found);
  }
  if (way.hasLaterAttempt || head.isRolledBack) return undefined;
  if (previous === undefined)
    throw noTarget(`${versionText(current)} is the first version of ${service}, so there is none to return to`);
  if (!previous.isPurged) return previous;
  const combined = withTodaysVariables(previous);
  if (!isSameContent(combined, current)) return combined;
  throw noTarget(
    `the last change of ${service} was one of variables, and a purge has erased their earlier values; ${listText(way)}`,
  );
}

/** Returns the release before the current one, or else the content before, and the command that restores it. It skips what was rolled back. */
export function furtherBack(way: RollbackSource): { version: Version; command: string } | undefined {
  const { service, head, versions, isLocal } = way;
  const { current } = head;
  const differs = (one: Version): boolean =>
    one.isPurged ? !isSameRelease(one, current) : !isSameContent(one, current);
  const earlier = versions.filter(
    (one) => one.number < current.number && differs(one) && !one.isUnreleased && !wasRolledBack(one, versions),
  );
  const version =
    earlier.findLast((one) => one.release !== undefined && !isSameRelease(one, current)) ?? earlier.at(-1);
  if (version === undefined) return undefined;
  const name = isSameRelease(version, current) ? undefined : exactName(way, version);
  return { version, command: commandLine("rollback", service, name ?? { to: version.number }, { local: isLocal }) };
}

function numberedVersion(way: RollbackSource, to: number): Version {
  const { service, versions } = way;
  const found = versions.find(({ number }) => number === to);
  if (found === undefined) throw noTarget(`${service} has no version #${to} to return to; ${listText(way)}`);
  if (!found.isPurged) return found;
  const name = exactName(way, found) ?? found.release;
  const advice =
    name === undefined
      ? 'Set the variables again with "dister env set"'
      : `To restore its release with today's variables, run "${commandLine("rollback", service, name)}"`;
  throw noTarget(`a purge has erased the variables of #${to}. ${advice}`);
}

function namedVersion(way: RollbackSource, name: string): Version {
  const found = lookUp(way, name);
  if (found === "ambiguous") throw refused(`several commits of ${way.service} start with ${name}. Give more digits`);
  if (found !== undefined) return found;
  const hint = /^v?\d+$/.test(name) ? `. For the version with that number, write --to ${name.replace("v", "")}` : "";
  throw noTarget(`no kept version of ${way.service} has the release ${name}; ${listText(way)}${hint}`);
}

/** Returns the version that {@link Destination.release} means. A name takes precedence over a hash. */
function lookUp({ head: { current }, versions }: RollbackSource, name: string): Version | "ambiguous" | undefined {
  const all = [...versions, current];
  const named = all.filter((one) => one.release === name || fetchName(one) === name);
  const hashed = named.length === 0 && HASH.test(name) ? all.filter((one) => fitsHash(one, name)) : [];
  if (hashed.some((one) => hashed.some((other) => !fitsHash(one, hashOf(other)!)))) return "ambiguous";
  const found = [...named, ...hashed];
  if (found.includes(current)) return current;
  return found.findLast((one) => !wasRolledBack(one, versions)) ?? found.at(-1);
}

/** Either hash can be the more abbreviated one. */
function fitsHash(version: Version, hash: string): boolean {
  const own = hashOf(version);
  return own !== undefined && (own.startsWith(hash) || hash.startsWith(own));
}

function fetchName({ release, fetchId }: Version): string | undefined {
  return release && fetchId && `${release}-${fetchId}`;
}

/** Returns the most familiar name that leads a rollback to the code of a version, and not to another fetch of its release. */
function exactName(way: RollbackSource, version: Version): string | undefined {
  const { release, commit } = version;
  return [release, commit && shortHash(commit), fetchName(version)].find((name) => {
    const found = name === undefined ? undefined : lookUp(way, name);
    return typeof found === "object" && isSameRelease(found, version);
  });
}

function noTarget(message: string): Error {
  return refused(message, "DISTER_ERR_NO_ROLLBACK_TARGET");
}

function listText({ service, versions, isLocal }: RollbackSource): string {
  if (!isLocal) return `"${commandLine("history", service)}" lists the versions`;
  return `this machine has saved ${[...new Set(versions.map(versionText))].join(", ")}`;
}
