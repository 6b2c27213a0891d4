import { followsZones, RecoveryTimes, type Selection, selectionKey } from "@dister/balance/internal";
import { isHealthy, staysInZone, weightOf, ZoneWeights, zoneOf } from "@dister/model/services";
import { DisterError, LIMITS, type LogId } from "@dister/types";
import type { WatchEvent } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Core } from "../connection/core.ts";
import { checkedName, invalid } from "../connection/settings.ts";
import { closedError, isRetryable, whenAborted } from "../connection/tasks.ts";
import { followState } from "../watches/watch-state.ts";
import { Acknowledgments, type CallerPosition } from "./acknowledgments.ts";
import { Chooser } from "./chooser.ts";
import { type FollowedInstance, followed } from "./followed-instance.ts";
import { type Correction, corrected, NodeCorrections } from "./node-corrections.ts";
import { NodeZone } from "./node-zone.ts";
import { RetryBudget } from "./retry-budget.ts";

/** A table is dropped after this long without use. An unused table without instances is dropped after `IDLE_CHECK_MS`. */
const IDLE_MS = 600_000;
const IDLE_CHECK_MS = 10_000;
/**
 * The most combinations of policy and filters that a table keeps a chooser for. Beyond that, the least recently used chooser is
 * dropped.
 */
const CHOOSERS_MAX = 64;

/** Holds a client's local copies of the instances of services, which its balancers and `fetch` choose from. */
export class ServiceTables {
  readonly #core: Core;
  readonly #tables = new Map<string, ServiceTable>();
  readonly #nodeZone: NodeZone;

  constructor(core: Core) {
    this.#core = core;
    this.#nodeZone = new NodeZone(core);
  }

  /**
   * Returns this client's copy of a service's instances, and starts to watch the service if necessary. The copy is kept up to
   * date at least until the caller calls its `release`.
   */
  acquire(name: string): ServiceTable {
    if (checkedName(name, "service") === "*" || name.length > LIMITS.nameCharsMax) {
      throw invalid("service", name.slice(0, 80), "the name of one service");
    }
    const table =
      this.#tables.get(name) ??
      new ServiceTable(this.#core, name, { nodeZone: this.#nodeZone, onDropped: () => this.#tables.delete(name) });
    this.#tables.set(name, table);
    table.acquire();
    return table;
  }
}

interface TableOwner {
  readonly nodeZone: NodeZone;
  readonly onDropped: () => void;
}

/**
 * A client's local copy of a service's instances, with the open requests from this process to each instance.
 *
 * The table is *loading* until its watch delivers the first list of instances, or in an outage, until its node does. From then on it
 * keeps its instances, also during an outage, in which it follows its node's corrections.
 * It is *closed* for good after it has been unused for a while, or when the client closes.
 */
export class ServiceTable {
  readonly name: string;
  readonly nodeZone: NodeZone;
  readonly retryBudget = new RetryBudget();
  /**
   * Functions that are called after each change of the instances. They run before this process acknowledges the change to a
   * waiting drain.
   */
  readonly observers = new Set<() => void>();
  readonly #core: Core;
  readonly #acknowledgments: Acknowledgments;
  readonly #corrections: NodeCorrections;
  /** The instances that are corrected in `#instances`, as the watch has delivered them. */
  readonly #uncorrected = new Map<string, FollowedInstance>();
  readonly #choosers = new Map<string, Chooser>();
  /** Requests in flight by the id of their instance. */
  readonly #requests = new Map<string, number>();
  /**
   * Aborts when requests should stop waiting for the initial list of instances, because the list has arrived or the wait was
   * given up.
   */
  readonly #waited = new AbortController();
  readonly #whenWaited = whenAborted(this.#waited.signal);
  #instances = new Map<string, FollowedInstance>();
  /**
   * One more than the highest `position` (sort key) of any instance so far. A new instance with at least this position can be
   * appended without sorting the instances again.
   */
  #nextPosition = 0;
  #slowStartMs = 0;
  #recoveries: RecoveryTimes | undefined;
  #isLoading = true;
  /** The log id up to which the instances are known. Undefined until the watch has delivered them completely. */
  #logId: LogId | undefined;
  /** The latest error of the watch, which explains why the instances are unknown. */
  #lastError: unknown;
  #userCount = 0;
  #idleMs = 0;
  #isClosed = false;

