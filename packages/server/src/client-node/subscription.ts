import { withJitter } from "@dister/model/scheduling";
import {
  type Clock,
  type DisterError,
  isDisterError,
  type LogId,
  type NodeId,
  type Rng,
  type Timer,
} from "@dister/types";
import { classifyError } from "../gateway/retry.ts";
import { HEARTBEAT_SILENT_MS_MAX } from "../peers/client-messages.ts";
import {
  ALL_TARGET,
  type ItemName,
  type SubscriptionCall,
  type Target,
  targetsOf,
} from "../peers/subscription-messages.ts";
import type { Heartbeat } from "./heartbeat.ts";
import type { Servers } from "./servers.ts";
import { StateCopy } from "./state-copy.ts";
import { SubscriptionRun, type Update } from "./subscription-run.ts";

/** The longest pause after a run that has failed before its first update, in milliseconds. */
const RETRY_MS = 250;

export interface SubscriptionParts {
  readonly servers: Pick<Servers, "call" | "isOfThisRelease">;
  readonly heartbeat: Pick<
    Heartbeat,
    "following" | "isFresh" | "isFailingOver" | "isChangingCluster" | "minLogId" | "confirmedMs"
  >;
  readonly clock: Clock;
  readonly rng: Rng;
}

interface SubscriptionOptions extends Pick<NonNullable<SubscriptionCall["open"]>, "secret" | "name" | "subscriber"> {
  readonly nextId: () => number;
  /** Called after an update, with the targets that it has loaded or changed. */
  readonly onResized: (entries: Iterable<Entry>) => void;
  /** Called for a target that the server does not serve. The owner must remove it. */
  readonly onRefused: (entry: Entry, reason: string) => void;
}

/** One target of a subscription. */
export interface Entry {
  readonly subscription: Subscription;
  readonly target: Target;
  state: "loading" | "loaded" | "removed";
  /** The items that exist, each with its memory, and the sum of that. */
  readonly items: Map<ItemName, number>;
  bytes: number;
  /** The target has not changed between this log id and that of the copy. */
  changedLogId: LogId;
  /** Set for a removed target if a server has refused its token, and has put that into its audit trail. */
  denial?: DisterError;
}

/**
 * All that a client node follows with one token: a set of targets, and one copy of their items. A *run* keeps the copy current at the
 * followed server. The copy is exactly the state of the loaded targets at `copy.logId`, and stays readable as stale without a run. A
 * new run continues from there, with one call for the whole set.
 *
 * A read is current, and not stale, if all of these hold ({@link includes}):
 * - The run is at the followed server, and has had an update. A drain therefore waits for this node.
 * - The server has recently answered a heartbeat, so it has not given up on this node.
 * - The copy has reached the heartbeat's `minLogId`. The server has then checked the token against the newest access rules, and
 *   changes from a time without a server have arrived.
 * - The connection keeps up: no change has waited for longer than a server may be silent.
 * - The copy has reached the log id that the reader needs.
 */
export class Subscription {
  readonly secret: string | undefined;
  readonly copy = new StateCopy();
  readonly #parts: SubscriptionParts;
  readonly #options: SubscriptionOptions;
  readonly #entries = new Map<Target, Entry>();
  /** One callback for each pending wait. Each is called whenever something happens. */
  readonly #waits = new Set<() => void>();
  #run: SubscriptionRun | undefined;
  /** The last run that was live. Its server is told to forget it only when the next run is live, so that no drain misses the copy. */
  #former: SubscriptionRun | undefined;
  /** Present during the pause after a failure. Another server ends it. */
  #pause: { readonly server: NodeId; readonly timer: Timer } | undefined;
  /** When the copy was last known to be current, by the clock of this node. */
  #confirmedMs = Number.NEGATIVE_INFINITY;

