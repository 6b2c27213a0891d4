import { isDeepStrictEqual } from "node:util";
import type { CallOptions } from "@dister/client";
import { isDisterError } from "@dister/types";
import { type Application, TIMEOUT_MS } from "./application.ts";
import type { Workload } from "./workload.ts";
import { textOf, type World } from "./world.ts";

/** The longest delay between two attempts, and time for the last one. */
const LAST_ATTEMPT_MS = 2_500;

/** Reads and writes. Each write has a key of its own, which shows how often it has applied. */
export class Calls implements Workload {
  readonly #world: World;
  readonly #applied = new Set<string>();
  /** The errors that have promised that a write has no effect, by key. */
  readonly #refused = new Map<string, unknown>();
  #count = 0;

  constructor(world: World) {
    this.#world = world;
    world.cluster.listeners.add((event) => {
      if (event.type !== "kv" || !event.key.startsWith("write/")) return;
      if (event.previous !== null) world.fail("write-outcomes", `${event.key} has applied twice`);
      this.#applied.add(event.key);
      this.#checkRefusal(event.key);
    });
  }

  start(application: Application): void {
    const { kv } = application.client;
    const key = `write/${++this.#count}`;
    const kind = application.random.pick(["increment", "increment", "create", "create", "read", "values"]);
    application.spawn(async () => {
      if (kind === "read") await this.#call(application, `the read ${key}`, (options) => kv.get(key, options));
      else if (kind === "values") await this.#values(application, key);
      else if (kind === "increment") await this.#write(application, key, (options) => kv.increment(key, 1, options));
      else await this.#write(application, key, (options) => kv.set(key, "1", { ...options, ifAbsent: true }));
    });
  }

  async #write(application: Application, key: string, call: (options: CallOptions) => Promise<unknown>): Promise<void> {
    const result = await this.#call(application, key, call);
    if (!("error" in result)) {
      if (!this.#applied.has(key)) this.#world.fail("write-outcomes", `${key} has succeeded without an effect`);
      return;
    }
    const { error } = result;
    if (!isDisterError(error)) return;
    if (error.code === "DISTER_ERR_UNKNOWN_OUTCOME") {
      this.#world.count("unknown outcomes");
      if (typeof error.details["requestId"] !== "string")
        this.#world.fail("write-outcomes", `${key} has no request id`);
      return;
    }
    this.#refused.set(key, error);
    this.#checkRefusal(key);
  }

  /** What no fault should change: an unknown option, and a value that is not text. */
  async #values(application: Application, key: string): Promise<void> {
    const world = this.#world;
    const { kv } = application.client;
    const bytes = Uint8Array.of(0xff, 0);
    const misspelled = { timeoutMs: TIMEOUT_MS, ttl: 1_000 };
    const refused = await application.await(key, "options", kv.set(`${key}/option`, "", misspelled));
    if (!("error" in refused && isDisterError(refused.error, "DISTER_ERR_INVALID")))
      world.fail("options", "ttl is accepted");
    const read = await application.await(
      key,
      "time-limits",
      kv.set(key, bytes).then(() => kv.record(key)),
    );
    if ("value" in read && read.value !== undefined && !isDeepStrictEqual(read.value.value, bytes))
      world.fail("bytes", `${key} is ${JSON.stringify(read.value.value)}`);
  }

  #checkRefusal(key: string): void {
    if (!this.#applied.has(key) || !this.#refused.has(key)) return;
    this.#world.fail("write-outcomes", `${key} has applied in spite of ${textOf(this.#refused.get(key))}`);
  }

  async #call(application: Application, what: string, call: (options: CallOptions) => Promise<unknown>) {
    const world = this.#world;
    const { random, host, routes } = application;
    const timeoutMs = random.pick([TIMEOUT_MS, TIMEOUT_MS, TIMEOUT_MS, 3_000, 500, 5]);
    const signal = random.chance(0.15) ? application.signal() : undefined;
    const startMs = world.nowMs;
    const runningMs = host.runningMs;
    const result = await application.await(what, "time-limits", call({ timeoutMs, signal }));
    const tookMs = world.nowMs - startMs;
    const ranMs = host.runningMs - runningMs;
    world.count("calls");
    if (ranMs > timeoutMs + 2) world.fail("time-limits", `${what} has taken ${ranMs.toFixed(0)} of ${timeoutMs} ms`);
    if (!("error" in result) || signal?.aborted || application.isClosing) return result;
    world.count("failed calls");
    if (!isDisterError(result.error)) world.fail("time-limits", `${what} has thrown ${textOf(result.error)}`);
    if (timeoutMs < TIMEOUT_MS || host.isPaused || ranMs < tookMs - 1) return result;
    // An attempt at a node that fails can use its whole share of the time.
    const lastFaultMs = startMs + timeoutMs - timeoutMs / routes.length - LAST_ATTEMPT_MS;
    const wasOneUsable = routes.some(({ disturbedMs }) => disturbedMs < startMs - TIMEOUT_MS);
    const haveAllRecovered = routes.every(({ disturbedMs }) => disturbedMs < lastFaultMs);
    if (wasOneUsable || haveAllRecovered || tookMs < timeoutMs - LAST_ATTEMPT_MS) {
      const why = wasOneUsable ? "although a node was usable" : haveAllRecovered ? "after the faults" : "early";
      world.fail(
        "time-limits",
        `${application.name}: ${what} has failed ${why}, after ${tookMs.toFixed(0)} ms: ${textOf(result.error)}`,
      );
    }
    return result;
  }
}
