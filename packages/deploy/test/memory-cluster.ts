// The part of a cluster and its client that deploys use, in memory and on a manual clock. A test can cut any client off.

import type {
  Client,
  Condition,
  Instance,
  KvRecord,
  Lease,
  Operation,
  RegisterOptions,
  Transaction,
} from "@dister/client";
import type { ManualClock } from "@dister/testing";
import { DisterError, logIdOf } from "@dister/types";

/** The connection of one client. */
export interface Link {
  /** While it is true, calls fail, watches wait, and leases are not renewed. */
  isCut: boolean;
  /** Makes the next transaction fail with an unknown outcome, after it was applied. */
  losesReply?: boolean;
}

interface HeldLease {
  readonly link: Link;
  readonly ttlMs: number;
  readonly lost: AbortController;
  /** For how long the client has not renewed it, and how much of that time the cluster has counted. */
  silentMs: number;
  countedMs: number;
}

const TICK_MS = 250;

export class MemoryCluster {
  records = new Map<string, KvRecord>();
  /** By `SERVICE/ID`. */
  readonly instances = new Map<string, Instance & { readonly service: string }>();
  /** While it is true, no client is served, and no lease expires. */
  isDown = false;
  readonly #leases = new Map<number, HeldLease>();
  readonly #replies = new Map<string | undefined, unknown>();
  readonly #locks = new Map<string, number>();
  #index = 0;
  #waiting: (() => void)[] = [];

