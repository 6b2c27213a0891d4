import { withJitter } from "@dister/model/scheduling";
import { follow, PROGRESS_MS, queueRoom, type Watches } from "@dister/model/watches";
import { type Clock, DisterError, isDisterError, type LogId, type NodeId, type Rng } from "@dister/types";
import { type WatchBatch, type WatchEvent, type WatchQuery, watchParameters } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { classifyError } from "../gateway/retry.ts";
import { type Forwarder, replyData } from "./forwarder.ts";
import type { Heartbeat } from "./heartbeat.ts";

/** The local copy of a watched key or service, built from the events of the watch. */
export interface Copy {
  /** Approximate memory use of the copy, in bytes. */
  readonly bytes: number;
  /** Replaces the value with a complete state. */
  load(events: readonly WatchEvent[]): void;
  apply(events: readonly WatchEvent[]): void;
}

export interface CachedWatchParts {
  readonly forwarder: Pick<Forwarder, "read">;
  readonly heartbeat: Pick<
    Heartbeat,
    | "following"
    | "isFresh"
    | "isFailingOver"
    | "isChangingCluster"
    | "minLogId"
    | "confirmedMs"
    | "isLarge"
    | "routineMs"
  >;
  readonly clock: Clock;
  readonly rng: Rng;
}

interface CachedWatchOptions<T> {
  readonly secret: string | undefined;
  readonly query: WatchQuery & { readonly name: string; readonly subscriber: string };
  readonly copy: T;
  readonly onChanged: () => void;
  /**
   * Called when the watch fails before it has received its first value, or with an error that an immediate retry cannot fix. The
   * watch still retries after a pause, unless it has been closed.
   */
  readonly onFailed: (error: unknown) => void;
}

/** One attempt to run the watch at one server. A run lasts until it fails or is ended. */
interface Run {
  readonly server: NodeId;
  readonly ended: AbortController;
  /** The events received so far while the initial state arrives in pages; undefined once the state is complete. */
  state: WatchEvent[] | undefined;
  /**
   * True once the server knows that a drain (taking an instance out of use) must wait until this watch has seen the change.
   * Drains do not concern keys, so a watch of a key starts with true. False during the pause after a failure.
   */
  isListed: boolean;
  /** True while a request of `#catchUp` is open, so that concurrent reads share it. */
  isCatchingUp: boolean;
}

/** How long the server may hold an acknowledgment request open in a small cluster, in milliseconds. */
const ACKNOWLEDGE_MS = 50_000;
/**
 * Time limit for a reply, in milliseconds. It is long because a reply can contain a whole large service; the heartbeat detects a
 * lost server sooner.
 */
const REPLY_MS = 20_000;
/** Longest pause after a failure. The pause after a denial is longer, because each denial adds a line to the audit trail. */
const RETRY_MS = 250;
const DENIED_RETRY_MS = 10_000;
/** One reason serves all runs, because the default reason of an abort records a stack. */
const RUN_ENDED = new DisterError("DISTER_ERR_CANCELED");
/** Size limit of the queue for changes that arrive while the initial state is read in pages. */
const QUEUE_BYTES = 16 * 1024 * 1024;

/**
 * An entry in the cache of a client node: a copy of one *target* (a key, a service, a name, or all services). A watch at a server keeps
 * the copy current, using the token of the callers that read it. A *run* is one attempt to keep that watch open at one server.
 *
 * The copy and the connection are independent. The copy is either empty (`logId` is undefined), or exactly the state of the
 * target at `logId`; it stays readable as a stale value while there is no connection. `changedLogId <= logId`, and the target had
 * the same value at every log id between the two. `#canResume` implies that the copy is not empty, and says that the next run can
 * ask for the changes after `logId` instead of a new state. If the server has refused the token (`denial`), the copy is empty.
 *
 * A run for services acknowledges its progress to the server. Once the server has answered the first acknowledgment, the run is
 * *listed*: a drain (taking an instance out of use) then waits for this node. A run acknowledges only `logId`, so a drain ends
 * only after the copy shows it. The watch is *live* while its run has a complete state and is listed, and the watch
 * is not *suspended*. A gap in the heartbeats suspends it until its next run.
 *
 * A read is current, and not stale, if all of these hold ({@link includes}):
 * - The watch is live.
 * - The server has recently answered a heartbeat, so it has not given up on this node.
 * - `logId` has reached the heartbeat's `minLogId`. The server has then checked the token against the newest access rules, and
 *   changes from a time without a server have arrived.
 * - `logId` has reached the log id that the reader needs.
 */
export class CachedWatch<T extends Copy = Copy> {
  readonly secret: string | undefined;
  readonly copy: T;
  readonly #parts: CachedWatchParts;
  readonly #options: CachedWatchOptions<T>;
  /** One callback for each pending wait. Each is called whenever the watch makes progress. */
  readonly #waits = new Set<() => void>();
  /**
   * The current session of this watch with one server, or a placeholder during the pause after a failure. Undefined while no
   * server is available.
   */
  #run: Run | undefined;
  #logId: LogId | undefined;
  #changedLogId: LogId = 0;
  /** When the copy was last known to be current, by the clock of this node. */
  #confirmedMs = Number.NEGATIVE_INFINITY;
  #canResume = false;
  #isSuspended = false;
  #isClosed = false;
  #denial: unknown;

