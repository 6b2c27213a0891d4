import type { Clock, Timer } from "@dister/types";
import { HELD_MS } from "../connection/calls.ts";
import type { Connection } from "../connection/connection.ts";

/** The silence after which a connection is closed, in milliseconds. The keep-alive of TCP takes as long. */
export const SILENT_MS = 15_000;

/**
 * Closes the connections of client nodes whose heartbeats have stopped, so that a machine without power frees its place.
 *
 * The keep-alive of TCP ends an idle connection to such a machine. But it does not run while an answer is unacknowledged, and the kernel
 * repeats that answer for a quarter of an hour. So after the answer to a held call, a client node must send something. One that runs
 * sends its next heartbeat, or else one ping. A connection without held calls is never closed here, so a client node can keep one in
 * reserve.
 */
export class SilentClients {
  readonly #clock: Clock;
  /** When each connection that has been silent since was answered, oldest first. So only the first entry needs a timer. */
  readonly #answeredMs = new Map<Connection, number>();
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes a frame of a client node. @param answered - for a call, resolves when it is answered. */
  heard(connection: Connection, answered: Promise<void> | undefined): void {
    this.#answeredMs.delete(connection);
    if (answered === undefined) return;
    const startMs = this.#clock.nowMs();
    void answered.then(() => {
      const nowMs = this.#clock.nowMs();
      if (nowMs - startMs < HELD_MS || connection.closed !== undefined) return;
      this.#answeredMs.getOrInsert(connection, nowMs);
      this.#plan();
    });
  }

  closed(connection: Connection): void {
    this.#answeredMs.delete(connection);
    if (this.#answeredMs.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #plan(): void {
    if (this.#timer !== undefined) return;
    const [oldestMs] = this.#answeredMs.values();
    if (oldestMs === undefined) return;
    this.#timer = this.#clock.setTimer(Math.max(1, oldestMs + SILENT_MS - this.#clock.nowMs()), () => this.#closeDue());
  }

  #closeDue(): void {
    this.#timer = undefined;
    const dueMs = this.#clock.nowMs() - SILENT_MS;
    for (const [connection, answeredMs] of this.#answeredMs) {
      if (answeredMs > dueMs) break;
      connection.close("the client node has stopped its heartbeats");
    }
    this.#plan();
  }
}
