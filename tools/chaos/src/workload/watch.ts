import type { Client as Library, WatchEvent } from "@dister/client";
import { checkWatches, type KeyChange, type WatchedEvent, type WatchStream } from "@dister/linearizability";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Call } from "../api.ts";
import { waitFor } from "../wait-for.ts";
import { Client, type Workload, type WorkloadParts } from "./workload.ts";

const HOT_KEYS = 6;
/** More than a page of the current state, so that changes happen between its pages. */
const COLD_KEYS = 700;
/** One of the hot keys. */
const WATCHED_ALONE = "0100";
const WATCHERS_PER_NODE = 2;
/** Attempts in a healed cluster, after which an unknown outcome is a violation. */
const SETTLE_TRIES = 20;
const REPEAT_MS = 100;
/** Time limit until all watches have received the last change. */
const CATCH_UP_MS = 45_000;

/** A write that is repeated with its request id until its outcome is known. */
interface Write {
  readonly call: Call;
  readonly values: readonly (readonly [key: string, value: string | null])[];
}

/** A watch in progress. */
interface Stream extends WatchStream {
  readonly events: WatchedEvent[];
  /** Log id up to which all changes were received; undefined while the current state is received. */
  cursor: number | undefined;
  /** Log id of the last event. */
  reached: number;
  until?: number | undefined;
  isEnded: boolean;
}

/**
 * Many changes, and watches at all nodes that end and continue anywhere, from their last change, an earlier one, or the current
 * state. Each receives every change once and in order, or `compacted` and the correct state.
 */
export class WatchWorkload implements Workload {
  readonly name = "watch";
  readonly perSecond: number;
  readonly #parts: WorkloadParts;
  readonly #client: Client;
  /** Half of the watches use them. */
  readonly #sockets: readonly Library[];
  readonly #changes: KeyChange[] = [];
  readonly #unknown: Write[] = [];
  readonly #streams: Stream[] = [];
  readonly #violations: string[] = [];
  readonly #ending = new AbortController();
  #lastLogId = 0;
  #writes = 0;
  /** From then on, watches continue until they have received everything. */
  #isSettling = false;

  constructor(parts: WorkloadParts, perSecond = 50) {
    this.perSecond = perSecond;
    this.#parts = parts;
    this.#client = new Client(this.name, parts);
    this.#sockets = Array.from({ length: parts.api.nodeCount }, (_, node) => parts.connectSocket(node));
  }

