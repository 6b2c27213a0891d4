import { LIMITS, type Timer } from "@dister/types";
import type { ServiceChange, WatchTarget } from "@dister/types/internal";
import type { ServiceListener } from "../features/services/service-reads.ts";
import { HEARTBEAT_MS, HEARTBEAT_SILENT_MS_MAX } from "../peers/client-messages.ts";
import { CachedWatch, type CachedWatchParts, type Copy } from "./cached-watch.ts";
import { KeyCopy, ServicesCopy } from "./copies.ts";

/** Approximate memory of a watch without its copy. */
const WATCH_BYTES = 8 * 1024;
const SWEEP_MS = 60_000;
/**
 * How many watches without a reader catch up at a time. The calls of a full cache would delay the next heartbeat on a slow
 * machine, and a late heartbeat makes all watches start again.
 */
const VERIFIED_AT_ONCE = 8;

interface WatchCacheOptions {
  /**
   * Memory limit of the cache, in bytes. With 0, nothing is cached on demand: only the watches that `WatchCache.keep` opens
   * exist.
   */
  readonly bytesMax: number;
  /**
   * The name under which servers list this node among the subscribers of a key or service. Unlike the name, the field `id` is
   * unique across all nodes and restarts.
   */
  readonly name: string;
  readonly id: string;
}

interface Entry<T extends Copy = Copy> {
  readonly name: string;
  readonly watch: CachedWatch<T>;
  readonly target: WatchTarget;
  usedMs: number;
  bytes: number;
  /** Set for a permanent watch, which is never evicted. It is called with the failures of the watch. */
  readonly keeper: ((error: unknown) => void) | undefined;
}

/**
 * The cache of a client node. For each token, it has one watch per key or service that was read with that token. When the cache
 * is full, the token that uses the most of it loses its least recently used watch. Idle watches are closed, too. Watches that
 * were opened with {@link keep} are never evicted, and their memory does not count toward the limit.
 */
export class WatchCache {
  readonly bytesMax: number;
  readonly #parts: CachedWatchParts;
  readonly #options: WatchCacheOptions;
  readonly #keys = new Map<string, Entry<KeyCopy>>();
  readonly #services = new Map<string, Entry<ServicesCopy>>();
  readonly #listeners: ServiceListener[] = [];
  #kept: CachedWatch<ServicesCopy> | undefined;
  /** The watches that wait for their turn in {@link verify}. */
  readonly #unverified = new Set<CachedWatch>();
  #verifyingCount = 0;
  #bytes = 0;
  #lastId = 0;
  #timer: Timer | undefined;
  #verifyTimer: Timer | undefined;

