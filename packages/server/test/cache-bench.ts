import { ManualClock, SeededRng } from "@dister/testing";
import { DisterError, type LogId, NO_LOGGER } from "@dister/types";
import { type OperationName, type OperationReply, serviceTarget, type WatchEvent } from "@dister/types/internal";
import { ClientCatalog } from "../src/client-node/client-catalog.ts";
import { ClientReads } from "../src/client-node/client-reads.ts";
import type { Forwarder } from "../src/client-node/forwarder.ts";
import { Heartbeat } from "../src/client-node/heartbeat.ts";
import { WatchCache } from "../src/client-node/watch-cache.ts";
import type { Reply } from "../src/dispatch/request.ts";
import { serviceEvents } from "../src/features/watches/watch-events.ts";
import { HEARTBEAT_MS } from "../src/peers/client-messages.ts";
import { serviceOf } from "./service-of.ts";

type Query = Readonly<Record<string, string>>;
type More = Parameters<Forwarder["read"]>[2];

const NO_SERVER = new DisterError("DISTER_ERR_NO_SERVER", { reason: "cut off" });
export const callOf = (secret: string) => ({ auth: { caller: { secret } } });

/** The cache of a client node, and a server whose waiting calls are answered only by `deliver`. */
export class Bench {
  readonly clock = new ManualClock();
  readonly cache: WatchCache;
  readonly reads: ClientReads;
  readonly revoked = new Set<string | undefined>();
  /** The calls that did not wait. */
  readonly calls: string[] = [];
  readonly waiting = new Set<{ readonly operation: string; readonly query: Query; answer(): void }>();
  readonly heartbeat: Heartbeat;
  catalog: ClientCatalog | undefined;
  machineCount = 3;
  heartbeatCount = 0;
  logId: LogId = 1;
  rulesLogId: LogId = 0;
  isCutOff = false;
  /** While true, a server is connected, but all calls fail. */
  isFailing = false;
  /** While this is set, the calls that do not wait on purpose are answered only when it resolves. */
  stall: PromiseWithResolvers<void> | undefined;
  readonly #history: WatchEvent[] = [];

