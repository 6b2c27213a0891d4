// Fetches each release once for all `dister run` of a machine, and removes the releases that none of them needs.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { isShortage } from "../core/blame.ts";
import type { FetchFailure } from "../core/launcher.ts";
import type { Proposal } from "../core/program.ts";
import { ReleaseFolder, writeDurably } from "./release-folder.ts";

/** The names of the folders that one instance needs, the newest first. They are stored in `.dister/OWNER.uses`. */
type Uses = Readonly<Record<"saved" | "wanted" | "pinned" | "running", readonly string[]>>;

const NO_USES: Uses = { saved: [], wanted: [], pinned: [], running: [] };
/** The number of releases that can be wanted at the same time: the stored version and a trial. */
const WANTED_COUNT = 2;
const LOCK_POLL_MS = 100;
/**
 * How long to wait before reusing a partly fetched folder. If its `dister run` was killed, the guard process needs this time to
 * end the fetch.
 */
const ORPHAN_MS = 1_000;

/**
 * Fetches and removes the releases of one instance, in folders that other instances may share.
 *
 * Invariant: an instance records that it uses a folder before it takes the folder's lock to see whether the release is complete.
 * A folder is removed only under its lock, and only if no record lists it. So no instance loses a release that it has found
 * complete.
 */
export class Releases {
  readonly #owner: string;
  readonly #log: (line: string) => void;
  /** The release of each running process, with one entry per process. */
  readonly #running = new Set<ReleaseFolder>();
  #writes: Promise<unknown> = Promise.resolve();

  /** @param owner - distinguishes this instance from others that share the folders. It stays the same across restarts. */
  constructor(owner: string, log: (line: string) => void) {
    this.#owner = owner;
    this.#log = log;
  }

  /**
   * Returns whether a release can be used without calling {@link fetch}. If so, it also records that this instance needs the
   * release, so that no other instance removes it.
   */
  takeIfReady(folder: ReleaseFolder, proposal: Proposal): boolean {
    const isHeld = Object.values(this.#ownUses(folder)).flat().includes(folder.name) && isCurrent(folder, proposal);
    const isReady = isHeld || (folder.state === "unknown" && proposal.program.releases.fetch === undefined);
    if (isReady) this.#record(folder, "wanted", WANTED_COUNT).catch(this.#warn);
    return isReady;
  }

  /**
   * Fetches a release into its folder. It first waits for any other process that is fetching the same release. If the release is
   * still missing then, it empties the folder and calls `fill`.
   * @throws the errors of the file system, and an error if the signal aborts while it waits.
   */
  async fetch(
    folder: ReleaseFolder,
    proposal: Proposal,
    fill: (command: string) => Promise<FetchFailure | undefined>,
    signal: AbortSignal,
  ): Promise<FetchFailure | undefined> {
    const { fetch: command, fetchTimeoutMs } = proposal.program.releases;
    await mkdir(folder.records, { recursive: true });
    // A release that is on disk can run even if the disk is full, which matters to a rollback.
    await this.#record(folder, "wanted", WANTED_COUNT).catch((error: Error) => {
      if (!isCurrent(folder, proposal)) throw error;
    });
    using _lock = await waitForLock(folder, signal);
    if (isCurrent(folder, proposal)) return undefined;
    if (command === undefined) throw new Error("this release is partly fetched, and this version has no fetch command");
    if (folder.state === "partial") await delay(ORPHAN_MS, undefined, { signal });
    await waitUntilIdle(folder, fetchTimeoutMs, signal);
    await this.#removeUnused(folder).catch(this.#warn);
    await folder.create();
    const failure = await fill(command);
    if (failure === undefined) await folder.complete(proposal.fetchId ?? "");
    else await folder.remove().catch(this.#warn);
    return failure;
  }

  /** Keeps a release for as long as a process runs in it. */
  keepUntil(folder: ReleaseFolder, ended: Promise<unknown>): void {
    this.#running.add(folder);
    this.#record(folder).catch(this.#warn);
    void ended.then(() => {
      this.#running.delete(folder);
      this.#record(folder).catch(this.#warn);
    });
  }

  /**
   * Records that a release has proved to work, so that it stays on disk among the last `keepCount` such releases. Then removes
   * the releases that are no longer needed.
   * @throws the errors of the file system, if the record cannot be written.
   */
  async keepSaved(folder: ReleaseFolder, { program }: Proposal): Promise<void> {
    await this.#record(folder, "saved", program.releases.keepCount);
    if (program.releases.fetch !== undefined) await this.#removeUnused(folder).catch(this.#warn);
  }

