/** The local proxy of `dister run`. It holds the port of an instance while its processes come and go. See packages/supervisor/docs/proxy.md. */
import type { Socket } from "node:net";
import type { Clock } from "@dister/types";
import { systemClock, systemRng } from "@dister/types/system";
import type { Counting, Observed, Pair, Routing, Traffic } from "../core/traffic.ts";
import { cookieName } from "../routes/cookie.ts";
import type { SavedTable } from "../routes/route-table.ts";
import { CallerConnection, type ConnectionContext } from "./caller-connection.ts";
import { Capacity, type CapacityLimits } from "./capacity.ts";
import { trustedAddresses } from "./headers.ts";
import { IdlePool } from "./idle-pool.ts";
import { Listener } from "./listener.ts";
import { Router } from "./router.ts";
import { ignoreError } from "./sockets.ts";
import { isSystemFull, systemLimits } from "./system-limits.ts";
import { forwardConnection } from "./tcp-connection.ts";
import { Turns } from "./turns.ts";
import { VisitReader } from "./visits.ts";

export { HEALTH_PATH } from "./caller-connection.ts";

/** How long `close` keeps an idle connection open, because a balancer may be about to send a request on it. */
const CLOSE_GRACE_MS = 2_000;
/** The limits of the preview port, which only a verification calls. */
const PREVIEW_LIMITS: CapacityLimits = { connectionCount: 256, heldBytes: 4 << 20 };

/** Options of {@link startProxy}. */
export interface ProxyOptions {
  /** With `tcp`, the proxy passes whole connections on, and does not read them. */
  readonly protocol: "http" | "tcp";
  /** The name of the service, for the name of its cookie. Default: `app`. */
  readonly service?: string | undefined;
  /** The table of routes from an earlier run. */
  readonly table?: SavedTable | undefined;
  /**
   * The addresses to listen on. The first is required. Further addresses, such as ::1 beside 127.0.0.1, are skipped if the
   * machine lacks them; an address in use is still an error.
   */
  readonly hosts: readonly string[];
  /** The port at which callers connect. */
  readonly port: number;
  /** Addresses or CIDR ranges of trusted proxies, besides loopback. Their X-Forwarded-* headers are passed on, and they may read slowly. */
  readonly trustedPeers: readonly string[];
  /**
   * The most milliseconds for which a request waits until a process is available. After that the request gets status 503, or with
   * the protocol `tcp`, its connection is closed.
   */
  readonly holdMs: number;
  /** Decides whether `HEALTH_PATH` is answered with 200 or with 503. */
  readonly isHealthy: () => boolean;
  /** Default: as much as the limit on open files allows, up to the limits in packages/supervisor/docs/proxy.md. */
  readonly limits?: CapacityLimits | undefined;
  /** Receives lines for the operator. */
  readonly log: (line: string) => void;
}

/** A proxy that listens. Pass it to a supervisor as its `traffic`. */
export interface LocalProxy extends Traffic, Counting<SavedTable> {
  /** Listens on the same port at another address. Never rejects: a failure is logged, and tried again. */
  move(host: string): Promise<void>;
  /**
   * Closes the port for good, and resolves when the callers' connections have ended. Never rejects. Until then, requests are
   * still forwarded to the processes, so stop the processes afterwards. Long-lived connections stay until `disconnect`.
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
 * A router with a port. It is *running* until `close`, then *closing* while it waits for its callers, and then *closed*. Only a
 * running proxy opens its port, and a closed one ignores routes.
 */
class ListeningProxy extends Router implements LocalProxy {
  readonly #clock: Clock;
  #options: ProxyOptions;
  readonly #context: ConnectionContext;
  readonly #isTrusted: (address: string) => boolean;
  readonly #listener: Listener;
  /** Empty with the protocol tcp. */
  readonly #callers = new Set<CallerConnection>();
  /** Set while the port is closed: the milliseconds after which a connection without a request is closed too. */
  #graceMs: number | undefined;
  /** For each waiting call of `close`, the function that ends its wait. */
  readonly #waitsForCallers: (() => void)[] = [];
  /**
   * A second proxy that reaches only the processes of the new version during a rollout, so that the rollout's `verify` function
   * can test that version.
   */
  #preview: ListeningProxy | undefined;
  #state: "running" | "closing" | "closed" = "running";

