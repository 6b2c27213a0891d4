import { contentChars, valueBytes, WaitingWatches, type WaitTarget, type Watches } from "@dister/model/watches";
import { type ChangeEvent, type Clock, type LogId, logIdIndex, type Scheduler, type StateReader } from "@dister/types";
import type { WatchChanges, WatchEvent, WatchQuery, WatchState, WatchTarget } from "@dister/types/internal";
import type { WaitingRead } from "@dister/types/internal/api";
import type { Self } from "../../cluster/identity/self.ts";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Call } from "../../dispatch/call.ts";
import { withPrefix } from "../../dispatch/page.ts";
import { WeakValues } from "../../dispatch/shared.ts";
import type { Reads } from "../../gateway/reads.ts";
import { readPage } from "./key-page.ts";
import {
  isInGap,
  isWatched,
  isWatchedKey,
  putEvent,
  serviceEvents,
  type WatchedEvent,
  watchEventOf,
  watchEventsOf,
} from "./watch-events.ts";

/** Maximum number of changes that are fetched from the history in one step. */
const SEARCHED_MAX = 1_000;
const PAGE_KEYS = 500;
const PAGE_INSTANCES = 200;
/** A reply ends once its values have about this many characters. The remaining changes follow in later replies. */
const CHARS_MAX = 512 * 1024;
const INSTANCE_CHARS = 200;
/** How many woken watches continue in one time slice. */
const GROUP_WATCHES = 32;

type StatePart = Omit<WatchState, "cluster">;
type Turns = Pick<Call, "isBusy" | "turn">;

/** The changes of a target up to a log id. */
interface Found {
  readonly changes: readonly WatchedEvent[];
  readonly logId: LogId;
}

interface MemberWatchesParts {
  readonly state: StateReader;
  readonly reads: Pick<Reads, "ready" | "current" | "includes" | "applied">;
  readonly self: Pick<Self, "cluster">;
  readonly member: MemberState;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/** The share of the log, from its start, whose log ids are small enough to be recent indexes as well. */
const OLDEST_SHARE = 0.01;

/** Answers the watch requests at a member from the state that the member has applied. */
export class MemberWatches {
  readonly #parts: MemberWatchesParts;
  readonly #waiting: WaitingWatches;
  readonly #built = new WeakValues<readonly WatchEvent[]>();
  #wokenCount = 0;
  #group: Promise<void> | undefined;

