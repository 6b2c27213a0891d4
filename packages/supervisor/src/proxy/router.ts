/** Decides which process gets a request. It knows no socket, so both protocols and the simulator use it. */
import type { Clock, Rng, Timer } from "@dister/types";
import type { Route, Traffic, TrialRoute } from "../core/traffic.ts";
import { CanarySplit, type Draw } from "./canary-split.ts";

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
/**
 * A request counts as hanging only after `factor` times the slowest recent reply of the old version, up to `maxMs`. Replies are
 * tracked in periods of `periodMs`.
 */
const SLOW_REPLY = { factor: 1.5, maxMs: 90_000, periodMs: 300_000 };

/**
 * Why an attempt can be followed by another.
 * - `refused`: the process has refused the connection.
 * - `unread`: the process has closed the connection without reading the request.
 * - `shortage`: the proxy could not open a connection, which is no fault of the process.
 */
export type RetryCause = "refused" | "unread" | "shortage";

/** A request, or with tcp a connection. The router may call these methods before `submit`, `retry`, or `route` returns. */
export interface RoutedRequest {
  /**
   * The kind of an HTTP request:
   * - `repeatable`: a GET or HEAD without a body.
   * - `asset`: such a request for a static file.
   * - `single`: any other request.
   *
   * Upgrades, polls of socket.io, and TCP connections have no kind, and never go to a canary.
   */
  readonly kind?: "asset" | "repeatable" | "single" | undefined;
  /** Requests with the same number go to the same process, as long as that process is in use. */
  readonly affinity?: number | undefined;
  /** Starts one attempt at the process with this port. */
  start(port: number): void;
  /** Ends the present attempt, because the request is repeated at another process. */
  cancel?(): void;
  /** Called if no process can take the request, which must then fail. The router no longer tracks the request. */
  reject(): void;
  /** The time limit of a drain has passed, so the request must be closed. The router has already forgotten it. */
  cut(): void;
}

export interface RouterOptions {
  /** The most milliseconds for which a request waits until a process is available. */
  readonly holdMs: number;
  /** What a drain does with the requests that are open at its time limit: close them, or leave them to the program. */
  readonly atDrainLimit: "cut" | "leave";
  /** Chooses the requests of a canary. */
  readonly rng: Pick<Rng, "next">;
}

/** What the router knows about the process at one port. */
interface Backend {
  readonly port: number;
  readonly open: Set<RoutedRequest>;
  /** The long-lived connections. They are not in `open`, so they neither count as load nor hold up a drain. */
  readonly lasting: Set<RoutedRequest>;
  /** One function for each call of `drain` that waits for this process's open requests. The function ends that wait. */
  readonly drains: Set<() => void>;
  answerCount: number;
  /** The number of attempts that were sent to this process. `lastAnswered` is the highest attempt number that it has answered. */
  sentCount: number;
  lastAnswered: number;
  /** The router's turn counter when this process last got an attempt. It breaks ties between equally busy processes. */
  lastTurn: number;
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
  /**
   * True if the request was sent to a process that gets no ordinary requests: a canary, an old process that is kept in case a
   * rollout is undone, or a new process that is left over from an undone rollout.
   */
  isDetour?: boolean;
  /**
   * True if this request for a static file got a 404 during a rollout, and has already been retried at the program's other
   * version.
   */
  hasCrossed?: boolean;
  /** Set while the outcome of this request counts in the comparison of a canary with the old version. */
  sample?: { readonly split: CanarySplit; readonly draw: Draw } | undefined;
  /** Fires when the request counts as hanging, or when its long-lived connection is closed. */
  timer?: Timer | undefined;
}

/**
 * Assigns requests to processes.
 *
 * From `submit` until `finish`, `reject`, or `cut`, a request is in exactly one of two states. It is *open* at one process, or it
 * is *held*, with a timer for its next try. Held requests get their processes in the order in which they began to wait.
 *
 * During a rollout, a request can take a *detour* to a process of the other version. If it fails there and can be repeated, it
 * returns to the ordinary processes.
 */
