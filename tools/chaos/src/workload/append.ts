import { type AppendAttempt, checkAppend, type ListRead } from "@dister/linearizability";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import { Client, isAbsent, type Workload, type WorkloadParts } from "./workload.ts";

const WRITERS = 4;
const ELEMENTS_MAX = 100;
const REPEAT_MS = 30;
/** Attempts in a healed cluster, after which an unknown outcome is a violation. */
const SETTLE_TRIES = 20;

interface ListRecord {
  readonly value: string;
  /** Number of writes of the key. */
  readonly version: number;
}
const NO_LIST: ListRecord = { value: "[]", version: 0 };

/** A list with a single writer. */
interface List {
  readonly key: string;
  /** Acknowledged elements, in order. */
  readonly elements: number[];
  /** True while an element has an unknown outcome. It is repeated with the same request id until it is acknowledged. */
  pending: boolean;
  busy: boolean;
}

/**
 * Each writer reads its own list, adds an element, and writes the list with a request id, which it repeats until the outcome is
 * known. No element may be lost, and none may be applied twice: the version of the key counts the applied writes, and a late
 * repetition would remove newer elements.
 */
export class AppendWorkload implements Workload {
  readonly name = "append";
  readonly perSecond = 20;
  readonly #parts: WorkloadParts;
  readonly #client: Client;
  readonly #lists: List[] = [];
  readonly #attempts: AppendAttempt[] = [];
  readonly #reads: ListRead[] = [];
  readonly #violations: string[] = [];
  #stopping = false;

  constructor(parts: WorkloadParts) {
    this.#parts = parts;
    this.#client = new Client(this.name, parts);
    for (let i = 0; i < WRITERS; i++) this.#newList();
  }

  async step(): Promise<void> {
    const list = this.#lists.slice(-WRITERS).find(({ busy }) => !busy);
    if (list === undefined) {
      this.#parts.tally.of(this.name).heldBack++;
      return;
    }
    list.busy = true;
    try {
      if (!list.pending) await this.#read(list, this.#client.anyNode());
      await this.#append(list, Number.POSITIVE_INFINITY);
      if (list.elements.length >= ELEMENTS_MAX) this.#newList();
    } finally {
      list.busy = list.elements.length >= ELEMENTS_MAX;
    }
  }

  #newList(): void {
    const key = `${this.#parts.prefix}${String(this.#lists.length).padStart(3, "0")}`;
    this.#lists.push({ key, elements: [], pending: false, busy: false });
  }

  /** Sends the next element until it is acknowledged. A refused attempt proves nothing about earlier attempts. */
  async #append(list: List, triesMax: number): Promise<void> {
    const next = list.elements.length;
    list.pending = true;
    const call = {
      method: "POST",
      path: "/api/v1/batch/set-keys",
      body: { [list.key]: JSON.stringify([...list.elements, next]) },
      requestId: `${list.key}.${next}`,
    } as const;
    for (let tries = 0; tries < triesMax; tries++) {
      const { outcome, startMs, endMs } = await this.#client.call(this.#client.anyNode(), call);
      const when = { invokedAt: startMs, completedAt: endMs };
      this.#attempts.push({ list: list.key, element: String(next), requestId: call.requestId, ...when, outcome });
      if (outcome === "ok") {
        list.elements.push(next);
        list.pending = false;
        return;
      }
      if (this.#stopping && triesMax === Number.POSITIVE_INFINITY) return;
      await sleep(systemClock, REPEAT_MS);
    }
    this.#violations.push(`the outcome of ${call.requestId} is still unknown in a healed cluster`);
  }

  async #read(list: List, node: number): Promise<void> {
    const path = `/api/v1/keys/${encodeURIComponent(list.key)}`;
    const answer = await this.#client.call(node, { method: "GET", path });
    if (answer.outcome !== "ok" && !isAbsent(answer)) return;
    const { value, version } = answer.outcome === "ok" ? (answer.data as ListRecord) : NO_LIST;
    const elements = (JSON.parse(value) as number[]).map(String);
    const reader = `node ${node + 1}`;
    this.#reads.push({ list: list.key, reader, elements, invokedAt: answer.startMs, completedAt: answer.endMs });
    if (version !== elements.length) {
      this.#violations.push(`${reader}: ${list.key} was written ${version} times for ${elements.length} appends`);
    }
  }

  /** Ends the repetition of appends. */
  stop(): void {
    this.#stopping = true;
  }

  async settle(): Promise<void> {
    for (const list of this.#lists) if (list.pending) await this.#append(list, SETTLE_TRIES);
    for (let node = 0; node < this.#parts.api.nodeCount; node++) {
      for (const list of this.#lists) if (!list.pending) await this.#read(list, node);
    }
  }

  violations(): string[] {
    const problems = checkAppend(this.#attempts, this.#reads).map(({ kind, message }) => `${kind}: ${message}`);
    return [...problems, ...this.#violations];
  }
}
