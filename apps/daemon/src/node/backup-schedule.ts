import { createReadStream } from "node:fs";
import { mkdir, readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspectBackup } from "@dister/store/internal";
import type { Clock, Config, FileSystem, Logger } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";

/** Longest time between two checks of the directory, in milliseconds. A failed backup is also repeated after this time. */
const LOOK_MS = 60_000;
/** Milliseconds between two checks while the node does not belong to a cluster yet. */
const FORMING_MS = 1_000;
const NAME = /^dister-([\dA-F]{16})-(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d)Z\.backup$/;

export interface BackupScheduleParts {
  readonly node: string;
  /** Returns the id of the node's cluster; empty until it has one. */
  readonly cluster: () => string;
  /** Generates a backup with every acknowledged write. */
  readonly backup: () => AsyncIterable<Uint8Array>;
  readonly fileSystem: Pick<FileSystem, "background">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Saves a backup when the newest backup in a directory is too old, and removes the oldest backups. The file names are its only
 * state. It considers only the backups of its own cluster, so that a new, empty cluster never deletes the backups of a lost
 * cluster.
 */
export class BackupSchedule {
  readonly #parts: BackupScheduleParts;
  readonly #options: Config["Backups"];
  readonly #stopped = new AbortController();
  readonly #running: Promise<void>;
  /** The wall-clock time of the newest backup or, if there is no backup yet, the time at which this schedule started. */
  #newestMs: number;
  /** Why the last attempt has failed; undefined if it has not. */
  failure: string | undefined;

  constructor(parts: BackupScheduleParts, options: Config["Backups"]) {
    this.#parts = parts;
    this.#options = options;
    this.#newestMs = parts.clock.wallMs();
    this.#running = this.#run();
  }

  get everyMs(): number {
    return this.#options.everyMs;
  }

  get ageMs(): number {
    return Math.max(0, this.#parts.clock.wallMs() - this.#newestMs);
  }

  /** Stops the schedule, and abandons a backup that is being written. */
  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#running;
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#parts;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      let restMs = LOOK_MS;
      try {
        restMs = await this.#saveIfDue();
        this.failure = undefined;
      } catch (error) {
        this.failure = (error as Error).message;
        if (!signal.aborted) logger.error("scheduled backup failed", { directory: this.#options.directory, error });
      }
      await sleep(clock, Math.min(restMs, LOOK_MS), signal);
    }
  }

  /** Saves a backup if one is due. @returns the milliseconds until the next backup is due. */
  async #saveIfDue(): Promise<number> {
    const { directory, everyMs, keep } = this.#options;
    if (this.#parts.cluster() === "") return FORMING_MS;
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const older = await this.#list();
    this.#newestMs = older[0]?.timeMs ?? this.#newestMs;
    if (older.length > 0 && this.ageMs < everyMs) return everyMs - this.ageMs;
    await this.#save();
    for (const { name } of older.slice(keep - 1)) await rm(join(directory, name), { force: true });
    return everyMs;
  }

  /**
   * Lists the backups of this cluster, newest first. Backups dated in the future by a wrong clock are left out, so they neither
   * delay the next backup nor get removed.
   */
  async #list(): Promise<{ name: string; timeMs: number }[]> {
    const { cluster, clock } = this.#parts;
    const backups = (await readdir(this.#options.directory)).flatMap((name) => {
      const [, id, hour, minute, second] = NAME.exec(name) ?? [];
      return id === cluster() ? [{ name, timeMs: Date.parse(`${hour}:${minute}:${second}Z`) }] : [];
    });
    return backups.filter(({ timeMs }) => timeMs <= clock.wallMs()).sort((a, b) => b.timeMs - a.timeMs);
  }

  /** Saves one backup. The file gets its final name only after it is durable, and has been read back and verified. */
  async #save(): Promise<void> {
    const { node, cluster, backup, fileSystem, clock, logger } = this.#parts;
    const { directory } = this.#options;
    const { signal } = this.#stopped;
    const timeMs = clock.wallMs();
    const time = new Date(timeMs).toISOString().slice(0, 19).replaceAll(":", "-");
    const draft = join(directory, `${node}.part`);
    const file = join(directory, `dister-${cluster()}-${time}Z.backup`);
    try {
      // Remove an old draft first. An existing file would keep its owner and mode, and may be a link that another user has
      // planted.
      await rm(draft, { force: true });
      await writeFile(draft, backup(), { flag: "wx", mode: 0o600, flush: true, signal });
      const { head, bytes } = await inspectBackup(createReadStream(draft, { signal }));
      await rename(draft, file);
      await fileSystem.background.syncDirectory(directory);
      this.#newestMs = timeMs;
      logger.info("backup saved", { file, bytes, logId: head.logId, secrets: head.secrets });
    } finally {
      await rm(draft, { force: true });
    }
  }
}
