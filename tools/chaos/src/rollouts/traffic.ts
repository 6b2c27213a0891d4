import { get } from "node:http";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";

const PAUSE_MS = 50;
/** A status of 404 counts only if callers from several addresses get it. */
const CALLER_COUNT = 250;

/** Sends one request after the other to each proxy. Like a web server with a fixed list, it ignores what the cluster thinks of them. */
export class Traffic {
  /** The number of requests for each status, and for `no reply`. */
  readonly counts = new Map<string, number>();
  readonly #urls = new Map<string, string>();
  readonly #signal: AbortSignal;
  #sentCount = 0;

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
        const headers = { "x-forwarded-for": `198.51.100.${1 + (this.#sentCount++ % CALLER_COUNT)}` };
        const request = get(this.#urls.get(instance)!, { headers }, (response) =>
          resolve(String(response.resume().statusCode)),
        );
        request.on("error", () => resolve("no reply"));
      });
      this.counts.set(outcome, (this.counts.get(outcome) ?? 0) + 1);
      await sleep(systemClock, PAUSE_MS);
    }
  }
}
