// Decides where a program can write in its release: it links the directories of `shared`, and makes all but `writable` read-only.

import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { lstat, mkdir, opendir, realpath, rename, stat, symlink } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import { promisify } from "node:util";
import { OUTPUT_LIMITS } from "../core/process-report.ts";
import { mountsIn } from "./directory-removal.ts";
import { ignoreMissing } from "./release-directory.ts";
import type { ReleaseLayout } from "./release-layout.ts";

const run = promisify(execFile);

const READ_ONLY_HINT =
  'dister: the release is read-only. If the program writes there, list the directory in dister.yaml under "shared" (kept) or "writable" (lost with the release). Neither takes a file, so keep a file such as db.sqlite3 in a directory such as data';
const IS_FILE =
  "is a file, but shared and writable take only directories. Keep the file in a directory such as data, and list that directory";

/** Returns the last lines of a program that has failed in a read-only release, followed by a hint. */
export function withReadOnlyHint(lines: readonly string[], lineCountMax: number = OUTPUT_LIMITS.lineCount): string[] {
  return [...lines, READ_ONLY_HINT].slice(-lineCountMax);
}

/**
 * Makes paths of a release links into the shared directory. It never removes a file, and never puts one into the shared directory.
 * @throws Error if a link would hide anything but dot-files.
 */
export async function linkShared({ release, shared }: ReleaseLayout, paths: readonly string[] = []): Promise<void> {
  for (const path of paths) {
    const link = join(release.path, path);
    const target = join(shared.path, path);
    if (await leadsTo(link, target)) continue;
    await mkdir(shared.records, { recursive: true });
    using _lock = await shared.lock();
    // Another process type can have made the link meanwhile.
    if (await leadsTo(link, target)) continue;
    await checkDirectories(release.path, path);
    if ((await stat(target).catch(ignoreMissing))?.isFile()) throw new Error(`${path} ${IS_FILE}`);
    if (existsSync(link)) {
      const file = await firstFileIn(link);
      if (file !== undefined) {
        const advice = `Share a directory that has only data and no code, or move the files to ${target}`;
        throw new Error(
          `${path} cannot be shared, because it contains ${relative(link, file)} in the release. ${advice}`,
        );
      }
      await rename(link, join(dirname(link), `.${basename(link)}.${randomUUID().slice(0, 8)}`));
    }
    for (const directory of [target, dirname(link)]) await mkdir(directory, { recursive: true });
    await symlink(target, link);
  }
}

/**
 * Creates the writable directories of a release, and removes the write permissions from the rest. It follows no link, and skips
 * mounts and what other users own. It also skips files with several hard links, because their mode would change in pnpm's store too.
 */
export async function makeReadOnly(release: string, writable: readonly string[] = []): Promise<void> {
  const root = await realpath(release);
  for (const path of writable) {
    await checkDirectories(root, path);
    await mkdir(join(root, path), { recursive: true });
  }
  const mounts = (await mountsIn(root)).map((mount) => relative(root, mount));
  const patterns = [...writable, ...mounts].map((path) => `./${path.replace(/[\\*?[]/g, "\\$&")}`);
  const skipped = [
    "(",
    "!",
    "-user",
    String(process.geteuid!()),
    ...patterns.flatMap((one) => ["-o", "-path", one]),
    ")",
  ];
  const changed = ["(", "-type", "d", "-o", "-type", "f", "-links", "1", ")"];
  // Another process does the work, because changing many thousand files here would delay the proxy.
  await run("find", [".", ...skipped, "-prune", "-o", ...changed, "-exec", "chmod", "a-w", "{}", "+"], { cwd: root });
}

async function leadsTo(link: string, target: string): Promise<boolean> {
  return existsSync(link) && existsSync(target) && (await realpath(link)) === (await realpath(target));
}

/** @throws Error if a path in a release, or a part of that path, exists and is not a directory. */
async function checkDirectories(release: string, path: string): Promise<void> {
  if (dirname(path) !== ".") await checkDirectories(release, dirname(path));
  const stats = await lstat(join(release, path)).catch(ignoreMissing);
  if (stats?.isSymbolicLink())
    throw new Error(`${path} is a link in the release. Remove the link, or leave its path out of shared and writable`);
  if (stats?.isDirectory() === false) throw new Error(`${path} ${IS_FILE}`);
}

/** Returns a file in or below a directory, other than a dot-file. It stops there, because a directory of uploads can have millions. */
async function firstFileIn(directory: string): Promise<string | undefined> {
  for await (const entry of await opendir(directory)) {
    const path = join(directory, entry.name);
    const file = entry.isDirectory() ? await firstFileIn(path) : path;
    if (file !== undefined && !basename(file).startsWith(".")) return file;
  }
  return undefined;
}