  constructor(parts: SubscriptionParts, options: SubscriptionOptions) {
    this.#parts = parts;
    this.#options = options;
    this.secret = options.secret;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Upper bound for the age of the copy, in milliseconds. */
  get ageMs(): number {
    return Math.max(0, Math.round(this.#parts.clock.nowMs() - this.#confirmedMs));
  }

  get(target: Target): Entry | undefined {
    return this.#entries.get(target);
  }

  /** Whether a server has let this token read a service. The targets of DNS need the right to read all services. */
  mayRead(service: string): boolean {
    const proves = (target: Target): boolean =>
      target === `service ${service}` || target === ALL_TARGET || target.startsWith("named ");
    return this.#entries.values().some(({ state, target }) => state === "loaded" && proves(target));
  }

  /** Adds a target that the set does not have. Call {@link refresh} afterward. */
  add(target: Target): Entry {
    const entry: Entry = { subscription: this, target, state: "loading", items: new Map(), bytes: 0, changedLogId: 0 };
    this.#entries.set(target, entry);
    this.#run?.ask([target], 0);
    return entry;
  }

  /** Removes a target. The last one ends the subscription. Resolves when the server knows that, or telling it has failed. */
  async remove(entry: Entry): Promise<void> {
    entry.state = "removed";
    this.#entries.delete(entry.target);
    for (const item of entry.items.keys()) {
      if (!this.#entriesOf(item).some(({ items }) => items.has(item))) this.copy.drop(item);
    }
    this.#notify();
    if (this.#entries.size > 0) return this.#run?.remove(entry.target);
    this.#endPause();
    await Promise.all([this.#run?.close(), this.#former?.close()]);
  }

  /** True if the copy of a target is current, and includes all changes up to `logId`. */
  includes({ state }: Entry, logId: LogId): boolean {
    const isCurrent = this.#parts.heartbeat.isFresh && this.#isFollowing && !this.#isLagging;
    return state === "loaded" && isCurrent && this.copy.logId >= logId;
  }

  /**
   * Resolves when {@link includes} is true, when it cannot become true, or after `holdMs`. During a failover, a copy that is behind
   * `logId` waits for the next server, so that the loss of one server does not take readers back in time.
   */
  reach(entry: Entry, logId: LogId, holdMs: number): Promise<void> {
    const { heartbeat, clock } = this.#parts;
    const isOver = (): boolean => {
      if (this.includes(entry, logId) || entry.state === "removed" || this.#isLagging) return true;
      const isBehind = entry.state === "loading" || this.copy.logId < logId;
      if (heartbeat.following === null) return !(isBehind ? heartbeat.isFailingOver : heartbeat.isChangingCluster);
      this.#run?.ask([], logId);
      return false;
    };
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.#waits.delete(check);
        resolve();
      };
      const check = (): void => void (isOver() && end());
      const timer = clock.setTimer(holdMs, end);
      this.#waits.add(check);
      check();
    });
  }

  /** Follows the heartbeat: moves to its server, and catches up with its `minLogId`. Call it after every change of the heartbeat. */
  refresh(): void {
    const { following, minLogId, confirmedMs } = this.#parts.heartbeat;
    if (following !== this.#pause?.server) this.#endPause();
    if (following !== null && following !== this.#run?.server && this.#pause === undefined) this.#start(following);
    if (following !== null) this.#run?.ask([], minLogId);
    if (this.#isFollowing) this.#confirmedMs = Math.min(confirmedMs, this.#run!.behindSinceMs ?? confirmedMs);
    this.#notify();
  }

  /** True if the copy gets the changes of the followed server, however late. */
  get #isFollowing(): boolean {
    const { following, minLogId } = this.#parts.heartbeat;
    return this.#run?.server === following && this.#run.isLive && this.copy.logId >= minLogId;
  }

  get #isLagging(): boolean {
    const sinceMs = this.#run?.behindSinceMs;
    return sinceMs !== undefined && this.#parts.clock.nowMs() - sinceMs > HEARTBEAT_SILENT_MS_MAX;
  }

  #start(server: NodeId): void {
    const { servers, heartbeat, clock } = this.#parts;
    const { secret, name, subscriber, nextId } = this.#options;
    this.#endRun();
    // Nothing would keep the copy current, and no drain would wait for it.
    if (!servers.isOfThisRelease(server)) this.#refuseAll("the server runs an older release");
    if (this.#entries.size === 0) return;
    const { loaded = [], loading = [] } = Object.groupBy(this.#entries.values(), ({ state }) => state);
    const items = loaded.flatMap(({ target, items }) => [...items.keys()].filter((item) => item !== target));
    this.#run = new SubscriptionRun({
      servers,
      clock,
      server,
      id: nextId(),
      logId: this.copy.logId,
      open: { secret, name, subscriber, held: loaded.map(({ target }) => target), items: [...new Set(items)] },
      isLoaded: (target) => this.#entries.get(target)?.state === "loaded",
      onUpdate: (update) => this.#update(update),
      onRefused: (target, reason) => this.#refuse(this.#entries.get(target), reason),
      onFailed: (error) => this.#fail(error),
    });
    const added = loading.map(({ target }) => target);
    this.#run.ask(added, heartbeat.minLogId);
  }

  #endRun(): void {
    const run = this.#run;
    this.#run = undefined;
    run?.end();
    if (run?.isLive) this.#former = run;
    else void run?.close();
  }

  #update({ logId, items, loaded }: Update): void {
    const resized = new Set<Entry>();
    this.copy.logId = logId;
    for (const entry of [...loaded].flatMap((target) => this.#entries.get(target) ?? [])) {
      resized.add(Object.assign(entry, { state: "loaded", changedLogId: logId }));
    }
    for (const [item, parts] of items) {
      // A target that is still loading gets no item, because the server would not tell it of a deletion.
      const entries = this.#entriesOf(item).filter(({ state }) => state === "loaded");
      const hasChanged = this.copy.apply(parts);
      const bytes = this.copy.bytesOf(item);
      for (const entry of entries) {
        entry.bytes += bytes - (entry.items.get(item) ?? 0);
        if (bytes === 0) entry.items.delete(item);
        else entry.items.set(item, bytes);
        if (hasChanged) entry.changedLogId = logId;
        resized.add(entry);
      }
    }
    void this.#former?.close();
    this.#former = undefined;
    this.#options.onResized(resized);
    this.refresh();
  }

  #fail(error: unknown): void {
    const { clock, rng } = this.#parts;
    const { server, isLive } = this.#run!;
    this.#endRun();
    if (isDisterError(error, "DISTER_ERR_TOKEN")) for (const entry of this.#entries.values()) entry.denial = error;
    if (classifyError(error) === "final") return this.#refuseAll((error as Error).message);
    const timer = clock.setTimer(isLive ? 0 : withJitter(RETRY_MS, rng), () => {
      this.#endPause();
      this.refresh();
    });
    this.#pause = { server, timer };
  }

  #endPause(): void {
    this.#pause?.timer.cancel();
    this.#pause = undefined;
  }

  #refuseAll(reason: string): void {
    for (const entry of [...this.#entries.values()]) this.#refuse(entry, reason);
  }

  #refuse(entry: Entry | undefined, reason: string): void {
    if (entry !== undefined) this.#options.onRefused(entry, reason);
  }

  #entriesOf(item: ItemName): Entry[] {
    return targetsOf(item).flatMap((target) => this.#entries.get(target) ?? []);
  }

  #notify(): void {
    for (const check of this.#waits) check();
  }
}
