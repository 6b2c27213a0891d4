/** Decides which process gets a request. It knows no socket, so both protocols and the simulator use it. */
import type { Clock, Timer } from "@dister/types";
import type { Route, Traffic } from "../core/traffic.ts";

/** The most requests that wait for a process. Each of them occupies a socket and its buffers. */
export const HELD_COUNT_MAX = 1_000;
/** How long a request waits after every process has refused its connection, unless a new route comes first. */
export const REFUSED_PAUSE_MS = 250;
/** The time over which a drain closes its remaining requests, so that their callers do not all reconnect at once. */
export const CUT_SPREAD_MS = 3_000;

/** A request, or with tcp a connection. The router may call these methods before `submit`, `retry`, or `route` returns. */
export interface RoutedRequest {
  /** Starts one attempt at the process with this port. */
  start(port: number): void;
  /** No process takes the request. The router has already forgotten it. */
  reject(): void;
  /** The time limit of a drain has passed, so the request must be closed. The router has already forgotten it. */
  cut(): void;
}

export interface RouterOptions {
  /** The longest wait of a request for a process. */
  readonly holdMs: number;
  /** What a drain does with the requests that are open at its time limit: close them, or leave them to the program. */
  readonly atDrainLimit: "cut" | "leave";
}

/** What the router knows about the process at one port. */
interface Backend {
  readonly port: number;
  readonly open: Set<RoutedRequest>;
  /** For each running drain, the function that ends it. */
  readonly drains: Set<() => void>;
  answerCount: number;
  /** The number of the last attempt that went here. It decides ties. */
  lastTurn: number;
}

interface Progress {
  /** Set while the request is open at a process. */
  backend: Backend | undefined;
  /** The processes that have refused the request since it last waited. */
  refusedBy: Backend[];
  /** Set when the request first has to wait. */
  deadlineMs: number | undefined;
}

/**
 * From `submit` until `finish`, `reject`, or `cut`, a request is in exactly one of two states. It is *open* at one process, or it is
 * *held*, with a timer for its next try. Held requests get their processes in the order in which they began to wait.
 */
export class Router implements Traffic {
  readonly #clock: Clock;
  readonly #options: RouterOptions;
  readonly #backends = new Map<number, Backend>();
  readonly #requests = new Map<RoutedRequest, Progress>();
  readonly #held = new Map<RoutedRequest, Timer>();
  #kind: Route["kind"] = "hold";
  #listed: readonly Backend[] = [];
  #turn = 0;

  constructor(clock: Clock, options: RouterOptions) {
    this.#clock = clock;
    this.#options = options;
  }

  route(route: Route): void {
    const before = this.#listed;
    this.#kind = route.kind;
    this.#listed = route.kind === "forward" ? route.ports.map((port) => this.#backendAt(port)) : [];
    // A process that is back in use must not lose its requests to an earlier drain.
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
        if (!this.#listed.includes(backend)) this.#backends.delete(port);
        resolve();
      };
      if (backend.open.size === 0) return end();
      backend.drains.add(end);
      const atLimit = (): void => {
        if (this.#options.atDrainLimit === "leave") return endDrains(backend);
        const gapMs = CUT_SPREAD_MS / backend.open.size;
        for (const [index, request] of [...backend.open].entries()) {
          timers.push(this.#clock.setTimer(index * gapMs, () => this.#cut(backend, request)));
        }
      };
      timers.push(this.#clock.setTimer(limitMs, atLimit));
    });
  }

  /** Rejects the held requests and all later ones, and drains every process with a time limit of zero. */
  async stop(): Promise<void> {
    this.route({ kind: "refuse" });
    await Promise.all([...this.#backends.keys()].map((port) => this.drain(port, 0)));
  }

  answerCount(port: number): number {
    return this.#backends.get(port)?.answerCount ?? 0;
  }

  /** Starts a new request at the process with the fewest open requests, or holds it, or rejects it. */
  submit(request: RoutedRequest): void {
    const progress: Progress = { backend: undefined, refusedBy: [], deadlineMs: undefined };
    this.#requests.set(request, progress);
    this.#place(request, progress, this.#choose([]));
  }

  /** Records that the process has begun to answer an open request. */
  answered(request: RoutedRequest): void {
    const backend = this.#requests.get(request)?.backend;
    if (backend !== undefined) backend.answerCount++;
  }

  /**
   * Moves an open request to another process. If there is no other one, a request whose connection was `refused` is held, and
   * one whose connection has `broken` goes to the same process again.
   */
  retry(request: RoutedRequest, cause: "refused" | "broken"): void {
    const progress = this.#requests.get(request);
    const failed = progress?.backend;
    if (progress === undefined || failed === undefined) return;
    this.#release(request, progress);
    if (cause === "refused") progress.refusedBy.push(failed);
    this.#place(request, progress, this.#choose([...progress.refusedBy, failed]) ?? this.#choose(progress.refusedBy));
  }

  /** Forgets a request that has ended, or whose caller has left. Does nothing if the request is already forgotten. */
  finish(request: RoutedRequest): void {
    const progress = this.#requests.get(request);
    if (progress === undefined) return;
    this.#requests.delete(request);
    this.#release(request, progress);
  }

  #backendAt(port: number): Backend {
    const backend = this.#backends.get(port) ?? {
      port,
      open: new Set(),
      drains: new Set(),
      answerCount: 0,
      lastTurn: 0,
    };
    this.#backends.set(port, backend);
    return backend;
  }

  #choose(excluded: readonly Backend[]): Backend | undefined {
    let best: Backend | undefined;
    for (const backend of this.#listed) {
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
    request.start(backend.port);
  }

  #hold(request: RoutedRequest, progress: Progress): void {
    const nowMs = this.#clock.nowMs();
    progress.deadlineMs ??= nowMs + this.#options.holdMs;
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
    this.#place(request, progress, this.#choose([]));
  }

  /** Takes a request out of its present state, open or held. */
  #release(request: RoutedRequest, progress: Progress): void {
    this.#held.get(request)?.cancel();
    this.#held.delete(request);
    const { backend } = progress;
    progress.backend = undefined;
    if (backend?.open.delete(request) && backend.open.size === 0) endDrains(backend);
  }

  #cut(backend: Backend, request: RoutedRequest): void {
    if (!backend.open.has(request)) return;
    this.finish(request);
    request.cut();
  }
}

function endDrains(backend: Backend): void {
  for (const end of backend.drains) end();
}
