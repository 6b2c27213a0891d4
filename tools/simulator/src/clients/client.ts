import type { OpenRequest } from "@dister/model/access";
import type { Command, CommandOutcome } from "@dister/types";
import type { Comparison } from "@dister/types/internal";
import type { Cluster } from "../simulation/cluster.ts";
import type { Machine } from "../simulation/machine.ts";
import { Random } from "../simulation/random.ts";
import { type CallResult, call, checkedWrite, type Server } from "./call.ts";
import type { Histories } from "./histories.ts";

const KEYS = ["k0", "k1"];
/** Only written by comparing and setting. */
const SWAPPED_KEY = "c";
const SET_KEYS = ["m/a", "m/b", "m/c"];
/** Further nodes that are tried after a rejection. */
const FAILOVERS_MAX = 4;
const RETRIES_MAX = 3;

/** Sends one request at a time to any node, and records a history of requests and results. */
export class Client {
  readonly #cluster: Cluster;
  readonly #histories: Histories;
  readonly #number: number;
  readonly #random: Random;
  #idCount = 0;
  /** True for half of the clients. */
  readonly #isNumbered: boolean;
  /** Requests with an unknown outcome, by their ids in the history. */
  readonly #unanswered = new Map<string, OpenRequest>();
  #isStopped = false;
  /** Node that accepted the last request. */
  #preferred: Machine | null = null;
  /** Acknowledged elements of the list that only this client writes; null if they are unknown. */
  #list: string[] | null = [];
  /** Last known value of the key that is compared and set. */
  #swapped: string | null = null;
  readonly done: Promise<void>;

  constructor(cluster: Cluster, histories: Histories, number: number, mode: "mixed" | "write-and-read" = "mixed") {
    this.#cluster = cluster;
    this.#histories = histories;
    this.#number = number;
    this.#random = cluster.simulation.random(`client ${number}`);
    this.#isNumbered = this.#random.chance(0.5);
    this.done = mode === "write-and-read" ? this.#writeAndRead() : this.#runMixed();
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #nowMs(): number {
    return this.#cluster.simulation.nowMs;
  }

  async #runMixed(): Promise<void> {
    while (!this.#isStopped) {
      await this.#sleep(this.#random.between(5, 120));
      if (this.#isStopped) return;
      const kind = this.#random.next();
      if (kind < 0.3) await this.#put();
      else if (kind < 0.36) await this.#delete();
      else if (kind < 0.42) await this.#compareAndSet();
      else if (kind < 0.55) await this.#get(this.#random.chance(0.3));
      else if (kind < 0.65) await this.#putSet();
      else if (kind < 0.75) await this.#readSet();
      else if (kind < 0.81) await this.#addSeveral();
      else if (kind < 0.88) await this.#add();
      else if (kind < 0.9) await this.#purge();
      else await this.#append();
    }
  }

  /** Alternates between writing and reading a key. */
  async #writeAndRead(): Promise<void> {
    while (!this.#isStopped) {
      await this.#put();
      if (!this.#isStopped) await this.#get(false);
      await this.#sleep(this.#random.between(5, 20));
    }
  }

