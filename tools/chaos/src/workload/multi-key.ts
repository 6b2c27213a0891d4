import { multiKeyModel } from "@dister/linearizability";
import { Generations } from "./generations.ts";
import { History } from "./history.ts";
import { Client, type PageData, type Workload, type WorkloadParts } from "./workload.ts";

const KEYS_PER_GROUP = 4;

/** Groups of keys that are written, deleted, and read together. A read never returns a part of a write. */
export class MultiKeyWorkload implements Workload {
  readonly name = "multi-key";
  readonly perSecond = 25;
  readonly #history = new History(multiKeyModel);
  readonly #parts: WorkloadParts;
  readonly #client: Client;
  readonly #groups: Generations;
  readonly #partialReads: string[] = [];
  #values = 0;

  constructor(parts: WorkloadParts) {
    this.#parts = parts;
    this.#client = new Client(this.name, parts);
    this.#groups = new Generations({ prefix: parts.prefix, atOnce: 3, uses: 200 });
  }

  get evidence(): readonly object[] {
    return this.#history.operations;
  }

  async step(): Promise<void> {
    const { chance } = this.#parts;
    const group = this.#groups.draw(chance);
    const node = this.#client.anyNode();
    const draw = chance.integer(1, 100);
    if (draw <= 30) return this.#read(node, group, "linearizable");
    if (draw <= 45) return this.#readInTransaction(node, group);
    if (draw <= 55) return this.#read(node, group, "local");
    const keys = keysOf(group);
    if (draw <= 63) {
      const answer = await this.#client.call(node, { method: "POST", path: "/api/v1/batch/delete-keys", body: keys });
      const values = Object.fromEntries(keys.map((key) => [key, null]));
      return this.#history.wrote({ kind: "put", set: group, values }, answer);
    }
    const value = String(++this.#values);
    const values = Object.fromEntries(keys.map((key) => [key, value]));
    const answer = await this.#client.call(node, { method: "POST", path: "/api/v1/batch/set-keys", body: values });
    this.#history.wrote({ kind: "put", set: group, values }, answer);
  }

  async #read(node: number, group: string, consistency: "linearizable" | "local"): Promise<void> {
    const path = `/api/v1/keys?prefix=${encodeURIComponent(`${group}/`)}&consistency=${consistency}`;
    const answer = await this.#client.call(node, { method: "GET", path });
    if (answer.outcome !== "ok") return;
    const { items } = answer.data as PageData;
    const problem = partialRead(group, items);
    if (problem !== undefined) this.#partialReads.push(`node ${node + 1}, ${consistency}: ${problem}`);
    if (consistency === "local") return;
    const values = Object.fromEntries(items.map(({ key, value }) => [key, value]));
    this.#history.read({ kind: "read", set: group }, answer, values);
  }

  async #readInTransaction(node: number, group: string): Promise<void> {
    const body = { then: keysOf(group).map((key) => ({ op: "get", key })) };
    const answer = await this.#client.call(node, { method: "POST", path: "/api/v1/transactions", body });
    if (answer.outcome !== "ok") return;
    const { results } = answer.data as { results: readonly (PageData["items"][number] | null)[] };
    const items = results.filter((item) => item !== null);
    const problem = partialRead(group, items);
    if (problem !== undefined) this.#partialReads.push(`node ${node + 1}, transaction: ${problem}`);
    const values = Object.fromEntries(items.map(({ key, value }) => [key, value]));
    this.#history.read({ kind: "read", set: group }, answer, values);
  }

  async settle(): Promise<void> {
    for (let node = 0; node < this.#parts.api.nodeCount; node++) {
      await Promise.all(this.#groups.all.map((group) => this.#read(node, group, "linearizable")));
    }
  }

  violations(): string[] {
    return [...this.#partialReads, ...this.#history.violations()];
  }
}

function keysOf(group: string): string[] {
  return Array.from({ length: KEYS_PER_GROUP }, (_, i) => `${group}/${i}`);
}

/** Describes a read that returned a part of a write; undefined for a complete one. */
function partialRead(group: string, items: PageData["items"]): string | undefined {
  const values = new Set(items.map(({ value }) => value));
  const isComplete = items.length === 0 || (items.length === KEYS_PER_GROUP && values.size === 1);
  return isComplete ? undefined : `partial write of ${group}: ${JSON.stringify(items)}`;
}
