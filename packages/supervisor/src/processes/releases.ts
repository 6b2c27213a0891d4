// Fetches each release once for all `dister run` of a machine, and removes the releases that none of them needs.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir, readlink, realpath } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { replaceFile } from "@dister/types/internal/files";
import { isResourceExhaustion } from "../core/blame.ts";
import type { FetchFailure } from "../core/launcher.ts";
import type { ProcessSpec } from "../core/program.ts";
import { isWithin } from "./directory-removal.ts";
import { hasProcessTable, mapInTurns, runningProcesses, workingDirectoryOf } from "./process-table.ts";
import { ignoreMissing, ReleaseDirectory } from "./release-directory.ts";

/** The names of the directories that one instance needs, the newest first. They are stored in `.dister/OWNER.uses`. */
type Uses = Readonly<Record<"saved" | "wanted" | "pinned" | "running", readonly string[]>>;

const NO_USES: Uses = { saved: [], wanted: [], pinned: [], running: [] };
/** The number of releases that can be wanted at the same time: the stored version and a trial. */
const WANTED_COUNT = 2;
/**
 * How long to wait before reusing a partly fetched directory. If its `dister run` was killed, the guard process needs this time to
 * end the fetch.
 */
const ORPHAN_MS = 1_000;

/**
 * Fetches and removes the releases of one instance, in directories that other instances may share.
 *
 * Invariant: an instance records that it uses a directory before it takes the directory's lock to see whether the release is complete.
 * A directory is removed only under its lock, and only if no record lists it. So no instance loses a release that it has found
 * complete. A directory also stays while a link beside it leads there, or any visible process works in it, as for `dister exec`.
 */
export class Releases {
  readonly #owner: string;
  readonly #log: (line: string) => void;
  /** The release of each running process, with one entry per process. */
  readonly #running = new Set<{ readonly name: string }>();
  #writes: Promise<unknown> = Promise.resolve();

  /** @param owner - distinguishes this instance from others that share the directories. It stays the same across restarts. */
  constructor(owner: string, log: (line: string) => void) {
    this.#owner = owner;
    this.#log = log;
  }

  /**
   * Returns whether a release can be used without calling {@link fetch}. If so, it also records that this instance needs the
   * release, so that no other instance removes it.
   */
  takeIfReady(directory: ReleaseDirectory, spec: ProcessSpec): boolean {
    const isHeld =
      Object.values(this.#ownUses(directory)).flat().includes(directory.name) && directory.state === "complete";
    const isReady = isHeld || (directory.state === "unknown" && spec.program.releases.fetch === undefined);
    if (isReady) this.#record(directory, "wanted", WANTED_COUNT).catch(this.#warn);
    return isReady;
  }

  /**
   * Fetches a release into its directory. It first waits for any other process that is fetching the same release. If the release is
   * still missing then, it empties the directory and calls `fill`.
   * @throws the errors of the file system, and an error if the signal aborts while it waits.
   */
  async fetch(
    directory: ReleaseDirectory,
    spec: ProcessSpec,
    fill: (command: string) => Promise<FetchFailure | undefined>,
    signal: AbortSignal,
  ): Promise<FetchFailure | undefined> {
    const { fetch: command } = spec.program.releases;
    await mkdir(directory.records, { recursive: true });
    // A release that is on disk can run even if the disk is full, which matters to a rollback.
    await this.#record(directory, "wanted", WANTED_COUNT).catch((error: Error) => {
      if (directory.state !== "complete") throw error;
    });
    using _lock = await directory.lock(signal);
    if (directory.state === "complete") return undefined;
    if (command === undefined) throw new Error("this release is partly fetched, and this version has no fetch command");
    if (directory.state === "partial") await delay(ORPHAN_MS, undefined, { signal });
    await this.#removeUnused(directory).catch(this.#warn);
    await directory.create();
    const failure = await fill(command);
    if (failure === undefined) await directory.complete(spec);
    else await directory.remove().catch(this.#warn);
    return failure;
  }

  /** Keeps a release for as long as a process runs in it. */
  keepUntil(directory: ReleaseDirectory, ended: Promise<unknown>): void {
    const entry = { name: directory.name };
    this.#running.add(entry);
    this.#record(directory).catch(this.#warn);
    void ended.then(() => {
      this.#running.delete(entry);
      this.#record(directory).catch(this.#warn);
    });
  }