  /** Keeps a release until another one is pinned. @throws as {@link keepSaved}. */
  async pin(folder: ReleaseFolder): Promise<void> {
    await this.#record(folder, "pinned", 1);
  }

  /**
   * Updates the file that lists which releases this instance uses, so that other instances do not remove them. The file always
   * lists the releases with running processes. If `list` is given, `folder` also moves to the front of that list, which
   * keeps `count` names.
   */
  #record(folder: ReleaseFolder, list?: Exclude<keyof Uses, "running">, count?: number): Promise<void> {
    const write = async (): Promise<void> => {
      // If the folder `.dister` does not exist, no instance fetches or removes releases here, so there is nothing to record.
      if (!existsSync(folder.records)) return;
      const before = this.#ownUses(folder);
      const uses = { ...before, running: [...new Set([...this.#running].map(({ name }) => name))] };
      if (list !== undefined) uses[list] = [...new Set([folder.name, ...before[list]])].slice(0, count);
      const text = JSON.stringify(uses);
      if (text !== JSON.stringify(before)) await writeDurably(this.#usesPath(folder), text);
    };
    const written = this.#writes.then(write, write);
    this.#writes = written;
    return written;
  }

  /**
   * Removes the releases that no instance uses from the directory that contains the given release. Each instance lists the
   * releases that it uses in a file, and nothing is removed if one of these files cannot be read.
   */
  async #removeUnused({ records }: ReleaseFolder): Promise<void> {
    for (const marker of readdirSync(records).filter((name) => name.endsWith(".made"))) {
      const folder = new ReleaseFolder(join(dirname(records), basename(marker, ".made")));
      using lock = await folder.tryLock();
      const used = allUses(records).flatMap((uses) => Object.values(uses).flat());
      if (lock === undefined || used.includes(folder.name)) continue;
      if (await folder.remove().catch(this.#warn)) this.#log(`removed the old release ${folder.path}`);
    }
  }

  #ownUses(folder: ReleaseFolder): Uses {
    try {
      return readUses(this.#usesPath(folder));
    } catch (error) {
      // An empty list would be written back, and the saved releases would then be removed.
      if (isShortage(error)) throw error;
      return NO_USES;
    }
  }

  #usesPath({ records }: ReleaseFolder): string {
    return join(records, `${encodeURIComponent(this.#owner)}.uses`);
  }

  readonly #warn = ({ message }: Error): void => this.#log(`cannot record or remove releases: ${message}`);
}

function readUses(path: string): Uses {
  return { ...NO_USES, ...(JSON.parse(readFileSync(path, "utf8")) as Uses) };
}

function allUses(records: string): Uses[] {
  const names = readdirSync(records).filter((name) => name.endsWith(".uses"));
  return names.map((name) => readUses(join(records, name)));
}

/**
 * Whether a folder contains the files that a version needs. A release that an earlier deploy has fetched counts only if it has
 * worked here as a stored version. Otherwise it may have been mended since, under the same name.
 */
function isCurrent(folder: ReleaseFolder, { fetchId = "", program }: Proposal): boolean {
  if (folder.state !== "complete") return false;
  if (folder.fetchId === fetchId || program.releases.fetch === undefined) return true;
  return allUses(folder.records).some(({ saved }) => saved.includes(folder.name));
}

/** Waits until no process of an earlier deploy runs in a folder. @throws Error after the time limit. */
async function waitUntilIdle(folder: ReleaseFolder, limitMs: number, signal: AbortSignal): Promise<void> {
  const isInUse = (): boolean => allUses(folder.records).some(({ running }) => running.includes(folder.name));
  for (let waitedMs = 0; folder.state === "complete" && isInUse(); waitedMs += LOCK_POLL_MS) {
    if (waitedMs >= limitMs)
      throw new Error(
        `a process of an earlier deploy still runs in ${folder.path}. Deploy the release under another name`,
      );
    await delay(LOCK_POLL_MS, undefined, { signal });
  }
}

async function waitForLock(folder: ReleaseFolder, signal: AbortSignal): Promise<Disposable> {
  for (;;) {
    const lock = await folder.tryLock();
    if (lock !== undefined) return lock;
    await delay(LOCK_POLL_MS, undefined, { signal });
  }
}