  constructor(parts: CachedWatchParts, options: WatchCacheOptions) {
    this.#parts = parts;
    this.#options = options;
    this.bytesMax = options.bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The watch that {@link keep} has opened. */
  get kept(): CachedWatch<ServicesCopy> | undefined {
    return this.#kept;
  }

  get watchCount(): number {
    return this.#keys.size + this.#services.size;
  }

  get keyCount(): number {
    return this.#keys.size;
  }

  /** The number of distinct services in the cache, across all tokens. */
  get serviceCount(): number {
    return new Set([...this.#services.values()].flatMap(({ watch }) => [...watch.copy.names])).size;
  }

  /** Returns the watch of a key, and opens it if needed. Returns undefined if there is no such watch and none can be opened now. */
  key(secret: string | undefined, name: string): CachedWatch<KeyCopy> | undefined {
    return this.#useOrOpen(this.#keys, secret, { type: "key", name }, () => new KeyCopy());
  }

  /**
   * Returns the watch of one service or, without `name`, of all services, and opens it if needed, as {@link key} does for keys.
   * If no watch can be opened now, this falls back to an existing watch of all services.
   */
  services(secret: string | undefined, name?: string): CachedWatch<ServicesCopy> | undefined {
    const target: WatchTarget = name === undefined ? ALL : { type: "service", name };
    const watch = this.#useOrOpen(this.#services, secret, target, () => this.#servicesCopy());
    return watch ?? this.#use(this.#services, secret, ALL);
  }

  /** Returns the watch of the services and the machine with a name in lower case, and opens it if needed, as {@link key} does. */
  named(secret: string | undefined, name: string): CachedWatch<ServicesCopy> | undefined {
    return this.#useOrOpen(this.#services, secret, { type: "named", name }, () => new ServicesCopy());
  }

  /** Closes the watch that {@link keep} has opened. */
  release(): void {
    for (const entry of this.#entries()) if (entry.keeper !== undefined) void this.#remove(entry);
    this.#kept = undefined;
  }

  /** Opens a permanent watch of all services, which is never evicted. `keeper` receives its failures. */
  keep(secret: string | undefined, keeper: (error: unknown) => void): CachedWatch<ServicesCopy> {
    const known = this.#services.get(entryName(secret, ALL));
    if (known !== undefined) void this.#remove(known);
    this.#kept = this.#open(this.#services, { secret, target: ALL, copy: this.#servicesCopy(), keeper });
    return this.#kept;
  }

  /** Adds a listener for service changes. It is called for every watch, so it can receive the same change several times. */
  onServiceChanged(listener: ServiceListener): void {
    this.#listeners.push(listener);
  }

  /** Moves all watches to the server to which this node now sends its heartbeats. A watch that is read moves at once. */
  connect(): void {
    for (const { watch } of this.#entries()) watch.suspend();
    this.verify();
  }

  /**
   * Brings every watch up to date, which also checks its rights, because no server may be reachable at the next read. In a
   * large cluster, this begins some seconds later, because the whole fleet gets here at once. A watch that is read never waits for it.
   */
  verify(): void {
    const { heartbeat, clock } = this.#parts;
    if (!heartbeat.isLarge || this.watchCount === 0) return this.#verifyAll();
    this.#verifyTimer ??= clock.setTimer(heartbeat.routineMs(HEARTBEAT_MS), () => this.#verifyAll());
  }

  #verifyAll(): void {
    this.#verifyTimer?.cancel();
    this.#verifyTimer = undefined;
    if (this.#kept !== undefined) this.#unverified.add(this.#kept);
    for (const { watch } of this.#entries()) this.#unverified.add(watch);
    this.#verifyNext();
  }

  /** Discards all cached values. Called when this client node switches to another cluster. */
  reset(): void {
    for (const entry of this.#entries()) {
      this.#forgetServices(entry);
      if (entry.keeper === undefined) void this.#remove(entry);
      else entry.watch.clear();
    }
  }

  start(): void {
    this.#timer = this.#parts.clock.setTimer(SWEEP_MS, () => {
      this.#removeIdle();
      this.start();
    });
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#verifyTimer?.cancel();
    await Promise.all(this.#entries().map((entry) => this.#remove(entry)));
  }

  #verifyNext(): void {
    for (const watch of this.#unverified) {
      if (this.#verifyingCount >= VERIFIED_AT_ONCE) return;
      this.#unverified.delete(watch);
      this.#verifyingCount++;
      if (watch.denial !== undefined) watch.connect();
      void watch.reach(0, HEARTBEAT_SILENT_MS_MAX).then(() => {
        this.#verifyingCount--;
        this.#verifyNext();
      });
    }
  }

  get #canOpen(): boolean {
    const { heartbeat } = this.#parts;
    return this.bytesMax > 0 && (heartbeat.following !== null || heartbeat.isChangingCluster);
  }

  /** Services come first, because drains wait for their watches. */
  #entries(): Entry[] {
    return [...this.#services.values(), ...this.#keys.values()];
  }

  #use<T extends Copy>(entries: Map<string, Entry<T>>, secret: string | undefined, target: WatchTarget) {
    const entry = entries.get(entryName(secret, target));
    if (entry !== undefined) entry.usedMs = this.#parts.clock.nowMs();
    return entry?.watch;
  }

  #useOrOpen<T extends Copy>(
    entries: Map<string, Entry<T>>,
    secret: string | undefined,
    target: WatchTarget,
    createCopy: () => T,
  ): CachedWatch<T> | undefined {
    const known = this.#use(entries, secret, target);
    if (known !== undefined || !this.#canOpen) return known;
    return this.#open(entries, { secret, target, copy: createCopy() });
  }

  #open<T extends Copy>(
    entries: Map<string, Entry<T>>,
    {
      secret,
      target,
      copy,
      keeper,
    }: { secret: string | undefined; target: WatchTarget; copy: T; keeper?: Entry["keeper"] },
  ): CachedWatch<T> {
    const name = this.#options.name.replaceAll(/[^!-~]/g, "_").slice(0, LIMITS.nameCharsMax);
    const subscriber = `${this.#options.id}-${++this.#lastId}`;
    const watch = new CachedWatch(this.#parts, {
      secret,
      copy,
      query: { target, previous: false, records: target.type !== "key", name, subscriber },
      onChanged: () => this.#resize(entry),
      onFailed: keeper ?? (() => void this.#remove(entry)),
    });
    const entry = {
      name: entryName(secret, target),
      watch,
      target,
      usedMs: this.#parts.clock.nowMs(),
      bytes: 0,
      keeper,
    };
    entries.set(entry.name, entry);
    watch.connect();
    return watch;
  }

  #servicesCopy(): ServicesCopy {
    const copy = new ServicesCopy();
    const report = (name: string, change?: ServiceChange): void => {
      for (const listener of this.#listeners) listener(name, copy.service(name) ?? null, change);
    };
    copy.onChange((change) => report(change.name, change));
    copy.onReset(() => {
      for (const name of copy.names) report(name);
    });
    return copy;
  }

  /**
   * Updates the size of an entry, and evicts watches until the limits hold. This runs only when a watch receives data, so a watch
   * that the server refuses evicts nothing.
   */
  #resize(entry: Entry): void {
    if (entry.keeper !== undefined) return;
    const bytes = WATCH_BYTES + entry.watch.copy.bytes;
    this.#bytes += bytes - entry.bytes;
    entry.bytes = bytes;
    if (bytes > this.bytesMax) void this.#remove(entry);
    while (this.#bytes > this.bytesMax) this.#displace((one) => one.bytes);
    while (this.watchCount > LIMITS.cacheWatchesMax) this.#displace(() => 1);
  }

  /** A token's empty watches are a group of their own, so that questions for made-up names displace only each other. */
  #displace(weight: (entry: Entry) => number): void {
    const removable = this.#entries().filter(({ keeper }) => keeper === undefined);
    const groups = [...Map.groupBy(removable, ({ watch }) => `${watch.copy.bytes === 0} ${watch.secret}`).values()];
    const totals = groups.map((entries) => entries.reduce((sum, entry) => sum + weight(entry), 0));
    const largest = groups[totals.indexOf(Math.max(...totals))]!;
    void this.#remove(largest.reduce((oldest, entry) => (entry.usedMs < oldest.usedMs ? entry : oldest)));
  }

  /**
   * Closes idle watches. They are kept longer while no server is available, because they then cost nothing and cannot be
   * reopened. The watch of a name that does not exist is closed sooner, because it has nothing to answer with in an outage.
   * That of one service is always kept long, so that an outage finds every service that this machine uses.
   */
  #removeIdle(): void {
    const { heartbeat, clock } = this.#parts;
    for (const entry of this.#entries()) {
      const isOfService = entry.target.type === "service" || entry.target.type === "named";
      const idleMs = isOfService || heartbeat.following === null ? LIMITS.cacheStaleMsMax : LIMITS.cacheIdleMs;
      const keptMs = entry.watch.copy.bytes === 0 ? SWEEP_MS : idleMs;
      if (entry.keeper === undefined && clock.nowMs() - entry.usedMs > keptMs) void this.#remove(entry);
    }
  }

  #remove(entry: Entry): Promise<void> {
    if (!this.#keys.delete(entry.name)) this.#services.delete(entry.name);
    this.#bytes -= entry.bytes;
    this.#forgetServices(entry);
    return entry.watch.close();
  }

  #forgetServices({ watch: { copy }, target }: Entry): void {
    if (!(copy instanceof ServicesCopy) || target.type === "named") return;
    for (const name of copy.names) for (const listener of this.#listeners) listener(name, null);
  }
}

const ALL: WatchTarget = { type: "services" };

function entryName(secret: string | undefined, target: WatchTarget): string {
  return JSON.stringify([secret, target]);
}
