import { isDeepStrictEqual } from "node:util";
import {
  type Clock,
  isDisterError,
  LIMITS,
  type Logger,
  type LogId,
  type Member,
  type NodeInfo,
  type Service,
} from "@dister/types";
import type { Freshness } from "@dister/types/internal";
import type { Corrections } from "../features/corrections/corrections.ts";
import { ALL_TARGET, type Target } from "../peers/subscription-messages.ts";
import type { Cache } from "./cache.ts";
import { type ClientReads, NOT_CACHED } from "./client-reads.ts";
import type { ForwardedCatalogs } from "./forwarded-catalogs.ts";
import type { Heartbeat } from "./heartbeat.ts";
import { StateCopy } from "./state-copy.ts";
import type { Entry } from "./subscription.ts";

/**
 * For how long a refusal counts, in milliseconds, unless the access rules change. Each denial adds a line to the audit trail of a
 * server, so it is not repeated for each question.
 */
const REFUSED_MS = 10_000;
/** The number of denied services that are remembered. */
const DENIED_NAMES_MAX = 1_000;

interface ClientCatalogParts {
  readonly cache: Cache;
  readonly reads: Pick<ClientReads, "ready">;
  readonly forwarded: Pick<ForwardedCatalogs, "read">;
  readonly corrections: Pick<Corrections, "corrected" | "untilCorrected">;
  readonly servers: () => readonly NodeInfo[];
  readonly heartbeat: Pick<
    Heartbeat,
    "machineCount" | "following" | "isFresh" | "isChangingCluster" | "ageMs" | "logId" | "minLogId"
  >;
  readonly clock: Pick<Clock, "nowMs">;
  readonly logger: Logger;
}

/** What a question of DNS is about: a service or a node, by its name in lower case; any address; or nothing that the cluster stores. */
type Subject = { readonly type: "service" | "node"; readonly name: string } | "address" | undefined;

/** The data from which one question is answered. */
interface Catalog {
  readonly state: StateCopy;
  freshness(): Freshness;
  /** False if a server has denied the node's token the right to read the subject. */
  isPublic(): boolean;
  corrected?(stored: Service): Service;
  untilCorrected?(stored: Service): Promise<void> | undefined;
}

interface Refusal {
  readonly untilMs: number;
  readonly minLogId: LogId;
}

/**
 * Provides services and machines to the DNS server of a client node, from the subscription of the node's own token. Each name that is
 * asked joins its set. While the fleet is small, the set also has all services and machines, so that DNS can answer even a new name
 * during an outage. A question that no subscription serves is forwarded.
 *
 * A token that may read only some services is *narrow*. It follows each service by its exact name, and no machines.
 */
export class ClientCatalog {
  readonly #parts: ClientCatalogParts;
  readonly #currentSecret: () => string | undefined;
  /** The token to which the refusals belong. */
  #secret: string | undefined;
  readonly #empty = new StateCopy();
  #members: readonly Member[] = [];
  /** The last refusal to follow everything, and the last refusal of the token itself. */
  #refused: Refusal | undefined;
  #denied: Refusal | undefined;
  /** The denial that has shown the token to be narrow, and the services that it was denied since. */
  #narrow: (Refusal & { readonly deniedNames: Set<string> }) | undefined;

  constructor(parts: ClientCatalogParts, secret: () => string | undefined) {
    this.#parts = parts;
    this.#currentSecret = secret;
    this.followSize();
  }