export class Router implements Traffic {
  readonly #clock: Clock;
  readonly #options: RouterOptions;
  readonly #backends = new Map<number, Backend>();
  readonly #requests = new Map<RoutedRequest, Progress>();
  readonly #held = new Map<RoutedRequest, Timer>();
  #kind: Route["kind"] = "hold";
  /** The processes in the route's `ports`, which get the ordinary requests. */
  #listed: readonly Backend[] = [];
  #overflow: readonly number[] = [];
  #trial: TrialRoute | undefined;
  /**
   * The request counts of the latest comparison between a canary and the old version. They are kept after the canary stops
   * getting requests, because the final counts are reported afterwards.
   */
  #compared: { readonly id: string; readonly split: CanarySplit } | undefined;
  /**
   * The longest reply times in the current and the previous period of `SLOW_REPLY.periodMs`, and when the current period began.
   * They determine when a request counts as hanging. Replies of a canary are not included.
   */
  #slowest = { presentMs: 0, beforeMs: 0, sinceMs: 0 };
  #turn = 0;
  #holdMs: number;

  constructor(clock: Clock, options: RouterOptions) {
    this.#clock = clock;
    this.#options = options;
    this.#holdMs = options.holdMs;
  }

  route(route: Route): void {
    const before = this.#listed;
    this.#kind = route.kind;
    if (route.kind === "hold") this.#holdMs = route.limitMs ?? this.#holdMs;
    this.#listed = route.kind === "forward" ? route.ports.map((port) => this.#backendAt(port)) : [];
    const { overflow = [], trial } = route.kind === "forward" ? route : {};
    this.#overflow = overflow;
    this.#trial = trial;
    if (trial !== undefined && trial.share > 0 && trial.id !== this.#compared?.id) {
      this.#compared = {
        id: trial.id,
        split: new CanarySplit(this.#options.rng, this.#clock.nowMs(), trial.isHarmful),
      };
    }
    // End the drains of a process that is back in use, so that an earlier drain does not cut its requests.
    for (const backend of this.#listed) if (!before.includes(backend)) endDrains(backend);
    for (const request of [...this.#held.keys()]) this.#wake(request);
  }

  drain(port: number, limitMs: number): Promise<void> {
    const backend = this.#backendAt(port);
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
    this.route({ kind: "refuse" });
    await Promise.all([...this.#backends.keys()].map((port) => this.drain(port, 0)));
  }

  answerCount(port: number): number {
    return this.#backends.get(port)?.answerCount ?? 0;
  }

  observed(trialId: string): ReturnType<Traffic["observed"]> {
    return this.#compared?.id === trialId ? { comparison: this.#compared.split.comparison(this.#clock.nowMs()) } : {};
  }

  /**
   * Sends a new request to the canary, or to the process with the fewest open requests. If no process is available, the request
   * waits or is rejected.
   */
  submit(request: RoutedRequest): void {
    const progress: Progress = { backend: undefined, refusedBy: [], deadlineMs: undefined };
    this.#requests.set(request, progress);
    const trial = this.#trial;
    if (trial !== undefined && trial.share > 0 && request.kind !== undefined) {
      const { split } = this.#compared!;
      progress.sample = { split, draw: split.draw(trial.share, this.#clock.nowMs()) };
    }
    const ordinary = this.#chooseFor(request);
    const detour = progress.sample?.draw.side === "canary" ? this.#chooseAt(trial!.newPorts) : this.#relief(ordinary);
    this.#place(request, progress, detour ?? ordinary);
  }

  /**
   * Records that the process has begun to answer an open request.
   * @returns false if the reply must be dropped, because the request is repeated at another process.
   */
  answered(request: RoutedRequest, status = 200): boolean {
    const progress = this.#requests.get(request);
    if (progress?.backend === undefined) return true;
    const { backend, sample } = progress;
    const nowMs = this.#clock.nowMs();
    const tookMs = nowMs - (progress.waitingSinceMs ?? nowMs);
    backend.answerCount++;
    backend.lastAnswered = Math.max(backend.lastAnswered, progress.number!);
    if (status === 404 && request.kind === "asset") {
      if (this.#tryOtherVersion(request, progress)) return false;
    } else if (status >= 500 || this.#trial?.failOn.some((pattern) => isStatus(status, pattern))) {
      if (this.failed(request)) return false;
    } else {
      sample?.split.replied(sample.draw, status, nowMs);
      sample?.split.bodyBegun(sample.draw);
      if (!progress.isDetour) this.#noteReply(tookMs, nowMs);
    }
    endWait(progress);
    return true;
  }

  /** Records that more of a reply has arrived, which shows that its process is alive. */
  progressed(request: RoutedRequest): void {
    const backend = this.#requests.get(request)?.backend;
    if (backend !== undefined) backend.answerCount++;
  }

  /** Turns an open request into a long-lived connection, such as a WebSocket. */
  prolong(request: RoutedRequest): void {
    const backend = this.#requests.get(request)?.backend;
    if (!backend?.open.delete(request)) return;
    backend.lasting.add(request);
    if (backend.open.size === 0) endDrains(backend);
  }

  /** Records that an open request has failed at its process. Returns true if it is repeated at another process. */
  failed(request: RoutedRequest, kind: "error" | "hang" = "error"): boolean {
    const progress = this.#requests.get(request);
    if (progress?.backend === undefined) return false;
    const isRepeatable = request.kind === "repeatable" || request.kind === "asset";
    const isRepeated = isRepeatable && progress.isDetour === true && progress.waitingSinceMs !== undefined;
    this.#countFailure(progress, kind, isRepeated);
    if (isRepeated) this.#move(request, progress, this.#choose([]));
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
    if (cause === "shortage") discardSample(progress);
    else this.#countFailure(progress, "error", progress.isDetour === true);
    this.#release(request, progress);
    if (cause !== "unread") progress.refusedBy.push(failed);
    this.#place(request, progress, this.#choose([...progress.refusedBy, failed]) ?? this.#choose(progress.refusedBy));
  }

  /**
   * Stops tracking a request that has ended, or whose sender has disconnected. Does nothing if the request is no longer tracked.
   */
  finish(request: RoutedRequest, isComplete = true): void {
    const progress = this.#requests.get(request);
    if (progress === undefined) return;
    const { sample, backend, waitingSinceMs } = progress;
    if (backend === undefined || waitingSinceMs !== undefined)
      sample?.split.abandoned(sample.draw, this.#clock.nowMs());
    sample?.split.bodyEnded(sample.draw, isComplete);
    this.#requests.delete(request);
    this.#release(request, progress);
  }

  /**
   * After a rollout is undone, processes of its new version may still be running. If `backend` is overloaded, this may return one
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

  #countFailure(progress: Progress, kind: "error" | "hang", isRepeated: boolean): void {
    const { sample } = progress;
    progress.sample = undefined;
    sample?.split.failed(sample.draw, kind, this.#clock.nowMs());
    if (isRepeated) sample?.split.repeated();
  }

  /**
   * During a rollout, retries a request for a static file at the program's other version after a 404. A file with a hash in its
   * name exists in only one version, so the 404 is left out of the comparison of the versions. Returns whether the request is
   * retried.
   */
  #tryOtherVersion(request: RoutedRequest, progress: Progress): boolean {
    const { newPorts = [], oldPorts = [] } = this.#trial ?? {};
    // The process may have been replaced since the request began, and is then in neither list.
    const ports = newPorts.includes(progress.backend!.port) ? oldPorts : newPorts;
    const other = this.#chooseAt(ports) ?? (progress.isDetour ? this.#choose([]) : undefined);
    discardSample(progress);
    if (other === undefined || progress.hasCrossed) return false;
    progress.hasCrossed = true;
    this.#move(request, progress, other);
    return true;
  }

  /**
   * Records how long a reply took. `#slowest` keeps the longest time of the current period of `SLOW_REPLY.periodMs`, and that of
   * the period before.
   */
  #noteReply(tookMs: number, nowMs: number): void {
    const { presentMs, sinceMs } = this.#slowest;
    if (nowMs - sinceMs > SLOW_REPLY.periodMs)
      this.#slowest = { presentMs: tookMs, beforeMs: presentMs, sinceMs: nowMs };
    else this.#slowest.presentMs = Math.max(presentMs, tookMs);
  }

  /**
   * Returns the milliseconds after which a request counts as hanging during a rollout. The limit grows if the old version has
   * recently taken long to reply, so that long polls are not mistaken for hangs.
   */
  #hangLimitMs({ replyTimeoutMs }: TrialRoute): number {
    const slowestMs = Math.max(this.#slowest.presentMs, this.#slowest.beforeMs);
    return Math.max(replyTimeoutMs, Math.min(slowestMs * SLOW_REPLY.factor, SLOW_REPLY.maxMs));
  }

  #backendAt(port: number): Backend {
    const backend = this.#backends.get(port) ?? {
      port,
      open: new Set(),
      lasting: new Set(),
      drains: new Set(),
      answerCount: 0,
      sentCount: 0,
      lastAnswered: 0,
      lastTurn: 0,
    };
    this.#backends.set(port, backend);
    return backend;
  }

  /** With an affinity, this is rendezvous hashing: a process that comes or goes moves only its own share of the clients. */
  #chooseFor({ affinity }: RoutedRequest): Backend | undefined {
    if (affinity === undefined) return this.#choose([]);
    return this.#listed.toSorted((a, b) => rankOf(affinity, a.port) - rankOf(affinity, b.port))[0];
  }

  #chooseAt(ports: readonly number[]): Backend | undefined {
    const backends = ports.map((port) => this.#backendAt(port));
    return this.#choose([], backends);
  }

  #choose(excluded: readonly Backend[], backends = this.#listed): Backend | undefined {
    let best: Backend | undefined;
    for (const backend of backends) {
      if (excluded.includes(backend)) continue;
      if (best === undefined || (backend.open.size - best.open.size || backend.lastTurn - best.lastTurn) < 0)
        best = backend;
    }
    return best;
  }

  #place(request: RoutedRequest, progress: Progress, backend: Backend | undefined): void {
    if (backend === undefined) return this.#hold(request, progress);
    progress.backend = backend;
    backend.open.add(request);
    backend.lastTurn = ++this.#turn;
    progress.number = ++backend.sentCount;
    progress.waitingSinceMs = this.#clock.nowMs();
    progress.isDetour = !this.#listed.includes(backend);
    if (this.#trial !== undefined && (progress.sample !== undefined || progress.isDetour)) {
      progress.timer = this.#clock.setTimer(this.#hangLimitMs(this.#trial), () => this.failed(request, "hang"));
    }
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
    this.#place(request, progress, this.#chooseFor(request));
  }

  /** Takes a request out of its present state, open or held. */
  #release(request: RoutedRequest, progress: Progress): void {
    this.#held.get(request)?.cancel();
    this.#held.delete(request);
    endWait(progress);
    const { backend } = progress;
    progress.backend = undefined;
    backend?.lasting.delete(request);
    if (backend?.open.delete(request) && backend.open.size === 0) endDrains(backend);
  }

  #cut(request: RoutedRequest): void {
    if (this.failed(request)) return;
    this.finish(request);
    request.cut();
  }
}

function endWait(progress: Progress): void {
  progress.waitingSinceMs = undefined;
  progress.timer?.cancel();
}

/** Leaves a request out of the comparison of the versions. */
function discardSample(progress: Progress): void {
  progress.sample?.split.discard(progress.sample.draw);
  progress.sample = undefined;
}

/** Mixes two integers, with the multipliers of MurmurHash3. */
function rankOf(affinity: number, port: number): number {
  const mixed = Math.imul(affinity ^ port, 0x85ebca6b);
  return Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
}

/** @param pattern - such as `429` or `4xx`. */
function isStatus(status: number, pattern: string): boolean {
  return String(status).startsWith(pattern.replaceAll("x", ""));
}

function endDrains(backend: Backend): void {
  for (const end of backend.drains) end();
}