  /**
   * Records that a release has proved to work, so that it stays on disk among the last `keepCount` such releases. Then removes
   * the releases that are no longer needed.
   * @throws the errors of the file system, if the record cannot be written.
   */
  async keepSaved(directory: ReleaseDirectory, { program }: ProcessSpec): Promise<void> {
    await this.#record(directory, "saved", program.releases.keepCount);
    if (program.releases.fetch !== undefined) await this.#removeUnused(directory).catch(this.#warn);
  }

  /** Keeps a release until another one is pinned. @throws as {@link keepSaved}. */
  async pin(directory: ReleaseDirectory): Promise<void> {
    await this.#record(directory, "pinned", 1);
  }

  /**
   * Updates the file that lists which releases this instance uses, so that other instances do not remove them. The file always
   * lists the releases with running processes. If `list` is given, `directory` also moves to the front of that list, which
   * keeps `count` names.
   */
  #record(directory: ReleaseDirectory, list?: Exclude<keyof Uses, "running">, count?: number): Promise<void> {
    const write = async (): Promise<void> => {
      // If the directory `.dister` does not exist, no instance fetches or removes releases here, so there is nothing to record.
      if (!existsSync(directory.records)) return;
      const before = this.#ownUses(directory);
      const running = [...new Set([...this.#running].map(({ name }) => name))];
      const uses = { ...before, running };
      if (list !== undefined) uses[list] = [...new Set([directory.name, ...before[list]])].slice(0, count);
      const text = JSON.stringify(uses);
      if (text !== JSON.stringify(before)) await replaceFile(this.#usesPath(directory), text);
    };
    const written = this.#writes.then(write, write);
    this.#writes = written;
    return written;
  }

  /**
   * Removes the releases that no instance uses from the directory that contains the given release. Each instance lists the
   * releases that it uses in a file, and nothing is removed if one of these files cannot be read.
   */
  async #removeUnused({ records }: ReleaseDirectory): Promise<void> {
    for (const marker of readdirSync(records).filter((name) => name.endsWith(".made"))) {
      const directory = new ReleaseDirectory(join(dirname(records), basename(marker, ".made")));
      using lock = await directory.tryLock();
      const used = allUses(records).flatMap((uses) => Object.values(uses).flat());
      if (lock === undefined || used.includes(directory.name)) continue;
      if ((await isLinked(directory.path)) || (await processIn(directory.path)) !== undefined) continue;
      if (await directory.remove().catch(this.#warn)) this.#log(`removed the old release ${directory.path}`);
    }
  }

  #ownUses(directory: ReleaseDirectory): Uses {
    try {
      return readUses(this.#usesPath(directory));
    } catch (error) {
      // An empty list would be written back, and the saved releases would then be removed.
      if (isResourceExhaustion(error)) throw error;
      return NO_USES;
    }
  }

  #usesPath({ records }: ReleaseDirectory): string {
    return join(records, `${encodeURIComponent(this.#owner)}.uses`);
  }

  readonly #warn = ({ message }: Error): void => this.#log(`cannot record or remove releases: ${message}`);
}

function readUses(path: string): Uses {
  const stored = JSON.parse(readFileSync(path, "utf8")) as Partial<Uses>;
  return { ...NO_USES, ...stored };
}

function allUses(records: string): Uses[] {
  const names = readdirSync(records).filter((name) => name.endsWith(".uses"));
  return names.map((name) => readUses(join(records, name)));
}

/** Whether a link beside a directory, such as `current`, leads to it. */
async function isLinked(path: string): Promise<boolean> {
  const parent = dirname(path);
  const links = readdirSync(parent, { withFileTypes: true }).filter((entry) => entry.isSymbolicLink());
  const targets = await Promise.all(links.map(({ name }) => readlink(join(parent, name)).catch(ignoreMissing)));
  return targets.some((target) => target !== undefined && resolve(parent, target) === path);
}

/** Returns the pid of another process that works in or below a directory, as far as the system shows that to this user. */
async function processIn(path: string): Promise<number | undefined> {
  const real = await realpath(path).catch(ignoreMissing);
  if (real === undefined || !hasProcessTable()) return undefined;
  const others = (await runningProcesses()).filter(({ pid }) => pid !== process.pid);
  const [found] = await mapInTurns(others, ({ pid }) => (isWithin(workingDirectoryOf(pid) ?? "", real) ? [pid] : []));
  return found;
}
