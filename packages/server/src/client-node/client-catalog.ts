import { isDeepStrictEqual } from "node:util";
import { LIMITS, type Logger, type LogId, type Member, type NodeInfo } from "@dister/types";
import type { Freshness } from "@dister/types/internal";
import type { CachedWatch } from "./cached-watch.ts";
import { type ClientReads, NOT_CACHED } from "./client-reads.ts";
import { ServicesCopy } from "./copies.ts";
import type { Heartbeat } from "./heartbeat.ts";
import type { WatchCache } from "./watch-cache.ts";

const ANSWERED_MAX = LIMITS.cacheWatchesMax / 2;

interface ClientCatalogParts {
  readonly cache: WatchCache;
  readonly reads: Pick<ClientReads, "ready">;
  readonly servers: () => readonly NodeInfo[];
  readonly heartbeat: Pick<Heartbeat, "isLarge" | "machineCount" | "isFresh" | "isChangingCluster" | "ageMs" | "logId">;
  readonly logger: Logger;
}

/** What a question of DNS is about: a name in lower case, any address, or nothing that the cluster stores. */
type Subject = { readonly name: string } | "address" | undefined;

/** The data from which one question is answered. */
interface Catalog {
  readonly state: ServicesCopy & { appliedLogId(): LogId };
  freshness(): Freshness;
  /** False if a server has denied the node's token the right to read all services. DNS then has no services to answer from. */
  isPublic(): boolean;
}

/**
 * Provides services and machines to the DNS server of a client node, from watches that use the node's own token.
 *
 * In a small cluster, one watch follows everything, so that DNS can answer even a new name during an outage. In a large cluster, that
 * would send every change to every machine. There, each name that is asked gets a watch of its own.
 */
export class ClientCatalog {
  readonly #parts: ClientCatalogParts;
  readonly #secret: string | undefined;
  readonly #empty = new ServicesCopy();
  /** The names that the watch of everything has answered. They get their own watches when the cluster becomes large. */
  readonly #answered = new Set<string>();
  #members: readonly Member[] = [];
  #isDenied = false;

  constructor(parts: ClientCatalogParts, secret: string | undefined) {
    this.#parts = parts;
    this.#secret = secret;
    this.followSize();
  }

  /** Opens or closes the watch of everything. Call it when the size of the cluster has become known, or has changed. */
  followSize(): void {
    const { cache, heartbeat } = this.#parts;
    if (heartbeat.machineCount === undefined) return;
    if (!heartbeat.isLarge || cache.bytesMax === 0) {
      if (cache.kept === undefined) cache.keep(this.#secret, (error) => this.#warn(error));
      return;
    }
    cache.release();
    for (const name of this.#answered) cache.named(this.#secret, name);
    this.#answered.clear();
  }

  /** Resolves when the data for a question can be read. Without such data, the catalog is empty and stale. */
  async catalogOf(subject: Subject, mayRepeat = true): Promise<Catalog> {
    const { cache, reads, heartbeat } = this.#parts;
    const watch = cache.kept ?? this.#watchOf(subject);
    if (watch === undefined) return this.#emptyCatalog(subject !== undefined || !heartbeat.isFresh);
    if (watch === cache.kept && watch.denial !== undefined) return catalogOf(watch, false);
    try {
      const { metadata } = await reads.ready(watch);
      this.#isDenied = false;
      if (watch === cache.kept && typeof subject === "object") this.#remember(subject.name, watch.copy);
      return catalogOf(watch, metadata?.stale === true);
    } catch (error) {
      // The change to a restored cluster closes the watch for which a question is waiting.
      if (error === NOT_CACHED && mayRepeat && heartbeat.isChangingCluster) return this.catalogOf(subject, false);
      if (error === NOT_CACHED) return this.#emptyCatalog(true);
      if (error !== watch.denial) throw error;
      if (!this.#isDenied && watch !== cache.kept) this.#warn(error);
      this.#isDenied = true;
      return catalogOf(watch, false);
    }
  }

  /** Returns the servers that this machine can use. If there are none, returns the last list that was not empty. */
  members(): readonly Member[] {
    const members = this.#parts.servers().map(({ id, name, role, ip, ports }): Member => {
      return { id, name, role, voter: true, address: { host: ip, ports } };
    });
    if (members.length > 0 && !isDeepStrictEqual(members, this.#members)) this.#members = members;
    return this.#members;
  }

  #watchOf(subject: Subject): CachedWatch<ServicesCopy> | undefined {
    const { cache } = this.#parts;
    if (subject === undefined) return undefined;
    return subject === "address" ? cache.services(this.#secret) : cache.named(this.#secret, subject.name);
  }

  #remember(name: string, copy: ServicesCopy): void {
    if (this.#answered.has(name) || this.#answered.size >= ANSWERED_MAX) return;
    const isKnown = (one: string): boolean => one.toLowerCase() === name;
    if ([...copy.names].some(isKnown) || copy.machine(name) !== undefined) this.#answered.add(name);
  }

  #emptyCatalog(isStale: boolean): Catalog {
    const { heartbeat } = this.#parts;
    const { ageMs } = heartbeat;
    if (ageMs === null) throw NOT_CACHED;
    return {
      state: Object.assign(this.#empty, { appliedLogId: () => heartbeat.logId }),
      freshness: () => ({ ageMs, isStale, isBehind: false }),
      isPublic: () => true,
    };
  }

  #warn(error: unknown): void {
    this.#parts.logger.warn("DNS cannot follow the services", { reason: (error as Error).message });
  }
}

function catalogOf(watch: CachedWatch<ServicesCopy>, isStale: boolean): Catalog {
  return {
    state: Object.assign(watch.copy, { appliedLogId: () => watch.logId ?? 0 }),
    freshness() {
      // A watch that has just been evicted is empty. So is a denied watch, but its denial is a definite answer.
      const isEvicted = watch.logId === undefined && watch.denial === undefined;
      return { ageMs: watch.ageMs, isStale: isStale || isEvicted, isBehind: false };
    },
    isPublic: () => watch.denial === undefined,
  };
}
