/** Decides which process gets a request. It knows no socket, so both protocols and the simulator use it. */
import type { Clock, Rng, Timer } from "@dister/types";
import type { TrafficReport } from "../core/counts.ts";
import type { Counting, Observed, Pair, Routing, Traffic } from "../core/traffic.ts";
import { type Observation, Observer } from "../routes/observer.ts";
import { RouteTable, type SavedTable } from "../routes/route-table.ts";
import type { Answer } from "../routes/visit.ts";
import { type Backend, Backends, endDrains } from "./backends.ts";
import type { RetryCause, RoutedRequest } from "./routed-request.ts";

/** The most requests that wait for a process. Each of them occupies a socket and its buffers. */
export const HELD_COUNT_MAX = 1_000;
/** How long a request waits after every process has refused its connection, unless a new route comes first. */
export const REFUSED_PAUSE_MS = 250;
/** The time over which a drain closes its remaining requests, so that their callers do not all reconnect at once. */
export const CUT_SPREAD_MS = 3_000;
/**
 * A process counts as overloaded when it has answered none of its latest requests, and this constant says how many requests that
 * takes. Older open requests may be long polls, and are ignored.
 */
export const OVERLOAD_COUNT = 16;
/** A page load leaves its version if that has this many more open requests in a process than the other. Other requests wait longer. */
const BACKLOG_MAX = { pageLoad: 8, other: 64 };
/** The time between two looks for requests that hang, in milliseconds. */
export const SWEEP_MS = 250;
/** Milliseconds after which a reply that has not ended counts as slow, unless that is usual for its route. */
const UNFINISHED_MS = 3_000;

export interface RouterOptions {
  /** The most milliseconds for which a request waits until a process is available. */
  readonly holdMs: number;
  /** What a drain does with the requests that are open at its time limit: close them, or leave them to the program. */
  readonly atDrainLimit: "cut" | "leave";
  /** Draws the version for new callers. */
  readonly rng: Pick<Rng, "next">;
  /** The table of routes from an earlier run. */
  readonly table?: SavedTable | undefined;
}

interface Progress {
  /** Set while the request is open at a process. */
  backend: Backend | undefined;
  /** The processes that have refused the request since it last waited. */
  refusedBy: Backend[];
  /** The time at which the request stops waiting for an available process. It is set when the request first has to wait. */
  deadlineMs: number | undefined;
  /** The number of the current attempt, as counted by the process's `sentCount`. */
  number?: number;
  /** When the current attempt started; undefined once its reply has begun. */
  waitingSinceMs?: number | undefined;
  /** True if the request was sent to a process that gets no ordinary requests, such as a canary or a standby. */
  isDetour?: boolean;
  /** True if this request has got a 404, and has already been repeated at the other version. */
  hasCrossed?: boolean;
  /** True once it has failed, and was repeated at another process. */
  wasRetried?: boolean;
  /** True if the comparison of a bake has drawn it. A request of a trial can end during the bake of an earlier version. */
  readonly isDrawnByBake: boolean;
  /** True once its caller gets a status of 500 or more, or a broken reply, and while it hangs. */
  isError?: boolean;
  /** Undefined for a TCP connection. */
  readonly seen: Observation | undefined;
  /** Fires when its long-lived connection is closed. */
  timer?: Timer | undefined;
}

/**
 * Assigns requests to processes.
 *
 * From `submit` until `finish`, `reject`, or `cut`, a request is in exactly one of two states. It is *open* at one process, or it
 * is *held*, with a timer for its next try. Held requests get their processes in the order in which they began to wait.
 *
 * While two versions run, a request can take a *detour* to a process that gets no ordinary requests. If a request can be repeated,
 * it returns from a failed detour, and until the promotion it goes to the old version after a failure at the new one. No request is
 * repeated for being slow.
 */
export class Router implements Traffic, Counting<SavedTable> {
  readonly #clock: Clock;
  readonly #options: RouterOptions;
  readonly #backends = new Backends();
  readonly #observer: Observer;
  readonly #requests = new Map<RoutedRequest, Progress>();
  readonly #held = new Map<RoutedRequest, Timer>();
  #kind: Routing["kind"] = "hold";
  /** The processes in the routing's `ports`, which get the ordinary requests. */
  #listed: readonly Backend[] = [];
  #overflow: readonly number[] = [];
  #isRolledBack = false;
  #pair: Pair | undefined;
  /** Present while there are requests that may hang. */
  #sweep: Timer | undefined;
  #holdMs: number;

