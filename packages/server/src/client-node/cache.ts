import { LIMITS, type Service, type Timer } from "@dister/types";
import type { ServiceListener } from "../features/services/service-reads.ts";
import { ALL_TARGET, parseName, type Target } from "../peers/subscription-messages.ts";
import { CacheUse } from "./cache-use.ts";
import { type Entry, Subscription, type SubscriptionParts } from "./subscription.ts";

const SWEEP_MS = 60_000;

interface CacheOptions {
  /** Memory limit of the cache, in bytes. With 0, nothing is cached on demand: only the target of `Cache.keep` exists. */
  readonly bytesMax: number;
  /** The name under which servers list this node among subscribers. Unlike the name, `id` is unique across all nodes and restarts. */
  readonly name: string;
  readonly id: string;
}

/**
 * The cache of a client node: one subscription for each token, with the targets that were read with that token. Targets leave when
 * they are idle, or when the cache is full. The target of {@link keep} never does, and does not count toward the limits.
 */
export class Cache {
  readonly bytesMax: number;
  readonly #parts: SubscriptionParts;
  readonly #options: CacheOptions;
  readonly #subscriptions = new Map<string | undefined, Subscription>();
  readonly #use = new CacheUse();
  readonly #listeners: ServiceListener[] = [];
  #kept: { readonly entry: Entry; readonly onRefused: (reason: string) => void } | undefined;
  #lastId = 0;
  #timer: Timer | undefined;

  constructor(parts: SubscriptionParts, options: CacheOptions) {
    this.#parts = parts;
    this.#options = options;
    this.bytesMax = options.bytesMax;
  }

  get bytes(): number {
    return this.#use.bytes;
  }

  /** The entry that {@link keep} has added, while a server serves it. */
  get kept(): Entry | undefined {
    return this.#kept?.entry;
  }

  /** The number of targets, across all tokens. */
  get size(): number {
    return this.#use.size + (this.#kept === undefined ? 0 : 1);
  }

  get keyCount(): number {
    return this.#use.entries().filter(({ target }) => parseName(target).type === "key").length;
  }

