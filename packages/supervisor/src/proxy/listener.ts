/** The port of the proxy, which is closed and opened again as the route changes. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import type { Clock, Timer } from "@dister/types";
import { CALLER_SOCKETS } from "./sockets.ts";

/** The pause before the next try to open the port again. */
const REOPEN_PAUSE_MS = 1_000;
/** How long closing waits for a moment in which no connection arrives. */
const QUIET_WAIT_MS_MAX = 1_000;
/** The longest turn of the event loop that counts as quiet. A longer turn may have missed a connection that arrived during it. */
const QUIET_TURN_MS_MAX = 0.2;
/** The errors of `listen` on a machine that lacks an address, or all of IPv6. */
const MISSING_ADDRESS = ["EADDRNOTAVAIL", "EAFNOSUPPORT"];
/** The number of connections that can wait to be accepted. */
const BACKLOG = 4_096;

type PortState = "open" | "closed";

export interface ListenerOptions {
  readonly hosts: readonly string[];
  readonly port: number;
  readonly log: (line: string) => void;
}

/**
 * Opens and closes the proxy's port. The port is open at all of its addresses, or at none. Changes run one after another, and
 * each moves to the state that was last asked for.
 */
export class Listener {
  readonly #clock: Clock;
  #options: ListenerOptions;
  readonly #accept: (socket: Socket) => void;
  readonly #servers: Server[] = [];
  #wanted: PortState = "open";
  #changes = Promise.resolve();
  #nextTry: Timer | undefined;
  #hasLoggedFailure = false;
  #acceptCount = 0;

  constructor(clock: Clock, options: ListenerOptions, accept: (socket: Socket) => void) {
    this.#clock = clock;
    this.#options = options;
    this.#accept = accept;
  }

  /** The port while it is open. The system chooses it if the option is 0. */
  get port(): number | undefined {
    return (this.#servers[0]?.address() as AddressInfo | undefined)?.port;
  }

  /** Opens the port for the first time. Rejects with the system's error. */
  async listen(): Promise<void> {
    for (const [index, host] of this.#options.hosts.entries()) {
      try {
        this.#servers.push(await this.#listenAt(host));
      } catch (error) {
        if (index > 0 && MISSING_ADDRESS.includes((error as NodeJS.ErrnoException).code ?? "")) continue;
        this.#closeServers();
        throw error;
      }
    }
  }

  /** Opens or closes the port. Never rejects: a failure to open is logged, and tried again. Accepted connections stay open. */
  set(wanted: PortState): Promise<void> {
    this.#wanted = wanted;
    this.#changes = this.#changes.then(() => {
      this.#nextTry?.cancel();
      return this.#wanted === "open" ? this.#reopen() : this.#close();
    });
    return this.#changes;
  }

  /** Closes the port at its present addresses, and opens it at others unless it is to stay closed. Never rejects. */
  move(hosts: readonly string[]): Promise<void> {
    this.#changes = this.#changes.then(async () => {
      await this.#close();
      this.#options = { ...this.#options, hosts };
    });
    return this.set(this.#wanted);
  }

  async #listenAt(host: string): Promise<Server> {
    const { hosts, port, log } = this.#options;
    const server = createServer(CALLER_SOCKETS).on("connection", (socket) => {
      this.#acceptCount++;
      this.#accept(socket);
    });
    await once(server.listen({ host, port, backlog: BACKLOG, ipv6Only: hosts.length > 1 }), "listening");
    return server.on("error", (error) => log(`Could not accept a connection at port ${port}: ${error.message}`));
  }

  async #reopen(): Promise<void> {
    if (this.#servers.length > 0) return;
    const { port, log } = this.#options;
    try {
      await this.listen();
      if (this.#hasLoggedFailure) log(`Port ${port} is open again.`);
      this.#hasLoggedFailure = false;
    } catch (error) {
      if (!this.#hasLoggedFailure)
        log(`Could not open port ${port} again, and will keep trying: ${(error as Error).message}`);
      this.#hasLoggedFailure = true;
      this.#nextTry = this.#clock.setTimer(REOPEN_PAUSE_MS, () => void this.set(this.#wanted));
    }
  }

  async #close(): Promise<void> {
    if (this.#servers.length === 0) return;
    await this.#waitForQuiet();
    this.#closeServers();
  }

  #closeServers(): void {
    for (const server of this.#servers.splice(0)) server.close();
  }

  /**
   * Waits for a quiet moment to close the port. Closing resets the connections that wait to be accepted, and nginx does not retry a POST
   * that it has sent on one of them. Node.js accepts one connection in each turn of its event loop, so this waits for a short
   * turn that accepted none.
   */
  async #waitForQuiet(): Promise<void> {
    const endMs = performance.now() + QUIET_WAIT_MS_MAX;
    // Skip the rest of the current turn, which may not poll for connections any more.
    await setImmediate();
    for (let isQuiet = false; !isQuiet && performance.now() < endMs;) {
      const [countBefore, startMs] = [this.#acceptCount, performance.now()];
      await setImmediate();
      isQuiet = this.#acceptCount === countBefore && performance.now() - startMs < QUIET_TURN_MS_MAX;
    }
  }
}