  constructor(bytesMax = 64 * 1024 * 1024) {
    const { clock } = this;
    const ignore = (): void => undefined;
    const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
    const heartbeat: Heartbeat = new Heartbeat({
      self: "C",
      clock,
      rng: new SeededRng(2),
      logger,
      onSize: () => this.catalog?.followSize(),
      servers: { stopped: false, ranked: () => (this.isCutOff ? [] : ["S"]), avoid: ignore, call: this.#heartbeat },
      problems: () => [],
      agent: { heartbeat: () => undefined, answered: ignore },
      onFollowing: () => this.cache.connect(),
      onDoubt: () => this.cache.verify(),
    });
    this.cache = new WatchCache(
      { forwarder: { read: this.#read }, heartbeat, clock, rng: new SeededRng(1) },
      { bytesMax, name: "c", id: "1" },
    );
    this.reads = new ClientReads({ cache: this.cache, tally: { hit: ignore, miss: ignore } });
    this.heartbeat = heartbeat;
    heartbeat.start();
    this.cache.start();
  }

  static async start(bytesMax?: number): Promise<Bench> {
    const bench = new Bench(bytesMax);
    await bench.pass(1);
    return bench;
  }

  get forwarder(): Pick<Forwarder, "read"> {
    return { read: this.#read };
  }

  /** Returns the function with which DNS asks for a service. */
  openDns() {
    const { cache, reads, heartbeat } = this;
    const catalog = new ClientCatalog({ cache, reads, heartbeat, servers: () => [], logger: NO_LOGGER }, "dns");
    this.catalog = catalog;
    return async (name: string): Promise<string> => {
      const found = await catalog.catalogOf({ name });
      const mode = found.isPublic() ? (found.state.service(name)?.instances[0]?.mode ?? "none") : "refused";
      return found.isPublic() && found.freshness().isStale ? `${mode}, stale` : mode;
    };
  }

  /** The services and names for which a long poll is open. */
  get watched(): string[] {
    const polls = [...this.waiting].filter(({ operation }) => operation === "watch.changes");
    return polls.map(({ query }) => query["service"] ?? query["named"]!);
  }

  /** Lets the next heartbeat say that the cluster has this many machines. */
  resize(machineCount: number): Promise<void> {
    this.machineCount = machineCount;
    return this.pass(HEARTBEAT_MS);
  }

  put(key: string, value: string): LogId {
    const logId = ++this.logId;
    this.#history.push({ type: "put", key, value, version: 1, createIndex: 1, modifyIndex: logId, logId });
    return logId;
  }

  register(name: string, mode: "active" | "draining"): LogId {
    const service = serviceOf({ name, instances: [{ id: "a", host: "h", port: 1, checks: [] }] }, { mode });
    const query = { target: serviceTarget(name), previous: false, records: true };
    this.#history.push(...serviceEvents(service, ++this.logId, query));
    return this.logId;
  }

  deliver(operation = "watch.changes"): Promise<void> {
    for (const call of [...this.waiting]) if (call.operation === operation) call.answer();
    return this.pass(1);
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, Math.min(ms, 500));
  }

  async cutOff(): Promise<void> {
    this.isCutOff = true;
    await this.pass(1_500);
  }

  /** Makes all calls fail, and resolves when the first heartbeat has failed. The bench must be less than a second old. */
  async fail(): Promise<void> {
    this.isFailing = true;
    await this.pass(HEARTBEAT_MS);
  }

  async value(key: string, secret = "one"): Promise<string | undefined> {
    return (await this.reads.kv(key, callOf(secret))).value?.value;
  }

  service(name: string, secret = "one") {
    return this.reads.service(name, "local", callOf(secret));
  }

  readonly #heartbeat = async <T>(_to: string, _name: string, request: unknown): Promise<T> => {
    if ((request as { waits: boolean }).waits) await new Promise<void>((end) => this.clock.setTimer(1_000, end));
    this.heartbeatCount++;
    if (this.isCutOff || this.isFailing) throw NO_SERVER;
    const { logId, rulesLogId, machineCount } = this;
    return { leader: "S", logId, rulesLogId, hasTokens: true, confirmedMs: 0, agent: null, machineCount } as T;
  };

  readonly #read = async <Name extends OperationName>(operation: Name, sent: object, { secret, wait }: More) => {
    const query = sent as Query;
    if (wait !== undefined && wait.ms > 0) await this.#wait(operation, query, wait.signal);
    else this.calls.push(`${operation}${query["leave"] ? " leave" : ""}`);
    if (this.stall !== undefined) await this.stall.promise;
    if (this.isCutOff || this.isFailing) throw NO_SERVER;
    if (this.revoked.has(secret)) throw new DisterError("DISTER_ERR_TOKEN", { got: "a revoked token" });
    const name = query["key"] ?? query["service"] ?? query["named"];
    const own = this.#history.filter(
      (event) => name === "*" || ("key" in event ? event.key : "name" in event && event.name) === name,
    );
    const changed = own.at(-1)?.logId ?? 0;
    const events = own.filter(({ logId }) => logId > Number(query["from"] ?? changed - 1));
    const logId = operation === "subscriber.acknowledge" ? changed : this.logId;
    const data = { compacted: false, events, logId, next: null, cluster: "K" };
    const reply: Reply = { status: 200, logId: undefined, body: { data } };
    return reply as Reply<OperationReply<Name>>;
  };

  #wait(operation: string, query: Query, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const call = { operation, query, answer: () => void (this.waiting.delete(call) && resolve()) };
      signal.addEventListener(
        "abort",
        () => this.waiting.delete(call) && reject(new DisterError("DISTER_ERR_CANCELED")),
      );
      this.waiting.add(call);
    });
  }
}
