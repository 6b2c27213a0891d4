/** Holds the idle connections to the processes that have the setting `keepalive`. See packages/supervisor/docs/proxy.md. */
import type { Clock, Timer } from "@dister/types";
import type { ProgramSocket } from "./sockets.ts";

/** The longest time for which a connection stays idle. Programs wait longer before they close it: gunicorn 2 s, and Node.js 5 s. */
export const IDLE_MS_MAX = 1_000;

export class IdlePool {
  readonly #clock: Clock;
  /** The idle connections for each port that has `keepalive`, the most recently used last. */
  readonly #idle = new Map<number, ProgramSocket[]>();
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Sets the ports whose connections are used again. */
  setPorts(ports: readonly number[]): void {
    if (ports.length === this.#idle.size && ports.every((port) => this.#idle.has(port))) return;
    this.closeAll();
    this.#idle.clear();
    for (const port of ports) this.#idle.set(port, []);
  }

  hasKeepalive(port: number): boolean {
    return this.#idle.has(port);
  }

  /** Takes over a connection whose reply is complete. It is closed if its process sends anything more. */
  put(socket: ProgramSocket): void {
    const idle = this.#idle.get(socket.port);
    if (idle === undefined) return void socket.destroy();
    idle.push(socket.on("data", destroy).on("end", destroy).resume());
    this.#timer ??= this.#clock.setTimer(IDLE_MS_MAX, () => this.closeAll());
  }

  take(port: number): ProgramSocket | undefined {
    const idle = this.#idle.get(port) ?? [];
    while (idle.at(-1)?.destroyed) idle.pop();
    return idle.pop()?.off("data", destroy).off("end", destroy);
  }

  closeAll(): void {
    for (const idle of this.#idle.values()) for (const socket of idle.splice(0)) socket.destroy();
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

function destroy(this: ProgramSocket): void {
  this.destroy();
}