  constructor(parts: CachedWatchParts, options: CachedWatchOptions<T>) {
    this.#parts = parts;
    this.#options = options;
    this.secret = options.secret;
    this.copy = options.copy;
  }

  /** The cached value includes all changes up to this log id. Undefined while no value is cached. */
  get logId(): LogId | undefined {
    return this.#logId;
  }

  /** The log id of the last change of the copy, or of its loading. The target has not changed between this log id and `logId`. */
  get changedLogId(): LogId {
    return this.#changedLogId;
  }

  /** The error with which a server refused the token of this watch. It is cleared when the watch receives a state again. */
  get denial(): unknown {
    return this.#denial;
  }

  /** Upper bound for the age of the copy, in milliseconds. */
  get ageMs(): number {
    this.#confirm();
    return Math.max(0, Math.round(this.#parts.clock.nowMs() - this.#confirmedMs));
  }

  /**
   * True if the cached copy is current and includes all changes up to `logId`. Current means that the watch is running at a
   * server, and that this server has recently answered a heartbeat.
   */
  includes(logId: LogId): boolean {
    const { isFresh, minLogId } = this.#parts.heartbeat;
    return isFresh && this.#isLive && this.#logId! >= Math.max(logId, minLogId);
  }

  /**
   * Resolves when {@link includes} is true, when it cannot become true, or after `holdMs`. During a failover, a copy that is behind
   * `logId` waits for the next server, so that the loss of one server does not take readers back in time.
   */
  reach(logId: LogId, holdMs: number): Promise<void> {
    const { heartbeat } = this.#parts;
    return this.#until(holdMs, () => {
      if (this.includes(logId) || this.#isClosed || this.#denial) return true;
      const isBehind = this.#logId !== undefined && this.#logId < logId;
      if (heartbeat.following === null) return !(isBehind ? heartbeat.isFailingOver : heartbeat.isChangingCluster);
      if (this.#isSuspended) this.connect();
      else if (this.#isLive && heartbeat.isFresh) this.#catchUp(this.#run!);
      return false;
    });
  }

  /** Stops trusting the current run, without any call to a server. The next {@link reach} starts a new run. */
  suspend(): void {
    this.#confirm();
    this.#isSuspended = true;
    this.#notify();
  }

  /** Starts or resumes the watch at the server to which this node sends its heartbeats, if there is such a server. */
  connect(): void {
    this.#end();
    this.#isSuspended = false;
    const server = this.#parts.heartbeat.following;
    if (server !== null && !this.#isClosed) {
      const state = this.#canResume ? undefined : [];
      const isListed = this.#service === undefined;
      const run: Run = { server, ended: new AbortController(), state, isListed, isCatchingUp: false };
      this.#run = run;
      this.#guard(run, this.#follow(run));
      if (!isListed) this.#guard(run, this.#acknowledge(run));
    }
    this.#notify();
  }

  /** Stops watching at the current server, and empties the cached copy. */
  clear(): void {
    this.#end();
    this.#logId = undefined;
    this.#canResume = false;
    this.copy.load([]);
  }

  /** Ends the watch for good. Resolves when the server knows that drains need not wait for this watch, or telling it has failed. */
  async close(): Promise<void> {
    const run = this.#run;
    const isAcknowledged = this.#service !== undefined && this.#logId !== undefined;
    this.#isClosed = true;
    this.clear();
    this.#notify();
    if (run === undefined || !isAcknowledged) return;
    const query = { ...this.#position(), leave: "true" };
    const more = { secret: this.secret, server: run.server };
    await this.#parts.forwarder.read("subscriber.acknowledge", query, more).catch(() => undefined);
  }

  get #isLive(): boolean {
    return !this.#isSuspended && this.#run?.isListed === true && this.#run.state === undefined;
  }

  /**
   * The name of the watched service, which this node sends when it tells the server which changes it has received. Undefined for
   * the watch of a key.
   */
  get #service(): string | undefined {
    const { service, named } = watchParameters(this.#options.query);
    return service ?? named;
  }

  async #follow(run: Run): Promise<void> {
    const from = this.#canResume ? this.#logId : undefined;
    const waitMs = (): number => this.#parts.heartbeat.routineMs(PROGRESS_MS);
    const options = { from, room: queueRoom(QUEUE_BYTES), waitMs, signal: run.ended.signal };
    for await (const batch of follow((signal) => this.#watches(run, signal), this.#options.query, options)) {
      if (run.ended.signal.aborted) return;
      this.#receive(run, batch);
    }
  }

  #receive(run: Run, { events, logId }: WatchBatch): void {
    if (events[0]?.type === "compacted") {
      this.#confirm();
      run.state = [];
    } else if (run.state === undefined) this.#apply(events, logId!);
    else if (logId === undefined) run.state = run.state.concat(events);
    else {
      this.copy.load(run.state);
      run.state = undefined;
      this.#logId = logId;
      this.#changedLogId = logId;
      this.#confirmedMs = this.#parts.heartbeat.confirmedMs;
      this.#canResume = true;
      this.#denial = undefined;
      this.#options.onChanged();
    }
    this.#notify();
  }

  /** Applies the events that are newer than the copy. The long poll and a catch-up request can return the same changes. */
  #apply(received: readonly WatchEvent[], logId: LogId): void {
    const events = received.filter((event) => event.type !== "progress" && event.logId > this.#logId!);
    this.#logId = Math.max(this.#logId!, logId);
    if (events.length === 0) return;
    this.#changedLogId = events.at(-1)!.logId;
    this.copy.apply(events);
    this.#options.onChanged();
  }

  /**
   * Advances `logId` to the server's current log id, with a request that returns at once. The watch's long poll cannot do this,
   * because it does not return while the watched key or service is unchanged.
   */
  #catchUp(run: Run): void {
    if (run.isCatchingUp) return;
    run.isCatchingUp = true;
    const request = async (): Promise<void> => {
      const changes = await this.#watches(run, run.ended.signal).changes(this.#options.query, this.#logId!, 0);
      run.isCatchingUp = false;
      if (run.ended.signal.aborted || run.state !== undefined) return;
      if (changes.compacted) {
        this.#canResume = false;
        return this.connect();
      }
      this.#apply(changes.events, changes.logId);
      this.#notify();
    };
    this.#guard(run, request());
  }

  async #acknowledge(run: Run): Promise<void> {
    const { signal } = run.ended;
    const more = { secret: this.secret, server: run.server, holdMs: REPLY_MS };
    const waitMs = (): number => Math.max(ACKNOWLEDGE_MS, this.#parts.heartbeat.routineMs(PROGRESS_MS));
    for (let needed = 0, ms = 0; !signal.aborted; ms = waitMs()) {
      const hasNeeded = (): boolean => run.state === undefined && this.#logId! >= needed;
      while (!signal.aborted && !hasNeeded()) await this.#until(ACKNOWLEDGE_MS, () => signal.aborted || hasNeeded());
      run.isListed = ms > 0;
      this.#notify();
      const query = { ...this.#position(), waitMs: String(ms) };
      const reply = await this.#parts.forwarder.read("subscriber.acknowledge", query, {
        ...more,
        wait: { ms, signal },
      });
      needed = replyData(reply).logId;
    }
  }

