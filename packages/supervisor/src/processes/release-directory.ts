// The directory of one release, and the records about it. Several `dister run` of one machine can share both.

import { execFile } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { lstat, mkdir, readFile, readlink, realpath, rename, rm, symlink } from "node:fs/promises";
import { createServer } from "node:net";
import { basename, dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { COMMIT_VARIABLE } from "@dister/model/deploys";
import { replaceFile, syncDirectory } from "@dister/types/internal/files";
import { type ProcessSpec, usesCommit } from "../core/program.ts";
import { removeDirectory } from "./directory-removal.ts";

const run = promisify(execFile);
/** Outside of Linux, a lock is one of these ports on loopback. */
const LOCK_PORTS = { first: 28_000, count: 1_000 };
const LOCK_POLL_MS = 100;

/**
 * The directory of one release. Its state is stored in two marker files in the directory `.dister`, beside the releases:
 * - `NAME.made` is on disk before the release's directory exists, and identifies the directory that dister has created.
 * - `NAME.done` is written after all files of the release are on disk, and is removed before them.
 *
 * If the release is a Git checkout, `NAME.commit` contains its commit. That file outlives the directory, so that a second fetch of other code fails.
 *
 * The caller must hold the lock for `create`, `complete`, and `remove`.
 */
export class ReleaseDirectory {
  readonly path: string;
  readonly name: string;
  /** The path of `.dister`. */
  readonly records: string;
  readonly #made: string;
  readonly #done: string;
  readonly #commit: string;

  constructor(path: string) {
    this.path = path;
    this.name = basename(path);
    this.records = join(dirname(path), ".dister");
    this.#made = join(this.records, `${this.name}.made`);
    this.#done = join(this.records, `${this.name}.done`);
    this.#commit = join(this.records, `${this.name}.commit`);
  }

  /**
   * The state of the release's directory. It is `unknown` if dister has no record of creating the directory, and `partial` if a fetch
   * or a removal is running or was interrupted.
   */
  get state(): "unknown" | "partial" | "complete" {
    if (!existsSync(this.#made)) return "unknown";
    return existsSync(this.#done) && existsSync(this.path) ? "complete" : "partial";
  }

  /**
   * Takes the lock of this release, or returns undefined if it is held. The lock is a socket, so the system frees it when its
   * process is killed.
   */
  async tryLock(): Promise<Disposable | undefined> {
    const hash = createHash("sha256")
      .update(join(await realpath(this.records), this.name))
      .digest();
    const address =
      process.platform === "linux"
        ? { path: `\0dister-release-${hash.toString("hex")}` }
        : { host: "127.0.0.1", port: LOCK_PORTS.first + (hash.readUInt32BE() % LOCK_PORTS.count) };
    const server = createServer((socket) => socket.destroy());
    try {
      await once(server.listen(address), "listening");
      return { [Symbol.dispose]: () => void server.close() };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
      throw error;
    }
  }

  /** Waits for the lock of this release. @throws Error if the signal aborts meanwhile. */
  async lock(signal?: AbortSignal): Promise<Disposable> {
    for (;;) {
      const lock = await this.tryLock();
      if (lock !== undefined) return lock;
      await delay(LOCK_POLL_MS, undefined, { signal });
    }
  }

  /** Makes an empty directory, in place of what an earlier fetch has left. @throws Error if somebody else has made the directory. */
  async create(): Promise<void> {
    await this.remove();
    if ((await identityOf(this.path)) !== undefined) {
      throw new Error(
        `${this.path} exists, but dister did not fetch it. Move the directory away, or deploy the release under another name`,
      );
    }
    const fresh = join(this.records, `${this.name}.new`);
    await mkdir(fresh, { recursive: true });
    await replaceFile(this.#made, (await identityOf(fresh))!);
    await rename(fresh, this.path);
  }

  /** @throws Error if the release is a checkout of another commit than the version names, or than an earlier fetch has got. */
  async complete(spec: ProcessSpec): Promise<void> {
    const first = await readFile(this.#commit, "utf8").catch(ignoreMissing);
    const commit = await commitIn(this.path, "HEAD");
    if (commit !== undefined) await assertNamedCommit(this.path, commit, spec);
    if (first !== undefined && commit !== first)
      throw new Error(
        `the release was the commit ${first}, but its name now means other code. Deploy that commit, and use $COMMIT in fetch`,
      );
    if (commit !== undefined) await replaceFile(this.#commit, commit);
    // One call flushes the whole file system, which is much faster than one call for each file.
    await run("sync", ["-f", this.path]);
    await replaceFile(this.#done, "");
  }

  /** Makes a link beside this directory point to it, in one step. Anything else than a link stays where it is. */
  async linkFrom(link: string): Promise<void> {
    const stats = await lstat(link).catch(ignoreMissing);
    if (stats !== undefined && (!stats.isSymbolicLink() || (await readlink(link)) === this.name)) return;
    const fresh = join(dirname(link), `.${randomUUID()}`);
    await symlink(this.name, fresh);
    await rename(fresh, link);
  }

  /** Removes the marker files, and also the directory if dister has created it. Returns whether the directory was removed. */
  async remove(): Promise<boolean> {
    await rm(this.#done, { force: true });
    await syncDirectory(this.records);
    const made = await readFile(this.#made, "utf8").catch(ignoreMissing);
    const isOwn = made !== undefined && made === (await identityOf(this.path));
    if (isOwn) await removeDirectory(this.path);
    await rm(this.#made, { force: true });
    return isOwn;
  }
}

/** Returns an id that distinguishes a directory from a later directory with the same name. Undefined if nothing exists at the path. */
async function identityOf(path: string): Promise<string | undefined> {
  const stats = await lstat(path, { bigint: true }).catch(ignoreMissing);
  return stats && `${stats.ino} ${stats.birthtimeNs}`;
}

/** For `catch`: turns the error of a missing file into undefined. */
export function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT") throw error;
}

/** Without `$COMMIT` in the fetch, a checkout that lacks the named commit passes, because dister.yaml may lie in another repository. */
async function assertNamedCommit(path: string, found: string, { variables, program }: ProcessSpec): Promise<void> {
  const named = variables[COMMIT_VARIABLE];
  if (named === undefined) return;
  const contained = await commitIn(path, `${named}^{commit}`);
  if (contained === found || (contained === undefined && !usesCommit(program.releases))) return;
  const fact = `fetch has checked out ${found.slice(0, 7)} instead of ${named.slice(0, 7)}`;
  throw new Error(`${fact}. Make it run: git checkout "$COMMIT"`);
}

async function commitIn(path: string, name: string): Promise<string | undefined> {
  const repository = join(path, ".git");
  if (!existsSync(repository)) return undefined;
  const result = await run("git", ["--git-dir", repository, "rev-parse", "--verify", name]).catch(() => undefined);
  return result?.stdout.trim();
}
