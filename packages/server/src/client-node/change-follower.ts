import { sleep } from "@dister/model";
import { type Clock, isDisterError, type Logger, type LogId, type NodeId, type Service } from "@dister/types";
import { FOLLOW_FRESH_MS, type ServicesReply } from "../peers/client-messages.ts";
import type { PeerRequest } from "../peers/peer-calls.ts";
import type { KeyCache } from "./key-cache.ts";
import type { Registry } from "./registry.ts";
import type { Servers } from "./servers.ts";

/** Pause between two polls, in milliseconds, which batches changes. */
const FOLLOW_REST_MS = 5;
const RETRY_MS = 50;
/** Maximum number of concurrent requests for services. */
const SERVICES_AT_ONCE = 16;

export type FollowedServers = Pick<Servers, "stopped" | "ranked" | "call" | "avoid">;

/**
 * Follows the changes of one server and, if that fails, continues at another from the same log id. Updates the cache
 * and the registry, and reloads both if a server has already compacted the missed changes.
 */
export class ChangeFollower {
  readonly #servers: FollowedServers;
  readonly #cache: KeyCache;
  readonly #registry: Registry;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Log id for the next poll; null: the services must be loaded first. */
  #after: LogId | null = null;
  /** Services of the first load until the changes after it have arrived; until then, reads go to servers. */
  #loading: Map<string, Service> | null = null;
  #throughLogId: LogId = 0;
  #confirmedMs = Number.NEGATIVE_INFINITY;
  /** Start of the last successful poll: its answer may have been delayed for any time. */
  #polledMs = Number.NEGATIVE_INFINITY;
  #following: NodeId | null = null;
  #leader: NodeId | null = null;
  /** Newest log id at which a service was read; later reads must not be older. */
  #newestLogId: LogId = 0;
  #hasTokens = false;

  constructor(parts: { servers: FollowedServers; cache: KeyCache; registry: Registry; clock: Clock; logger: Logger }) {
    this.#servers = parts.servers;
    this.#cache = parts.cache;
    this.#registry = parts.registry;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
  }

  /** Runs until the servers are stopped. */
  start(): void {
    void this.#run();
  }

  /** Clears all state, the cache, and the registry, for a change to another cluster. */
  reset(): void {
    this.#cache.reset(null);
    this.#registry.reset();
    this.#after = null;
    this.#loading = null;
    this.#throughLogId = 0;
    this.#newestLogId = 0;
    this.#hasTokens = false;
    this.#confirmedMs = Number.NEGATIVE_INFINITY;
    this.#polledMs = Number.NEGATIVE_INFINITY;
    this.#following = null;
    this.#leader = null;
  }

  /** True if the cluster has tokens. This node has no rights of its own, so it then keeps neither keys nor services. */
  get hasTokens(): boolean {
    return this.#hasTokens;
  }

  /** Id of the followed server, null for none. */
  get following(): NodeId | null {
    return this.#following;
  }

  /** Leader according to the followed server, null for none. */
  get leader(): NodeId | null {
    return this.#following === null ? null : this.#leader;
  }

  /** The cache and the registry are complete up to this log id; 0 before the first load. */
  get throughLogId(): LogId {
    return this.#throughLogId;
  }

