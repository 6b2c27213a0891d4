import type { Clock } from "@dister/types";

const TURN_MS = 2;
const REQUESTS_PER_TURN = 32;
/** Time between two requests without room. Some must continue, because they displace the replies that are not read. */
const FULL_MS = 10;

/** Lets waiting requests continue in order, for a limited time in each turn of the event loop. */
export class ReplyPacer {
  readonly #clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly #hasRoom: () => boolean;
  readonly #waiting: (() => void)[] = [];
  #isRunning = false;

  /** @param hasRoom - false while earlier replies use too much memory. */
  constructor(clock: Pick<Clock, "nowMs" | "setTimer">, hasRoom: () => boolean) {
    this.#clock = clock;
    this.#hasRoom = hasRoom;
  }

  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (!this.#isRunning) this.#schedule();
    });
  }

  #schedule(): void {
    this.#isRunning = this.#waiting.length > 0;
    if (!this.#isRunning) return;
    if (this.#hasRoom()) this.#release(Math.min(this.#waiting.length, REQUESTS_PER_TURN));
    else this.#clock.setTimer(FULL_MS, () => this.#release(1));
  }

  #release(count: number): void {
    let endMs: number | undefined;
    // A request does its work between two of these callbacks.
    const one = (): void => {
      const nowMs = this.#clock.nowMs();
      endMs ??= nowMs + TURN_MS;
      if (nowMs < endMs) this.#waiting.shift()!();
    };
    for (let at = 0; at < count; at++) setImmediate(one);
    setImmediate(() => this.#schedule());
  }
}
