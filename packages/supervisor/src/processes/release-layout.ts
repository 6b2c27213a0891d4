// Turns the `cwd` of a version into the paths of this machine.

import { dirname, relative, resolve } from "node:path";
import { CURRENT_LINK, releasePart, releaseProblem, SHARED_DIRECTORY } from "@dister/model/deploys";
import { isSealed, RELEASE_VARIABLE } from "@dister/model/environment";
import { assertPrivatePath } from "@dister/types/internal/files";
import type { ProcessSpec } from "../core/program.ts";
import type { TreeOptions } from "./process-tree.ts";
import { ReleaseDirectory } from "./release-directory.ts";

/** The options of a launcher on which paths depend. */
interface Base {
  readonly env: TreeOptions["env"];
  readonly directory: string;
  readonly isConfined?: boolean | undefined;
}

/** The directory of a version's release, and what lies beside it. */
export interface ReleaseLayout {
  readonly release: ReleaseDirectory;
  /** Contains the directories that outlive releases. It has a lock like a release, but is never fetched or removed. */
  readonly shared: ReleaseDirectory;
  readonly currentLink: string;
}

/** Matches `$NAME` and `${NAME}`. */
export const VARIABLE = /\$(?:\{(\w+)\}|(\w+))/g;

/** Returns the absolute working directory of a version. @throws Error if the version cannot have one here. */
export function workingPath(spec: ProcessSpec, base: Base): string {
  const { cwd } = spec.program;
  const part = releasePart(cwd);
  return expand(part === undefined ? cwd : part + fetchSuffix(spec) + cwd.slice(part.length), spec, base);
}

/** Returns undefined if the working directory does not depend on `RELEASE`. @throws as {@link workingPath}. */
export function releaseLayout(spec: ProcessSpec, base: Base): ReleaseLayout | undefined {
  const part = releasePart(spec.program.cwd);
  if (part === undefined) return undefined;
  const release = new ReleaseDirectory(expand(part + fetchSuffix(spec), spec, base));
  // Check that the directories are private, because another user could otherwise plant a release under the name of the next deploy.
  for (const path of [dirname(release.path), release.records]) assertPrivatePath(path, { isShared: true });
  const beside = (name: string): string =>
    expand(part, { ...spec, variables: { ...spec.variables, [RELEASE_VARIABLE]: name } }, base);
  return { release, shared: new ReleaseDirectory(beside(SHARED_DIRECTORY)), currentLink: beside(CURRENT_LINK) };
}

/** Each fetch has its own directory. A directory that somebody else provides has only the name of its release. */
function fetchSuffix({ fetchId, program }: ProcessSpec): string {
  return fetchId === undefined || program.releases.fetch === undefined ? "" : `-${encodeURIComponent(fetchId)}`;
}

/** Returns a part of a version's `cwd` as an absolute path, with its variables replaced. */
function expand(path: string, { program: { cwd }, variables }: ProcessSpec, base: Base): string {
  const { env, directory, isConfined } = base;
  const expanded = path.replace(VARIABLE, (_all, braced, plain) => {
    const name: string = braced ?? plain;
    const value = variables[name] ?? env[name];
    if (!value) throw new Error(`the directory ${cwd} needs the variable ${name}`);
    if (isSealed(value)) throw new Error(`the directory ${cwd} cannot use the sealed variable ${name}`);
    if (name !== RELEASE_VARIABLE) return value;
    const problem = releaseProblem(value);
    if (problem !== undefined) throw new Error(problem);
    return releaseDirectoryName(value);
  });
  const absolute = resolve(directory, expanded);
  if (isConfined && /^\.\.(?:\/|$)/.test(relative(directory, absolute))) {
    throw new Error(`the directory ${cwd} does not lie below ${directory}. Change cwd, or this machine's --base-dir`);
  }
  return absolute;
}

/** Returns what `$RELEASE` stands for in a path. A slash becomes a tilde, which no release and no Git tag contains. */
function releaseDirectoryName(release: string): string {
  return release.replaceAll("/", "~");
}
