import { type Clock, LIMITS } from "@dister/types";
import { TOO_LONG } from "../connection/handshake.ts";
import { UNFINISHED_MAX } from "./handshake-queue.ts";

/** How many unproven dialers can have further time at once. The rest of the queue's room stays in use by those with three seconds. */
export const SLOW_MAX = UNFINISHED_MAX / 2;

/** An incoming handshake. */
export interface Timed {
  /** True once the dialer has shown the certificate of a client node. */
  isClient(): boolean;
  /** True once the dialer's first message was complete and valid, so that this node has replied. */
  isAnswered(): boolean;
  close(reason: string): void;
}

/**
 * Ends the incoming handshakes that take too long. One that is under way gets further time, because closing it would waste its
 * costly part. The dialer would repeat that part, so machines that are short of CPU time after an outage would never connect.
 */
export class HandshakeDeadlines {
  readonly #clock: Clock;
  readonly #slow = new Set<Timed>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts the time of a handshake. @returns the function to call when the handshake is complete, or its connection has closed. */
  watch(handshake: Timed): () => void {
    const close = (): void => handshake.close(TOO_LONG);
    let timer = this.#clock.setTimer(LIMITS.handshakeTimeoutMs, () => {
      if (this.#extends(handshake)) timer = this.#clock.setTimer(LIMITS.handshakeWaitMsMax, close);
      else close();
    });
    return () => {
      timer.cancel();
      this.#slow.delete(handshake);
    };
  }

  #extends(handshake: Timed): boolean {
    if (handshake.isClient()) return true;
    if (!handshake.isAnswered() || this.#slow.size >= SLOW_MAX) return false;
    this.#slow.add(handshake);
    return true;
  }
}
