// Decides which version a rollback restores, in the cluster and on one machine.

import { commandLine } from "@dister/model";
import { wasRolledBack } from "../records/history.ts";
import { type Head, isSameContent, type Version, versionText } from "../records/version.ts";
import { refused } from "../rollout/operation.ts";

/** Where a rollback goes. Without a field, it undoes the last change that changed something. */
export interface Destination {
  /** Restores this release with its settings, and keeps today's variables. */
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

/**
 * Returns the earlier version as it is to run again, or undefined if the current version is to stay.
 * @param newId - the `runId` for a combination of release and variables that has never run.
 * @throws DisterError `DISTER_ERR_INVALID` if there is no such version.
 */
export function restoredVersion(way: RollbackSource, { release, to }: Destination, newId: string): Version | undefined {
  const { service, head, versions } = way;
  const { current, previous } = head;
  const saved = [...new Set(versions.map(versionText))].join(", ");
  const listed = way.isLocal
    ? `this machine has saved ${saved}`
    : `"${commandLine("history", service)}" lists the versions`;
  const withTodaysVariables = (version: Version): Version => {
    const combined = { ...version, variables: current.variables, isPurged: undefined };
    return isSameContent(combined, version) && !version.isPurged ? version : { ...combined, runId: newId };
  };
  if (release !== undefined && to !== undefined)
    throw refused("give a release or the number of a version, but not both");
  if (to !== undefined) {
    const found = versions.find(({ number }) => number === to);
    if (found === undefined) throw refused(`${service} has no version #${to} to return to; ${listed}`);
    if (found.isPurged) throw refused(`a purge has erased the variables of #${to}. ${releaseAdvice(service, found)}`);
    return found.runId === current.runId ? undefined : found;
  }
  if (release !== undefined) {
    if (release === current.release) return undefined;
    const all = versions.filter((version) => version.release === release);
    const found = all.findLast((version) => !wasRolledBack(version, versions)) ?? all.at(-1);
    if (found !== undefined) return withTodaysVariables(found);
    const hint = /^v?\d+$/.test(release)
      ? `. For the version with that number, write --to ${release.replace("v", "")}`
      : "";
    throw refused(`no kept version of ${service} has the release ${release}; ${listed}${hint}`);
  }
  // A version that has halted is never what a user wants to stay at.
  if ((way.hasLaterAttempt && head.haltedAt === undefined) || head.isUndone) return undefined;
  if (previous === undefined)
    throw refused(`${versionText(current)} is the first version of ${service}, so there is none to return to`);
  if (!previous.isPurged) return previous;
  const combined = withTodaysVariables(previous);
  if (!isSameContent(combined, current)) return combined;
  throw refused(
    `the last change of ${service} was one of variables, and a purge has erased their earlier values; ${listed}`,
  );
}

/** Returns the newest version before the current content that was never rolled back, and the command that restores it. */
export function furtherBack({
  service,
  head,
  versions,
  isLocal,
}: RollbackSource): { version: Version; command: string } | undefined {
  const { current } = head;
  const differs = (one: Version): boolean =>
    one.isPurged ? one.release !== current.release : !isSameContent(one, current);
  const version = versions.findLast(
    (one) => one.number < current.number && differs(one) && !wasRolledBack(one, versions),
  );
  if (version === undefined) return undefined;
  const isOtherRelease = version.release !== undefined && version.release !== current.release;
  const command = isOtherRelease
    ? commandLine("rollback", service, version.release!)
    : `${commandLine("rollback", service)} --to ${version.number}`;
  return { version, command: isLocal ? `${command} --local` : command };
}

function releaseAdvice(service: string, { release }: Version): string {
  if (release === undefined) return 'Set the variables again with "dister env set"';
  return `To restore its release with today's variables, run "${commandLine("rollback", service, release)}"`;
}
