import { existsSync } from "node:fs";
import { readFile, rm, stat, utimes } from "node:fs/promises";
import { join } from "node:path";
import type { OutageStore, SavedInstance, SavedOutage } from "@dister/server/internal";
import { type Clock, LIMITS, type Logger } from "@dister/types";
import { accepts, checkBoolean, checkOneOf, checkPort, checkString } from "@dister/types/internal/arguments";
import { replaceFile } from "@dister/types/internal/files";
import { OUTAGE_NAME } from "../offline/data-directories.ts";

/** The text that stands for no file. */
const NOTHING = "";
/** A node that has been down for more milliseconds starts without the file, because any port may have changed. */
const AGE_MS_MAX = 3_600_000;

/** More than a cluster can have, with its members. */
const MACHINES_MAX = 2 * LIMITS.clientNodesMax;

const checkInstance = accepts.fields<SavedInstance>({
  service: checkString,
  id: checkString,
  sinceMs: accepts.number(),
  lease: accepts.optional(accepts.number()),
  address: accepts.fields<SavedInstance["address"]>({
    host: checkString,
    port: checkPort,
    countsConnections: checkBoolean,
  }),
  state: (field, value) => checkOneOf(field, value, ["open", "closed"]),
});
const checkOutage = accepts.fields<SavedOutage>({
  machineCount: accepts.integer(0, MACHINES_MAX),
  instances: accepts.arrayOf(checkInstance),
});

interface OutageFileParts extends Pick<OutageStore, "downMs" | "ports"> {
  readonly clock: Pick<Clock, "wallMs">;
  readonly logger: Logger;
}

/**
 * The file with the ports that a node has tried in an outage. Its time of modification says when the node last found it true.
 * The node can find all of it again, so no error stops the node.
 */
export class OutageFile implements OutageStore {
  saved: SavedOutage | undefined;
  readonly downMs: number | undefined;
  readonly ports: OutageStore["ports"];
  readonly #path: string;
  readonly #parts: OutageFileParts;
  #wanted = NOTHING;
  /** What the file contains; undefined if that is unknown. */
  #written: string | undefined;
  #writing = Promise.resolve();

  private constructor(path: string, parts: OutageFileParts) {
    this.#path = path;
    this.#parts = parts;
    this.downMs = parts.downMs;
    this.ports = parts.ports;
  }

  /** @param directory - the data directory. */
  static async open(directory: string, parts: OutageFileParts): Promise<OutageFile> {
    const file = new OutageFile(join(directory, OUTAGE_NAME), parts);
    if (!existsSync(file.#path)) return file;
    file.saved = await file.#read().catch((error: Error) => file.#warn(error));
    if (file.saved === undefined) file.save(undefined);
    return file;
  }

  save(outage: SavedOutage | undefined): void {
    this.#wanted = outage === undefined ? NOTHING : JSON.stringify(outage);
    this.#writing = this.#writing.then(() => this.#write(this.#wanted)).catch((error: Error) => this.#warn(error));
  }

  /** Resolves when all writes have ended. */
  close(): Promise<void> {
    return this.#writing;
  }

  async #read(): Promise<SavedOutage | undefined> {
    if (this.#parts.clock.wallMs() - (await stat(this.#path)).mtimeMs > AGE_MS_MAX) return undefined;
    const saved: SavedOutage = JSON.parse(await readFile(this.#path, "utf8"));
    checkOutage(OUTAGE_NAME, saved);
    return saved;
  }

  async #write(text: string): Promise<void> {
    const isChanged = text !== this.#written;
    const now = new Date(this.#parts.clock.wallMs());
    this.#written = undefined;
    if (text === NOTHING) await rm(this.#path, { force: true });
    else if (isChanged) await replaceFile(this.#path, text, { mode: 0o600 });
    else await utimes(this.#path, now, now);
    this.#written = text;
  }

  #warn({ message }: Error): undefined {
    this.#parts.logger.warn("the file of the outage is unusable", { reason: message });
  }
}
