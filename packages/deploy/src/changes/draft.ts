// Decides whether a change needs a new fetch, and whether it changes anything at all.

import { isDeepStrictEqual } from "node:util";
import { CURRENT_LINK, releaseProblem, SHARED_DIRECTORY, type Variables } from "@dister/model";
import { checkString } from "@dister/types/internal";
import { type Application, awaitsJob, hasCurrentFailed } from "../records/application.ts";
import {
  COMMIT_HASH,
  type Code,
  type Content,
  codeOf,
  isSameContent,
  NO_VERSION,
  type Version,
} from "../records/version.ts";
import { refused } from "../rollout/operation.ts";
import { isCurrentRejected } from "../rollout/plan.ts";
import type { Settings } from "../settings/settings.ts";

/** What a command asks for. The release and the settings stay as they are, unless they are given. */
interface Wish extends Omit<Code, "fetchId">, Pick<Version, "kind"> {
  readonly settings?: Settings | undefined;
  /** All variables of the new version. */
  readonly variables: Variables;
  readonly skipsReleaseCommand: boolean;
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
export function checkCode({ release, commit, commitSubject }: Code): void {
  const problem = release === undefined ? undefined : releaseProblem(typeof release === "string" ? release : "");
  if (problem !== undefined) throw refused(problem);
  if (release === CURRENT_LINK) throw refused(`a release cannot be named ${release}, because a link has that name`);
  if (release === SHARED_DIRECTORY)
    throw refused(`a release cannot be named ${release}, because the shared directory has that name`);
  if (commitSubject !== undefined) checkString("commitSubject", commitSubject);
  if (commit === undefined) return;
  if (typeof commit !== "string" || !COMMIT_HASH.test(commit))
    throw refused("commit must be the full hash of a Git commit");
  if (release === undefined) throw refused("commit needs a release");
}

/**
 * Returns the content of the version that a command makes, and whether the current version can stay instead.
 * @param runId - the random id of the new version.
 */
export function draft(application: Application, wish: Wish, runId: string): Draft {
  const current = application.head?.current ?? NO_VERSION;
  const { kind, release, commit, variables, settings = current.settings } = wish;
  const commitSubject = wish.commitSubject?.slice(0, SUBJECT_CHARS_MAX);
  const named = release === undefined ? codeOf(current) : { release, commit, commitSubject };
  const need = needOf(application, wish);
  const code = need === "fetch" ? { ...named, fetchId: runId.slice(0, FETCH_ID_CHARS) } : codeOf(current);
  const content = { ...code, variables, settings };
  const endsHold = application.isHeld && wish.skipsReleaseCommand;
  if (endsHold || !isSameContent(current, content)) return { kind, content, isUnchanged: false };
  // A version that has failed must pass a rollout before any command succeeds with it.
  return {
    kind: "restart",
    content,
    isUnchanged: kind !== "restart" && need === "nothing" && !hasCurrentFailed(application),
  };
}

/**
 * Returns what the machines need in order to run the code that is asked for. A release is fetched again, unless that is known to give
 * the current files. Without `fetch`, a name has only one directory, but the user may have replaced its files.
 */
function needOf(application: Application, wish: Wish): "fetch" | "restart" | "nothing" {
  const { head, instances, isHeld } = application;
  const current = head?.current ?? NO_VERSION;
  const { release, commit, variables, settings = current.settings } = wish;
  if ((release ?? current.release) === undefined) return "nothing";
  if (FETCH_SETTINGS.some((name) => !isDeepStrictEqual(settings[name], current.settings[name]))) return "fetch";
  if (release === undefined) return "nothing";
  // A release that does not work may succeed at a second attempt.
  const isBroken = (isHeld && !awaitsJob(application)) || isCurrentRejected(instances);
  if (release !== current.release || commit !== current.commit || isBroken) return "fetch";
  // A build can depend on the variables.
  if (isPinned(current) && isSameContent(current, { ...current, variables })) return "nothing";
  const hasFetch = settings.fetch !== undefined || instances.some(({ report }) => report?.overrides.includes("fetch"));
  return hasFetch ? "fetch" : "restart";
}

/** Whether the commit decides what is fetched. A command that takes only a name such as `main` may even use another repository. */
function isPinned({ release, commit, settings }: Content): boolean {
  return commit !== undefined && (commit.startsWith(release!) || /\$\{?COMMIT\b/.test(settings.fetch ?? ""));
}