  /** How old the cache and the registry can be, in milliseconds, with the age of their server; null before the first poll. */
  get ageMs(): number | null {
    if (this.#confirmedMs === Number.NEGATIVE_INFINITY) return null;
    return Math.max(0, Math.round(this.#clock.nowMs() - this.#confirmedMs));
  }

  /** True while the followed server counts this node as a follower and waits for it to receive changes. */
  get isFresh(): boolean {
    return this.#following !== null && this.#clock.nowMs() - this.#polledMs <= FOLLOW_FRESH_MS;
  }

  async #run(): Promise<void> {
    while (!this.#servers.stopped) {
      const server = this.#next();
      if (server === undefined) {
        this.#disconnected("no server is connected");
        await sleep(this.#clock, RETRY_MS);
        continue;
      }
      try {
        await this.#follow(server);
        await sleep(this.#clock, FOLLOW_REST_MS);
      } catch (error) {
        if (isDisterError(error, "DISTER_ERR_TOKEN")) {
          this.#dropData();
          continue;
        }
        this.#servers.avoid(server);
        this.#disconnected((error as Error).message);
        await sleep(this.#clock, RETRY_MS);
      }
    }
    this.#following = null;
  }

  /** The followed server while it is connected, otherwise the first by this node's ranking. */
  #next(): NodeId | undefined {
    const ranked = this.#servers.ranked("changes");
    return ranked.find((id) => id === this.#following) ?? ranked[0];
  }

  async #follow(server: NodeId): Promise<void> {
    const after = this.#after ?? (await this.#load(server));
    const polledMs = this.#clock.nowMs();
    const reply = await this.#servers.call(server, "client.follow", { after });
    if (!reply.compacted && reply.hasTokens && !this.#hasTokens) this.#dropData();
    if (reply.compacted) {
      this.#logger.info("missed changes, reloading the cache and the services", { server, after });
      this.#after = null;
      this.#cache.reset(null);
      return;
    }
    for (const [key, logId] of reply.keys) this.#cache.changed(key, logId);
    await this.#reload(server, reply.services);
    this.#polledMs = polledMs;
    this.#confirmedMs = polledMs + reply.confirmedMs;
    this.#confirm(server, reply.throughLogId, reply.leader);
  }

  #dropData(): void {
    this.reset();
    this.#hasTokens = true;
    this.#after = 0;
  }

  #confirm(server: NodeId, throughLogId: LogId, leader: NodeId): void {
    if (this.#loading !== null) this.#registry.load(this.#loading.values());
    this.#loading = null;
    this.#after = throughLogId;
    this.#throughLogId = throughLogId;
    this.#leader = leader;
    if (this.#following !== server) this.#logger.info("following a server", { server, logId: throughLogId });
    this.#following = server;
  }

  #disconnected(reason: string): void {
    if (this.#following !== null) this.#logger.warn("following no server", { reason });
    this.#following = null;
  }

  /** Loads all services in parts; later changes are polled from the log id of the first part. */
  async #load(server: NodeId): Promise<LogId> {
    const services = new Map<string, Service>();
    let from: LogId | undefined;
    for (let name: string | undefined = ""; name !== undefined; ) {
      const minLogId = Math.max(this.#throughLogId, this.#newestLogId);
      const call: PeerRequest<"client.services"> = { consistency: "local", minLogId, after: name };
      const reply: ServicesReply = await this.#servers.call(server, "client.services", call);
      from ??= reply.logId;
      this.#newestLogId = Math.max(this.#newestLogId, reply.logId);
      for (const service of reply.services) services.set(service.name, service);
      name = reply.more ? reply.services.at(-1)?.name : undefined;
    }
    const loadedLogId = from!;
    this.#after = loadedLogId;
    this.#cache.reset(loadedLogId);
    if (this.#registry.isLoaded) {
      // Apply this before the next poll, which confirms to the server that this node has no older state.
      this.#registry.load(services.values());
      this.#throughLogId = loadedLogId;
    } else this.#loading = services;
    return loadedLogId;
  }

  /** Reloads changed services. A service can be newer than its change; the next change then updates it again. */
  async #reload(server: NodeId, changed: readonly (readonly [name: string, logId: LogId])[]): Promise<void> {
    const loading = this.#loading;
    for (let at = 0; at < changed.length; at += SERVICES_AT_ONCE) {
      await Promise.all(
        changed.slice(at, at + SERVICES_AT_ONCE).map(async ([name, changedAt]) => {
          const minLogId = Math.max(changedAt, this.#newestLogId);
          const call: PeerRequest<"client.service"> = { consistency: "local", minLogId, name };
          const reply = await this.#servers.call(server, "client.service", call);
          this.#newestLogId = Math.max(this.#newestLogId, reply.logId);
          if (loading === null) this.#registry.set(name, reply.service);
          else if (reply.service === null) loading.delete(name);
          else loading.set(name, reply.service);
        }),
      );
    }
  }
}
