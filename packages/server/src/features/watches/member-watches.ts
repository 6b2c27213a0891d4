import { compareText, readPage, WaitingWatches, type Watches } from "@dister/model";
import type {
  ChangeEvent,
  Clock,
  LogId,
  StateReader,
  WatchChanges,
  WatchEvent,
  WatchQuery,
  WatchState,
  WatchTarget,
} from "@dister/types";
import type { WaitingRead } from "@dister/types/api";
import type { Self } from "../../cluster/identity/self.ts";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Call } from "../../dispatch/call.ts";
import type { Reads } from "../../gateway/reads.ts";
import { ServiceReplay } from "./service-replay.ts";
import { isWatched, isWatchedKey, putEvent, serviceEvents, watchEventOf, watchEventsOf } from "./watch-events.ts";

/** Changes that are searched at once. */
const SEARCHED_MAX = 1_000;
const PAGE_KEYS = 500;
const PAGE_INSTANCES = 200;
/** Characters of values after which the other changes are returned later. */
const CHARS_MAX = 512 * 1024;
const INSTANCE_CHARS = 200;

type StatePart = Omit<WatchState, "cluster">;

interface MemberWatchesParts {
  readonly state: StateReader;
  readonly reads: Pick<Reads, "ready" | "current" | "includes" | "applied">;
  readonly self: Pick<Self, "cluster">;
  readonly member: MemberState;
  readonly clock: Clock;
}

/** Watches of a member: of the state that it has applied itself. */
export class MemberWatches {
  readonly #parts: MemberWatchesParts;
  readonly #waiting: WaitingWatches;

  constructor(parts: MemberWatchesParts) {
    this.#parts = parts;
    this.#waiting = new WaitingWatches(parts.clock, () => parts.state.appliedLogId());
    parts.state.onChange((event) => this.#waiting.changed(event));
    parts.state.onReset((logId) => this.#waiting.wakeAll(logId));
  }

  /** The watches of a call, whose waits end with it. */
  of(call: Call): Watches {
    return {
      changes: (query, from, waitMs) => this.changes(query, from, waitMs, call.signal),
      state: async (query, after) => ({
        ...(await this.#state(query, after, call)),
        cluster: this.#parts.self.cluster,
      }),
    };
  }

  /** Waits until the state is recent enough for a read: a long poll is a read after the next change. */
  beforeRead(target: WatchTarget, { index, minIndex }: WaitingRead, call: Call): Promise<unknown> | undefined {
    const applied = minIndex === undefined ? undefined : this.#parts.reads.applied(minIndex);
    if (index === undefined) return applied;
    return Promise.resolve(applied).then(() =>
      this.changes({ target, previous: false }, index, call.waitMs, call.signal),
    );
  }

  /** As {@link Watches.changes}; the signal ends the wait with `DISTER_ERR_STOPPED`. */
  async changes(query: WatchQuery, from: LogId, waitMs: number, signal?: AbortSignal): Promise<WatchChanges> {
    const { reads, state, self } = this.#parts;
    const isOwnCluster = (): boolean => (query.cluster ?? self.cluster) === self.cluster;
    // A node that has not joined yet, or is left over from a replaced cluster, must not make a watch start again.
    if (!isOwnCluster()) await reads.ready("linearizable");
    if (!isOwnCluster()) return this.#compacted();
    if (from > state.appliedLogId() && !(await reads.includes(from))) return this.#compacted();
    const found = this.#since(query, from);
    if (found.compacted || found.events.length > 0) return found;
    // The target has not changed up to this log id, so it does not matter whether the history still has that part.
    const unchanged = waitMs === 0 ? found.logid : await this.#waiting.next([query.target], waitMs, signal);
    const next = this.#since(query, Math.max(found.logid, unchanged));
    if (next.compacted || next.events.length > 0) return next;
    // Only a current node can report that nothing has changed.
    const confirming = reads.current();
    return confirming === undefined ? next : confirming.then(() => this.#since(query, next.logid));
  }

  async #state(query: WatchQuery, after: string | undefined, call: Call): Promise<StatePart> {
    const { target } = query;
    const { reads, state } = this.#parts;
    await reads.ready(after === undefined ? "linearizable" : "local");
    if (call.isBusy) await call.turn();
    if (target.type === "prefix") {
      const logid = state.appliedLogId();
      const { records, more } = readPage(state, { prefix: target.name, after: after ?? "", limit: PAGE_KEYS });
      return {
        events: records.map((record) => putEvent(record, logid)),
        logid,
        next: more ? records.at(-1)!.key : null,
      };
    }
    if (target.type === "services") return this.#services(query, after ?? "");
    return { events: this.#current(target, query), logid: state.appliedLogId(), next: null };
  }

  /** Ends all waits. */
  stop(): void {
    this.#waiting.stop();
  }

  /** A part of the services after a name, because all of them can have many thousands of instances. */
  #services(query: WatchQuery, after: string): StatePart {
    const { state } = this.#parts;
    const logId = state.appliedLogId();
    const events: WatchEvent[] = [];
    let instances = 0;
    for (const service of state.services()) {
      if (compareText(service.name, after) <= 0) continue;
      if (instances >= PAGE_INSTANCES) return { events, logid: logId, next: after };
      events.push(...serviceEvents(service, logId, query));
      instances += service.node.length || 1;
      after = service.name;
    }
    return { events, logid: logId, next: null };
  }

  #current(target: Exclude<WatchTarget, { type: "prefix" | "services" }>, query: WatchQuery): WatchEvent[] {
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
      case "lock": {
        const lock = state.lock(target.name) ?? null;
        return lock === null ? [] : [watchEventOf({ type: "lock", logId, name: target.name, lock })];
      }
      case "members":
        return [watchEventOf({ type: "members", logId, membership: member.services.raft.membership })];
    }
  }

  #compacted(): WatchChanges {
    return { compacted: true, logid: this.#parts.state.appliedLogId(), cluster: this.#parts.self.cluster };
  }

  #since(query: WatchQuery, from: LogId): WatchChanges {
    const { state } = this.#parts;
    const { cluster } = this.#parts.self;
    const events: WatchEvent[] = [];
    const replay = new ServiceReplay(state, from);
    let logid = from;
    let chars = 0;
    for (;;) {
      const start = logid;
      const changes = state.changesSince(start, SEARCHED_MAX, (key) => isWatchedKey(query.target, key));
      if (changes.compacted) return this.#compacted();
      for (const event of changes.events) {
        if (chars > CHARS_MAX && events.length > 0 && event.logId > logid)
          return { compacted: false, events, logid, cluster };
        logid = event.logId;
        if (!isWatched(query.target, event)) continue;
        const found = watchEventsOf(event, query, replay);
        events.push(...found);
        chars += charsOf(event, found[0], query);
      }
      logid = changes.throughLogId;
      if (events.length > 0 || logid === start) return { compacted: false, events, logid, cluster };
    }
  }
}

/** Approximate size of the events for a change, of which this is the first. */
function charsOf(event: ChangeEvent, first: WatchEvent | undefined, { previous }: WatchQuery): number {
  if (event.type === "service") {
    const whole = first?.type === "service" ? first.service?.node : undefined;
    return Math.max(event.instances.length, whole?.length ?? 0) * INSTANCE_CHARS;
  }
  if (event.type !== "kv") return 0;
  return (event.record?.value.length ?? 0) + (previous ? (event.previous?.value.length ?? 0) : 0);
}