  constructor(options: ProxyOptions, clock: Clock) {
    const { protocol, service = "app", table, holdMs, trustedPeers, isHealthy, log } = options;
    super(clock, { holdMs, table, rng: systemRng, atDrainLimit: protocol === "http" ? "cut" : "leave" });
    const isBalancer = trustedAddresses(trustedPeers, "127.0.0.1");
    const visits = new VisitReader(cookieName(service), isBalancer, this.routeOf.bind(this));
    const pool = new IdlePool(clock);
    const limits = options.limits === undefined ? systemLimits(clock) : () => options.limits!;
    const capacity = new Capacity(clock, { limits, isSystemFull, log, onChange: () => this.#endWaitsIfIdle() });
    this.#clock = clock;
    this.#options = options;
    this.#context = { clock, router: this, capacity, visits, pool, turns: new Turns(), isHealthy, log };
    this.#isTrusted = trustedAddresses(trustedPeers);
    this.#listener = new Listener(clock, options, (socket) => this.#accept(socket));
  }

  listen(): Promise<void> {
    return this.#listener.listen();
  }

  async move(host: string): Promise<void> {
    this.#options = { ...this.#options, hosts: [host] };
    await Promise.all([this.#listener.move([host]), this.#preview?.move(host)]);
  }

  override route(routing: Routing): void {
    if (this.#state === "running") {
      const isRefusing = routing.kind === "refuse";
      void this.#listener.set(isRefusing ? "closed" : "open");
      // An idle connection gets no grace here, because a request on it could only get 503.
      this.#setClosing(isRefusing ? 0 : undefined);
      // The preview also works while no old process serves, because the new version may be the cure for that.
      this.#routePreview(routing.pair);
    }
    if (this.#state === "closed") return;
    this.#context.pool.setPorts(routing.keepalivePorts ?? []);
    super.route(routing);
  }

  override async drain(port: number, limitMs: number): Promise<void> {
    await super.drain(port, limitMs);
    this.#context.pool.closeAll();
  }

  override observed(): Observed {
    const previewPort = this.#preview === undefined ? undefined : this.#preview.#listener.port;
    return { ...super.observed(), previewPort };
  }

  async close(limitMs: number): Promise<void> {
    this.#routePreview(undefined);
    if (this.#state === "running") this.#state = "closing";
    // The port closes first. Otherwise callers that are told to close their connections would open new ones at the worst moment.
    await this.#listener.set("closed");
    this.#setClosing(CLOSE_GRACE_MS);
    await this.#waitForCallers(limitMs);
    // The router stops by way of a last route, which a closed proxy would ignore.
    const stopped = this.stop();
    this.#state = "closed";
    await stopped;
    this.#context.pool.closeAll();
    for (const caller of this.#callers) caller.closeUnlessLasting();
  }

  /**
   * Opens, updates, or closes `#preview`, a second proxy that reaches only the new version during a rollout. It is open while the
   * rollout asks for it and the new version has a process.
   */
  #routePreview(pair: Pair | undefined): void {
    if (pair?.hasPreview && pair.newPorts.length > 0) {
      const options = {
        ...this.#options,
        hosts: this.#options.hosts.slice(0, 1),
        port: 0,
        table: undefined,
        limits: PREVIEW_LIMITS,
      };
      this.#preview ??= new ListeningProxy(options, this.#clock);
      this.#preview.route({ kind: "forward", ports: pair.newPorts });
    } else {
      void this.#preview?.close(0);
      this.#preview = undefined;
    }
  }

  #accept(socket: Socket): void {
    socket.on("error", ignoreError);
    if (this.#options.protocol === "tcp") return forwardConnection(socket, this, this.#context.capacity);
    // A socket has no address if its caller has already reset it.
    const address = socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, "");
    if (address === undefined) return void socket.destroy();
    const caller = new CallerConnection(this.#context, socket, this.#isTrusted(address) ? undefined : address);
    this.#callers.add(caller);
    socket.on("close", () => this.#callers.delete(caller));
    if (this.#graceMs !== undefined) caller.setClosing(this.#graceMs);
  }

  #setClosing(graceMs: number | undefined): void {
    if (graceMs === this.#graceMs) return;
    this.#graceMs = graceMs;
    for (const caller of this.#callers) caller.setClosing(graceMs);
  }

  /** Whether no connection is left that `close` waits for. With tcp, it cannot tell a long-lived connection from a request. */
  get #isIdle(): boolean {
    const { count, lastingCount } = this.#context.capacity;
    return count === (this.#options.protocol === "tcp" ? 0 : lastingCount);
  }

  #endWaitsIfIdle(): void {
    if (this.#waitsForCallers.length > 0 && this.#isIdle) for (const end of this.#waitsForCallers.splice(0)) end();
  }

  async #waitForCallers(limitMs: number): Promise<void> {
    if (this.#isIdle) return;
    await new Promise<void>((resolve) => {
      const timer = this.#clock.setTimer(limitMs, resolve);
      this.#waitsForCallers.push(() => {
        timer.cancel();
        resolve();
      });
    });
  }
}
