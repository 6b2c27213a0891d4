/** Decides which connections to the program are used again, and holds them meanwhile. See docs/internals/proxy.md. */
import type { Clock, Timer } from "@dister/types/internal";
import type { ProgramSocket } from "./sockets.ts";

/**
 * A connection is used again only within the period in which it was opened. That saves nearly all connections under load, and soon
 * frees a program that gives each connection a thread.
 */
export const REUSE_PERIOD_MS = 200;
/** With fewer GETs in a period, new connections cost little, and are safe from any program. */
export const BUSY_GET_COUNT = 40;

/**
 * What is known about the process at a port. A process is in none of the states until its first reply with a `Connection` header.
 * - `trusted`: it has sent that header, so its server takes care of connections. It is asked to keep them alive.
 * - `distrusted`: it has sent bytes that belong to no reply. Each later request gets a connection of its own.
 */
type Trust = "trusted" | "distrusted";

export class IdlePool {
  readonly #clock: Clock;
  readonly #trust = new Map<number, Trust>();
  /** The idle connections of the present period, the most recently used last. */
  readonly #idle = new Map<number, ProgramSocket[]>();
  /** The connections that have been opened for reuse in the present period. */
  #young = new WeakSet<ProgramSocket>();
  #timer: Timer | undefined;
  /** The GETs since `sinceMs`, which lies at most one period back, and whether the period before was busy. */
  #load = { sinceMs: Number.NEGATIVE_INFINITY, getCount: 0, wasBusy: false };
  readonly #onStrayBytes: (this: ProgramSocket) => void;

  constructor(clock: Clock) {
    const distrust = (port: number): void => this.distrust(port);
    this.#clock = clock;
    this.#onStrayBytes = function () {
      distrust(this.port);
    };
  }

  /** Counts a GET, and returns whether it should ask its process to keep the connection alive. */
  admitsGet(port: number): boolean {
    const nowMs = this.#clock.nowMs();
    const { sinceMs, getCount } = this.#load;
    if (nowMs - sinceMs >= REUSE_PERIOD_MS) {
      const wasBusy = getCount >= BUSY_GET_COUNT && nowMs - sinceMs < 2 * REUSE_PERIOD_MS;
      this.#load = { sinceMs: nowMs, getCount: 0, wasBusy };
    }
    const isBusy = ++this.#load.getCount > BUSY_GET_COUNT || this.#load.wasBusy;
    return isBusy && this.#trust.get(port) === "trusted";
  }

  /** Has no effect on a process that is distrusted. */
  trust(port: number): void {
    if (!this.#trust.has(port)) this.#trust.set(port, "trusted");
  }

  distrust(port: number): void {
    this.#trust.set(port, "distrusted");
    this.close(port);
  }

  /** Records a new connection, so that it can be put into the pool until the period ends. */
  adopt(socket: ProgramSocket): void {
    this.#young.add(socket);
    this.#timer ??= this.#clock.setTimer(REUSE_PERIOD_MS, () => this.closeAll());
  }

  /** Takes over a connection whose reply is complete, and closes it if it may not be used again. */
  put(socket: ProgramSocket): void {
    if (!this.#young.has(socket) || this.#trust.get(socket.port) !== "trusted") return void socket.destroy();
    socket.on("data", this.#onStrayBytes).on("end", destroy).resume();
    const idle = this.#idle.get(socket.port) ?? [];
    idle.push(socket);
    this.#idle.set(socket.port, idle);
  }

  take(port: number): ProgramSocket | undefined {
    const idle = this.#idle.get(port) ?? [];
    while (idle.at(-1)?.destroyed) idle.pop();
    return idle.pop()?.off("data", this.#onStrayBytes).off("end", destroy);
  }

  /** Closes the idle connections to a process. */
  close(port: number): void {
    for (const socket of this.#idle.get(port) ?? []) socket.destroy();
    this.#idle.delete(port);
  }

  /** Forgets a process that has ended. */
  forget(port: number): void {
    this.close(port);
    this.#trust.delete(port);
  }

  /** Ends the present period. */
  closeAll(): void {
    for (const port of this.#idle.keys()) this.close(port);
    this.#young = new WeakSet();
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

function destroy(this: ProgramSocket): void {
  this.destroy();
}
