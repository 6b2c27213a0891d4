import { createReadStream } from "node:fs";
import { mkdir, readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { sleep } from "@dister/model";
import { inspectBackup } from "@dister/store";
import type { Clock, FileSystem, Logger } from "@dister/types";
import type { Config } from "@dister/types/schemas";

/** Longest time between two looks at the folder, which is also the time until a failed backup is repeated. */
const LOOK_MS = 60_000;
/** Until the node belongs to a cluster. */
const FORMING_MS = 1_000;
const NAME = /^dister-([\dA-F]{16})-(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d)Z\.backup$/;

export interface BackupScheduleParts {
  readonly node: string;
  /** Empty until the node has one. */
  readonly cluster: () => string;
  /** Generates a backup with every acknowledged write. */
  readonly backup: () => AsyncIterable<Uint8Array>;
  readonly fileSystem: Pick<FileSystem, "background">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Saves a backup when the newest one in a folder is too old, and removes the oldest ones. The names of the files are its only
 * state. It counts only those of its own cluster, so that a new, empty cluster never displaces the backups of the lost one.
 */
export class BackupSchedule {
  readonly #parts: BackupScheduleParts;
  readonly #options: Config["Backups"];
  readonly #stopped = new AbortController();
  readonly #running: Promise<void>;
  /** Time of the newest backup; without one, of the start. */
  #newestMs: number;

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

  /** Abandons a backup that is being written. */
  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#running;
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#parts;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const restMs = await this.#saveIfDue().catch((error: unknown) => {
        if (!signal.aborted) logger.error("scheduled backup failed", { folder: this.#options.folder, error });
        return LOOK_MS;
      });
      await sleep(clock, Math.min(restMs, LOOK_MS), signal);
    }
  }

  /** @returns the milliseconds until the next one is due. */
  async #saveIfDue(): Promise<number> {
    const { folder, everyMs, keep } = this.#options;
    if (this.#parts.cluster() === "") return FORMING_MS;
    await mkdir(folder, { recursive: true, mode: 0o700 });
    const older = await this.#list();
    this.#newestMs = older[0]?.timeMs ?? this.#newestMs;
    if (older.length > 0 && this.ageMs < everyMs) return everyMs - this.ageMs;
    await this.#save();
    for (const { name } of older.slice(keep - 1)) await rm(join(folder, name), { force: true });
    return everyMs;
  }

  /** Newest first. One from the future, made with a wrong clock, neither delays the next one nor is removed. */
  async #list(): Promise<{ name: string; timeMs: number }[]> {
    const { cluster, clock } = this.#parts;
    const backups = (await readdir(this.#options.folder)).flatMap((name) => {
      const [, id, hour, minute, second] = NAME.exec(name) ?? [];
      return id === cluster() ? [{ name, timeMs: Date.parse(`${hour}:${minute}:${second}Z`) }] : [];
    });
    return backups.filter(({ timeMs }) => timeMs <= clock.wallMs()).sort((a, b) => b.timeMs - a.timeMs);
  }

  /** The file gets its name when it is durable, and has been read back and verified. */
  async #save(): Promise<void> {
    const { node, cluster, backup, fileSystem, clock, logger } = this.#parts;
    const [{ folder }, { signal }, timeMs] = [this.#options, this.#stopped, clock.wallMs()];
    const time = new Date(timeMs).toISOString().slice(0, 19).replaceAll(":", "-");
    const [draft, file] = [join(folder, `${node}.part`), join(folder, `dister-${cluster()}-${time}Z.backup`)];
    try {
      // An existing file would keep its owner and mode, and may be a link of another user.
      await rm(draft, { force: true });
      await writeFile(draft, backup(), { flag: "wx", mode: 0o600, flush: true, signal });
      const { head, bytes } = await inspectBackup(createReadStream(draft, { signal }));
      await rename(draft, file);
      await fileSystem.background.syncDirectory(folder);
      this.#newestMs = timeMs;
      logger.info("backup saved", { file, bytes, logId: head.logid, secrets: head.secrets });
    } finally {
      await rm(draft, { force: true });
    }
  }
}
