// A version of an application, and the head, which says which version is current. See packages/deploy/docs/rollout-protocol.md.

import { releaseProblem } from "@dister/model/deploys";
import {
  type EnvironmentChanges,
  environmentChanges,
  type Variables,
  variableProblem,
} from "@dister/model/environment";
import { integer, list, matching, object, oneOf, optional, parse, text, time, when } from "@dister/model/shape";
import {
  NO_SETTINGS,
  PROCESS_TYPE,
  type SettingChange,
  type Settings,
  settingChanges,
  settingsProblem,
} from "../settings/settings.ts";
import { PROCESS_SETTINGS } from "../settings/table.ts";
import { BAKE_POLICY, type BakePolicy } from "./policy.ts";

/** Which code a version runs. */
export interface Code {
  /** The name of the code, which the processes get in the variable `RELEASE`. */
  readonly release?: string | undefined;
  /** Identifies the code, which a name such as `main` does not. Versions with the same id run in the same directory. */
  readonly fetchId?: string | undefined;
  /** The full hash of the commit that the name stood for at the deploy, if that is known. */
  readonly commit?: string | undefined;
  /** The first line of that commit's message. */
  readonly commitSubject?: string | undefined;
}

/** What a version consists of. */
export interface Content extends Code {
  /** The environment variables. Sealed values are still sealed. */
  readonly variables: Variables;
  readonly settings: Settings;
}

/** A numbered record that never changes, except for `isUnreleased`, and that a purge erases its variables. */
export interface Version extends Content {
  /** Counts from 1. It is written as `#12`. */
  readonly number: number;
  /** The command that made the version. */
  readonly kind: "deploy" | "env" | "restart" | "rollback" | "reconcile";
  /** A random id. A rollback takes it over from the version that it restores, so that processes of that version can stay. */
  readonly runId: string;
  /**
   * The number of the latest version, up to this one, that has brought new code with `recreate`. That code may have migrated the data,
   * so no machine falls back to another generation. A rollback has the generation of the version that it restores.
   */
  readonly generation?: number | undefined;
  /** Who made the version, in the words of their client. */
  readonly author: string;
  /** When it was made: ISO 8601, by the clock of that client. */
  readonly at: string;
  readonly message?: string | undefined;
  /** For a rollback: the number of the version that it restores. */
  readonly restores?: number | undefined;
  /** True for a rollback that a bake has made. Its message says why. */
  readonly isAutoRollback?: true | undefined;
  readonly isPurged?: true | undefined;
  /** True if the version was replaced before its release command had succeeded, so it has never run. */
  readonly isUnreleased?: true | undefined;
}

export type Description = Pick<Version, "kind" | "release" | "commit" | "commitSubject" | "author" | "message">;

/** Identifies one state of one history of versions. */
export interface Position {
  /** A random id. It changes when a restore or a local rollback makes the history branch. */
  readonly history: string;
  /** Grows with each write of the head. */
  readonly revision: number;
}

/** The pointer to the current version. It contains all that a machine needs, so that one watch shows a consistent state. */
export interface Head extends Position {
  /** The other histories that this one continues, each up to a revision. A machine at such a position follows this head. */
  readonly supersedes: readonly Position[];
  readonly current: Version;
  /** The version that a rollback without an argument restores. */
  readonly previous?: Version | undefined;
  /** True if the last change that changed something was a rollback. There is no `previous` then. */
  readonly isRolledBack?: true | undefined;
  /** The variables of all versions with a lower number were erased. */
  readonly purgedBelow?: number | undefined;
  /** The policy of the bake that has begun with this head. */
  readonly bake?: BakePolicy | undefined;
  /** The version to which the bake returns, if the bake has begun with an earlier head. Otherwise that version is `previous`. */
  readonly bakeTarget?: Version | undefined;
}

/** The counts that `scale` has set, by process type. */
export type Counts = Readonly<Record<string, number>>;

/** What differs between two versions. It contains no values of variables. */
export interface Changes {
  /** Present if the code differs. For two fetches of one release, both names are the same. */
  readonly release?: { readonly before?: string | undefined; readonly after?: string | undefined } | undefined;
  readonly variables: EnvironmentChanges;
  readonly settings: readonly SettingChange[];
}

/** What runs before anything is stored: only the command line of `dister run`. */
export const NO_VERSION: Version = {
  number: 0,
  kind: "deploy",
  runId: "none",
  author: "",
  at: new Date(0).toISOString(),
  variables: {},
  settings: NO_SETTINGS,
};

/** The most histories in {@link Head.supersedes}. */
export const SUPERSEDED_MAX = 100;

export const KIND = oneOf("deploy", "env", "restart", "rollback", "reconcile");
export const RELEASE = optional(
  when<string>((name) => releaseProblem(text(name)) === undefined && text(name) === name),
);
/** The full hash of a Git commit, with SHA-1 or SHA-256. */
export const COMMIT_HASH = /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/;
export const COMMIT_FIELDS = { commit: optional(matching(COMMIT_HASH)), commitSubject: optional(text) };
const TRUE = optional(oneOf(true));

const VARIABLES = when<Variables>((variables) =>
  Object.entries(variables).every(([name, value]) => typeof value === "string" && !variableProblem(name, value)),
);

