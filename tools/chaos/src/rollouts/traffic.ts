import { get } from "node:http";
import { sleep } from "@dister/model";
import { systemClock } from "@dister/types/system";

const PAUSE_MS = 50;

/** Sends one request after the other to each proxy. Like a web server with a fixed list, it ignores what the cluster thinks of them. */
export class Traffic {
  /** The number of requests for each status, and for `no reply`. */
  readonly counts = new Map<string, number>();
  readonly #urls = new Map<string, string>();
  readonly #signal: AbortSignal;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  /** Adds an instance, or changes its address. */
  sendTo(instance: string, url: string): void {
    const isNew = !this.#urls.has(instance);
    this.#urls.set(instance, url);
    if (isNew) void this.#keepSending(instance);
  }

  async #keepSending(instance: string): Promise<void> {
    while (!this.#signal.aborted) {
      const outcome = await new Promise<string>((resolve) => {
        const request = get(this.#urls.get(instance)!, (response) => resolve(String(response.resume().statusCode)));
        request.on("error", () => resolve("no reply"));
      });
      this.counts.set(outcome, (this.counts.get(outcome) ?? 0) + 1);
      await sleep(systemClock, PAUSE_MS);
    }
  }
}
