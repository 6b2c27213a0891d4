import { TurnScheduler } from "@dister/model/scheduling";
import { encodeCommand, openStore, type Store } from "@dister/store";
import { ManualClock, SeededRng } from "@dister/testing";
import { type Command, DisterError, ENTRY_KIND, type LogId, NO_LOGGER, type NodeId } from "@dister/types";
import { type Permission, serviceTarget, type WatchState } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { onTestFinished } from "vitest";
import { Cache } from "../src/client-node/cache.ts";
import { ClientCatalog } from "../src/client-node/client-catalog.ts";
import { ClientReads } from "../src/client-node/client-reads.ts";
import { ForwardedCatalogs } from "../src/client-node/forwarded-catalogs.ts";
import type { Forwarder } from "../src/client-node/forwarder.ts";
import { Heartbeat } from "../src/client-node/heartbeat.ts";
import type { Servers } from "../src/client-node/servers.ts";
import { Accounts } from "../src/dispatch/accounts.ts";
import type { Authorizer } from "../src/dispatch/authorizer.ts";
import type { Policy } from "../src/dispatch/policy.ts";
import { Subscriptions } from "../src/features/subscriptions/subscriptions.ts";
import { Subscribers } from "../src/features/watches/subscribers.ts";
import { serviceEvents } from "../src/features/watches/watch-events.ts";
import { HEARTBEAT_MS } from "../src/peers/client-messages.ts";
import type { SubscriptionCall, SubscriptionReply } from "../src/peers/subscription-messages.ts";

const NO_SERVER = new DisterError("DISTER_ERR_NO_SERVER", { reason: "cut off" });
const REVOKED = new DisterError("DISTER_ERR_TOKEN", { got: "a revoked token" });
export const callOf = (secret: string) => ({ auth: { caller: { secret } } });

/** A reply to a waiting call that is on its way. */
interface Underway {
  readonly secret: string | undefined;
  deliver(): void;
}

/** The parts of a server that serve subscriptions, with the connection of the one client node. */
interface Server {
  readonly subscriptions: Subscriptions;
  readonly subscribers: Subscribers;
  readonly accounts: Accounts;
  connection: AbortController;
}

/**
 * The cache of a client node, and the subscriptions of two servers, `S` and `T`, which share one real state. The replies to waiting
 * calls arrive only through {@link deliver}.
 */
export class Bench {
  readonly clock = new ManualClock();
  readonly state: Store;
  readonly cache: Cache;
  readonly reads: ClientReads;
  readonly heartbeat: Heartbeat;
  readonly servers: Readonly<Record<NodeId, Server>>;
  /** The calls that did not wait, and all replies. */
  readonly asked: SubscriptionCall[] = [];
  readonly replies: SubscriptionReply[] = [];
  readonly underway = new Set<Underway>();
  /** The servers that answer heartbeats, in the node's order. */
  reachable: NodeId[] = ["S", "T"];
  catalog: ClientCatalog | undefined;
  machineCount = 3;
  heartbeatCount = 0;
  forwardedCount = 0;
  isOldRelease = false;
  /** While true, a server is connected, but all calls fail. */
  isFailing = false;
  /** While this is set, the calls that do not wait on purpose are answered only when it resolves. */
  stall: PromiseWithResolvers<void> | undefined;
  /** While true, the replies to all calls of subscriptions arrive only through {@link deliver}. */
  isSlow = false;
  #rulesLogId: LogId = 0;
  /** The names that a token may no longer read, and null for a revoked token. */
  readonly #denied = new Map<string | undefined, Policy | null>();
  readonly #secrets = new Map<number, string | undefined>();

