import type { Consistency, KvRecord, LogId, ReplyMetadata, Service } from "@dister/types";
import type { ServiceListener, ServiceReads } from "../features/services/service-reads.ts";
import type { Answer } from "../gateway/reads.ts";
import type { PeerRequest } from "../peers/peer-calls.ts";
import type { ChangeFollower } from "./change-follower.ts";
import { type Forwarder, replyData } from "./forwarder.ts";
import type { KeyCache } from "./key-cache.ts";
import type { Registry } from "./registry.ts";
import type { Servers } from "./servers.ts";

/**
 * Time for which a local read of services waits for a server before it returns the last known state, in milliseconds.
 */
const SERVICES_HOLD_MS = 1_000;
/** For a service with more instances, it is cheaper to wait for the next changes than to read it from a server. */
const FETCHED_INSTANCES_MAX = 100;
/** Limit of that wait, in milliseconds. */
const CHANGES_HOLD_MS = 100;
/** Maximum number of attempts to read a consistent list of services that has several parts. */
const LIST_ATTEMPTS = 5;

/**
 * Reads of a client node. Servers answer all linearizable reads. The local state can answer a local read if it is at
 * least as new as everything that this node has returned or written. Thus, its readers never see older keys or
 * services, and they see their own writes.
 */
export class ClientReads implements ServiceReads {
  readonly #forwarder: Pick<Forwarder, "read">;
  readonly #servers: Pick<Servers, "ask" | "holdMs">;
  readonly #follower: Pick<ChangeFollower, "throughLogId" | "following" | "ageMs" | "isFresh" | "reach">;
  readonly #cache: KeyCache;
  readonly #registry: Registry;
  readonly #tally: { hit(): void; miss(): void };
  /** Newest log ids that this node has returned or written. */
  #returnedKeys: LogId = 0;
  #returnedServices: LogId = 0;

  constructor(parts: {
    forwarder: Pick<Forwarder, "read">;
    servers: Pick<Servers, "ask" | "holdMs">;
    follower: Pick<ChangeFollower, "throughLogId" | "following" | "ageMs" | "isFresh" | "reach">;
    cache: KeyCache;
    registry: Registry;
    tally: { hit(): void; miss(): void };
  }) {
    this.#forwarder = parts.forwarder;
    this.#servers = parts.servers;
    this.#follower = parts.follower;
    this.#cache = parts.cache;
    this.#registry = parts.registry;
    this.#tally = parts.tally;
  }

  /** Resets the log ids, for a change to another cluster. */
  reset(): void {
    this.#returnedKeys = 0;
    this.#returnedServices = 0;
  }

  /** Log id that a server must have applied before it answers. Another server can be behind the followed one. */
  get minLogId(): LogId {
    return Math.max(this.#returnedKeys, this.#returnedServices, this.#follower.throughLogId);
  }

  /** Records the log id of a server's answer: later reads return this state or a newer one. */
  answered(logId: LogId): void {
    this.#returnedKeys = Math.max(this.#returnedKeys, logId);
    this.#returnedServices = Math.max(this.#returnedServices, logId);
  }

  async kv(key: string, consistency: Consistency): Promise<Answer<KvRecord | undefined>> {
    if (consistency === "local") {
      const cached = this.#readCache(key);
      if (cached !== undefined) return cached;
    }
    const reply = await this.#forwarder.read("kv.record", { k: key, consistency }, { secret: undefined });
    const { code, stale, ageMs } = reply.body;
    const [record, logId] = [code === "DISTER_ERR_KEY_NOT_FOUND" ? null : replyData(reply), reply.logId!];
    this.#cache.put(key, { record, logId });
    const metadata = stale && { stale, ...(ageMs !== undefined && { ageMs }), logid: logId };
    return this.#returnKeys({ value: record ?? undefined, logId, metadata });
  }

  async services(consistency: Consistency): Promise<Answer<readonly Service[]>> {
    return this.#fromRegistry(
      consistency,
      () => this.#registry.all(),
      (holdMs) => this.#askServices(consistency, holdMs),
    );
  }

