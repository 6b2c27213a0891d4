import type { ProbeResult } from "@dister/health";
import { canBeSeen } from "@dister/health/internal";
import type { Clock, Rng, Timer } from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import { sleep } from "@dister/types/internal/timers";
import { PacedQueue } from "../health/paced-queue.ts";
import type { PortState } from "./correct.ts";
import { measurePauses } from "./pause-meter.ts";

/** The shortest time between two connections of one node to one port, in milliseconds. */
const PERIOD_MS_MIN = 5_000;
/**
 * The period for each machine of the fleet, in milliseconds. A port then gets 25 connections a second from all machines together.
 * They choose their times at random, so this leaves the room that keeps the busiest second below 50.
 */
const PERIOD_MS_PER_MACHINE = 40;
/** The bounds of one node, for all ports together. */
export const CONNECTIONS_PER_SECOND = 200;
const PORTS_MAX = 10_000;
/** How many connections a program that counts them may see at the usual pace. Each further one doubles the pause that follows it. */
const SEEN_AT_FULL_PACE = 20;
/** The wait of {@link PortWatch.tryNow}, in milliseconds: after the start of the last connection, in all, and between two looks at their results. */
const FIRST_TRY = { lastMs: 300, allMs: 1_000, pollMs: 20 };

export interface Address {
  readonly host: string;
  readonly port: number;
  /** True for MySQL, which blocks a host after it has seen 100 connections without a login. */
  readonly countsConnections: boolean;
}

export interface PortWatchParts {
  readonly connect: (address: Address) => Promise<ProbeResult>;
  readonly machineCount: () => number;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
}

interface Port {
  readonly key: string;
  address: Address;
  state: PortState | undefined;
  /** Whether a connection has started. */
  isTried: boolean;
  /** False while `state` is unknown, or only assumed. */
  hasResult: boolean;
  /** The connections that the program can have counted. */
  seenCount: number;
  timer: Timer;
}

/**
 * Connects to ports again and again. Each port waits for its timer, and then for its turn in the queue.
 * Instances with the same address share a port.
 */
export class PortWatch {
  readonly #parts: PortWatchParts;
  readonly #ports = new Map<string, Port>();
  /** The ports whose last connection was refused, or got no answer. */
  readonly #failed = new Set<Port>();
  readonly #queue: PacedQueue;
  #changeCount = 0;

  constructor(parts: PortWatchParts) {
    this.#parts = parts;
    this.#queue = new PacedQueue(parts.clock, CONNECTIONS_PER_SECOND, (key) => this.#connect(key));
  }

  get hasFailures(): boolean {
    return this.#failed.size > 0;
  }

  /** How often the state of a port has changed. */
  get changeCount(): number {
    return this.#changeCount;
  }

  /** Undefined before the first result, and for an address that checks may not use. */
  stateOf({ host, port }: Pick<Address, "host" | "port">): PortState | undefined {
    return this.#ports.get(writtenAddress(host, port))?.state;
  }