  get evidence(): readonly object[] {
    return [...this.#changes, ...this.#streams];
  }

  async step(): Promise<void> {
    const isFirst = this.#writes === 0;
    const write = this.#nextWrite();
    if (isFirst) for (let i = 0; i < this.#parts.api.nodeCount * WATCHERS_PER_NODE; i++) void this.#watch(i);
    if ((await this.#send(write)) === "unknown") this.#unknown.push(write);
  }

  #nextWrite(): Write {
    const { chance, prefix } = this.#parts;
    const keyOf = (position: number): string => `${prefix}${String(position).padStart(4, "0")}`;
    if (this.#writes === 0) return this.#writeOf(Array.from({ length: COLD_KEYS }, (_, i) => keyOf(i)));
    // The hot keys are on all pages of the current state.
    const hot = Array.from({ length: HOT_KEYS }, (_, i) => keyOf((i + 1) * 100));
    if (chance.is(0.15)) return this.#deletionOf(chance.one(hot));
    return this.#writeOf(chance.some(hot, chance.is(0.2) ? 3 : 1));
  }

  #writeOf(keys: readonly string[]): Write {
    const number = String(++this.#writes);
    const values = keys.map((key) => [key, number] as const);
    const requestId = `${this.#parts.prefix}${number}`;
    return {
      call: { method: "POST", path: "/api/v1/batch/set-keys", body: Object.fromEntries(values), requestId },
      values,
    };
  }

  #deletionOf(key: string): Write {
    const requestId = `${this.#parts.prefix}${++this.#writes}`;
    return {
      call: { method: "POST", path: "/api/v1/batch/delete-keys", body: [key], requestId },
      values: [[key, null]],
    };
  }

  async #send({ call, values }: Write): Promise<"known" | "unknown" | "refused"> {
    const { outcome, data } = await this.#client.call(this.#client.anyNode(), call);
    if (outcome !== "ok") return outcome;
    const { logId, changed } = data as { logId: number; changed: number };
    // The deletion of a missing key is no change.
    if (changed > 0) for (const [key, value] of values) this.#changes.push({ logId, key, value });
    this.#lastLogId = Math.max(this.#lastLogId, logId);
    return "known";
  }

  /** Follows the changes in one watch after the other. */
  async #watch(watcher: number): Promise<void> {
    const chance = this.#parts.chance.fork(`watcher ${watcher}`);
    const { prefix, api } = this.#parts;
    let from: number | undefined;
    for (let count = 1; !this.#ending.signal.aborted; count++) {
      const node = (watcher + (count - 1) * chance.integer(0, 1)) % api.nodeCount;
      const key = chance.is(0.2) ? `${prefix}${WATCHED_ALONE}` : undefined;
      const name = `watch ${watcher + 1}.${count} from ${from ?? "the current state"}, first at node ${node + 1}`;
      const start = { name, key, from, startedAfter: this.#lastLogId };
      const stream: Stream = { ...start, events: [], cursor: from, reached: 0, isEnded: false };
      this.#streams.push(stream);
      await this.#receive(stream, node, chance.magnitude(300, 12_000));
      const cursors = this.#streams.flatMap(({ cursor }) => cursor ?? []);
      // Another watch may have ended before this one: every log id is a valid start.
      from = chance.one([stream.cursor, stream.cursor, chance.one([undefined, ...cursors])]);
    }
  }

  async #receive(stream: Stream, node: number, forMs: number): Promise<void> {
    const ending = new AbortController();
    const stop = (): void => ending.abort();
    this.#ending.signal.addEventListener("abort", stop, { once: true });
    void sleep(systemClock, forMs, ending.signal).then(() => {
      if (!this.#isSettling) stop();
    });
    const watched = stream.key === undefined ? { prefix: this.#parts.prefix } : { key: stream.key };
    const options = { signal: ending.signal, ...(stream.from === undefined ? {} : { from: stream.from }) };
    const client = this.#parts.chance.is(0.5) ? this.#sockets[node]! : this.#parts.connect(node);
    try {
      for await (const event of client.watch(watched, options)) take(stream, event);
    } catch (error) {
      this.#violations.push(`${stream.name}: ended with ${String(error)}`);
    }
    stream.isEnded = true;
    this.#ending.signal.removeEventListener("abort", stop);
    stop();
  }

  async settle(): Promise<void> {
    this.#isSettling = true;
    // Every watch waits for this change.
    this.#unknown.push(this.#writeOf([`${this.#parts.prefix}${WATCHED_ALONE}`]));
    for (const write of this.#unknown.splice(0)) {
      let tries = 0;
      while ((await this.#send(write)) !== "known" && ++tries < SETTLE_TRIES) await sleep(systemClock, REPEAT_MS);
      if (tries === SETTLE_TRIES) {
        this.#violations.push(`the outcome of ${write.call.requestId} is still unknown in a healed cluster`);
      }
    }
    const open = this.#streams.filter((stream) => !stream.isEnded);
    await waitFor(() => open.every(({ reached }) => reached >= this.#lastLogId), CATCH_UP_MS);
    for (const stream of open) stream.until = this.#lastLogId;
  }

  violations(): string[] {
    this.#ending.abort();
    for (const socket of this.#sockets) void socket.close();
    // Without a recovery, changes with unknown outcomes are missing, which is reported separately.
    if (this.#unknown.length > 0) return this.#violations;
    const problems = checkWatches(this.#changes, this.#streams).map(({ kind, message }) => `${kind}: ${message}`);
    return [...problems, ...this.#violations];
  }
}

function take(stream: Stream, event: WatchEvent): void {
  const { logId } = event;
  if (event.type === "compacted") stream.cursor = undefined;
  else if (event.type === "progress") stream.cursor = logId;
  // Other changes of the same log id may follow.
  else if (stream.cursor !== undefined) stream.cursor = logId - 1;
  if (stream.cursor !== undefined) stream.reached = logId;
  if (event.type === "compacted" || event.type === "progress") stream.events.push({ type: event.type, logId });
  else if (event.type === "put")
    stream.events.push({ type: "change", logId, key: event.key, value: String(event.value) });
  else if (event.type === "delete") stream.events.push({ type: "change", logId, key: event.key, value: null });
}