  /** Adds all services and machines to the set, or removes them. Call it after every change of the heartbeat. */
  followSize(): void {
    const { cache, heartbeat, logger } = this.#parts;
    this.#followToken();
    if (heartbeat.machineCount === undefined || this.#counts(this.#narrow)) return;
    if (heartbeat.machineCount > LIMITS.smallClusterMachinesMax && cache.bytesMax > 0) return cache.release();
    if (cache.kept !== undefined || this.#counts(this.#refused)) return;
    cache.keep(this.#secret, (reason) => {
      this.#refused = this.#refusal();
      logger.warn("DNS cannot follow the services", { reason });
    });
  }

  /** Resolves when the data for a question can be read. Without such data, the catalog is empty and stale. */
  async catalogOf(subject: Subject, mayRepeat = true): Promise<Catalog> {
    const { cache, reads, heartbeat } = this.#parts;
    if (subject === undefined) return this.#catalog(this.#empty, { isStale: !heartbeat.isFresh });
    if (this.#followToken()) this.followSize();
    const isNarrow = this.#counts(this.#narrow);
    const target = isNarrow ? this.#narrowTargetOf(subject) : targetOf(subject);
    if (target === undefined || this.#counts(this.#denied)) return this.#catalog(this.#empty, { isPublic: false });
    const { kept } = cache;
    const entry = kept?.state === "loaded" ? kept : (cache.use(this.#secret, target) ?? kept);
    try {
      const { metadata } = await reads.ready(entry);
      // The name stays in the set when the fleet grows.
      if (entry === kept && kept!.subscription.copy.has(target)) cache.use(this.#secret, target);
      return catalogOf(entry!, metadata?.stale === true, this.#parts.corrections);
    } catch (error) {
      if (error !== NOT_CACHED) return this.#afterDenial(error);
      // The change to a restored cluster removes the target for which a question is waiting.
      if (mayRepeat && heartbeat.isChangingCluster) return this.catalogOf(subject, false);
      if (heartbeat.following === null) return this.#catalog(this.#empty, { isStale: true });
      return this.#forward(subject, isNarrow);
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

  /** Forgets what was learned with an earlier token. @returns true if the token has changed. */
  #followToken(): boolean {
    const secret = this.#currentSecret();
    if (secret === this.#secret) return false;
    this.#secret = secret;
    this.#refused = undefined;
    this.#denied = undefined;
    this.#narrow = undefined;
    this.#parts.cache.release();
    return true;
  }

  /** Returns undefined for a subject that a narrow token cannot read. */
  #narrowTargetOf(subject: NonNullable<Subject>): Target | undefined {
    if (subject === "address" || subject.type === "node") return undefined;
    return this.#narrow!.deniedNames.has(subject.name) ? undefined : `service ${subject.name}`;
  }

  async #forward(subject: NonNullable<Subject>, isNarrow: boolean): Promise<Catalog> {
    const name = subject === "address" ? "*" : subject.name;
    const query = isNarrow || subject === "address" ? { service: name } : { named: name };
    const secret = this.#secret;
    // Only a change of the rules can give a token more rights, so this refusal needs no time limit.
    const denial = { untilMs: Number.POSITIVE_INFINITY, minLogId: this.#parts.heartbeat.minLogId };
    try {
      return this.#catalog(await this.#parts.forwarded.read(secret, query), {});
    } catch (error) {
      if (secret !== this.#secret) return this.catalogOf(subject);
      // A question can contain a name that no service can have.
      const isInvalid = isNarrow && isDisterError(error, "DISTER_ERR_INVALID");
      if (!isInvalid && !isDisterError(error, "DISTER_ERR_DENIED")) return this.#afterDenial(error);
      if (!this.#counts(this.#narrow)) this.#narrow = { ...denial, deniedNames: new Set() };
      if (!isNarrow) return this.catalogOf(subject);
      const { deniedNames } = this.#narrow!;
      if (deniedNames.size >= DENIED_NAMES_MAX) deniedNames.clear();
      deniedNames.add(name);
      return this.#catalog(this.#empty, { isPublic: false });
    }
  }

  /** Throws any other error. */
  #afterDenial(error: unknown): Catalog {
    if (!isDisterError(error, "DISTER_ERR_TOKEN") && !isDisterError(error, "DISTER_ERR_DENIED")) throw error;
    this.#parts.logger.warn("DNS cannot follow the services", { reason: error.message });
    this.#denied = this.#refusal();
    return this.#catalog(this.#empty, { isPublic: false });
  }

  #refusal(): Refusal {
    const { clock, heartbeat } = this.#parts;
    return { untilMs: clock.nowMs() + REFUSED_MS, minLogId: heartbeat.minLogId };
  }

  /** Without a server, a refusal stays, because nothing could replace it. */
  #counts(refusal: Refusal | undefined): boolean {
    const { clock, heartbeat } = this.#parts;
    if (refusal?.minLogId !== heartbeat.minLogId) return false;
    return heartbeat.following === null || clock.nowMs() < refusal.untilMs;
  }

  /** Returns a catalog that is not from the cache. */
  #catalog(state: StateCopy, { isStale = false, isPublic = true }): Catalog {
    const { ageMs, logId } = this.#parts.heartbeat;
    if (ageMs === null) throw NOT_CACHED;
    this.#empty.logId = logId;
    return { state, freshness: () => ({ ageMs, isStale, isBehind: false }), isPublic: () => isPublic };
  }
}

function targetOf(subject: NonNullable<Subject>): Target {
  if (subject === "address") return ALL_TARGET;
  return subject.type === "node" ? `node ${subject.name}` : `named ${subject.name}`;
}

function catalogOf(entry: Entry, isStale: boolean, corrections: ClientCatalogParts["corrections"]): Catalog {
  const { subscription } = entry;
  return {
    state: subscription.copy,
    // A target that has just been displaced is empty.
    freshness: () => ({ ageMs: subscription.ageMs, isStale: isStale || entry.state === "removed", isBehind: false }),
    isPublic: () => true,
    corrected: (stored) => corrections.corrected(stored),
    untilCorrected: (stored) => corrections.untilCorrected(stored),
  };
}
