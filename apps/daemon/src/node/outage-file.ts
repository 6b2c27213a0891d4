import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { OutageStore, SavedInstance, SavedOutage } from "@dister/server/internal";
import type { Logger } from "@dister/types";
import { accepts, checkBoolean, checkOneOf, checkPort, checkString } from "@dister/types/internal/arguments";
import { replaceFile } from "@dister/types/internal/files";
import { OUTAGE_NAME } from "../offline/data-directories.ts";

/** The text that stands for no file. */
const NOTHING = "";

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
  machineCount: accepts.integer(),
  instances: accepts.arrayOf(checkInstance),
});

/** The file with the ports that a node has tried in an outage. The node can find all of it again, so no error stops the node. */
export class OutageFile implements OutageStore {
  saved: SavedOutage | undefined;
  readonly #path: string;
  readonly #logger: Logger;
  /** What the file is to contain; undefined after a failure. */
  #text: string | undefined = NOTHING;
  #writing = Promise.resolve();

  private constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /** @param directory - the data directory. */
  static async open(directory: string, logger: Logger): Promise<OutageFile> {
    const file = new OutageFile(join(directory, OUTAGE_NAME), logger);
    if (existsSync(file.#path)) await file.#read();
    return file;
  }

  save(outage: SavedOutage | undefined): void {
    const text = outage === undefined ? NOTHING : JSON.stringify(outage);
    if (text === this.#text) return;
    this.#text = text;
    this.#writing = this.#writing.then(() => this.#write(text)).catch((error: Error) => this.#fail(error));
  }

  /** Resolves when all writes have ended. */
  close(): Promise<void> {
    return this.#writing;
  }

  async #read(): Promise<void> {
    try {
      this.#text = await readFile(this.#path, "utf8");
      const saved: SavedOutage = JSON.parse(this.#text);
      checkOutage(OUTAGE_NAME, saved);
      this.saved = saved;
    } catch (error) {
      this.#fail(error as Error);
      this.save(undefined);
    }
  }

  #write(text: string): Promise<void> {
    return text === NOTHING ? rm(this.#path, { force: true }) : replaceFile(this.#path, text, { mode: 0o600 });
  }

  #fail({ message }: Error): void {
    this.#text = undefined;
    this.#logger.warn("the file of the outage is unusable", { reason: message });
  }
}