  constructor(clock: ManualClock) {
    const tick = (): void => {
      for (const [id, lease] of this.#leases) this.#age(id, lease);
      this.#wake();
      clock.setTimer(TICK_MS, tick);
    };
    tick();
  }

  /** Returns a function that restores the present keys, as a restore of a backup does. All leases end then. */
  backUp(): () => void {
    const saved = [...this.records.values()];
    return () => {
      for (const id of [...this.#leases.keys()]) this.#endLease(id);
      const modifyIndex = ++this.#index;
      this.records = new Map(saved.map((record) => [record.key, { ...record, modifyIndex }]));
    };
  }

  connect(link: Link = { isCut: false }): Client {
    const call =
      <Arguments extends unknown[], Result>(work: (...given: Arguments) => Result) =>
      async (...given: Arguments): Promise<Result> => {
        this.#assertUp(link);
        return work(...given);
      };
    const below = (prefix: string) => [...this.records.values()].filter(({ key }) => key.startsWith(prefix));
    const service = (name: string) => ({
      name,
      instances: [...this.instances.values()].filter((one) => one.service === name),
    });
    const names = () => new Set([...this.instances.values()].map((one) => one.service));
    const change = (name: string, id: string, fields: object): void => {
      const instance = this.instances.get(`${name}/${id}`);
      if (instance !== undefined) this.instances.set(`${name}/${id}`, { ...instance, ...fields });
    };
    const client = {
      kv: {
        record: call((key: string) => this.records.get(key)),
        purge: call(() => ({ changed: 0 })),
        async *list(prefix: string) {
          yield* await call(below)(prefix);
        },
      },
      services: {
        get: call((name: string) => (names().has(name) ? service(name) : undefined)),
        list: call(({ prefix }: { prefix: string }) =>
          [...names()].filter((name) => name.startsWith(prefix)).map(service),
        ),
        report: call(
          ({ name, id, status }: { name: string; id: string; status: "passing" | "warning" | "critical" }) => {
            const isHeld = ["draining", "maintenance"].includes(this.instances.get(`${name}/${id}`)?.state ?? "");
            if (!isHeld) change(name, id, { state: status });
          },
        ),
        setMode: call(({ name, id, mode }: { name: string; id: string; mode: string }) =>
          change(name, id, { state: mode === "active" ? "passing" : mode }),
        ),
      },
      txn: call((transaction: Transaction, options?: { requestId?: string }) =>
        this.#transact(link, transaction, options?.requestId),
      ),
      lease: call(({ ttlMs }: { ttlMs: number }) => this.#lease(link, ttlMs)),
      lock: async (name: string, { ttlMs, signal }: { ttlMs: number; signal: AbortSignal }) => {
        const isFree = (): boolean => signal.aborted || !this.#leases.has(this.#locks.get(name)!);
        while (!isFree()) await this.#until(isFree);
        signal.throwIfAborted();
        this.#assertUp(link);
        const lease = this.#lease(link, ttlMs);
        this.#locks.set(name, lease.id);
        return lease;
      },
      register: async (name: string, { port }: { port: number | null }, options: RegisterOptions) =>
        this.#register(link, { service: name, port: port ?? undefined }, options),
      watchState: ({ prefix }: { prefix?: string }, { signal }: { signal: AbortSignal }) =>
        this.#watch(link, () => (prefix === undefined ? [] : below(prefix)), signal),
    };
    return client as unknown as Client;
  }

  #isUp({ isCut }: Link): boolean {
    return !isCut && !this.isDown;
  }

  #assertUp(link: Link): void {
    if (!this.#isUp(link)) throw new DisterError("DISTER_ERR_NO_LEADER");
  }

  #wake(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }

  async #until(isTrue: () => boolean): Promise<void> {
    while (!isTrue()) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  #transact(link: Link, { compare = [], then = [] }: Transaction, requestId: string | undefined): unknown {
    if (requestId !== undefined && this.#replies.has(requestId)) return this.#replies.get(requestId);
    const holds = (one: Condition) => "key" in one && (this.records.get(one.key)?.modifyIndex ?? 0) === one.modifyIndex;
    const succeeded = compare.every(holds);
    const lacksLease = then.some((one) => one.op === "put" && one.lease !== undefined && !this.#leases.has(one.lease));
    if (succeeded && lacksLease) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: 0 });
    const reply = { succeeded, logId: logIdOf(++this.#index, 0) };
    if (succeeded) for (const operation of then) this.#apply(operation);
    this.#replies.set(requestId, reply);
    this.#wake();
    if (!link.losesReply) return reply;
    link.losesReply = false;
    throw new DisterError("DISTER_ERR_UNKNOWN_OUTCOME");
  }

  #apply(operation: Operation): void {
    if (operation.op === "delete") this.records.delete(operation.key);
    if (operation.op !== "put") return;
    const { op: _op, ...fields } = operation;
    const { createIndex = this.#index } = this.records.get(operation.key) ?? {};
    this.records.set(operation.key, { ...fields, createIndex, modifyIndex: this.#index, version: 1 } as KvRecord);
  }

  #lease(link: Link, ttlMs: number) {
    const id = ++this.#index;
    const lost = new AbortController();
    this.#leases.set(id, { link, ttlMs, lost, silentMs: 0, countedMs: 0 });
    const release = async (): Promise<void> => {
      lost.abort();
      this.#assertUp(link);
      this.#endLease(id);
    };
    return { id, signal: lost.signal, release };
  }

  #age(id: number, lease: HeldLease): void {
    const isRenewed = this.#isUp(lease.link) && !lease.lost.signal.aborted;
    lease.silentMs = isRenewed ? 0 : lease.silentMs + TICK_MS;
    if (!this.isDown) lease.countedMs = isRenewed ? 0 : lease.countedMs + TICK_MS;
    if (lease.silentMs >= lease.ttlMs) lease.lost.abort();
    if (lease.countedMs >= lease.ttlMs) this.#endLease(id);
  }

  #endLease(id: number): void {
    this.#leases.get(id)?.lost.abort();
    this.#leases.delete(id);
    for (const { key, lease } of this.records.values()) if (lease === id) this.records.delete(key);
    for (const [name, { lease, ...instance }] of this.instances) {
      if (lease === id) this.instances.set(name, { ...instance, state: "absent" });
    }
    this.#wake();
  }

  /** Every instance counts as installed, so it stays listed as absent when its lease ends. */
  #register(
    link: Link,
    place: { service: string; port: number | undefined },
    { id, host, ttlMs, weight }: RegisterOptions,
  ) {
    const name = `${place.service}/${id}`;
    let lease: Pick<Lease, "id" | "signal" | "release"> | undefined;
    let wantedWeight = weight;
    const written = async ({ signal }: { signal: AbortSignal }): Promise<number> => {
      await this.#until(() => signal.aborted || this.#isUp(link));
      signal.throwIfAborted();
      const state = lease?.signal.aborted === false ? this.instances.get(name)?.state : "unknown";
      if (lease?.signal.aborted !== false) lease = this.#lease(link, ttlMs!);
      const instance = {
        ...place,
        id,
        host,
        state,
        weight: wantedWeight,
        lease: lease.id,
        installed: true,
        checks: [],
      };
      this.instances.set(name, instance as never);
      return lease.id;
    };
    const leave = async () => await lease?.release().catch(() => undefined);
    return { written, leave, setWeight: (next: number) => (wantedWeight = next), drain: async () => ({ pending: [] }) };
  }

  async *#watch(link: Link, read: () => KvRecord[], signal: AbortSignal) {
    for (let last: KvRecord[] | undefined; ;) {
      // A write replaces the object of its record.
      const differs = (now: KvRecord[]) => now.length !== last?.length || now.some((one, at) => one !== last![at]);
      await this.#until(() => signal.aborted || (this.#isUp(link) && differs(read())));
      if (signal.aborted) return;
      last = read();
      yield { entries: new Map(read().map((record) => [record.key, record])) };
    }
  }
}
