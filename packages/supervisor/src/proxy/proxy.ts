/** The local proxy of `dister run`. It holds the port of an instance while its processes come and go. See docs/internals/proxy.md. */
import type { Socket } from "node:net";
import type { Clock } from "@dister/types";
import { systemClock, systemRng } from "@dister/types/system";
import type { Route, Traffic, TrialRoute } from "../core/traffic.ts";
import { trustedAddresses } from "./headers.ts";
import { HttpFront } from "./http-front.ts";
import { IdlePool } from "./idle-pool.ts";
import { type HeldPort, Listener } from "./listener.ts";
import { Router } from "./router.ts";
import { ignoreError } from "./sockets.ts";
import { forwardConnection } from "./tcp-connection.ts";

export { HEALTH_PATH } from "./http-front.ts";

/** How long `close` keeps an idle connection open, because a balancer may be about to send a request on it. */
const CLOSE_GRACE_MS = 2_000;

export interface ProxyOptions {
  readonly protocol: "http" | "tcp";
  /**
   * The addresses to listen on. The first is required. Further addresses, such as ::1 beside 127.0.0.1, are skipped if the
   * machine lacks them; an address in use is still an error.
   */
  readonly hosts: readonly string[];
  readonly port: number;
  /** The sockets for these addresses, if another process holds them. */
  readonly held?: HeldPort | undefined;
  /** Addresses or CIDR ranges whose X-Forwarded-* headers are passed on, besides loopback. */
  readonly trustedPeers: readonly string[];
  /**
   * The most milliseconds for which a request waits until a process is available. After that the request gets status 503, or with
   * the protocol `tcp`, its connection is closed.
   */
  readonly holdMs: number;
  /** Decides whether `HEALTH_PATH` is answered with 200 or with 503. */
  readonly isHealthy: () => boolean;
  readonly log: (line: string) => void;
}

export interface LocalProxy extends Traffic {
  /** Listens on the same port at another address. Never rejects: a failure is logged, and tried again. */
  move(host: string): Promise<void>;
  /**
   * Closes the port for good, and resolves when the callers' connections have ended. Never rejects. Until then, requests are
   * still forwarded to the processes, so stop the processes afterwards.
   * @param limitMs - the time that requests get to finish. Then the requests that still wait for a process are rejected, and the
   * requests in progress are closed as in `drain`.
   */
  close(limitMs: number): Promise<void>;
}

/**
 * Starts a proxy, and resolves when it listens. The proxy holds incoming requests until `route` tells it where to send them.
 * Rejects with the system's error (EADDRINUSE, EACCES, EADDRNOTAVAIL).
 */
export async function startProxy(options: ProxyOptions, clock: Clock = systemClock): Promise<LocalProxy> {
  const proxy = new ListeningProxy(options, clock);
  await proxy.listen();
  return proxy;
}

/**
 * The proxy is *running* until `close`, then *closing* while it waits for its callers, and then *closed*. Only a running proxy opens
 * its port, and a closed one ignores routes.
 */
class ListeningProxy implements LocalProxy {
  readonly #clock: Clock;
  #options: ProxyOptions;
  readonly #router: Router;
  readonly #pool: IdlePool;
  readonly #listener: Listener;
  /** Undefined with the protocol tcp. */
  readonly #http: HttpFront | undefined;
  readonly #callers = new Set<Socket>();
  /** For each waiting call of `close`, the function that ends its wait. */
  readonly #waitsForCallers: (() => void)[] = [];
  /**
   * A second proxy that reaches only the processes of the new version during a rollout, so that the rollout's `verify` function
   * can test that version.
   */
  #preview: ListeningProxy | undefined;
  #state: "running" | "closing" | "closed" = "running";

  constructor(options: ProxyOptions, clock: Clock) {
    const { protocol, holdMs, isHealthy, log } = options;
    const router = new Router(clock, { holdMs, rng: systemRng, atDrainLimit: protocol === "http" ? "cut" : "leave" });
    const pool = new IdlePool(clock);
    const isTrusted = trustedAddresses(options.trustedPeers);
    this.#clock = clock;
    this.#options = options;
    this.#router = router;
    this.#pool = pool;
    this.#http = protocol === "http" ? new HttpFront({ clock, router, pool, isHealthy, isTrusted, log }) : undefined;
    this.#listener = new Listener(clock, options, (socket) => this.#accept(socket));
  }

  listen(): Promise<void> {
    return this.#listener.listen();
  }

  async move(host: string): Promise<void> {
    this.#options = { ...this.#options, hosts: [host] };
    await Promise.all([this.#listener.move([host]), this.#preview?.move(host)]);
  }

  route(route: Route): void {
    if (this.#state === "running") {
      const isRefusing = route.kind === "refuse";
      void this.#listener.set(isRefusing ? "refusing" : "open");
      // An idle connection gets no grace here, because a request on it could only get 503.
      this.#http?.setClosing(isRefusing ? 0 : undefined);
      // The preview keeps its port while requests are held, because an old process that restarts is no fault of the trial.
      if (route.kind !== "hold") this.#routePreview(isRefusing ? undefined : route.trial);
    }
    if (this.#state !== "closed") this.#router.route(route);
  }

  async drain(port: number, limitMs: number): Promise<void> {
    await this.#router.drain(port, limitMs);
    this.#pool.close(port);
  }

  answerCount(port: number): number {
    return this.#router.answerCount(port);
  }

  observed(trialId: string): ReturnType<Traffic["observed"]> {
    const previewPort = this.#preview === undefined ? undefined : this.#preview.#listener.port;
    return { ...this.#router.observed(trialId), previewPort };
  }

  async close(limitMs: number): Promise<void> {
    this.#routePreview(undefined);
    if (this.#state === "running") this.#state = "closing";
    // The port closes first. Otherwise callers that are told to close their connections would open new ones at the worst moment.
    await this.#listener.set("closed");
    this.#http?.setClosing(CLOSE_GRACE_MS);
    await this.#waitForCallers(limitMs);
    this.#state = "closed";
    await this.#router.stop();
    this.#pool.close();
    if (this.#http !== undefined) for (const socket of this.#callers) socket.destroy();
  }

  /**
   * Opens, updates, or closes `#preview`, a second proxy that reaches only the new version during a rollout. It is open while the
   * rollout asks for it and the new version has a process.
   */
  #routePreview(trial: TrialRoute | undefined): void {
    if (trial?.hasPreview && trial.newPorts.length > 0) {
      const options = { ...this.#options, hosts: this.#options.hosts.slice(0, 1), port: 0, held: undefined };
      this.#preview ??= new ListeningProxy(options, this.#clock);
      this.#preview.route({ kind: "forward", ports: trial.newPorts });
    } else {
      void this.#preview?.close(0);
      this.#preview = undefined;
    }
  }

  #accept(socket: Socket): void {
    this.#callers.add(socket);
    socket.on("error", ignoreError).on("close", () => {
      this.#callers.delete(socket);
      if (this.#callers.size === 0) for (const end of this.#waitsForCallers.splice(0)) end();
    });
    if (this.#http === undefined) forwardConnection(socket, this.#router);
    else this.#http.accept(socket);
  }

  async #waitForCallers(limitMs: number): Promise<void> {
    if (this.#callers.size === 0) return;
    await new Promise<void>((resolve) => {
      const timer = this.#clock.setTimer(limitMs, resolve);
      this.#waitsForCallers.push(() => {
        timer.cancel();
        resolve();
      });
    });
  }
}
