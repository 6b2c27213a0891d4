// What the Git repository beside a dister.yaml knows about releases: their commits, and the commits between two of them.

import { spawnSync } from "node:child_process";
import { realpathSync, statSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { COMMIT_HASH, type Code, hashOf } from "@dister/deploy/internal/browser";
import { argumentsText, countText } from "@dister/model/text";
import { usesCommit } from "@dister/supervisor/internal/reports";
import { withoutCredentials } from "../../terminal/credentials.ts";
import { refused, usageError } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import { warn } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { rootProblem } from "./project.ts";

type NamedCode = Omit<Code, "fetchId"> & { readonly release: string };

/** The dister.yaml of a deploy, with its setting `fetch`. */
interface LocalFile {
  /** `.` if there is no file. */
  readonly path: string;
  readonly fetch: string | undefined;
  /** True if `--file` has chosen it. */
  readonly isNamed?: boolean;
}

/** Either the output of Git, or the first line of its error. */
type Answer = { readonly output?: string; readonly problem?: string };
type Git = (...args: string[]) => Answer;

interface Repository {
  readonly git: Git;
  /** Why there is no repository that can be used. */
  readonly problem?: string | undefined;
  /** False if the repository belongs to another user, as under sudo. */
  readonly isOwn: boolean;
}

/** Git itself needs this many digits only for the largest repositories. */
const DIGITS = 12;
const TIMEOUT_MS = 30_000;
const COMMITS_SHOWN = 10;
/** A commit can contain a bare repository, whose configuration names commands. Git knows this setting since 2.38. */
const NO_EMBEDDED_REPOSITORY = ["-c", "safe.bareRepository=explicit"];

/**
 * Returns the release of a deploy, with its commit if that is known. Only a fetch takes its code from a remote.
 * @throws CommandError if there is neither a name nor a commit; if the fetch uses `$COMMIT`, and the name has no commit; or if the
 * commit has other settings.
 */
export function codeToDeploy(release: string | undefined, file: LocalFile, io: Io): NamedCode {
  if (release !== undefined && file.path === ".") assertNoFile(release, io);
  if (release !== undefined && file.fetch === undefined) return { release, commit: fullHash(release) };
  const repository = repositoryBeside(file.path, io);
  const code = release === undefined ? presentCommit(repository, io) : namedCommit(release, file, repository);
  const isFetched = file.fetch !== undefined && code.commit !== undefined;
  if (isFetched && !file.isNamed && repository.problem === undefined) assertSameFile(code, file, repository);
  return code;
}

/**
 * Returns the commit that is checked out, as a release. Warns about work that the machines cannot fetch.
 * @throws CommandError if there is none.
 */
function presentCommit({ git }: Repository, io: Io): NamedCode {
  const { output: commit, problem } = git("rev-parse", "--verify", "HEAD");
  if (commit === undefined)
    throw usageError(
      printable(`there is no Git commit to deploy (${problem}). Name a release: dister deploy SERVICE RELEASE`),
    );
  const release = commit.slice(0, DIGITS);
  if (git("diff", "--name-only", "HEAD").output)
    warn(io, `uncommitted changes to the code are not a part of ${release}`);
  if (git("remote").output && git("branch", "--remotes", "--contains", commit).output === "")
    warn(io, `${release} is on no remote branch. If its fetch fails, push it first`);
  return { release, commit, commitSubject: subjectOf(git, commit) };
}

/** Returns a release with the commit that its name means: as a hash, or at the remote `origin`, or else at the only remote. */
function namedCommit(release: string, file: LocalFile, repository: Repository): NamedCode {
  const { git, isOwn } = repository;
  const local = hashOf({ release }) && git("rev-parse", "--verify", `${release}^{commit}`).output;
  if (local?.startsWith(release)) return { release, commit: local, commitSubject: subjectOf(git, local) };

  const remotes = git("remote").output?.split("\n") ?? [];
  const remote = remotes.length === 1 ? remotes[0] : remotes.find((name) => name === "origin");
  const { output: commit = fullHash(release), problem }: Answer = remote
    ? remoteCommit(release, remote, git)
    : { problem: repository.problem ?? "the clone has no remote origin" };
  if (commit === undefined) {
    if (!usesCommit(file)) return { release };
    const message = `fetch uses $COMMIT, but the commit of ${release} is unknown (${problem}). Deploy a full hash, or in a clone a pushed tag or branch`;
    throw refused(message, "DISTER_ERR_COMMIT_UNRESOLVED");
  }
  // The plan and the history need the commits themselves. Fetching a hash changes no branch or tag.
  if (remote && isOwn && !hasCommit(git, commit))
    git("fetch", "--quiet", "--no-tags", "--no-write-fetch-head", "--no-recurse-submodules", "--", remote, commit);
  return { release, commit, commitSubject: subjectOf(git, commit) };
}

/**
 * Asks a remote for the commit of a tag or a branch. `origin/main` means what `main` is there now.
 * @throws CommandError if the name has two meanings. Whoever may push a tag could otherwise replace a reviewed commit or branch.
 */
function remoteCommit(release: string, remote: string, git: Git): Answer {
  const branchName = release.startsWith(`${remote}/`) ? release.slice(remote.length + 1) : release;
  // `^{}` is the commit of an annotated tag.
  const refs = [`refs/tags/${release}^{}`, `refs/tags/${release}`, `refs/heads/${branchName}`];
  const { output = "", problem = `${remote} has no such tag or branch` } = git("ls-remote", "--", remote, ...refs);
  const rows = output.split("\n").map((line) => line.split("\t"));
  const [peeled, tag, branch] = refs.map((ref) => rows.find(([, name]) => name === ref)?.[0]);
  const commit = peeled ?? tag ?? branch;
  if (commit === undefined) return { problem };
  if (branch !== undefined && branch !== commit)
    throw ambiguous(release, `a tag for ${commit}, and a branch at ${branch}`);
  if (isHash(release, git) && !commit.startsWith(release))
    throw ambiguous(release, `a hash, and the name of a tag or a branch at ${commit}`);
  return { output: commit };
}

/** @throws CommandError if the commit has other content in the place of the file, or the clone cannot tell. */
function assertSameFile({ release, commit }: NamedCode, { path }: LocalFile, { git }: Repository): void {
  const refusal = (fact: string) =>
    refused(
      `${fact}. To deploy with the local settings, add: ${argumentsText({ file: path })}`,
      "DISTER_ERR_FILE_DIFFERS",
    );
  if (!hasCommit(git, commit!))
    throw refusal(`this clone lacks the commit of ${release}, which may have another ${path}. Run "git pull"`);
  const target = relative(realpathSync(dirname(path)), realpathSync(path));
  const { output: committed } = git("rev-parse", "--verify", `${commit}:./${target}`);
  if (committed !== undefined && committed !== git("hash-object", "--", target).output)
    throw refusal(
      `${release} has another ${path} than this directory. Pull or check out that commit, or commit your edits`,
    );
}

/** @throws CommandError if the command runs in a subdirectory of a clone, and would ignore the settings of the commit. */
function assertNoFile(release: string, io: Io): void {
  const { git } = repositoryBeside(".", io);
  if (git("rev-parse", "--verify", "--end-of-options", `${release}:dister.yaml`).output === undefined) return;
  const message = `${release} has a dister.yaml, but this directory has none. Run the command at the top of the clone, or add --file`;
  throw refused(message, "DISTER_ERR_FILE_DIFFERS");
}

function fullHash(release: string): string | undefined {
  return COMMIT_HASH.test(release) ? release : undefined;
}

function hasCommit(git: Git, commit: string): boolean {
  return git("cat-file", "-e", `${commit}^{commit}`).problem === undefined;
}

/** A name of digits alone, such as a date, is a hash only if the repository has such an object. */
function isHash(release: string, git: Git): boolean {
  if (hashOf({ release }) === undefined) return false;
  return /[a-f]/.test(release) || Boolean(git("rev-parse", `--disambiguate=${release}`).output);
}

function ambiguous(release: string, meanings: string): Error {
  const advice = "Remove the wrong name at the remote, or fetch the commit that you mean and deploy its full hash";
  return refused(
    `nothing was deployed, because ${release} is both ${meanings}. ${advice}`,
    "DISTER_ERR_COMMIT_UNRESOLVED",
  );
}

/** Lists the commits that a change adds and removes. Returns no lines unless the repository beside the file has both commits. */
export function commitLines(
  { before, after }: Readonly<Record<"before" | "after", Code>>,
  path: string,
  io: Io,
): string[] {
  const [from, to] = [hashOf(before), hashOf(after)];
  if (from === undefined || to === undefined || from === to) return [];
  const { git } = repositoryBeside(path, io);
  const linesOf = (verb: string, range: string): string[] => {
    const count = Number(git("rev-list", "--count", range, "--").output ?? 0);
    if (count === 0) return [];
    const { output = "" } = git("log", "--no-show-signature", `-${COMMITS_SHOWN}`, "--format=%h %s", range, "--");
    const more = count > COMMITS_SHOWN ? [`and ${count - COMMITS_SHOWN} more`] : [];
    return [`${verb} ${countText(count, "commit")}:`, ...[...output.split("\n"), ...more].map((line) => `  ${line}`)];
  };
  return [...linesOf("adds", `${from}..${to}`), ...linesOf("removes", `${to}..${from}`)].map(printable);
}

function subjectOf(git: Git, commit: string): string | undefined {
  return git("log", "--no-show-signature", "-1", "--format=%s", commit, "--").output || undefined;
}

/** Without a repository that can be trusted, each call of `git` returns the reason. */
function repositoryBeside(path: string, io: Io): Repository {
  const cwd = dirname(path);
  const env = { ...withoutCredentials(io.env), GIT_TERMINAL_PROMPT: "0" };
  const git: Git = (...args) => {
    const { status, stdout, stderr, error } = spawnSync("git", [...NO_EMBEDDED_REPOSITORY, ...args], {
      cwd,
      env,
      encoding: "utf8",
      timeout: TIMEOUT_MS,
    });
    return status === 0 ? { output: stdout.trim() } : { problem: (error?.message ?? stderr).split("\n", 1)[0]! };
  };
  const found = git("rev-parse", "--git-dir", "--git-common-dir");
  if (found.output === undefined) return { git: () => found, problem: found.problem, isOwn: false };
  const [own = "", common = ""] = found.output.split("\n").map((directory) => resolve(cwd, directory));
  // The configuration of a repository can name commands that Git runs, and each release may contain a repository.
  const problem = [cwd, own, join(common, "config")].map((one) => rootProblem(one, io)).find(Boolean);
  if (problem !== undefined) return { git: () => ({ problem }), problem, isOwn: false };
  return { git, isOwn: statSync(common).uid === (process.geteuid?.() ?? 0) };
}