  private constructor(state: Store, { bytesMax = 64 * 1024 * 1024, heapBytes = 2 ** 30 }) {
    const { clock } = this;
    this.state = state;
    this.servers = { S: this.#server(heapBytes), T: this.#server(heapBytes) };
    const servers = {
      stopped: false,
      ranked: () => this.reachable,
      avoid: () => undefined,
      isOfThisRelease: () => !this.isOldRelease,
      call: this.#call as Servers["call"],
    };
    this.heartbeat = new Heartbeat({
      self: "C",
      clock,
      rng: new SeededRng(2),
      logger: NO_LOGGER,
      servers,
      problems: () => [],
      agent: { heartbeat: () => undefined, answered: () => undefined },
      onChange: () => {
        this.catalog?.followSize();
        this.cache.refresh();
      },
    });
    const parts = { servers, heartbeat: this.heartbeat, clock, rng: new SeededRng(1) };
    this.cache = new Cache(parts, { bytesMax, name: "c", id: "1" });
    this.reads = new ClientReads({ cache: this.cache, tally: { hit: () => undefined, miss: () => undefined } });
    this.heartbeat.start();
    this.cache.start();
  }

  static async start(options: { bytesMax?: number | undefined; heapBytes?: number } = {}): Promise<Bench> {
    const bench = new Bench(await openStore({ path: ":memory:", logger: NO_LOGGER }), options);
    onTestFinished(() => bench.state.close());
    await bench.put("first", "");
    await bench.pass(1);
    return bench;
  }

  get logId(): LogId {
    return this.state.appliedLogId();
  }

  /** Answers `watch.state` for a name or for all services, and `watch.changes` with one change at the present log id. */
  readonly forwarder = {
    read: async (_operation: string, query: { named?: string }, { secret }: { secret?: string }) => {
      this.forwardedCount++;
      if (this.#denied.get(secret) === null) throw REVOKED;
      const { state, logId } = this;
      const services = query.named === undefined ? state.services() : state.servicesNamed(query.named);
      const watch = { target: serviceTarget("*"), previous: false, records: true };
      const events = "from" in query ? [{ type: "progress", logId } as const] : [];
      const page: WatchState = {
        events: [...events, ...services.flatMap((service) => serviceEvents(service, logId, watch))],
        logId,
        next: null,
        cluster: "K",
      };
      return { status: 200, logId, body: { data: page } };
    },
  } as Pick<Forwarder, "read">;

  /** Returns the function with which DNS asks for a service. */
  openDns(): (name: string) => Promise<string> {
    const { cache, reads, heartbeat, clock } = this;
    const corrections = { corrected: <T>(stored: T): T => stored, untilCorrected: () => undefined };
    const parts = { cache, reads, corrections, heartbeat, clock, servers: () => [], logger: NO_LOGGER };
    const catalog = new ClientCatalog({ ...parts, forwarded: new ForwardedCatalogs(this.forwarder) }, () => "dns");
    this.catalog = catalog;
    return async (name) => {
      const found = await catalog.catalogOf({ type: "service", name });
      const mode = found.isPublic() ? (found.state.service(name)?.instances[0]?.mode ?? "none") : "refused";
      return found.isPublic() && found.freshness().isStale ? `${mode}, stale` : mode;
    };
  }

  /** Returns what the servers would tell a drain of a service at the present log id. */
  drain(service: string, absent: readonly string[] = []) {
    const answers = Object.values(this.servers).map(({ subscribers }) =>
      subscribers.request([service], this.logId, new Set(absent), 0),
    );
    return {
      acknowledged: answers.reduce((sum, one) => sum + one.acknowledged, 0),
      pending: answers.flatMap((one) => one.pending),
      moved: answers.flatMap((one) => one.moved),
    };
  }

  /** Lets the next heartbeat say that the cluster has this many machines. */
  resize(machineCount: number): Promise<void> {
    this.machineCount = machineCount;
    return this.pass(HEARTBEAT_MS);
  }

  /** Revokes a token or, with `name`, takes its right to that name. */
  async deny(secret: string, name?: string): Promise<void> {
    const allows = (need: Permission): boolean => "name" in need && need.name !== name;
    this.#denied.set(secret, name === undefined ? null : ({ allows } as unknown as Policy));
    this.#rulesLogId = await this.put("rules", String(this.logId));
  }

  async write(command: Command): Promise<LogId> {
    const index = this.state.applied().index + 1;
    const payload = encodeCommand({ requestId: `r~${index}~${index}`, timeMs: 0, wallMs: 1, command });
    const [outcome] = await this.state.apply([{ index, term: 1, r: 7, kind: ENTRY_KIND.command, payload }]);
    if (outcome!.error !== undefined) throw new Error(outcome!.error.message);
    return outcome!.logId;
  }

  put(key: string, value: string): Promise<LogId> {
    return this.write({ type: "txn", compare: [], then: [{ type: "put", key, value }], else: [] });
  }

  /** Gives a service the instance `a`, in a mode. */
  async register(name: string, mode: "active" | "draining"): Promise<LogId> {
    const logId = await this.setInstances(name, ["a"]);
    return mode === "active"
      ? logId
      : this.write({ type: "instanceMode", changes: [{ service: name, id: "a", mode }] });
  }

  setInstances(name: string, ids: readonly string[], port = 1): Promise<LogId> {
    const instances = ids.map((id) => ({ id, host: "h", port, checks: [] }));
    return this.write({ type: "instanceSet", services: [ServiceSpecSchema.parse({ name, instances })] });
  }

  /** Delivers the replies to the waiting calls, or to those of one token, and the replies that follow from that. */
  async deliver(secret?: string): Promise<void> {
    const due = (): Underway[] => [...this.underway].filter((one) => secret === undefined || one.secret === secret);
    do {
      for (const reply of due()) reply.deliver();
      await this.clock.pass(3, 1);
    } while (due().length > 0);
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, Math.min(ms, 500));
  }

  /** Closes the connection to a server, and loses the replies that are on their way. Another connection follows at once. */
  disconnect(server: NodeId): void {
    const { connection } = this.servers[server]!;
    this.servers[server]!.connection = new AbortController();
    connection.abort();
  }

  async cutOff(): Promise<void> {
    this.reachable = [];
    for (const server of Object.keys(this.servers)) this.disconnect(server);
    await this.pass(2_500);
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

  #server(heapBytes: number): Server {
    const { state, clock } = this;
    const everything = { allows: () => true } as unknown as Policy;
    const authorizer: Authorizer = {
      isOn: true,
      accountOf: (secret) => secret,
      refresh: async () => undefined,
      authorize: (secret) => {
        if (this.#denied.get(secret) === null) throw REVOKED;
        return this.#denied.get(secret) ?? everything;
      },
    };
    const accounts = new Accounts(clock, { heapBytes });
    const reads = { ready: () => undefined, applied: async () => undefined };
    const scheduler = new TurnScheduler(clock, (run) => void clock.setTimer(0, run));
    const subscriptions = new Subscriptions({
      state,
      reads,
      control: { authorizer, clock },
      accounts,
      scheduler,
      clock,
    });
    const subscribers = new Subscribers({ state, subscriptions, accounts, clock });
    return { subscriptions, subscribers, accounts, connection: new AbortController() };
  }

  readonly #call = async (to: NodeId, name: string, request: unknown): Promise<unknown> => {
    if (name === "client.heartbeat") return this.#heartbeat(to, request as { waits: boolean });
    const { subscriptions, connection } = this.servers[to]!;
    if (this.isFailing || !this.reachable.includes(to)) throw NO_SERVER;
    if (name === "client.unsubscribe") return subscriptions.close((request as { id: number }).id, connection.signal);
    const call = JSON.parse(String(request)) as SubscriptionCall;
    if (call.open !== undefined) this.#secrets.set(call.id, call.open.secret);
    if (call.ask !== undefined) this.asked.push(call);
    const bytes = await subscriptions.handle(request as Uint8Array, { ip: "192.0.2.1" }, connection.signal);
    this.replies.push(JSON.parse(String(bytes)));
    await (call.ask === undefined || this.isSlow ? this.#travel(call, connection.signal) : this.stall?.promise);
    if (connection.signal.aborted) throw NO_SERVER;
    return bytes;
  };

  async #heartbeat(to: NodeId, { waits }: { waits: boolean }): Promise<unknown> {
    if (waits) await new Promise<void>((end) => this.clock.setTimer(1_000, end));
    this.heartbeatCount++;
    if (this.isFailing || !this.reachable.includes(to)) throw NO_SERVER;
    const { logId, machineCount } = this;
    const rulesLogId = this.#rulesLogId;
    return {
      leader: "S",
      logId,
      rulesLogId,
      hasTokens: true,
      memberIds: ["S", "T"],
      confirmedMs: 0,
      agent: null,
      machineCount,
    };
  }

  #travel({ id }: SubscriptionCall, closed: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const deliver = (): void => {
        this.underway.delete(reply);
        closed.removeEventListener("abort", deliver);
        resolve();
      };
      const reply = { secret: this.#secrets.get(id), deliver };
      this.underway.add(reply);
      closed.addEventListener("abort", deliver);
      if (closed.aborted) deliver();
    });
  }
}
