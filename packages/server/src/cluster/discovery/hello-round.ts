import { type Clock, isDisterError, type NodeId, type NodeInfo, ROLE } from "@dister/types";
import { addressKey, type HelloAddress } from "./peer-address.ts";

/** Shortest and longest time between two hellos to one address, in milliseconds. */
const HELLO_MS_MIN = 100;
const HELLO_MS_MAX = 2_000;
/** The time until the next hello to a server that has no room for this client node, or knows it as removed. */
const FULL_MS = 30_000;

interface Refusal {
  readonly reason: string;
  /** The node is a server that has reached a limit of client nodes. The reason then says what to do. */
  readonly isFull: boolean;
  /** The node is a server that knows this client node as removed. */
  readonly isRemoved: boolean;
}

interface HelloTarget extends HelloAddress {
  nextMs: number;
  waitMs: number;
  underWay: boolean;
  isTried: boolean;
  /** Why the node at this address refused the last hello; null if it did not refuse. */
  refusal: Refusal | null;
  /** The address belongs to this node. */
  isItself: boolean;
  /** The node that last answered at this address. */
  node: Pick<NodeInfo, "id" | "role"> | null;
}

/**
 * Introduces this node (with a "hello" message) at each of a changing set of addresses. It retries each address with its own
 * backoff, until the node at that address is connected.
 */
export class HelloRound {
  readonly #clock: Clock;
  readonly #hello: (address: HelloAddress) => Promise<NodeInfo>;
  readonly #isUp: (id: NodeId) => boolean;
  readonly #routineMs: (smallMs: number) => number;
  readonly #targets = new Map<string, HelloTarget>();

  constructor(parts: {
    clock: Clock;
    hello: (address: HelloAddress) => Promise<NodeInfo>;
    isUp: (id: NodeId) => boolean;
    /** Stretches the time between hellos to an address whose node is known, and is being dialed anyway. */
    routineMs?: ((smallMs: number) => number) | undefined;
  }) {
    this.#routineMs = parts.routineMs ?? ((smallMs) => smallMs);
    this.#clock = parts.clock;
    this.#hello = parts.hello;
    this.#isUp = parts.isUp;
  }

  /** Replaces the set of addresses. Addresses that stay in the set keep their backoff. */
  setAddresses(addresses: readonly HelloAddress[]): void {
    const wanted = new Map(addresses.map((address) => [addressKey(address), address]));
    for (const key of this.#targets.keys()) if (!wanted.has(key)) this.#targets.delete(key);
    for (const [key, address] of wanted) {
      if (this.#targets.has(key)) continue;
      this.#targets.set(key, untried(address));
    }
  }

  /** Forgets the attempts that have led to no connection, so that their addresses are tried again at once. */
  tryAgain(): void {
    for (const [key, target] of this.#targets) if (!this.isSettled(target)) this.#targets.set(key, untried(target));
  }

  /** Returns the reason if something answers at the address, but the handshake with it has failed. */
  refusalAt(address: HelloAddress): Refusal | null {
    return this.#targets.get(addressKey(address))?.refusal ?? null;
  }

  /** True once a hello to the address has been answered or has failed. */
  isTried(address: HelloAddress): boolean {
    return this.#targets.get(addressKey(address))?.isTried ?? false;
  }

  /** True if an address needs no more contact attempts, because the node there is already connected, or is this node itself. */
  isSettled(address: HelloAddress): boolean {
    const target = this.#targets.get(addressKey(address));
    if (target === undefined) return false;
    return target.isItself || (target.node !== null && this.#isUp(target.node.id));
  }

  /** True if it is known what runs at an address: the address is settled, or has a client node, to which no node connects. */
  hasAnswered(address: HelloAddress): boolean {
    return this.isSettled(address) || this.#targets.get(addressKey(address))?.node?.role === ROLE.client;
  }

  /**
   * Puts off the hellos to connected nodes. When such a node is lost, it is dialed anyway, and a hello would be a second handshake.
   * @param isResting - puts off those to all known nodes.
   */
  postpone(isResting: boolean): void {
    const nextMs = this.#clock.nowMs() + this.#routineMs(HELLO_MS_MAX) - HELLO_MS_MAX;
    for (const target of this.#targets.values()) {
      if (target.node !== null && (isResting || this.#isUp(target.node.id))) target.nextMs = nextMs;
    }
  }

  /** Sends the hellos that are due. */
  run(): void {
    const nowMs = this.#clock.nowMs();
    for (const target of this.#targets.values()) {
      if (target.underWay || target.nextMs > nowMs || this.isSettled(target)) continue;
      void this.#sendHello(target);
    }
  }

  async #sendHello(target: HelloTarget): Promise<void> {
    target.underWay = true;
    try {
      const { id, role } = await this.#hello({ host: target.host, raftPort: target.raftPort });
      target.node = { id, role };
      target.refusal = null;
      target.waitMs = HELLO_MS_MAX;
    } catch (error) {
      // `Peers` can contain the node's own address. That address gets no more hellos.
      target.isItself = isDisterError(error, "DISTER_ERR_HANDSHAKE") && error.details["itself"] === true;
      const isRefused = isDisterError(error, "DISTER_ERR_HANDSHAKE") && !target.isItself;
      const isFull = isRefused && error.details["refusal"] === "full";
      const isRemoved = isRefused && error.details["refusal"] === "removed";
      target.refusal = isRefused ? { reason: String(error.details["reason"]), isFull, isRemoved } : null;
      target.waitMs = isFull || isRemoved ? FULL_MS : Math.min(HELLO_MS_MAX, target.waitMs * 2);
    } finally {
      target.underWay = false;
      target.isTried = true;
      const isRoutine = target.node !== null && target.waitMs === HELLO_MS_MAX;
      target.nextMs = this.#clock.nowMs() + (isRoutine ? this.#routineMs(HELLO_MS_MAX) : target.waitMs);
    }
  }
}

function untried({ host, raftPort }: HelloAddress): HelloTarget {
  return {
    host,
    raftPort,
    nextMs: 0,
    waitMs: HELLO_MS_MIN,
    underWay: false,
    isTried: false,
    refusal: null,
    isItself: false,
    node: null,
  };
}
