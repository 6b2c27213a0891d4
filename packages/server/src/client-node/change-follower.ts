import { compareText, sleep } from "@dister/model";
import { type Clock, isDisterError, type Logger, type LogId, type NodeId, type Service } from "@dister/types";
import { FOLLOW_FRESH_MS, type ServicesReply, type ServiceUpdate } from "../peers/client-messages.ts";
import type { PeerRequest } from "../peers/peer-calls.ts";
import type { KeyCache } from "./key-cache.ts";
import type { Registry } from "./registry.ts";
import type { Servers } from "./servers.ts";

/** Pause between two polls, in milliseconds, which batches changes. */
const FOLLOW_REST_MS = 5;
const RETRY_MS = 50;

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
  #loading: Service[] | null = null;
  /** The parts of the last load: each has the changes up to its own log id, for the services up to its last name. */
  #parts: { readonly logId: LogId; readonly last: string | undefined }[] = [];
  /** Callbacks that end the waits for the next changes. */
  readonly #waits = new Set<() => void>();
  #throughLogId: LogId = 0;
  #confirmedMs = Number.NEGATIVE_INFINITY;
  /** Start of the last successful poll: its answer may have been delayed for any time. */
  #polledMs = Number.NEGATIVE_INFINITY;
  #following: NodeId | null = null;
  #leader: NodeId | null = null;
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
    this.#parts = [];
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

  /** Resolves when the changes up to a log id have arrived, or after `waitMs`. */
  reach(logId: LogId, waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.#waits.delete(check);
        resolve();
      };
      const check = (): void => void (this.#throughLogId >= logId && end());
      const timer = this.#clock.setTimer(waitMs, end);
      this.#waits.add(check);
      check();
    });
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
    if (this.#loading !== null) this.#registry.load(this.#loading);
    this.#loading = null;
    for (const update of reply.services) if (!this.#isNeedless(update)) this.#registry.apply(update);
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
    this.#after = throughLogId;
    this.#throughLogId = throughLogId;
    this.#leader = leader;
    if (this.#following !== server) this.#logger.info("following a server", { server, logId: throughLogId });
    this.#following = server;
    for (const check of this.#waits) check();
  }

  #disconnected(reason: string): void {
    if (this.#following !== null) this.#logger.warn("following no server", { reason });
    this.#following = null;
  }

  /** Loads all services in parts; later changes are polled from the log id of the first part. */
  async #load(server: NodeId): Promise<LogId> {
    const services: Service[] = [];
    const parts = [];
    let minLogId = Math.max(this.#throughLogId, this.#parts.at(-1)?.logId ?? 0);
    for (let name: string | undefined = ""; name !== undefined; ) {
      const call: PeerRequest<"client.services"> = { consistency: "local", minLogId, after: name };
      const reply: ServicesReply = await this.#servers.call(server, "client.services", call);
      minLogId = reply.logId;
      for (const service of reply.services) services.push(service);
      name = reply.more ? reply.services.at(-1)?.name : undefined;
      parts.push({ logId: reply.logId, last: name });
    }
    const loadedLogId = parts[0]!.logId;
    this.#parts = parts;
    this.#after = loadedLogId;
    this.#cache.reset(loadedLogId);
    if (this.#registry.isLoaded) {
      // Apply this before the next poll, which confirms to the server that this node has no older state.
      this.#registry.load(services);
      this.#throughLogId = loadedLogId;
    } else this.#loading = services;
    return loadedLogId;
  }

  /** Whether the load has this change already, or this node keeps no services. */
  #isNeedless({ name, logId }: ServiceUpdate): boolean {
    const part = this.#parts.find(({ last }) => last === undefined || compareText(name, last) <= 0);
    return part === undefined || logId <= part.logId;
  }
}