  constructor(parts: MemberWatchesParts) {
    this.#parts = parts;
    this.#waiting = new WaitingWatches(parts.clock, () => parts.state.appliedLogId());
    parts.state.onChange((event) => this.#waiting.changed(event));
    parts.state.onReset((logId) => this.#waiting.wakeAll(logId));
  }

  /** Returns the watch functions for one call. Their waits end when the signal aborts. */
  of(call: Turns, signal: AbortSignal): Watches {
    return {
      changes: (query, from, waitMs) => this.changes(query, from, waitMs, signal),
      state: async (query, after) => ({
        ...(await this.#state(query, after, call)),
        cluster: this.#parts.self.cluster,
      }),
    };
  }

  /** Waits until a read can proceed: until `minLogId` is applied and, for a long poll, until the target changes after `index`. */
  beforeRead(target: WatchTarget, { from, minLogId }: WaitingRead, call: Call): Promise<unknown> | undefined {
    const applied = minLogId === undefined ? undefined : this.#reach(minLogId);
    if (from === undefined) return applied;
    return Promise.resolve(applied).then(() => this.#wait({ target, previous: false }, from, call.waitMs, call.signal));
  }

  /**
   * Waits until the state includes `minLogId`. A `modifyIndex` that is passed by mistake reads as a very old log id, which every
   * node has reached. So for such a number, the node catches up with the leader, which is right for both meanings.
   */
  async #reach(minLogId: LogId): Promise<void> {
    const { reads, state } = this.#parts;
    const mayBeIndex = minLogId > 0 && logIdIndex(minLogId) <= OLDEST_SHARE * logIdIndex(state.appliedLogId());
    await (mayBeIndex ? reads.ready("linearizable") : reads.applied(minLogId));
  }

  /**
   * Waits for changes after the log id `from`, and returns them; see {@link Watches.changes}. If `signal` aborts, the wait ends
   * with `DISTER_ERR_STOPPED`.
   */
  async changes(query: WatchQuery, from: LogId, waitMs: number, signal?: AbortSignal): Promise<WatchChanges> {
    const { state, self, scheduler } = this.#parts;
    const position = await this.#wait(query, from, waitMs, signal);
    if (position !== state.appliedLogId() && scheduler.isBusy) await scheduler.next();
    const found = position === undefined ? undefined : this.#since(query, position);
    const { cluster } = self;
    if (found === undefined) return { compacted: true, logId: state.appliedLogId(), cluster };
    // Return the log id even without events. An invisible change produces none, but a drain may wait for its log id.
    return { compacted: false, events: this.#events(query, found.changes), logId: found.logId, cluster };
  }

  /**
   * Waits until a target changes after a log id, or until the wait is over.
   * @returns a log id up to which the target has not changed; undefined if that is unknown.
   */
  async #wait(query: WatchQuery, from: LogId, waitMs: number, signal?: AbortSignal): Promise<LogId | undefined> {
    const { reads, state, self } = this.#parts;
    const isOwnCluster = (): boolean => (query.cluster ?? self.cluster) === self.cluster;
    // Before reporting another cluster, confirm that this node is current. A node that has not joined yet, or is left over from a
    // replaced cluster, must not make a watch start again.
    if (!isOwnCluster()) await reads.ready("linearizable");
    if (!isOwnCluster()) return undefined;
    if (from > state.appliedLogId() && !(await reads.includes(from))) return undefined;
    const found = this.#since(query, from);
    if (found === undefined) return undefined;
    if (found.changes.length > 0) return found.changes[0]!.logId - 1;
    // The target has not changed up to this log id, so it does not matter whether the history still has that part.
    const woken = waitMs === 0 ? found.logId : await this.#waiting.next(waitTargets(query), waitMs, signal);
    const unchanged = Math.max(found.logId, woken);
    // If nothing has changed, first confirm that this node is current. A stale node may have missed a change.
    const confirming = unchanged < state.appliedLogId() ? undefined : reads.current();
    if (confirming !== undefined) await confirming;
    await this.#pace();
    return unchanged;
  }

  async #state(query: WatchQuery, after: string | undefined, call: Turns): Promise<StatePart> {
    const { target } = query;
    const { reads, state } = this.#parts;
    await reads.ready("linearizable");
    if (call.isBusy) await call.turn();
    if (target.type === "prefix") {
      const logId = state.appliedLogId();
      const { records, more } = readPage(state, { prefix: target.name, after: after ?? "", limit: PAGE_KEYS });
      return {
        events: records.map((record) => putEvent(record, logId)),
        logId,
        next: more ? records.at(-1)!.key : null,
      };
    }
    if (target.type === "services") return this.#services(query, after ?? "");
    if (target.type === "locks") return this.#locks(target.name, after ?? "");
    return { events: this.#current(target, query), logId: state.appliedLogId(), next: null };
  }

  /** Ends all waits. */
  stop(): void {
    this.#waiting.stop();
  }

  /**
   * Returns one page of the initial state for a watch of all services, starting with the first service whose name sorts after
   * `after`. The state is paged because the services together can have many thousands of instances.
   */
  #services(query: WatchQuery, after: string): StatePart {
    const { state } = this.#parts;
    const logId = state.appliedLogId();
    const machines = query.records && after === "" ? state.machines() : [];
    const events = machines.map((machine) => watchEventOf({ type: "machine", logId, machine, previous: null }));
    let instances = 0;
    for (const service of state.servicesFrom(after)) {
      if (service.name === after) continue;
      if (instances >= PAGE_INSTANCES) return { events, logId, next: after };
      events.push(...serviceEvents(service, logId, query));
      instances += service.instances.length || 1;
      after = service.name;
    }
    return { events, logId, next: null };
  }

  /** Returns the page of the locks with a prefix that follows a name. */
  #locks(prefix: string, after: string): StatePart {
    const { state } = this.#parts;
    const logId = state.appliedLogId();
    const locks = withPrefix((name) => state.locksFrom(name), { prefix, after });
    const rest = locks
      .filter(({ name }) => name !== after)
      .take(PAGE_KEYS + 1)
      .toArray();
    const part = rest.slice(0, PAGE_KEYS);
    return {
      events: part.map((lock) => watchEventOf({ type: "lock", logId, name: lock.name, lock })),
      logId,
      next: rest.length > part.length ? part.at(-1)!.name : null,
    };
  }

  #current(target: Exclude<WatchTarget, { type: "prefix" | "services" | "locks" }>, query: WatchQuery): WatchEvent[] {
    const { state, member } = this.#parts;
    const logId = state.appliedLogId();
    switch (target.type) {
      case "key": {
        const record = state.kv(target.name);
        return record === undefined ? [] : [putEvent(record, logId)];
      }
      case "service": {
        const service = state.service(target.name);
        return service === undefined ? [] : serviceEvents(service, logId, query);
      }
      case "named": {
        const machine = state.machine(target.name);
        const events = state.servicesNamed(target.name).flatMap((service) => serviceEvents(service, logId, query));
        return machine === undefined
          ? events
          : [watchEventOf({ type: "machine", logId, machine, previous: null }), ...events];
      }
      case "lock": {
        const lock = state.lock(target.name) ?? null;
        return lock === null ? [] : [watchEventOf({ type: "lock", logId, name: target.name, lock })];
      }
      case "members":
        return [watchEventOf({ type: "members", logId, membership: member.services.raft.membership })];
    }
  }

