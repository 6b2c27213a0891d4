import type { Random } from "../simulation/random.ts";
import type { Simulation } from "../simulation/simulation.ts";
import type { Host } from "./host.ts";

/** The network between the machine of an application and the address of a node. Each fault is a count, because faults overlap. */
export class Route {
  readonly name: string;
  readonly connections = new Set<Connection>();
  /** `silent`: nothing arrives until the fault ends. `proxy`: new connections get status 502, `noSockets`: upgrades get 400. */
  readonly faults = { silent: 0, refused: 0, slow: 0, proxy: 0, noSockets: 0 };
  /** What happens to the connection of the next reply, instead of its delivery. */
  nextReply: "reset" | "lost" | undefined;
  /** Last time at which a call over this route could have failed. */
  disturbedMs = 0;
  readonly #simulation: Simulation;
  readonly #random: Random;
  #held: (() => void)[] = [];

  constructor(simulation: Simulation, name: string) {
    this.name = name;
    this.#simulation = simulation;
    this.#random = simulation.random(name);
  }

  get hasFault(): boolean {
    const { silent, refused, slow, proxy } = this.faults;
    return silent + refused + slow + proxy > 0 || this.nextReply !== undefined;
  }

  /** Runs an action when a packet would arrive. */
  carry(label: string, arrive: () => void): void {
    const delayMs = this.faults.slow > 0 ? this.#random.between(50, 900) : this.#random.between(0.1, 3);
    this.#simulation.after(delayMs, label, () => {
      if (this.faults.silent > 0) this.#held.push(() => this.carry(label, arrive));
      else arrive();
    });
  }

  /** Sends again what a silence has held back. */
  retransmit(): void {
    for (const again of this.#held.splice(0)) again();
  }

  trace(text: string): void {
    this.#simulation.trace.line(`  ${text}`);
  }
}

export interface Listener {
  readonly received: (text: string) => void;
  readonly closed: () => void;
}

/** Like TCP: each direction delivers in order, also what was sent before its sender has closed, or nothing more at all. */
export class Connection {
  readonly name: string;
  readonly route: Route;
  readonly client: End;
  readonly node: End;

  constructor(route: Route, name: string) {
    this.name = name;
    this.route = route;
    this.client = new End(this, `${name} up`, () => this.node);
    this.node = new End(this, `${name} down`, () => this.client);
    route.connections.add(this);
  }

  /** From now on, all that an end sends is lost. */
  lose(direction: "both" | "up" | "down"): void {
    if (direction !== "down") this.client.isLost = true;
    if (direction !== "up") this.node.isLost = true;
  }

  reset(): void {
    this.lose("both");
    this.client.close();
    this.node.close();
  }
}

class End {
  isClosed = false;
  isLost = false;
  readonly #connection: Connection;
  readonly #label: string;
  readonly #peer: () => End;
  readonly #sent: (() => void)[] = [];
  #owner: { readonly host: Host; readonly listener: Listener } | undefined;

  constructor(connection: Connection, label: string, peer: () => End) {
    this.#connection = connection;
    this.#label = label;
    this.#peer = peer;
  }

  listen(host: Host, listener: Listener): void {
    this.#owner = { host, listener };
  }

  send(text: string): void {
    if (this.isClosed) return;
    const { route, node } = this.#connection;
    route.trace(`${this.#label}: ${text}`);
    if (this === node && route.nextReply !== undefined && text.includes('"result"')) {
      if (route.nextReply === "reset") this.#connection.reset();
      this.isLost = true;
      route.nextReply = undefined;
    }
    this.transmit(() => this.#peer().#receive(text));
  }

  /** Runs an action at the other end, in the order of all that this end sends. */
  transmit(arrive: () => void): void {
    if (this.isLost) return;
    this.#sent.push(arrive);
    this.#connection.route.carry(this.#label, () => this.isLost || this.#sent.shift()!());
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.transmit(() => this.#peer().close());
    if (this.#peer().isClosed) this.#connection.route.connections.delete(this.#connection);
    const owner = this.#owner;
    owner?.host.defer(() => owner.listener.closed());
  }

  #receive(text: string): void {
    const owner = this.#owner;
    if (!this.isClosed) owner?.host.run(() => owner.listener.received(text));
  }
}
