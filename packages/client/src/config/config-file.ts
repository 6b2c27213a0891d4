import type { Core } from "../connection/core.ts";
import { parseJson } from "../connection/transport.ts";

/** File systems allow 255 bytes, and a temporary file has a suffix. */
const NAME_CHARS_MAX = 200;

/** The last good value of a key, in a file of `cacheDir`: `{"key","value"}`, with null for a missing key. */
export class ConfigFile {
  readonly #core: Core;
  readonly #key: string;
  readonly #path: string;
  /** The content that the file should have, and that it has. */
  #wanted: string | undefined;
  #saved: string | undefined;
  #isSaving = false;

  constructor(core: Core, folder: string, key: string) {
    this.#core = core;
    this.#key = key;
    this.#path = `${folder}/${encodeURIComponent(key).slice(-NAME_CHARS_MAX)}.json`;
  }

  /** Returns undefined without a value. Reports errors. */
  read(): string | undefined {
    try {
      this.#saved = this.#core.platform.readFile(this.#path, { isPrivate: true });
    } catch (error) {
      if ((error as { code?: unknown }).code !== "ENOENT") this.#core.tasks.report(error);
      return undefined;
    }
    // Keys can share a file if they are long, or differ only in case.
    const { key, value } = (parseJson(this.#saved) ?? {}) as { key?: unknown; value?: unknown };
    return key === this.#key && typeof value === "string" ? value : undefined;
  }

  /** Works in the background, so that a slow disk does not delay changes. */
  save(value: string | null): void {
    this.#wanted = JSON.stringify({ key: this.#key, value });
    if (!this.#isSaving && this.#wanted !== this.#saved) this.#core.tasks.run(() => this.#write());
  }

  async #write(): Promise<void> {
    this.#isSaving = true;
    try {
      while (this.#saved !== this.#wanted) {
        const content = this.#wanted!;
        await this.#core.platform.writeFile(this.#path, content);
        this.#saved = content;
      }
    } finally {
      this.#isSaving = false;
    }
  }
}