  /**
   * Adds the ports that are new, and tries them as soon as the fleet allows.
   * @param far - these ports wait for as long as the connections to the `near` ones take.
   */
  add(near: readonly Address[], far: readonly Address[]): void {
    const before = this.#ports.size;
    for (const address of near) this.#add(address);
    const waitMs = ((this.#ports.size - before) * 1_000) / CONNECTIONS_PER_SECOND;
    for (const address of far) this.#add(address, waitMs);
  }

  /** Adds a port whose state an earlier process has found. */
  restore(address: Address, state: PortState): void {
    this.#add(address);
    const port = this.#ports.get(writtenAddress(address.host, address.port));
    if (port === undefined) return;
    port.hasResult = true;
    this.#setState(port, state);
  }

  /**
   * Tries those of the added ports at once that have no result yet, and resolves when they have had a moment to answer. The others then
   * count as closed until they do. Returns undefined if there is nothing to wait for.
   */
  tryNow(addresses: readonly Address[]): Promise<void> | undefined {
    const ports = addresses
      .flatMap(({ host, port }) => this.#ports.get(writtenAddress(host, port)) ?? [])
      .filter(({ hasResult }) => !hasResult);
    for (const { key, timer, isTried } of ports) {
      if (isTried) continue;
      timer.cancel();
      this.#queue.addUrgent(key);
    }
    return ports.length === 0 ? undefined : this.#awaitFirstResults(ports);
  }

  stop(): void {
    for (const { timer } of this.#ports.values()) timer.cancel();
    this.#ports.clear();
    this.#queue.clear();
  }

  get #periodMs(): number {
    return Math.max(PERIOD_MS_MIN, this.#fleetPeriodMs);
  }

  /** A client node that no leader has answered yet counts no machine. */
  get #fleetPeriodMs(): number {
    return this.#parts.machineCount() * PERIOD_MS_PER_MACHINE || PERIOD_MS_MIN;
  }

  /** Counts its own pauses, and not the time, so that a node that has stood still reads the results that have come meanwhile. */
  async #awaitFirstResults(ports: readonly Port[]): Promise<void> {
    const { lastMs, allMs, pollMs } = FIRST_TRY;
    const isAwaited = ({ key, hasResult }: Port): boolean => !hasResult && this.#ports.has(key);
    let endMs = lastMs;
    for (let ms = 0; ms < endMs && ports.some(isAwaited); ms += pollMs) {
      if (ports.some(({ isTried }) => !isTried)) endMs = Math.min(allMs, ms + pollMs + lastMs);
      await sleep(this.#parts.clock, pollMs);
    }
    for (const port of ports) if (!port.hasResult) this.#setState(port, "closed");
  }

  /** All machines notice an outage together, so the first connection has a random time. */
  #add(address: Address, waitMs = 0): void {
    const key = writtenAddress(address.host, address.port);
    const known = this.#ports.get(key);
    if (known !== undefined && address.countsConnections) known.address = address;
    if (known !== undefined || this.#ports.size >= PORTS_MAX) return;
    const timer = this.#plan(key, waitMs + this.#parts.rng.next() * this.#fleetPeriodMs);
    this.#ports.set(key, {
      key,
      address,
      state: undefined,
      isTried: false,
      hasResult: false,
      seenCount: 0,
      timer,
    });
  }

  #setState(port: Port, state: PortState | undefined): void {
    if (port.state !== state) this.#changeCount++;
    port.state = state;
    if (state === "closed") this.#failed.add(port);
    else this.#failed.delete(port);
  }

  #plan(key: string, delayMs: number): Timer {
    return this.#parts.clock.setTimer(delayMs, () => this.#queue.add(key));
  }

  #connect(key: string): boolean {
    const port = this.#ports.get(key);
    if (port === undefined) return false;
    const { connect, clock } = this.#parts;
    const longestPause = port.address.countsConnections ? measurePauses(clock) : undefined;
    port.isTried = true;
    port.timer = this.#plan(key, this.#periodMs);
    void connect(port.address).then((result) => {
      const pauseMs = longestPause?.();
      if (this.#ports.get(key) !== port) return;
      this.#setState(port, stateAfter(result) ?? (port.hasResult ? port.state : undefined));
      port.hasResult = true;
      if (!result.ok || pauseMs === undefined || !canBeSeen(pauseMs)) return;
      if (++port.seenCount <= SEEN_AT_FULL_PACE) return;
      port.timer.cancel();
      port.timer = this.#plan(key, this.#periodMs * 2 ** (port.seenCount - SEEN_AT_FULL_PACE));
    });
    return true;
  }
}

/** Any other failure is one of this node, such as a lack of file descriptors, and says nothing about the port. */
function stateAfter({ ok, failure }: ProbeResult): PortState | undefined {
  if (ok) return "open";
  return failure === "refused" || failure === "timeout" || failure === "unreachable" ? "closed" : undefined;
}
