import { isDeepStrictEqual } from "node:util";
import { type Client, connect, type Value } from "@dister/client";
import { isDisterError } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Api } from "../api.ts";
import { waitFor } from "../wait-for.ts";

const PREFIX = "data/";
const KEYS = 20;
/** Far below the 1,000 entries per second that a restore assumes. */
const PAUSE_MS = 20;
const CATCH_UP_MS = 30_000;

/** Programs that write, lock, and watch, and are never restarted. */
export class RunningClients {
  readonly violations: string[] = [];
  /** Number of verified values of each kind. */
  readonly counts = new Map<string, number>();
  readonly #highest = new Map<string, number>();
  readonly #ending = new AbortController();
  readonly #client: Client;
  readonly #socket: Client;
  readonly #mirrors: Map<string, Value>[] = [];
  readonly #loops: readonly Promise<void>[];
  #isWriting = true;

  constructor(api: Api) {
    this.#client = connect({ urls: api.urlsFrom(0), transport: "http" });
    this.#socket = connect({ urls: api.urlsFrom(api.nodeCount - 1) });
    this.#loops = [this.#client, this.#socket].flatMap((client) => [
      this.#repeat((turn) => this.#write(client, turn)),
      this.#repeat(() => this.#increasing("fencing token", () => lockOnce(client))),
      this.#watch(client),
    ]);
  }

  /** Writes a key that is in no earlier backup and is never written again, so that only `compacted` removes it from a watcher. */
  async mark(name: string): Promise<void> {
    await this.#increasing(
      "log id",
      async () => (await this.#client.kv.set(PREFIX + name, "", { timeoutMs: CATCH_UP_MS })).logId,
    );
  }

  /** Pauses the writers until every watcher has the keys of the cluster. */
  async verifyWatchers(): Promise<void> {
    this.#isWriting = false;
    const isEqual = async (): Promise<boolean> => {
      const stored = new Map<string, Value>();
      for await (const { key, value } of this.#client.kv.list()) stored.set(key, value);
      return this.#mirrors.every((mirror) => isDeepStrictEqual(mirror, stored));
    };
    if (!(await waitFor(() => isEqual().catch(() => false), CATCH_UP_MS))) {
      this.violations.push(`a watcher does not have the keys of the cluster after ${CATCH_UP_MS} ms`);
    }
    this.#isWriting = true;
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    await Promise.all(this.#loops);
    await this.#socket.close();
  }

  async #repeat(act: (turn: number) => Promise<void>): Promise<void> {
    for (let turn = 0; !this.#ending.signal.aborted; turn++) {
      await act(turn).catch((error: unknown) => {
        // While the cluster is replaced, any call can fail.
        if (!isDisterError(error)) throw error;
      });
      await sleep(systemClock, PAUSE_MS);
    }
  }

  async #write(client: Client, turn: number): Promise<void> {
    if (!this.#isWriting) return;
    await this.#increasing("log id", async () => (await client.kv.set(PREFIX + (turn % KEYS), String(turn))).logId);
  }

  /** A call must return a higher number than all calls of its kind that ended before it started. */
  async #increasing(kind: string, call: () => Promise<number>): Promise<void> {
    const before = this.#highest.get(kind) ?? 0;
    const number = await call();
    if (number <= before) this.violations.push(`${kind} ${number} after ${before}`);
    this.#highest.set(kind, Math.max(number, this.#highest.get(kind) ?? 0));
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
  }

  async #watch(client: Client): Promise<void> {
    const mirror = new Map<string, Value>();
    const modifyIndexes = new Map<string, number>();
    this.#mirrors.push(mirror);
    for await (const event of client.watch({ prefix: PREFIX }, { signal: this.#ending.signal })) {
      this.counts.set(event.type, (this.counts.get(event.type) ?? 0) + 1);
      if (event.type === "compacted") mirror.clear();
      if (event.type !== "put") continue;
      const { key, value, modifyIndex } = event;
      const before = modifyIndexes.get(key) ?? 0;
      if (modifyIndex < before) this.violations.push(`modify index ${modifyIndex} of ${key} after ${before}`);
      modifyIndexes.set(key, modifyIndex);
      mirror.set(key, value);
    }
  }
}

async function lockOnce(client: Client): Promise<number> {
  const lock = await client.lock("lock", { ttlMs: 2_000, waitMs: 5_000 });
  // Otherwise the lease expires.
  await lock.release().catch(() => undefined);
  return lock.token;
}