  #sleep(ms: number): Promise<void> {
    return this.#cluster.simulation.sleep(ms, `client ${this.#number} sleeps`);
  }

  #nextId(): string {
    return `${this.#number}.${++this.#idCount}`;
  }

  async #put(): Promise<void> {
    const key = this.#random.pick(KEYS);
    const value = this.#nextId();
    const invokedAt = this.#nowMs;
    const { outcome } = await this.#write({ type: "kvSet", pairs: [[key, value]] }, value);
    this.#histories.registerWritten({ ...this.#times(invokedAt), input: { kind: "put", key, value }, outcome }, value);
  }

  async #delete(): Promise<void> {
    const key = this.#random.pick(KEYS);
    const invokedAt = this.#nowMs;
    const requestId = this.#nextId();
    // The second key does not exist. It makes the command unique.
    const { outcome } = await this.#write({ type: "kvDelete", keys: [key, requestId] }, requestId);
    this.#histories.registerWritten({ ...this.#times(invokedAt), input: { kind: "delete", key }, outcome }, requestId);
  }

  /** A purge changes no value, so it has no history. The members must still agree on the versions that remain. */
  async #purge(): Promise<void> {
    const requestId = this.#nextId();
    await this.#write({ type: "kvPurge", keys: [this.#random.pick(KEYS), requestId] }, requestId);
  }

  /** Sets a key if it still has the value that this client knows, otherwise reads it. */
  async #compareAndSet(): Promise<void> {
    const key = SWAPPED_KEY;
    const from = this.#swapped;
    const value = this.#nextId();
    const invokedAt = this.#nowMs;
    const compare: Comparison =
      from === null
        ? { field: "createIndex", name: key, is: "=", to: 0 }
        : { field: "value", name: key, is: "=", to: from };
    const command: Command = { type: "txn", compare: [compare], then: [{ type: "put", key, value }], else: [] };
    const result = await this.#write(command, value);
    const input = { kind: "compareAndSet", key, from, value } as const;
    const { outcome } = result;
    const isSet = outcome === "ok" && result.value.failed === undefined;
    const output = isSet ? "set" : "kept";
    this.#histories.registerWritten({ ...this.#times(invokedAt), input, outcome, output }, value);
    this.#swapped = isSet ? value : ((await this.#getKey(key)) ?? this.#swapped);
  }

  async #get(isListRead: boolean): Promise<void> {
    if (!isListRead) {
      await this.#getKey(this.#random.pick(KEYS));
      return;
    }
    const list = `l/${this.#random.below(this.#cluster.settings.clients)}`;
    const invokedAt = this.#nowMs;
    const result = await this.#read((process) => process.state.inner.kv(list)?.value ?? "");
    if (result.outcome !== "ok") return;
    const elements = result.value === "" ? [] : result.value.split(" ");
    this.#histories.lists.push({ ...this.#times(invokedAt), list, reader: this.#number, elements });
  }

  /** @returns the value, undefined after a failure. */
  async #getKey(key: string): Promise<string | null | undefined> {
    const invokedAt = this.#nowMs;
    const result = await this.#read((process) => process.state.inner.kv(key)?.value ?? null);
    if (result.outcome !== "ok") return undefined;
    const input = { kind: "get", key } as const;
    this.#histories.register.push({ ...this.#times(invokedAt), input, outcome: "ok", output: result.value });
    return result.value;
  }

  async #putSet(): Promise<void> {
    const value = this.#nextId();
    const invokedAt = this.#nowMs;
    const pairs = SET_KEYS.map((key) => [key, value] as const);
    const { outcome } = await this.#write({ type: "kvSet", pairs }, value);
    const input = { kind: "put", set: "m/", values: Object.fromEntries(pairs) } as const;
    this.#histories.multiKeyWritten({ ...this.#times(invokedAt), input, outcome }, value);
  }

  async #readSet(): Promise<void> {
    const invokedAt = this.#nowMs;
    const result = await this.#read(({ state }) => state.inner.kvPage({ prefix: "m/", after: "", limit: 10 }));
    if (result.outcome !== "ok") return;
    const output = Object.fromEntries(result.value.map(({ key, value }) => [key, value]));
    const input = { kind: "read", set: "m/" } as const;
    this.#histories.multiKey.push({ ...this.#times(invokedAt), input, outcome: "ok", output });
  }

  async #add(): Promise<void> {
    const element = this.#nextId();
    const { outcome } = await this.#write({ type: "kvSet", pairs: [[`s/${element}`, ""]] }, element);
    this.#histories.adds.push({ client: this.#number, element, outcome });
  }

  /** Adds elements in one turn of a node, so that they form a batch with request ids of the gateway. */
  async #addSeveral(): Promise<void> {
    const elements = Array.from({ length: 2 + this.#random.below(2) }, () => this.#nextId());
    const machine = this.#chooseMachine("write");
    const seed = this.#random.below(2 ** 31);
    const add = async (element: string): Promise<void> => {
      const command = { type: "kvSet", pairs: [[`s/${element}`, "x".repeat(this.#random.below(150))]] } as const;
      // Equal random numbers give the calls equal delays.
      const { outcome } = await call({ machine, random: new Random(seed) }, (server) =>
        checkedWrite(this.#cluster, server, { command }),
      );
      this.#histories.adds.push({ client: this.#number, element, outcome });
    };
    await Promise.all(elements.map(add));
  }

  /**
   * Appends to the list of this client by writing all of it. This is correct because no other client writes it, and
   * because a write with an unknown outcome is repeated before the next one.
   */
  async #append(): Promise<void> {
    if (this.#list === null) return this.#add();
    const element = this.#nextId();
    const list = `l/${this.#number}`;
    const elements = [...this.#list, element];
    let wasUnknown = false;
    for (;;) {
      const invokedAt = this.#nowMs;
      const { outcome } = await this.#write({ type: "kvSet", pairs: [[list, elements.join(" ")]] }, element);
      const { client: _client, ...times } = this.#times(invokedAt);
      this.#histories.appends.push({ ...times, list, element, requestId: element, outcome });
      if (outcome === "ok") this.#list = elements;
      if (outcome === "unknown") wasUnknown = true;
      if (outcome === "ok" || !wasUnknown) return;
      if (!this.#isStopped) continue;
      this.#list = null;
      return;
    }
  }

  #times(invokedAt: number): { client: number; invokedAt: number; completedAt: number } {
    return { client: this.#number, invokedAt, completedAt: this.#nowMs };
  }

  /** Writes, with or without retries. All retries have the same request id, also those in a later call. */
  async #write(command: Command, id: string): Promise<CallResult<CommandOutcome>> {
    if (!this.#isNumbered) return this.#attempt(command, id);
    const { requestNumbers } = this.#cluster;
    const request = this.#unanswered.get(id) ?? requestNumbers.open();
    const result = await this.#attempt(command, request.id);
    // A rejection does not determine the outcome of an earlier call.
    const isKnown = result.outcome === "ok" || (result.outcome === "refused" && !this.#unanswered.has(id));
    requestNumbers.settle(request, isKnown);
    // A copy that a slow connection delivers late.
    if (result.outcome === "ok" && this.#random.chance(0.1)) void this.#attempt(command, request.id);
    if (isKnown) this.#unanswered.delete(id);
    else this.#unanswered.set(id, request);
    return result;
  }

  async #attempt(command: Command, requestId: string): Promise<CallResult<CommandOutcome>> {
    const { simulation } = this.#cluster;
    let result: CallResult<CommandOutcome> = { outcome: "unknown" };
    let wasUnknown = false;
    for (let retries = this.#random.chance(0.5) ? RETRIES_MAX : 0; retries >= 0; retries--) {
      result = await this.#callCluster("write", (server) =>
        checkedWrite(this.#cluster, server, { command, requestId }),
      );
      if (result.outcome === "ok") return result;
      if (result.outcome === "unknown") wasUnknown = true;
      if (this.#isStopped) break;
    }
    if (wasUnknown) result = { outcome: "unknown" };
    simulation.coverage.reached(wasUnknown ? "write with an unknown outcome" : "write rejected");
    return result;
  }

  async #read<T>(query: (server: Server) => T): Promise<CallResult<T>> {
    const { invariants, simulation } = this.#cluster;
    const minIndex = invariants.reads.beginRead();
    const result = await this.#callCluster("read", async (process) => {
      await process.member.gateway.readBarrier();
      invariants.reads.endRead(minIndex, process.state.applied().index, process.name);
      if (process.status.role !== "leader") simulation.coverage.reached("read served by a follower");
      return query(process);
    });
    if (result.outcome !== "ok") simulation.coverage.reached("read failed");
    return result;
  }

  /** Calls a node, and others after a rejection. */
  async #callCluster<T>(operation: "read" | "write", action: (server: Server) => Promise<T>): Promise<CallResult<T>> {
    for (let failovers = 0; ; failovers++) {
      const machine = this.#chooseMachine(operation);
      const result = await call({ machine, random: this.#random }, action);
      this.#preferred = result.outcome === "ok" ? machine : null;
      if (result.outcome !== "refused" || failovers >= FAILOVERS_MAX) return result;
      await this.#sleep(this.#random.between(1, 50));
    }
  }

  #chooseMachine(operation: "read" | "write"): Machine {
    const { machines, clientPreference } = this.#cluster;
    if (clientPreference?.operation === operation && this.#random.chance(0.6)) return clientPreference.machine;
    return this.#preferred !== null && this.#random.chance(0.6) ? this.#preferred : this.#random.pick(machines);
  }
}