  #position() {
    const { target, name, subscriber } = this.#options.query;
    const named = target.type === "named" && { named: "true" };
    return { service: this.#service!, ...named, name, subscriber, logId: String(this.#logId ?? 0) };
  }

  #watches({ server }: Run, signal: AbortSignal): Watches {
    const { forwarder } = this.#parts;
    const more = { secret: this.secret, server, holdMs: REPLY_MS };
    return {
      changes: (query, from, ms) => {
        const parameters = { ...watchParameters(query), from: String(from), waitMs: String(ms) };
        return forwarder.read("watch.changes", parameters, { ...more, wait: { ms, signal } }).then(replyData);
      },
      state: (query, after) => {
        const parameters = { ...watchParameters(query), ...(after !== undefined && { after }) };
        return forwarder.read("watch.state", parameters, { ...more, wait: { ms: 0, signal } }).then(replyData);
      },
    };
  }

  /** If `work` fails, stops watching at the server of `run`, and connects again after a pause. */
  #guard(run: Run, work: Promise<void>): void {
    void work.catch(async (error: unknown) => {
      if (run.ended.signal.aborted) return;
      const isDenied = isDisterError(error, "DISTER_ERR_TOKEN") || isDisterError(error, "DISTER_ERR_DENIED");
      const isFinal = classifyError(error) === "final";
      if (isDenied) this.clear();
      else this.#end();
      this.#denial = isDenied ? error : undefined;
      this.#canResume &&= !isFinal;
      const pause = { ...run, ended: new AbortController(), isListed: false };
      this.#run = pause;
      if (isFinal || this.#logId === undefined) this.#options.onFailed(error);
      this.#notify();
      const { clock, rng } = this.#parts;
      await sleep(clock, withJitter(isDenied ? DENIED_RETRY_MS : RETRY_MS, rng), pause.ended.signal);
      if (!pause.ended.signal.aborted && !this.#isSuspended) this.connect();
    });
  }

  #end(): void {
    this.#confirm();
    this.#run?.ended.abort(RUN_ENDED);
    this.#run = undefined;
  }

  #confirm(): void {
    const { minLogId, confirmedMs } = this.#parts.heartbeat;
    if (this.#isLive && this.#logId! >= minLogId) this.#confirmedMs = confirmedMs;
  }

  #until(waitMs: number, isOver: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.#waits.delete(check);
        resolve();
      };
      const check = (): void => void (isOver() && end());
      const timer = this.#parts.clock.setTimer(waitMs, end);
      this.#waits.add(check);
      check();
    });
  }

  #notify(): void {
    for (const check of this.#waits) check();
  }
}