  constructor(clock: Clock, options: RouterOptions) {
    this.#clock = clock;
    this.#options = options;
    this.#holdMs = options.holdMs;
    this.#observer = new Observer(new RouteTable(options.table), options.rng);
  }

  route(routing: Routing): void {
    const before = this.#listed;
    const { ports = [], overflow = [], isRolledBack = false } = routing.kind === "forward" ? routing : {};
    this.#kind = routing.kind;
    if (routing.kind === "hold") this.#holdMs = routing.limitMs ?? this.#holdMs;
    this.#listed = ports.map((port) => this.#backends.at(port));
    this.#overflow = overflow;
    this.#isRolledBack = isRolledBack;
    this.#pair = routing.pair;
    this.#observer.table.declare(routing.routes ?? []);
    this.#observer.follow(routing.pair, this.#clock.nowMs());
    // End the drains of a process that is back in use, so that an earlier drain does not cut its requests.
    for (const backend of this.#listed) if (!before.includes(backend)) endDrains(backend);
    for (const request of [...this.#held.keys()]) this.#wake(request);
  }

  /** Returns the name of a request's route, by the patterns of the present routing. */
  routeOf(method: string, path: string): string {
    return this.#observer.table.patterns.routeOf(method, path);
  }

  drain(port: number, limitMs: number): Promise<void> {
    const backend = this.#backends.at(port);
    return new Promise((resolve) => {
      const timers: Timer[] = [];
      const end = (): void => {
        for (const timer of timers) timer.cancel();
        backend.drains.delete(end);
        resolve();
      };
      if (backend.open.size === 0) return end();
      backend.drains.add(end);
      const atLimit = (): void => {
        if (this.#options.atDrainLimit === "leave") return endDrains(backend);
        const gapMs = CUT_SPREAD_MS / backend.open.size;
        for (const [index, request] of [...backend.open].entries()) {
          timers.push(this.#clock.setTimer(index * gapMs, () => backend.open.has(request) && this.#cut(request)));
        }
      };
      timers.push(this.#clock.setTimer(limitMs, atLimit));
    });
  }

  disconnect(port: number): void {
    const backend = this.#backends.get(port);
    if (backend === undefined || this.#listed.includes(backend)) return;
    this.#backends.delete(port);
    const gapMs = CUT_SPREAD_MS / backend.lasting.size;
    for (const [index, request] of [...backend.lasting].entries()) {
      // The first connection waits too, so that the last bytes of a process that has just ended can leave.
      this.#requests.get(request)!.timer = this.#clock.setTimer((index + 1) * gapMs, () => this.#cut(request));
    }
  }

  /** Rejects the held requests and all later ones, and drains every process with a time limit of zero. */
  async stop(): Promise<void> {
    // The pair stays, so that the counts of its new version do not become the baseline.
    this.route({ kind: "refuse", pair: this.#pair });
    await Promise.all([...this.#backends.keys()].map((port) => this.drain(port, 0)));
    this.#sweep?.cancel();
    this.#sweep = undefined;
  }

  answerCount(port: number): number {
    return this.#backends.get(port)?.answerCount ?? 0;
  }

  checked(isJudged: boolean, hasIncident: boolean, isCrash = false): void {
    if (!this.#isRolledBack) this.#observer.checked({ isJudged, hasIncident, isCrash }, this.#clock.nowMs());
  }

  observed(): Observed {
    return { suspectPort: this.#observer.suspectPort };
  }

  report(): TrafficReport {
    const open = this.#pair === undefined ? [] : [...this.#requests.values()].flatMap(({ seen }) => seen ?? []);
    return this.#observer.report(open, this.#clock.nowMs());
  }

  hasNews(): boolean {
    return this.#observer.hasNews;
  }

  save(): SavedTable {
    return this.#observer.table.save();
  }

  /**
   * Sends a new request to the process with the fewest open requests, among those of its version. If no process is available, the
   * request waits or is rejected.
   */
  submit(request: RoutedRequest): void {
    const { kind, visit } = request;
    const seen = visit && this.#observer.arrive({ kind, visit }, this.#clock.nowMs());
    const isDrawnByBake = this.#pair?.isPromoted === true && (seen?.assignment.round ?? 0) > 0;
    const progress: Progress = { backend: undefined, refusedBy: [], deadlineMs: undefined, seen, isDrawnByBake };
    this.#requests.set(request, progress);
    if (seen !== undefined) this.#sweep ??= this.#clock.setTimer(SWEEP_MS, () => this.#findHangs());
    this.#place(request, progress, this.#chooseFor(request, progress));
  }

  /**
   * Records that the process has begun to answer an open request.
   * @returns false if the reply must be dropped, because the request is repeated at another process.
   */
  answered(request: RoutedRequest, answer: Answer = { status: 200 }): boolean {
    const progress = this.#requests.get(request);
    if (progress?.backend === undefined) return true;
    const { backend, seen } = progress;
    backend.answerCount++;
    backend.lastAnswered = Math.max(backend.lastAnswered, progress.number!);
    if (this.#observer.isFailure(answer.status)) {
      if (this.failed(request)) return false;
    } else if (seen !== undefined) this.#observer.answered(seen, answer, this.#clock.nowMs());
    const mayBeMisplaced = request.kind === "asset" || (request.kind === "repeatable" && seen?.assignment.isGuess);
    if (answer.status === 404 && mayBeMisplaced && this.#tryOtherVersion(request, progress)) return false;
    progress.isError = answer.status >= 500;
    progress.waitingSinceMs = undefined;
    return true;
  }

  /** Returns the cookie for a reply that {@link answered} has accepted, from after its name. Undefined if it needs none. */
  cookieFor(request: RoutedRequest, answer: Answer): string | undefined {
    const { seen, backend } = (answer.isPage && this.#requests.get(request)) || {};
    return seen && backend && this.#observer.cookieFor(seen, backend.port);
  }

  /** Whether the new version answers a request, at a time when each of its pages needs the cookie. */
  isMarking(request: RoutedRequest): boolean {
    const port = this.#pair?.isMarking && this.#pair.hasCookies && this.#requests.get(request)?.backend?.port;
    return typeof port === "number" && this.#observer.sideAt(port) === "new";
  }

  /** Records that more of a reply has arrived, which shows that its process is alive. */
  progressed(request: RoutedRequest): void {
    const backend = this.#requests.get(request)?.backend;
    if (backend !== undefined) backend.answerCount++;
  }

  /** Turns an open request into a long-lived connection, such as a WebSocket. */
  prolong(request: RoutedRequest): void {
    const { backend, seen } = this.#requests.get(request) ?? {};
    if (!backend?.open.delete(request)) return;
    if (seen?.state === "answered") this.#observer.ended(seen, false, this.#clock.nowMs());
    else if (seen !== undefined) this.#observer.discard(seen, this.#clock.nowMs());
    backend.lasting.add(request);
    if (backend.open.size === 0) endDrains(backend);
  }

  /** Records that an open request has failed at its process. Returns true if it is repeated at another process. */
  failed(request: RoutedRequest): boolean {
    const progress = this.#requests.get(request);
    if (progress?.backend === undefined) return false;
    const isRepeatable = request.kind === "repeatable" || request.kind === "asset";
    const other = isRepeatable && progress.waitingSinceMs !== undefined ? this.#retryBackend(progress) : undefined;
    const isRepeated = other !== undefined;
    this.#countFailure(request, progress, { isHang: false, isRepeated });
    if (isRepeated) this.#move(request, progress, other === "any" ? this.#backends.choose(this.#listed) : other);
    return isRepeated;
  }

  /**
   * Retries a request in progress at another process. If there is no other process, an `unread` request goes to the same process
   * again, and any other request waits.
   */
  retry(request: RoutedRequest, cause: RetryCause): void {
    const progress = this.#requests.get(request);
    const failed = progress?.backend;
    if (progress === undefined || failed === undefined) return;
    const { seen, refusedBy } = progress;
    this.#release(request, progress);
    if (cause !== "unread") refusedBy.push(failed);
    const other = this.#chooseFor(request, progress, [...refusedBy, failed]);
    const next = other ?? this.#backends.choose(this.#listed, refusedBy);
    // The process may be leaving as planned, so only a further attempt at the same version counts. A crash shows in the checks.
    const isSameVersion = next !== undefined && this.#observer.sideAt(next.port) === this.#observer.sideAt(failed.port);
    if (seen !== undefined && !isSameVersion) this.#observer.discard(seen, this.#clock.nowMs());
    this.#place(request, progress, next);
  }

  /**
   * Stops tracking a request that has ended, or whose sender has disconnected. Does nothing if the request is no longer tracked.
   */
  finish(request: RoutedRequest): void {
    const progress = this.#requests.get(request);
    if (progress === undefined) return;
    const { seen, isError = false } = progress;
    const nowMs = this.#clock.nowMs();
    if (seen !== undefined && request.isUploading) this.#observer.discard(seen, nowMs);
    if (seen !== undefined) this.#observer.finished(seen, { isError, isEmpty: request.isReplyEmpty === true }, nowMs);
    this.#requests.delete(request);
    this.#release(request, progress);
  }

  /**
   * After a rollout is rolled back, processes of its new version may still be running. If `backend` is overloaded, this may return one
   * of those processes to take the request instead. The choice is random, so that `backend` still gets an equal share of the
   * requests.
   */
  #relief(backend: Backend | undefined): Backend | undefined {
    const { length } = this.#overflow;
    if (length === 0 || backend === undefined || backend.sentCount - backend.lastAnswered < OVERLOAD_COUNT)
      return undefined;
    return this.#options.rng.next() < length / (length + this.#listed.length)
      ? this.#chooseAt(this.#overflow)
      : undefined;
  }

  #countFailure(request: RoutedRequest, progress: Progress, failure: { isHang: boolean; isRepeated: boolean }): void {
    if (progress.seen) this.#observer.failed(progress.seen, failure, this.#clock.nowMs());
    // A long-lived connection ends with its process, and its caller then opens another.
    progress.isError = !failure.isRepeated && !progress.backend!.lasting.has(request);
  }

  /** Returns the process that is to repeat a failed request, or `any` for an ordinary one. Each request is retried in this way once. */
  #retryBackend(progress: Progress): Backend | "any" | undefined {
    const { backend, isDetour, wasRetried, seen } = progress;
    const isNew = this.#observer.sideAt(backend!.port) === "new";
    // A comparison must treat both versions alike. Otherwise an outage would move all its visitors to the new one.
    const isFinal = this.#pair?.isPromoted && (isNew || progress.isDrawnByBake);
    if (wasRetried || isFinal) return undefined;
    // The old version would answer a route that it lacks with 404, which callers and caches take for a lasting answer.
    if (isNew && seen !== undefined && this.#observer.needsNewVersion(seen)) return undefined;
    const other = (isNew ? this.#chooseAt(this.#pair!.oldPorts) : undefined) ?? (isDetour ? "any" : undefined);
    progress.wasRetried = other !== undefined;
    return other;
  }

  /** Repeats a request at the other version, because a file with a hash in its name, or a new route, exists in only one. */
  #tryOtherVersion(request: RoutedRequest, progress: Progress): boolean {
    const { newPorts = [], oldPorts = [] } = this.#pair ?? {};
    // The process may have been replaced since the request began, and is then in neither list.
    const ports = newPorts.includes(progress.backend!.port) ? oldPorts : newPorts;
    const other = this.#chooseAt(ports) ?? (progress.isDetour ? this.#backends.choose(this.#listed) : undefined);
    if (other === undefined || progress.hasCrossed) return false;
    progress.hasCrossed = true;
    this.#move(request, progress, other);
    return true;
  }

  /** One timer serves all requests, because a timer for each would cost more than all the counting. */
  #findHangs(): void {
    const nowMs = this.#clock.nowMs();
    let isNeeded = false;
    for (const [request, progress] of this.#requests) {
      const { seen, backend, waitingSinceMs } = progress;
      if (seen === undefined || backend?.lasting.has(request) || seen.state === "over") continue;
      isNeeded = true;
      if (waitingSinceMs === undefined) {
        if (seen.state === "answered" && this.#observer.isSlow(seen, nowMs, UNFINISHED_MS))
          this.#observer.ended(seen, false, nowMs);
      } else if (request.isUploading) {
        progress.waitingSinceMs = nowMs;
        seen.startMs = nowMs;
      } else if (this.#observer.isHanging(seen, nowMs - waitingSinceMs))
        this.#countFailure(request, progress, { isHang: true, isRepeated: false });
    }
    this.#sweep = isNeeded ? this.#clock.setTimer(SWEEP_MS, () => this.#findHangs()) : undefined;
  }

  /** Returns a process of the version that a request is meant for, or else an ordinary process. */
  #chooseFor(request: RoutedRequest, { seen }: Progress, excluded: readonly Backend[] = []): Backend | undefined {
    const { affinity, visit } = request;
    const ordinary = this.#backends.choose(this.#listed, excluded, affinity);
    const { side, share } = seen?.assignment ?? {};
    const ports = side === undefined ? undefined : this.#pair?.[side === "new" ? "newPorts" : "oldPorts"];
    const backends = ports?.map((port) => this.#backends.at(port));
    const own = backends && this.#backends.choose(backends, excluded, affinity);
    if (own === undefined) return this.#relief(ordinary) ?? ordinary;
    const backlog = own.open.size - (ordinary?.open.size ?? Number.POSITIVE_INFINITY);
    return share === undefined && backlog > BACKLOG_MAX[visit?.isPageLoad ? "pageLoad" : "other"] ? ordinary : own;
  }

  #chooseAt(ports: readonly number[]): Backend | undefined {
    return this.#backends.choose(ports.map((port) => this.#backends.at(port)));
  }

  #place(request: RoutedRequest, progress: Progress, backend: Backend | undefined): void {
    if (backend === undefined) return this.#hold(request, progress);
    const { seen } = progress;
    const nowMs = this.#clock.nowMs();
    progress.backend = backend;
    progress.number = this.#backends.open(backend, request);
    progress.waitingSinceMs = nowMs;
    progress.isDetour = !this.#listed.includes(backend);
    const isRolledBack = this.#isRolledBack || this.#overflow.includes(backend.port);
    if (seen !== undefined && isRolledBack) this.#observer.discard(seen, nowMs);
    else if (seen !== undefined) this.#observer.begin(seen, backend.port, nowMs);
    request.start(backend.port);
  }

  #move(request: RoutedRequest, progress: Progress, backend: Backend | undefined): void {
    request.cancel?.();
    this.#release(request, progress);
    this.#place(request, progress, backend);
  }

  #hold(request: RoutedRequest, progress: Progress): void {
    const nowMs = this.#clock.nowMs();
    progress.deadlineMs ??= nowMs + this.#holdMs;
    const leftMs = progress.deadlineMs - nowMs;
    if (this.#kind === "refuse" || leftMs <= 0 || this.#held.size >= HELD_COUNT_MAX) {
      progress.isError = true;
      this.finish(request);
      return request.reject();
    }
    const waitMs = this.#kind === "forward" ? Math.min(leftMs, REFUSED_PAUSE_MS) : leftMs;
    const timer = this.#clock.setTimer(waitMs, () => this.#wake(request));
    this.#held.set(request, timer);
  }

  #wake(request: RoutedRequest): void {
    const progress = this.#requests.get(request);
    if (progress === undefined) return;
    this.#release(request, progress);
    progress.refusedBy = [];
    this.#place(request, progress, this.#chooseFor(request, progress));
  }

  /** Takes a request out of its present state, open or held. */
  #release(request: RoutedRequest, progress: Progress): void {
    this.#held.get(request)?.cancel();
    this.#held.delete(request);
    progress.waitingSinceMs = undefined;
    progress.timer?.cancel();
    const { backend } = progress;
    progress.backend = undefined;
    backend?.lasting.delete(request);
    if (backend?.open.delete(request) && backend.open.size === 0) endDrains(backend);
  }

  #cut(request: RoutedRequest): void {
    this.#countFailure(request, this.#requests.get(request)!, { isHang: false, isRepeated: false });
    this.finish(request);
    request.cut();
  }
}
