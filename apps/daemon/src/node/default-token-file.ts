import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type Config, DisterError, type Logger } from "@dister/types";
import { replaceFile } from "@dister/types/internal/files";
import { readTokenFile } from "../config/secrets.ts";
import { dataDirectories } from "../offline/data-directories.ts";

const KEY = "Agent.defaultTokenFile";

/**
 * Keeps the default token of a node. It has one source: the file that `Agent.defaultTokenFile` names or, without that setting, a
 * file in the data directory that {@link set} writes.
 */
export class DefaultTokenFile {
  readonly #configuredPath: string;
  readonly #savedPath: string;
  readonly #logger: Logger;
  #secret = "";
  /** The last write. Writes run one at a time, so that the file and the memory end with the same token. */
  #writing = Promise.resolve();

  private constructor({ Agent, SavePath }: Config, logger: Logger) {
    this.#configuredPath = Agent.defaultTokenFile;
    this.#savedPath = join(dataDirectories(SavePath).directory, "default.token");
    this.#logger = logger;
  }

  /** @throws DisterError `DISTER_ERR_CONFIG` if the configured file does not contain a token. */
  static async open(config: Config, logger: Logger): Promise<DefaultTokenFile> {
    const file = new DefaultTokenFile(config, logger);
    if (file.#configuredPath !== "") file.#readConfigured();
    else if (existsSync(file.#savedPath)) file.#secret = (await readFile(file.#savedPath, "utf8")).trim();
    return file;
  }

  get secret(): string | undefined {
    return this.#secret || undefined;
  }

  /** Reads the configured file again. If that fails, the token stays. */
  reload(): void {
    try {
      if (this.#configuredPath !== "") this.#readConfigured();
    } catch (error) {
      this.#logger.error("the default token was not reloaded", { reason: (error as Error).message });
    }
  }

  /** Replaces the token; an empty secret removes it. @throws DisterError if the token comes from the configured file. */
  async set(secret: string): Promise<void> {
    if (this.#configuredPath !== "") {
      const message = `the default token of this node comes from ${KEY}. Change ${this.#configuredPath}, and reload the node`;
      throw new DisterError("DISTER_ERR_INVALID", { field: "Token" }, { message });
    }
    const write = async (): Promise<void> => {
      await replaceFile(this.#savedPath, secret, { mode: 0o600 });
      this.#secret = secret;
    };
    this.#writing = this.#writing.then(write, write);
    await this.#writing;
  }

  #readConfigured(): void {
    this.#secret = readTokenFile({ key: KEY, path: this.#configuredPath }, this.#logger);
  }
}
