import { setTimeout as delay } from "node:timers/promises";
import { type LocalNode, succeeded } from "./local-node.ts";
import { KEY_PREFIX } from "./plan.ts";

const RETRY_MS = 500;

/** The longest time from the start of a write until it succeeded, with its repetitions. */
export interface Stand {
  readonly api: "dister" | "consul";
  readonly ms: number;
}

/** Writes a key through each of the two APIs of a machine, again and again, until it is stopped. */
export class Writer {
  readonly #pauseMs: number;
  readonly #stopped = new AbortController();
  readonly #stands: Promise<Stand[]>;

  constructor(node: LocalNode, machine: string, pauseMs: number) {
    this.#pauseMs = pauseMs;
    const key = `${KEY_PREFIX}writes/${machine}`;
    this.#stands = Promise.all([
      this.#run("dister", async (value) => succeeded("a write", await node.call("kv.set", { key }, value))),
      this.#run("consul", async (value) => succeeded("a write", await node.consul(`PUT /v1/kv/${key}-consul`, value))),
    ]);
  }

  /** Waits for the attempts that are under way. */
  stop(): Promise<Stand[]> {
    this.#stopped.abort();
    return this.#stands;
  }

  async #run(api: Stand["api"], write: (value: number) => Promise<unknown>): Promise<Stand> {
    const { signal } = this.#stopped;
    const pause = (ms: number): Promise<void> => delay(ms, undefined, { signal }).catch(() => {});
    let longestMs = 0;
    await pause(Math.random() * this.#pauseMs);
    while (!signal.aborted) {
      const startMs = Date.now();
      while (!(await write(startMs).catch(() => signal.aborted))) await pause(RETRY_MS);
      longestMs = Math.max(longestMs, Date.now() - startMs);
      await pause(this.#pauseMs);
    }
    return { api, ms: longestMs };
  }
}
