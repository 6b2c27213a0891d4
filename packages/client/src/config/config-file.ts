import type { Core } from "../connection/core.ts";
import { parseJson } from "../connection/transport.ts";

/** Longest file name, without the extension. File systems allow 255 bytes, and the temporary file needs room for a suffix. */
const NAME_CHARS_MAX = 200;

/** The last good value of a key, in a file of `cacheDir`: `{"key","value"}`, with null for a missing key. */
export class ConfigFile {
  readonly #core: Core;
  readonly #key: string;
  readonly #path: string;
  /** The content that the file should have. `#saved` is the content that it has now. */
  #wanted: string | undefined;
  #saved: string | undefined;
  #isSaving = false;

  constructor(core: Core, directory: string, key: string) {
    this.#core = core;
    this.#key = key;
    const name = (core.platform.fileNameOf ?? encodeURIComponent)(key);
    this.#path = `${directory}/${name.slice(-NAME_CHARS_MAX)}.json`;
  }

  /** Returns the saved value, null for a missing key, or undefined if nothing is saved. A read error is reported, not thrown. */
  read(): string | null | undefined {
    try {
      this.#saved = this.#core.platform.readFile(this.#path, { isPrivate: true });
    } catch (error) {
      if ((error as { code?: unknown }).code !== "ENOENT") this.#core.tasks.report(error);
      return undefined;
    }
    // Check the stored key, because two keys can map to the same file if they are long, or differ only in case.
    const { key, value } = (parseJson(this.#saved) ?? {}) as { key?: unknown; value?: unknown };
    return key === this.#key && (typeof value === "string" || value === null) ? value : undefined;
  }

  /** Saves a value in the background, so that a slow disk does not delay changes. Null means that the key is missing. */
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
