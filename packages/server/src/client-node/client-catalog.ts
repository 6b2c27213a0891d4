import { isDeepStrictEqual } from "node:util";
import type { Freshness, Logger, LogId, Member } from "@dister/types/internal";
import type { CachedWatch } from "./cached-watch.ts";
import type { ClientReads } from "./client-reads.ts";
import type { ServicesCopy } from "./copies.ts";
import type { Servers } from "./servers.ts";
import type { WatchCache } from "./watch-cache.ts";

interface ClientCatalogParts {
  readonly cache: WatchCache;
  readonly reads: Pick<ClientReads, "ready">;
  readonly servers: Pick<Servers, "connected">;
  readonly logger: Logger;
}

/** Provides all services to the DNS server of a client node. They come from a watch that uses the node's own token. */
export class ClientCatalog {
  readonly state: ServicesCopy & { appliedLogId(): LogId };
  readonly #reads: ClientCatalogParts["reads"];
  readonly #watch: CachedWatch<ServicesCopy>;
  readonly #servers: ClientCatalogParts["servers"];
  #members: readonly Member[] = [];
  #isStale = true;

  constructor({ cache, reads, servers, logger }: ClientCatalogParts, secret: string | undefined) {
    this.#reads = reads;
    this.#servers = servers;
    this.#watch = cache.keep(secret, (error) => {
      logger.warn("DNS cannot follow the services", { reason: (error as Error).message });
    });
    this.state = Object.assign(this.#watch.copy, { appliedLogId: () => this.#watch.logId ?? 0 });
  }

  /** Resolves when `state` can be read. @throws DisterError `DISTER_ERR_BEHIND`. */
  async sync(): Promise<void> {
    if (this.isPublic()) this.#isStale = (await this.#reads.ready(this.#watch)).metadata?.stale === true;
  }

  /** Returns the servers to which this node is connected. If there are none, returns the last list that was not empty. */
  members(): readonly Member[] {
    const members = this.#servers.connected.map(({ id, name, role, ip, ports }): Member => {
      return { id, name, role, voter: true, address: { host: ip, ports } };
    });
    if (members.length > 0 && !isDeepStrictEqual(members, this.#members)) this.#members = members;
    return this.#members;
  }

  freshness(): Freshness {
    return { ageMs: this.#watch.ageMs, isStale: this.#isStale, isBehind: false };
  }

  /** False if a server has denied the node's token the right to read all services. DNS then has no services to answer from. */
  isPublic(): boolean {
    return this.#watch.denial === undefined;
  }
}
