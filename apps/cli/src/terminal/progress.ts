import type { Clock } from "@dister/types";
import { systemClock } from "@dister/types/system";
import type { Io } from "./io.ts";

const INTERVAL_MS = 200;

/** The progress of long work, in one line on a terminal. Short work shows nothing. */
export class Progress {
  readonly #stderr: Io["stderr"];
  readonly #clock: Pick<Clock, "nowMs">;
  #nextMs: number;
  #isShown = false;

  constructor({ stderr }: Pick<Io, "stderr">, clock: Pick<Clock, "nowMs"> = systemClock) {
    this.#stderr = stderr;
    this.#clock = clock;
    this.#nextMs = clock.nowMs() + INTERVAL_MS;
  }

  show(text: string): void {
    const nowMs = this.#clock.nowMs();
    if (this.#stderr.isTTY !== true || nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + INTERVAL_MS;
    this.#isShown = true;
    this.#stderr.write(`\r${text}\u001b[K`);
  }

  /** Removes the line. */
  end(): void {
    if (this.#isShown) this.#stderr.write("\r\u001b[K");
    this.#isShown = false;
  }
}
