import type { Socket } from "node:net";
import type { Clock, Timer } from "@dister/types";
import { destroy } from "./sockets.ts";

/**
 * How long an unused connection to a process is kept. That is shorter than the limit of common programs (gunicorn has 2 s), and
 * it soon frees a program that gives each connection a thread.
 */
const POOL_IDLE_MS = 1_000;

interface Idle {
  readonly port: number;
  readonly socket: Socket;
  readonly timer: Timer;
}

/** Holds the proxy's idle keep-alive connections to the program's processes, so that later requests can reuse them. */
export class IdlePool {
  readonly #clock: Clock;
  /** The idle connections, least recently used first. */
  readonly #idle: Idle[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  put(port: number, socket: Socket): void {
    const timer = this.#clock.setTimer(POOL_IDLE_MS, () => this.#remove(this.#idle.indexOf(idle)).destroy());
    const idle = { port, socket, timer };
    this.#idle.push(idle);
    // Close an idle connection that receives data, because those bytes would be mistaken for the reply to the next request.
    socket.on("data", destroy).on("end", destroy);
  }

  /** Returns the most recently used connection to a port, so that surplus connections expire. */
  take(port: number): Socket | undefined {
    const index = this.#idle.findLastIndex((idle) => idle.port === port && !idle.socket.destroyed);
    return index < 0 ? undefined : this.#remove(index);
  }

  /** Closes the connections to one port, or to all. */
  close(port?: number): void {
    for (let index = this.#idle.length - 1; index >= 0; index--) {
      if (port === undefined || this.#idle[index]!.port === port) this.#remove(index).destroy();
    }
  }

  #remove(index: number): Socket {
    const { socket, timer } = this.#idle.splice(index, 1)[0]!;
    timer.cancel();
    return socket.off("data", destroy).off("end", destroy);
  }
}