  /** The number of distinct services in the cache, across all tokens. */
  get serviceCount(): number {
    return new Set(this.#subscriptions.values().flatMap(({ copy }) => copy.serviceNames)).size;
  }

  /** Returns the newest copy of a service, whichever token has it. */
  newestService(name: string): Service | undefined {
    const copies = [...this.#subscriptions.values()].flatMap(({ copy }) => copy.service(name) ?? []);
    return copies.sort((a, b) => b.modifyIndex - a.modifyIndex)[0];
  }

  /** Returns the names of the services that any token has a copy of. */
  serviceNames(): Set<string> {
    return new Set(this.#subscriptions.values().flatMap(({ copy }) => copy.services().map(({ name }) => name)));
  }

  /** Whether a server has let a token read a service, as far as the cache shows. */
  mayRead(secret: string | undefined, service: string): boolean {
    return this.#subscriptions.get(secret)?.mayRead(service) === true;
  }

  /** Returns the entry of a target for a read, and adds it if needed. Returns undefined if there is none, and none can be added now. */
  use(secret: string | undefined, target: Target): Entry | undefined {
    return this.find(secret, target) ?? (this.bytesMax > 0 && this.#canAdd ? this.#add(secret, target) : undefined);
  }

  /** As {@link use}, but adds nothing. */
  find(secret: string | undefined, target: Target): Entry | undefined {
    const entry = this.#subscriptions.get(secret)?.get(target);
    if (entry !== undefined && entry !== this.kept) this.#use.touch(entry, this.#parts.clock.nowMs());
    return entry;
  }

  /** Follows all services and machines until {@link release}, or until a server refuses that. Does nothing if no server can serve it now. */
  keep(secret: string | undefined, onRefused: (reason: string) => void): void {
    if (!this.#canAdd) return;
    const entry = this.#subscriptions.get(secret)?.get(ALL_TARGET) ?? this.#add(secret, ALL_TARGET);
    this.#use.delete(entry);
    this.#kept = { entry, onRefused };
  }

  release(): void {
    if (this.kept !== undefined) void this.#remove(this.kept);
  }

  /** Adds a listener for service changes. It is called for every token, so it can receive the same change several times. */
  onServiceChanged(listener: ServiceListener): void {
    this.#listeners.push(listener);
  }

  /** Call it after every change of the heartbeat. */
  refresh(): void {
    for (const subscription of this.#subscriptions.values()) subscription.refresh();
  }

  /** Discards everything. Resolves when the server knows that, or telling it has failed. */
  async clear(): Promise<void> {
    const entries = [...this.#use.entries(), ...(this.kept === undefined ? [] : [this.kept])];
    await Promise.all(entries.map((entry) => this.#remove(entry)));
  }

  start(): void {
    this.#timer = this.#parts.clock.setTimer(SWEEP_MS, () => {
      this.#removeIdle();
      this.start();
    });
  }

  stop(): Promise<void> {
    this.#timer?.cancel();
    return this.clear();
  }

  get #canAdd(): boolean {
    const { servers, heartbeat } = this.#parts;
    return heartbeat.following === null ? heartbeat.isFailingOver : servers.isOfThisRelease(heartbeat.following);
  }

  #add(secret: string | undefined, target: Target): Entry {
    const subscription = this.#subscriptions.getOrInsertComputed(secret, () => this.#subscribe(secret));
    const entry = subscription.add(target);
    this.#use.touch(entry, this.#parts.clock.nowMs());
    subscription.refresh();
    return entry;
  }

  #subscribe(secret: string | undefined): Subscription {
    const subscription = new Subscription(this.#parts, {
      secret,
      name: this.#options.name.replaceAll(/[^!-~]/g, "_").slice(0, LIMITS.nameCharsMax),
      subscriber: `${this.#options.id}-${++this.#lastId}`,
      nextId: () => ++this.#lastId,
      onResized: (entries) => this.#resize(entries),
      onRefused: (entry, reason) => {
        if (entry === this.kept) this.#kept!.onRefused(reason);
        void this.#remove(entry);
      },
    });
    const { copy } = subscription;
    copy.onChange((change) => {
      for (const listener of this.#listeners) listener(change.name, copy.service(change.name) ?? null, change);
    });
    return subscription;
  }

  /** Removes targets until the limits hold. This runs only when data arrives, so a target that the server refuses displaces nothing. */
  #resize(entries: Iterable<Entry>): void {
    const use = this.#use;
    for (const entry of entries) {
      if (entry !== this.kept && use.resize(entry) > this.bytesMax) void this.#remove(entry);
    }
    while (use.bytes > this.bytesMax) void this.#remove(use.toDisplace("bytes"));
    while (use.size > LIMITS.cacheWatchesMax) void this.#remove(use.toDisplace("size"));
  }

  /**
   * Idle targets are kept longer while no server is available, because they then cost nothing and cannot be added again. A name that
   * does not exist leaves sooner, because it has nothing to answer with in an outage. That of a service or a machine is always kept
   * long, so that an outage finds everything that this machine uses.
   */
  #removeIdle(): void {
    const { heartbeat, clock } = this.#parts;
    for (const entry of this.#use.entries()) {
      const isShortLived = entry.target === ALL_TARGET || parseName(entry.target).type === "key";
      const idleMs = isShortLived && heartbeat.following !== null ? LIMITS.cacheIdleMs : LIMITS.cacheStaleMsMax;
      if (clock.nowMs() - this.#use.usedMs(entry) > (entry.bytes === 0 ? SWEEP_MS : idleMs)) void this.#remove(entry);
    }
  }

  #remove(entry: Entry): Promise<void> {
    const { subscription } = entry;
    if (entry === this.kept) this.#kept = undefined;
    this.#use.delete(entry);
    if (subscription.size === 1) this.#subscriptions.delete(subscription.secret);
    return subscription.remove(entry);
  }
}