  async service(name: string, consistency: Consistency): Promise<Answer<Service | undefined>> {
    const isLarge = this.#registry.instanceCount(name) > FETCHED_INSTANCES_MAX;
    if (consistency === "local" && isLarge && this.#follower.isFresh && !this.#isFresh) {
      // What this node returns during the wait is concurrent with this read.
      const logId = this.#returnedServices;
      await this.#follower.reach(logId, CHANGES_HOLD_MS);
      const isReached = this.#follower.isFresh && this.#follower.throughLogId >= logId;
      if (isReached) return this.#returnServices(this.#fromState(this.#registry.get(name)));
    }
    return this.#fromRegistry(
      consistency,
      () => this.#registry.get(name),
      async (holdMs) => {
        const call: PeerRequest<"client.service"> = { name, consistency, minLogId: this.#returnedServices };
        const asked = this.#servers.ask(name, "client.service", call, holdMs);
        const { service, logId, metadata } = await asked;
        return { value: service ?? undefined, logId, metadata };
      },
    );
  }

  onServiceChanged(listener: ServiceListener): void {
    this.#registry.onChanged(listener);
  }

  #readCache(key: string): Answer<KvRecord | undefined> | undefined {
    const cached = this.#cache.get(key);
    const logId = Math.max(cached?.logId ?? 0, this.#follower.throughLogId);
    if (cached === undefined || logId < this.#returnedKeys) {
      this.#tally.miss();
      return undefined;
    }
    this.#tally.hit();
    const { ageMs, isFresh } = this.#follower;
    const metadata: ReplyMetadata = { cached: true, ...(!isFresh && { stale: true }), ageMs: ageMs ?? 0, logid: logId };
    return this.#returnKeys({ value: cached.record ?? undefined, logId, metadata });
  }

  #returnKeys<T>(answer: Answer<T>): Answer<T> {
    this.#returnedKeys = Math.max(this.#returnedKeys, answer.logId);
    return answer;
  }

  /**
   * Reads from the registry if it is recent enough, otherwise from a server, and from the registry if no server
   * answers.
   */
  async #fromRegistry<T>(
    consistency: Consistency,
    cached: () => T,
    ask: (holdMs: number) => Promise<Answer<T>>,
  ): Promise<Answer<T>> {
    const isUsable = consistency === "local" && this.#registry.isLoaded;
    const { following } = this.#follower;
    if (isUsable && (following === null || this.#isFresh)) return this.#returnServices(this.#fromState(cached()));
    try {
      const answer = await ask(isUsable ? SERVICES_HOLD_MS : this.#servers.holdMs);
      // Changes that arrived during the call are newer. A server may already count on this node to have them.
      const isOld = consistency === "local" && this.#registry.isLoaded && this.#follower.throughLogId > answer.logId;
      return this.#returnServices(isOld ? this.#fromState(cached()) : answer);
    } catch (error) {
      if (!isUsable) throw error;
      return this.#stale(cached());
    }
  }

  /** True if the registry contains everything that this node has returned or confirmed. */
  get #isFresh(): boolean {
    return this.#follower.isFresh && this.#follower.throughLogId >= this.#returnedServices;
  }

  /** The value from the registry, marked as stale if no server is followed. */
  #fromState<T>(value: T): Answer<T> {
    const { throughLogId: logId, following } = this.#follower;
    return following === null ? this.#stale(value) : { value, logId };
  }

  #stale<T>(value: T): Answer<T> {
    const { throughLogId: logId, ageMs } = this.#follower;
    return { value, logId, metadata: { stale: true, ageMs: ageMs ?? 0, logid: logId } };
  }

  #returnServices<T>(answer: Answer<T>): Answer<T> {
    this.#returnedServices = Math.max(this.#returnedServices, answer.logId);
    return answer;
  }

  async #askServices(consistency: Consistency, holdMs: number): Promise<Answer<readonly Service[]>> {
    for (let attempt = 1; ; attempt++) {
      const services: Service[] = [];
      const logIds = new Set<LogId>();
      let after = "";
      let metadata: ReplyMetadata | undefined;
      for (;;) {
        const call: PeerRequest<"client.services"> = { after, consistency, minLogId: this.#returnedServices };
        const asked = this.#servers.ask("services", "client.services", call, holdMs);
        const part = await asked;
        services.push(...part.services);
        logIds.add(part.logId);
        metadata ??= part.metadata;
        const last = part.services.at(-1);
        if (!part.more || last === undefined) break;
        after = last.name;
      }
      const logId = Math.min(...logIds);
      if (logIds.size === 1 || attempt === LIST_ATTEMPTS) return { value: services, logId, metadata };
    }
  }
}