export const VERSION = object<Version>({
  number: integer(),
  kind: KIND,
  runId: text,
  generation: optional(integer()),
  fetchId: optional(text),
  release: RELEASE,
  ...COMMIT_FIELDS,
  variables: VARIABLES,
  settings: when((settings) => settingsProblem(settings) === undefined),
  author: text,
  at: time,
  message: optional(text),
  restores: optional(integer()),
  isAutoRollback: TRUE,
  isPurged: TRUE,
  isUnreleased: TRUE,
});

export const HEAD = object<Head>({
  history: text,
  revision: integer(),
  supersedes: list(object<Position>({ history: text, revision: integer() }), SUPERSEDED_MAX),
  current: VERSION,
  previous: optional(VERSION),
  isRolledBack: TRUE,
  purgedBelow: optional(integer()),
  bake: optional(BAKE_POLICY),
  bakeTarget: optional(VERSION),
});

export const COUNTS = when<Counts>((counts) =>
  Object.entries(counts).every(
    ([type, count]) => PROCESS_TYPE.test(type) && PROCESS_SETTINGS.count.kind.isValid(count),
  ),
);

/** Each of these returns undefined for a malformed record. Whoever may deploy can write any text there. */
export const parseVersion = (json: unknown): Version | undefined => parse(VERSION, json);
export const parseHead = (json: unknown): Head | undefined => parse(HEAD, json);
export const parseCounts = (json: unknown): Counts | undefined => parse(COUNTS, json);

/** Whether something belongs to another {@link Version.generation} than a version. */
export function isOtherGeneration(
  one: { readonly generation?: number | "unknown" | undefined } | undefined,
  { generation = 0 }: Pick<Version, "generation">,
): boolean {
  return (one?.generation ?? 0) !== generation;
}

/** Whether a version brings new code with the strategy `recreate`. */
export function beginsGeneration({ number, generation }: Version): boolean {
  return generation === number;
}

/** Returns the count that `scale` has set for a process type, if any. */
export function scaledCount(counts: Counts, type: string): number | undefined {
  return Object.hasOwn(counts, type) ? counts[type] : undefined;
}

/** Names a version for people: `v18 (#12)`, or `#12` without a release. */
export function versionText({ number, release }: Pick<Version, "number" | "release">): string {
  return release === undefined ? `#${number}` : `${release} (#${number})`;
}

/** Names two versions as briefly as tells them apart: by their releases, or else by their numbers. */
export function shortNames(
  newer: Pick<Version, "number" | "release">,
  older: Pick<Version, "number" | "release"> | undefined,
): { readonly new: string; readonly old: string } {
  const hasReleases = newer.release !== undefined && newer.release !== older?.release;
  const oldNumber = older?.number ? `#${older.number}` : "the old version";
  return hasReleases
    ? { new: newer.release, old: older?.release ?? oldNumber }
    : { new: `#${newer.number}`, old: oldNumber };
}

/** Returns only the fields that say which code a version runs. */
export function codeOf({ release, fetchId, commit, commitSubject }: Code): Code {
  return { release, fetchId, commit, commitSubject };
}

/** Returns the fields that describe a change to people. A version, its rollout, and its line in the history share them. */
export function descriptionOf({ kind, release, commit, commitSubject, author, message }: Description): Description {
  return { kind, release, commit, commitSubject, author, message };
}

/** Returns the version with which a rollback restores an earlier one. */
export function rollbackTo(restored: Version, stamp: Pick<Version, "number" | "author" | "at" | "message">): Version {
  const { runId, generation, variables, settings, number: restores } = restored;
  return { kind: "rollback", runId, generation, ...codeOf(restored), variables, settings, restores, ...stamp };
}

/** Whether two versions run the same fetch of the same release. */
export function isSameRelease(a: Code, b: Code): boolean {
  return a.release === b.release && a.fetchId === b.fetchId;
}

/** Whether two versions have the same source code. A second fetch of a commit has, although it is another release. */
export function isSameSource(a: Code, b: Code): boolean {
  return isSameRelease(a, b) || (a.commit !== undefined && a.commit === b.commit);
}

/** Returns as much of a commit's hash as is known. A deploy outside of Git stores no commit, but its release may be a hash. */
export function hashOf({ commit, release = "" }: Code): string | undefined {
  return commit ?? /^[0-9a-f]{7,64}$/.exec(release)?.[0];
}

/** Abbreviates the hash of a commit, as Git does. */
export function shortHash(commit: string): string {
  return commit.slice(0, 7);
}

/** Names code for people: `main at 3f9c1a2`, or only the release if the commit is unknown or adds nothing. */
export function codeText({ release, commit }: Code): string | undefined {
  return commit === undefined || commit.startsWith(release ?? "") ? release : `${release} at ${shortHash(commit)}`;
}

export function changesBetween(before: Content, after: Content): Changes {
  return {
    release: isSameRelease(before, after) ? undefined : { before: before.release, after: after.release },
    variables: environmentChanges(before.variables, after.variables),
    settings: settingChanges(before.settings, after.settings),
  };
}

export function isSameContent(a: Content, b: Content): boolean {
  const { release, variables, settings } = changesBetween(a, b);
  return release === undefined && settings.length === 0 && Object.values(variables).flat().length === 0;
}

/** Returns a version without its variables. */
export function purged(version: Version): Version {
  return { ...version, variables: {}, isPurged: true };
}
