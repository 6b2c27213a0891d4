// Fetches each release once for all `dister run` of a machine, and removes the releases that none of them needs.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { FetchFailure } from "../core/launcher.ts";
import { ReleaseFolder, writeDurably } from "./release-folder.ts";

/** How a program whose folder contains `$RELEASE` gets and keeps its releases. */
export interface ReleaseOptions {
  /** Distinguishes this instance from others that share the folders. It stays the same across restarts. */
  readonly owner: string;
  /** A shell command that fills the empty folder of a release. Without it, somebody else provides and removes the folders. */
  readonly fetch?: string | undefined;
  readonly fetchTimeoutMs: number;
  /** How many of the most recent releases that have proved to work are kept on disk. */
  readonly keepCount: number;
}

/** The names of the folders that one instance needs, the newest first. They are stored in `.dister/OWNER.uses`. */
type Uses = Readonly<Record<"saved" | "wanted" | "running", readonly string[]>>;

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
  readonly #options: ReleaseOptions;
  readonly #log: (line: string) => void;
  /** The release of each running process, with one entry per process. */
  readonly #running = new Set<ReleaseFolder>();
  #writes: Promise<unknown> = Promise.resolve();

  constructor(options: ReleaseOptions, log: (line: string) => void) {
    this.#options = options;
    this.#log = log;
  }

  /**
   * Returns whether a release can be used without calling {@link fetch}. If so, it also records that this instance needs the
   * release, so that no other instance removes it.
   */
  takeIfReady(folder: ReleaseFolder): boolean {
    const { state } = folder;
    const isHeld = state === "complete" && Object.values(this.#ownUses(folder)).flat().includes(folder.name);
    const isReady = isHeld || (state === "unknown" && this.#options.fetch === undefined);
    if (isReady) this.#record(folder, "wanted").catch(this.#warn);
    return isReady;
  }

  /**
   * Fetches a release into its folder. It first waits for any other process that is fetching the same release. If the release is
   * still incomplete then, it empties the folder and calls `fill`.
   * @throws the errors of the file system, and an error if the signal aborts while it waits.
   */
  async fetch(
    folder: ReleaseFolder,
    fill: (command: string) => Promise<FetchFailure | undefined>,
    signal: AbortSignal,
  ): Promise<FetchFailure | undefined> {
    await mkdir(folder.records, { recursive: true });
    await this.#record(folder, "wanted");
    using _lock = await waitForLock(folder, signal);
    const { state } = folder;
    if (state === "complete") return undefined;
    if (this.#options.fetch === undefined)
      throw new Error("another instance has left this release partly fetched. Add --fetch here too");
    if (state === "partial") await delay(ORPHAN_MS, undefined, { signal });
    await this.#removeUnused(folder).catch(this.#warn);
    await folder.create();
    const failure = await fill(this.#options.fetch);
    if (failure === undefined) await folder.complete();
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
   * the releases that are no longer needed. Never rejects.
   */
  async keepSaved(folder: ReleaseFolder): Promise<void> {
    await this.#record(folder, "saved")
      .then(() => this.#removeUnused(folder))
      .catch(this.#warn);
  }

  /**
   * Updates the file that lists which releases this instance uses, so that other instances do not remove them. The file always
   * lists the releases with running processes. If `list` is given, `folder` also moves to the front of that list in the file.
   */
  #record(folder: ReleaseFolder, list?: "saved" | "wanted"): Promise<void> {
    const write = async (): Promise<void> => {
      // If the folder `.dister` does not exist, no instance fetches or removes releases here, so there is nothing to record.
      if (!existsSync(folder.records)) return;
      const before = this.#ownUses(folder);
      const uses = { ...before, running: [...new Set([...this.#running].map(({ name }) => name))] };
      const count = list === "saved" ? this.#options.keepCount : WANTED_COUNT;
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
    if (this.#options.fetch === undefined) return;
    const filesOf = (suffix: string): string[] => readdirSync(records).filter((name) => name.endsWith(suffix));
    for (const marker of filesOf(".made")) {
      const folder = new ReleaseFolder(join(dirname(records), basename(marker, ".made")));
      using lock = await folder.tryLock();
      const used = filesOf(".uses").flatMap((name) => Object.values(readUses(join(records, name))).flat());
      if (lock === undefined || used.includes(folder.name)) continue;
      if (await folder.remove().catch(this.#warn)) this.#log(`removed the old release ${folder.path}`);
    }
  }

  #ownUses(folder: ReleaseFolder): Uses {
    const none = { saved: [], wanted: [], running: [] };
    try {
      return { ...none, ...readUses(this.#usesPath(folder)) };
    } catch {
      return none;
    }
  }

  #usesPath({ records }: ReleaseFolder): string {
    return join(records, `${encodeURIComponent(this.#options.owner)}.uses`);
  }

  readonly #warn = ({ message }: Error): void => this.#log(`cannot record or remove releases: ${message}`);
}

function readUses(path: string): Uses {
  return JSON.parse(readFileSync(path, "utf8")) as Uses;
}

async function waitForLock(folder: ReleaseFolder, signal: AbortSignal): Promise<Disposable> {
  for (;;) {
    const lock = await folder.tryLock();
    if (lock !== undefined) return lock;
    await delay(LOCK_POLL_MS, undefined, { signal });
  }
}
