import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { PortStore } from "@dister/server/internal";
import type { Logger } from "@dister/types";
import { replaceFile } from "@dister/types/internal/files";
import { PORTS_NAME } from "../offline/data-directories.ts";

/**
 * The file with the ports that a server has reached, one in each line. A damaged line matches no instance.
 * The server can find the live ports again, so no error stops it.
 */
export class PortsFile implements PortStore {
  saved: readonly string[] = [];
  readonly #path: string;
  readonly #logger: Logger;
  #wanted = "";
  #writing = Promise.resolve();

  private constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /** @param directory - the data directory. */
  static async open(directory: string, logger: Logger): Promise<PortsFile> {
    const file = new PortsFile(join(directory, PORTS_NAME), logger);
    try {
      file.saved = (await readFile(file.#path, "utf8")).match(/\S+/g) ?? [];
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") file.#warn(error as Error);
    }
    return file;
  }

  save(addresses: readonly string[]): void {
    this.#wanted = addresses.join("\n");
    const write = (): Promise<void> => replaceFile(this.#path, this.#wanted, { mode: 0o600 });
    this.#writing = this.#writing.then(write).catch((error: Error) => this.#warn(error));
  }

  /** Resolves when all writes have ended. */
  close(): Promise<void> {
    return this.#writing;
  }

  #warn({ message }: Error): void {
    this.#logger.warn("the file of the reached ports is unusable", { reason: message });
  }
}
