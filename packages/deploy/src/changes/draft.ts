// Decides whether a change needs a new fetch, and whether it changes anything at all.

import { isDeepStrictEqual } from "node:util";
import { CURRENT_LINK, releaseProblem, SHARED_DIRECTORY } from "@dister/model/deploys";
import { isSealed, type Variables } from "@dister/model/environment";
import { usesCommit } from "@dister/supervisor/internal/reports";
import { awaitsJob, hasCurrentFailed } from "../records/application.ts";
import {
  COMMIT_HASH,
  type Code,
  type Content,
  codeOf,
  isSameContent,
  isSameRelease,
  NO_VERSION,
  type Version,
} from "../records/version.ts";
import { refused } from "../rollout/operation.ts";
import { isCurrentRejected } from "../rollout/plan.ts";
import type { Stored } from "../rollout/writes.ts";
import type { Settings } from "../settings/settings.ts";
import type { ReleaseCommandOptions } from "./release-command.ts";

/** What a command asks for. The release and the settings stay as they are, unless they are given. */
interface Wish extends Omit<Code, "fetchId">, Pick<Version, "kind"> {
  readonly settings?: Settings | undefined;
  /** All variables of the new version. */
  readonly variables: Variables;
  readonly releaseCommand: ReleaseCommandOptions["releaseCommand"];
  readonly isForced: boolean;
  readonly hasVerification: boolean;
}

interface Draft {
  /** A version with the content of the current one is a restart. */
  readonly kind: Version["kind"];
  readonly content: Content;
  readonly isUnchanged: boolean;
}

/** The settings that decide what the directory of a release contains. */
const FETCH_SETTINGS = ["cwd", "fetch", "shared", "writable"] as const;
const FETCH_ID_CHARS = 8;
const SUBJECT_CHARS_MAX = 100;

/** @throws DisterError `DISTER_ERR_INVALID` for a wrong release or commit. */
export function checkCode({ release, commit }: Code): void {
  const problem = release === undefined ? undefined : releaseProblem(release);
  if (problem !== undefined) throw refused(problem);
  if (release === CURRENT_LINK) throw refused(`a release cannot be named ${release}, because a link has that name`);
  if (release === SHARED_DIRECTORY)
    throw refused(`a release cannot be named ${release}, because the shared directory has that name`);
  if (commit === undefined) return;
  if (!COMMIT_HASH.test(commit)) throw refused("commit must be the full hash of a Git commit");
  if (release === undefined) throw refused("commit needs a release");
}

/**
 * Returns the content of the version that a command makes, and whether the current version can stay instead.
 * @param runId - the random id of the new version.
 * @throws DisterError `DISTER_ERR_COMMIT_UNRESOLVED` if the fetch needs a commit, and the release has none.
 */
export function draft(application: Stored, wish: Wish, runId: string): Draft {
  const current = application.head?.current ?? NO_VERSION;
  const { kind, release, commit, variables, settings = current.settings } = wish;
  const commitSubject = wish.commitSubject?.slice(0, SUBJECT_CHARS_MAX);
  const named = release === undefined ? codeOf(current) : { release, commit, commitSubject };
  const need = needOf(application, wish);
  if (need === "fetch" && usesCommit(settings) && named.commit === undefined) {
    const message = `fetch uses $COMMIT, but the commit of ${named.release} is unknown. Deploy a full hash, or run the command beside dister.yaml in a clone`;
    throw refused(message, "DISTER_ERR_COMMIT_UNRESOLVED");
  }
  const code = need === "fetch" ? { ...named, fetchId: fetchIdOf(runId) } : codeOf(current);
  const content = { ...code, variables, settings };
  const endsHold = application.isHeld && wish.releaseCommand === "skip";
  if (endsHold || !isSameContent(current, content)) return { kind, content, isUnchanged: false };
  // A version that has failed must pass a rollout before any command succeeds with it. A verification runs only in a rollout.
  const needsRollout = hasCurrentFailed(application) || (kind === "deploy" && wish.hasVerification);
  return { kind: "restart", content, isUnchanged: kind !== "restart" && need === "nothing" && !needsRollout };
}

/**
 * Returns what the machines need in order to run the code that is asked for. A release is fetched again, unless that is known to give
 * the current files. Without `fetch`, a name has only one directory, but the user may have replaced its files.
 */
function needOf(application: Stored, wish: Wish): "fetch" | "restart" | "nothing" {
  const { head, instances, isHeld } = application;
  const current = head?.current ?? NO_VERSION;
  const { release, commit, variables, settings = current.settings } = wish;
  if ((release ?? current.release) === undefined) return "nothing";
  if (FETCH_SETTINGS.some((name) => !isDeepStrictEqual(settings[name], current.settings[name]))) return "fetch";
  if (release === undefined) return "nothing";
  // The release command belongs to a fetch, and so does the stop of `recreate` that must come before it.
  if (wish.releaseCommand === "rerun") return "fetch";
  // A release that does not work may succeed at a second attempt.
  const isBroken = (isHeld && !awaitsJob(application)) || isCurrentRejected(instances);
  if (release !== current.release || commit !== current.commit || isBroken) return "fetch";
  const hasFetch = settings.fetch !== undefined || instances.some(({ report }) => report?.overrides.includes("fetch"));
  if (!hasFetch) return "restart";
  const isSame = !wish.isForced && isPinned(current) && isSameContent(current, { ...current, variables, settings });
  return isSame && wasFetchedWithOwnVariables(current, application.versions) ? "nothing" : "fetch";
}

/**
 * Whether every machine has built a version's directory with the variables of that version. A machine fetches with whichever version
 * of the directory it meets first, so all those versions must agree. The answer is no if the history has lost one of them. A stored
 * digest would outlast the history, but would also let a reader guess a password that was purged.
 */
function wasFetchedWithOwnVariables(version: Version, history: readonly Version[]): boolean {
  const sharing = history.filter((one) => isSameRelease(one, version));
  const hasFirst = sharing.some(({ kind, runId, fetchId }) => kind === "deploy" && fetchIdOf(runId) === fetchId);
  const agrees = (one: Version) => !one.isPurged && isDeepStrictEqual(fetchVariables(one), fetchVariables(version));
  return hasFirst && sharing.every(agrees);
}

/** Returns the variables that a fetch gets. */
function fetchVariables({ variables }: Version): Variables {
  return Object.fromEntries(Object.entries(variables).filter(([, value]) => !isSealed(value)));
}

/** A fetch is named after the version that has asked for it. */
function fetchIdOf(runId: string): string {
  return runId.slice(0, FETCH_ID_CHARS);
}

/** Whether the commit decides what is fetched. A command that takes only a name such as `main` may even use another repository. */
function isPinned({ release, commit, settings }: Content): boolean {
  return commit !== undefined && (commit.startsWith(release!) || usesCommit(settings));
}
