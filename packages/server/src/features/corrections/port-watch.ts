import type { ProbeResult } from "@dister/health";
import type { Clock, Rng, Timer } from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import { PacedQueue } from "../health/paced-queue.ts";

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

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** What a connection has found. A refusal comes from a machine that is there. */
export type PortAnswer = "accepted" | "refused" | "silent";

export interface PortWatchParts {
  readonly connect: (address: Address) => Promise<ProbeResult>;
  readonly machineCount: () => number;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
}

interface Port {
  readonly address: Address;
  answer: PortAnswer | undefined;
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
  readonly #repeatMsMin: number;

  /** @param repeatMsMin - lengthens the time between two connections to a port, but does not delay the first. */
  constructor(parts: PortWatchParts, repeatMsMin = 0) {
    this.#repeatMsMin = repeatMsMin;
    this.#parts = parts;
    this.#queue = new PacedQueue(parts.clock, CONNECTIONS_PER_SECOND, (key) => this.#connect(key));
  }

  get hasFailures(): boolean {
    return this.#failed.size > 0;
  }

  /** Undefined before the first result, and for an address that checks may not use. */
  lastAnswer({ host, port }: Address): PortAnswer | undefined {
    return this.#ports.get(writtenAddress(host, port))?.answer;
  }

  /**
   * Adds the ports that are new. All machines notice an outage together, so the first connection has a random time within a period.
   * @param far - these ports wait for as long as the connections to the `near` ones take.
   */
  add(near: readonly Address[], far: readonly Address[]): void {
    const before = this.#ports.size;
    for (const address of near) this.#add(address, 0);
    const waitMs = ((this.#ports.size - before) * 1_000) / CONNECTIONS_PER_SECOND;
    for (const address of far) this.#add(address, waitMs);
  }

  keepOnly(addresses: readonly Address[]): void {
    const kept = new Set(addresses.map(({ host, port }) => writtenAddress(host, port)));
    for (const [key, port] of this.#ports) {
      if (kept.has(key)) continue;
      port.timer.cancel();
      this.#failed.delete(port);
      this.#ports.delete(key);
    }
  }

  stop(): void {
    for (const { timer } of this.#ports.values()) timer.cancel();
    this.#queue.clear();
  }

  get #periodMs(): number {
    return Math.max(PERIOD_MS_MIN, this.#parts.machineCount() * PERIOD_MS_PER_MACHINE);
  }

  #add(address: Address, waitMs: number): void {
    const key = writtenAddress(address.host, address.port);
    if (this.#ports.has(key) || this.#ports.size >= PORTS_MAX) return;
    const timer = this.#plan(key, waitMs + this.#parts.rng.next() * this.#periodMs);
    this.#ports.set(key, { address, answer: undefined, timer });
  }

  #plan(key: string, delayMs: number): Timer {
    return this.#parts.clock.setTimer(delayMs, () => this.#queue.add(key));
  }

  #connect(key: string): boolean {
    const port = this.#ports.get(key);
    if (port === undefined) return false;
    port.timer.cancel();
    port.timer = this.#plan(key, Math.max(this.#periodMs, this.#repeatMsMin));
    void this.#parts.connect(port.address).then((result) => {
      port.answer = answerOf(result);
      const hasFailed = port.answer === "refused" || port.answer === "silent";
      if (hasFailed && this.#ports.get(key) === port) this.#failed.add(port);
      else this.#failed.delete(port);
    });
    return true;
  }
}

/** Any other failure is one of this node, such as a lack of file descriptors, and says nothing about the port. */
export function answerOf({ ok, failure }: ProbeResult): PortAnswer | undefined {
  if (ok) return "accepted";
  if (failure === "refused") return "refused";
  return failure === "timeout" || failure === "unreachable" ? "silent" : undefined;
}
