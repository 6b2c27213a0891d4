import type { Client, Condition, KvRecord } from "@dister/client";
import { registerModel } from "@dister/linearizability";
import { Generations } from "./generations.ts";
import { History } from "./history.ts";
import { type SdkAnswer, SdkCalls } from "./sdk.ts";
import type { Workload, WorkloadParts } from "./workload.ts";

/** A key as a client has read or written it. */
type Known = Pick<KvRecord, "value" | "modifyIndex">;

/** The result of a conditional write. */
interface Written {
  /** Undefined if a condition was false. */
  readonly modifyIndex: number | undefined;
  /** The current record instead, if the call returns it. */
  readonly current?: KvRecord | null;
}

/**
 * Keys that are written only if they have not changed since they were read, by conditions of `kv.set` and by transactions, with
 * the retries of `@dister/client`.
 */
export class CompareAndSetWorkload implements Workload {
  readonly name = "compare-and-set";
  readonly perSecond: number;
  readonly #history = new History(registerModel);
  readonly #parts: WorkloadParts;
  readonly #calls: SdkCalls;
  readonly #sockets: readonly Client[];
  readonly #clients: readonly Client[];
  readonly #keys: Generations;
  readonly #known = new Map<string, Known>();
  #values = 0;

  constructor(parts: WorkloadParts, perSecond = 40) {
    this.perSecond = perSecond;
    this.#parts = parts;
    this.#calls = new SdkCalls(this.name, parts.tally);
    const nodes = Array.from({ length: parts.api.nodeCount }, (_, node) => node);
    this.#sockets = nodes.map((node) => parts.connectSocket(node));
    this.#clients = [...nodes.map((node) => parts.connect(node)), ...this.#sockets];
    this.#keys = new Generations({ prefix: parts.prefix, atOnce: Math.max(4, Math.ceil(perSecond / 100)), uses: 150 });
  }

  get evidence(): readonly object[] {
    return this.#history.operations;
  }

  async step(): Promise<void> {
    const { chance } = this.#parts;
    const key = this.#keys.draw(chance);
    const client = chance.one(this.#clients);
    if (chance.is(0.35)) return this.#read(client, key);
    // Other clients may have written the key since, so that the condition is false.
    const known = this.#known.get(key);
    const value = String(++this.#values);
    const write = drawWrite(chance.integer(0, 3), { client, key, known, value });
    const answer = await this.#settled(write);
    const input = { kind: "compareAndSet", key, from: textOf(known), value } as const;
    if (answer.code === "DISTER_ERR_CONFLICT") return this.#history.read(input, answer, "kept");
    if (answer.value === undefined) return this.#history.wrote(input, answer);
    const { modifyIndex, current } = answer.value;
    this.#history.read(input, answer, modifyIndex === undefined ? "kept" : "set");
    if (modifyIndex !== undefined) this.#learn(key, { value, modifyIndex });
    // A transaction reads and compares at the same time, so each of both must fit.
    if (current === undefined) return;
    this.#history.read({ kind: "get", key }, answer, textOf(current));
    if (current !== null) this.#learn(key, current);
  }

  /** Repeats a write with an unknown outcome once, with its request id. */
  async #settled(write: (requestId?: string) => Promise<Written>): Promise<SdkAnswer<Written>> {
    const first = await this.#calls.run("write", () => write());
    if (first.requestId === undefined || this.#parts.chance.is(0.5)) return first;
    const second = await this.#calls.run("write", () => write(first.requestId));
    // A refused repetition proves nothing about the first attempt.
    const isKnown = second.outcome === "ok" || second.code === "DISTER_ERR_CONFLICT";
    return isKnown ? { ...second, startMs: first.startMs } : first;
  }

  async #read(client: Client, key: string): Promise<void> {
    const answer = await this.#calls.run("read", () => client.kv.record(key));
    if (answer.outcome !== "ok") return;
    this.#history.read({ kind: "get", key }, answer, textOf(answer.value));
    if (answer.value !== undefined) this.#learn(key, answer.value);
  }

  #learn(key: string, known: Known): void {
    if (known.modifyIndex >= (this.#known.get(key)?.modifyIndex ?? 0)) this.#known.set(key, known);
  }

  async settle(): Promise<void> {
    for (const client of this.#clients) await Promise.all(this.#keys.all.map((key) => this.#read(client, key)));
  }

  violations(): string[] {
    for (const socket of this.#sockets) void socket.close();
    return this.#history.violations();
  }
}

/** Returns one of four writes with the same meaning. */
function drawWrite(
  kind: number,
  { client, key, known, value }: { client: Client; key: string; known: Known | undefined; value: string },
): (requestId?: string) => Promise<Written> {
  const { modifyIndex = 0 } = known ?? {};
  const withId = (requestId?: string) => (requestId === undefined ? {} : { requestId });
  if (kind <= 1) {
    const options = kind === 0 && known === undefined ? { ifAbsent: true } : { ifModifyIndex: modifyIndex };
    return (requestId) => client.kv.set(key, value, { ...options, ...withId(requestId) });
  }
  const conditions: readonly Condition[] = [
    { key, modifyIndex },
    known === undefined ? { key, exists: false } : { key, value: known.value },
  ];
  const transaction = {
    compare: [conditions[kind - 2]!],
    then: [{ op: "put", key, value }],
    else: [{ op: "get", key }],
  } as const;
  return async (requestId) => {
    const { succeeded, modifyIndex: written, results } = await client.txn(transaction, withId(requestId));
    return succeeded ? { modifyIndex: written } : { modifyIndex: undefined, current: results[0]! };
  };
}

/** This workload writes only text, so bytes appear in the history as a value that no client has written. */
function textOf(record: Known | null | undefined): string | null {
  return record ? String(record.value) : null;
}