  constructor(core: Core, name: string, { nodeZone, onDropped }: TableOwner) {
    const { tasks, platform, settings } = core;
    this.name = name;
    this.nodeZone = nodeZone;
    nodeZone.observers.add(this.#notify);
    this.#core = core;
    void sleep(platform.clock, settings.timeoutMs, this.#waited.signal).then(() => this.#waited.abort());
    this.#acknowledgments = new Acknowledgments(core, name, this);
    this.#corrections = new NodeCorrections(core, name, {
      isLoading: () => this.#isLoading,
      apply: (corrections, events) => {
        if (events !== undefined) this.#load(events);
        if (this.#correct(corrections) || events !== undefined) this.#notify();
      },
      isInUse: (id) => this.#isInUse(id),
    });
    const correcting = tasks.run((signal) => this.#corrections.run(signal));
    const following = tasks.run((signal) => this.#follow(signal));
    const acknowledging = tasks.run((signal) => this.#acknowledgments.run(signal));
    tasks.run(async (signal) => {
      await this.#untilUnused(signal);
      this.#isClosed = true;
      this.#waited.abort();
      nodeZone.observers.delete(this.#notify);
      onDropped();
      await Promise.all([following.stop(), acknowledging.stop(), correcting.stop()]);
    });
  }

  get slowStartMs(): number {
    return this.#slowStartMs;
  }

  get backSinceMs(): ReadonlyMap<string, number> | undefined {
    return this.#recoveries?.backSinceMs;
  }

  get instances(): ReadonlyMap<string, FollowedInstance> {
    return this.#instances;
  }

  /**
   * What this process tells the drains that wait for it: the log id up to which it knows the instances, and the drained instances
   * to which it still has open requests (`busy`). If `busy` is empty, drains up to that log id need not wait for this process.
   */
  get position(): CallerPosition {
    return { logId: this.#logId ?? 0, busy: [...this.#requests.keys()].filter((id) => !this.#isInUse(id)) };
  }

  takeCorrections(): Promise<void> {
    return this.#corrections.catchUp();
  }

  acquire(): void {
    this.#userCount++;
  }

  release(): void {
    this.#userCount--;
    this.#idleMs = 0;
  }

  /**
   * Waits until instances can be chosen. It waits for the initial list of instances, but at most until `timeoutMs` after the
   * first use of the service, or until a node refuses to send the list. After the list has arrived, and after a stall of this
   * process, it also waits briefly to learn of drains that have finished without waiting for this process.
   * @throws the reason of the signal.
   */
  async started(signal?: AbortSignal | null): Promise<void> {
    signal?.throwIfAborted();
    for (let wait = this.#pending(); wait !== undefined; wait = this.#pending()) {
      await this.#core.tasks.runFor(signal ?? undefined, async (ended) => {
        await Promise.race([wait, whenAborted(ended)]);
        ended.throwIfAborted();
      });
    }
  }

  /** @throws DisterError as {@link Chooser.pick}, also while the instances are unknown; `DISTER_ERR_CLOSED`. */
  pick(selection: Selection, key?: string): FollowedInstance {
    if (this.#isClosed) throw closedError();
    if (this.#isLoading) throw this.#unknownError();
    return this.#chooser(selection).pick(key);
  }

  pickOther(selection: Selection, tried: ReadonlySet<string>, key?: string): FollowedInstance | undefined {
    return this.#isClosed ? undefined : this.#chooser(selection).pickOther(tried, key);
  }

  /**
   * Returns the instances that can be chosen, in order of preference. It includes the instances that `pick` avoids for a while
   * because their requests have failed.
   */
  list(selection: Selection): FollowedInstance[] {
    const ordered = { ...selection, policy: "first", zone: undefined } as const;
    const all = this.#chooser(ordered, `list ${selectionKey(ordered)}`).list();
    const zone = followsZones(selection.policy) ? this.nodeZone.resolve(selection.zone) : undefined;
    return zone === undefined ? all : preferringZone(all, zone);
  }

  report(selection: Selection, id: string, isSuccess: boolean): void {
    this.#chooser(selection).report(id, isSuccess);
  }

  /**
   * Counts a request to an instance while it runs. Call it synchronously after choosing the instance, so that no drain can end in
   * between.
   */
  async track<T>(id: string, request: Promise<T>): Promise<T> {
    this.#requests.set(id, (this.#requests.get(id) ?? 0) + 1);
    try {
      return await request;
    } finally {
      const count = this.#requests.get(id)! - 1;
      if (count > 0) this.#requests.set(id, count);
      else this.#requests.delete(id);
      if (count === 0 && !this.#isInUse(id)) this.#acknowledgments.changed();
    }
  }

  #pending(): Promise<unknown> | undefined {
    if (!this.#waited.signal.aborted) return this.#whenWaited;
    if (this.#isLoading || this.#isClosed) return undefined;
    return this.#acknowledgments.confirmed() ?? this.nodeZone.firstReply;
  }

  readonly #notify = (): void => {
    for (const observer of this.observers) observer();
  };

  #chooser(selection: Selection, key = selectionKey(selection)): Chooser {
    const chooser = this.#choosers.get(key) ?? new Chooser(this.#core, this, selection);
    this.#choosers.delete(key);
    this.#choosers.set(key, chooser);
    if (this.#choosers.size > CHOOSERS_MAX) this.#choosers.delete(this.#choosers.keys().next().value!);
    return chooser;
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const isRepeated = (error: unknown): boolean => {
      this.#lastError = error;
      if (!isRetryable(error)) this.#waited.abort();
      return true;
    };
    const options = { signal, isRepeated, keepsLastResorts: true };
    const states = followState(this.#core, { service: this.name }, options, (event) => event);
    for await (const { entries, changes, logId } of states) {
      // Observers must not see the state between the corrections and the changes, in which a lost instance is back.
      const wasCorrected = this.#correct([]);
      if (changes === undefined) this.#load([...entries.values()]);
      else this.#apply(changes);
      this.#correct(this.#corrections.heardFromWatch());
      this.#logId = logId;
      if (wasCorrected || changes?.length !== 0) this.#notify();
      this.nodeZone.refresh();
      this.#acknowledgments.changed();
    }
  }

  #load(events: readonly WatchEvent[]): void {
    const instances = events.flatMap((event) => (event.type === "instance" && followed(event)) || []);
    this.#instances = new Map(instances.map((instance) => [instance.id, instance]));
    if (instances.some((instance) => zoneOf(instance) !== undefined)) this.nodeZone.follow();
    this.#nextPosition = (instances.at(-1)?.position ?? -1) + 1;
    this.#setSlowStart(events.find((event) => event.type === "settings")?.settings?.slowStartMs ?? 0);
    this.#recoveries?.update(instances);
    this.#startRecoveries();
    this.#isLoading = false;
    this.#waited.abort();
  }

  #apply(events: readonly WatchEvent[]): void {
    for (const event of events) {
      if (event.type === "settings") this.#setSlowStart(event.settings?.slowStartMs ?? 0);
      else if (event.type === "instance") this.#change(event.id, followed(event));
    }
    this.#startRecoveries();
  }

  /** Replaces all earlier corrections. @returns whether an instance has changed. */
  #correct(corrections: readonly Correction[]): boolean {
    if (corrections.length + this.#uncorrected.size === 0) return false;
    const byId = new Map(corrections.map((correction) => [correction.id, correction]));
    let isChanged = false;
    for (const id of new Set([...this.#uncorrected.keys(), ...byId.keys()])) {
      const previous = this.#instances.get(id);
      if (previous === undefined) continue;
      const stored = this.#uncorrected.get(id) ?? previous;
      const instance = corrected(stored, byId.get(id));
      if (instance.health === previous.health) continue;
      if (instance === stored) this.#uncorrected.delete(id);
      else this.#uncorrected.set(id, stored);
      this.#change(id, instance);
      isChanged = true;
    }
    return isChanged;
  }

  #change(id: string, instance: FollowedInstance | null): void {
    const previous = this.#instances.get(id) ?? null;
    if (instance === null) this.#instances.delete(id);
    else this.#instances.set(id, instance);
    if (instance !== null && zoneOf(instance) !== undefined) this.nodeZone.follow();
    const { position } = instance ?? {};
    const keepsOrder =
      position === undefined || (previous ? position === previous.position : position >= this.#nextPosition);
    this.#nextPosition = Math.max(this.#nextPosition, (position ?? -1) + 1);
    const change = { id, instance, previous };
    this.#recoveries?.set(id, instance);
    for (const chooser of this.#choosers.values()) chooser.changed(keepsOrder ? change : undefined);
  }

  #setSlowStart(slowStartMs: number): void {
    this.#slowStartMs = slowStartMs;
    if (slowStartMs === 0) this.#recoveries = undefined;
    for (const chooser of this.#choosers.values()) chooser.changed(undefined);
  }

  /**
   * If the service has turned on slow start, begins to track when its instances come back into use. Like a node, it starts from
   * the instances as they are after the change that turned slow start on.
   */
  #startRecoveries(): void {
    if (this.#slowStartMs === 0 || this.#recoveries !== undefined) return;
    this.#recoveries = new RecoveryTimes(this.#core.platform.clock);
    this.#recoveries.update([...this.#instances.values()]);
  }

  async #untilUnused(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await sleep(this.#core.platform.clock, IDLE_CHECK_MS, signal);
      // Drop empty tables early, because any host name in a URL opens a table.
      const isEmpty = this.#logId !== undefined && this.#instances.size === 0;
      if (this.#userCount === 0 && this.#requests.size === 0 && this.#idleMs >= (isEmpty ? IDLE_CHECK_MS : IDLE_MS))
        return;
      this.#idleMs += IDLE_CHECK_MS;
    }
  }

  /** Ignores the corrections, because drains follow the state of the cluster. */
  #isInUse(id: string): boolean {
    const instance = this.#uncorrected.get(id) ?? this.#instances.get(id);
    return instance !== undefined && isHealthy(instance);
  }

  #unknownError(): DisterError {
    const cause = this.#lastError;
    const text = cause instanceof Error ? cause.message : `no node has answered in ${this.#core.settings.timeoutMs} ms`;
    const details = { name: this.name, reason: `its instances are not known yet: ${text}` };
    return new DisterError("DISTER_ERR_NO_HEALTHY_INSTANCE", details, { cause });
  }
}

/** Returns the instances of a zone if choices stay in it, and otherwise all. @param instances - all that can be chosen. */
function preferringZone(instances: FollowedInstance[], zone: string): FollowedInstance[] {
  const weights = new ZoneWeights();
  for (const instance of instances) if (isHealthy(instance)) weights.add(zoneOf(instance), weightOf(instance));
  return staysInZone(weights.shareOf(zone)) ? instances.filter((instance) => zoneOf(instance) === zone) : instances;
}
