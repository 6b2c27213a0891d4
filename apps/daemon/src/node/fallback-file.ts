import { sign } from "node:crypto";
import type { Logger } from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import { replaceFile } from "@dister/types/internal/files";
import type { KnownServer } from "./known-servers.ts";

/** A server stays listed for this many updates after it is gone, because a node that is cut off loses its servers one by one. */
const KEPT_UPDATES = 10;

/**
 * `Tls.fallbackFile` tells the programs of this machine which servers to use while the node is down. Its first line is JSON with their
 * `urls` and their `ca`. The second line is the node's signature of the first, so that nobody else can choose where tokens go.
 */
export class FallbackFile {
  readonly #path: string;
  readonly #logger: Logger;
  /** The URL of each recent server, with the number of the last update that had it. */
  readonly #recent = new Map<string, number>();
  #updateCount = 0;
  #written = "";
  #hasWarned = false;

  /** @param path - empty for no file. */
  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /** Rewrites the file if the servers or the CA have changed. Call this every second while the node is ready. Never rejects. */
  async update(servers: readonly KnownServer[], { ca, key }: { ca: string; key: string }): Promise<void> {
    const count = ++this.#updateCount;
    for (const { host, api } of servers) this.#recent.set(`https://${writtenAddress(host, api)}`, count);
    for (const [url, last] of this.#recent) if (count - last > KEPT_UPDATES) this.#recent.delete(url);
    const line = JSON.stringify({ urls: [...this.#recent.keys()].sort(), ca });
    if (this.#path === "" || line === this.#written) return;
    try {
      await replaceFile(this.#path, `${line}\n${sign("sha256", Buffer.from(line), key).toString("base64")}\n`, {
        mode: 0o644,
      });
      this.#written = line;
      this.#hasWarned = false;
    } catch (error) {
      if (!this.#hasWarned) this.#logger.warn("fallback file not written", { reason: (error as Error).message });
      this.#hasWarned = true;
    }
  }
}