  /** When one change wakes many watches at once, this makes them continue in batches, so that they do not block the event loop. */
  #pace(): Promise<void> | undefined {
    if (this.#wokenCount++ === 0) queueMicrotask(this.#endWaking);
    if (this.#wokenCount % GROUP_WATCHES === 0) this.#group = this.#parts.scheduler.next();
    return this.#group;
  }

  readonly #endWaking = (): void => {
    this.#wokenCount = 0;
    this.#group = undefined;
  };

  /** Returns the next changes of a target, about as many as fit into a reply. Undefined if the history no longer contains them. */
  #since(query: WatchQuery, from: LogId): Found | undefined {
    const { state } = this.#parts;
    const changes: WatchedEvent[] = [];
    let logId = query.recent ? this.#recentStart(query, from) : from;
    let chars = 0;
    for (;;) {
      const start = logId;
      const searched = state.changesSince(start, SEARCHED_MAX, (key) => isWatchedKey(query.target, key));
      if (searched.compacted) return undefined;
      const intact = searched.events.filter((event) => !isErased(event, query, state));
      // Give up if a change was purged, because skipping it would show a state that never existed. Only a list of recent changes
      // can skip it.
      if (intact.length < searched.events.length && !query.recent) return undefined;
      for (const event of intact) {
        if (chars > CHARS_MAX && event.logId > logId) return { changes, logId };
        logId = event.logId;
        if (!isWatched(query, event)) continue;
        changes.push(event);
        chars += charsOf(event, query);
      }
      logId = searched.throughLogId;
      if (changes.length > 0 || logId === start) return { changes, logId };
    }
  }

  /**
   * For a query that asks for recent changes, returns the log id at which its list starts. That is `from`, or a later log id if
   * older changes are no longer stored, or would not fit into about one reply.
   */
  #recentStart(query: WatchQuery, from: LogId): LogId {
    const all = this.#parts.state.changesSince(from, Number.POSITIVE_INFINITY, (key) =>
      isWatchedKey(query.target, key),
    );
    if (all.compacted) return this.#recentStart(query, all.oldestLogId);
    let chars = 0;
    for (const event of all.events.toReversed()) {
      if (isWatched(query, event)) chars += charsOf(event, query);
      if (chars > CHARS_MAX) return event.logId - 1;
    }
    return from;
  }

  /** Builds the events for some changes. Watches with the same query and the same changes get the same array. */
  #events(query: WatchQuery, changes: readonly WatchedEvent[]): readonly WatchEvent[] {
    if (changes.length === 0) return [];
    const { cluster } = this.#parts.self;
    // The count is part of the cache key, so that a list from before a purge, which contains the erased changes, is not reused.
    const range = [changes[0]!.logId, changes.at(-1)!.logId, changes.length];
    const name = JSON.stringify([cluster, range, query.target, query.previous, query.records, query.recent]);
    const known = this.#built.get(name);
    if (known !== undefined) return known;
    const events = changes.flatMap((change) => watchEventsOf(change, query));
    return this.#built.set(name, events);
  }
}

function waitTargets({ target, records }: WatchQuery): WaitTarget[] {
  return target.type === "services" && records ? [target, { type: "machines" }] : [target];
}

/** True if a purge has erased something from this change that the watch would have received. */
function isErased(event: ChangeEvent, { target, previous }: WatchQuery, state: StateReader): boolean {
  if (event.type === "gap") {
    // A key that was created before the gap, and still exists, was not deleted during the gap, even if its neighbors were.
    const record = target.type === "key" ? state.kv(target.name) : undefined;
    return isInGap(target, event) && (record === undefined || record.createIndex >= logIdIndex(event.logId));
  }
  return event.type === "kv" && (event.erased === "record" || (event.erased === "previous" && previous));
}

/** Estimates the size of the events for a change, without building them. */
function charsOf(event: WatchedEvent, { previous }: WatchQuery): number {
  if (event.type === "service") return event.instances.length * INSTANCE_CHARS;
  if (event.type === "machine") return valueBytes(event.machine);
  if (event.type === "lock") return event.name.length + (event.lock?.claims[0]?.value.length ?? 0);
  if (event.type !== "kv") return 0;
  return contentChars(event.record) + (previous ? contentChars(event.previous) : 0);
}
