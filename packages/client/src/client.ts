import {
  type AuditView,
  type BalanceExplanation,
  type BalancePolicy,
  type InstanceView,
  joinTags,
  type LockView,
  type WatchEvent,
} from "@dister/types";
import { accessClients, type RolesClient, type TokensClient } from "./access.ts";
import { Caller, type CallOptions, type MetadataOptions, type WriteOptions } from "./caller.ts";
import { type Config, type ConfigOptions, openConfig, type StandardSchema } from "./config.ts";
import { HttpKv, type KvClient } from "./kv.ts";
import {
  acquireLease,
  acquireLock,
  type Lease,
  type LeaseOptions,
  type LeaseView,
  type Lock,
  type LockOptions,
} from "./lease.ts";
import { HttpNodes, type NodesClient } from "./nodes.ts";
import { joinService, type OwnService, type Registration } from "./registration.ts";
import { HttpServices, type ServicesClient } from "./services.ts";
import { type ClientComponents, type ClientOptions, checkedName, settingsOf } from "./settings.ts";
import { objectOf } from "./shape.ts";
import { downloadSnapshot, type SnapshotDownload, type SnapshotOptions } from "./snapshot.ts";
import { SocketFetch } from "./socket-fetch.ts";
import { runTransaction, type Transaction, type TransactionResult } from "./txn.ts";
import { type Watched, type WatchOptions, watch } from "./watch.ts";

export interface BalanceOptions extends MetadataOptions {
  /**
   * `priority` (default): weighted random. `round-robin`: weighted, in turns. `hash`: the same instance for the same
   * `key`. `latency`: random, by weight / latency of the checks. `first`: the first eligible instance of the service.
   */
  readonly policy?: BalancePolicy;
  /** Required for policy `hash`, invalid for others. 1 to 1,024 characters. */
  readonly key?: string;
  /** For policy `first`, invalid for others: tags in order of preference. Instances without any of them come last. */
  readonly tags?: readonly string[];
}

/** Readiness of a node. */
export interface HealthReport {
  readonly live: boolean;
  /** True if the node currently serves reads and writes. */
  readonly ready: boolean;
  /** Id of the current leader; null if unknown. */
  readonly leader: string | null;
  /** Reason if the node is not ready. */
  readonly reason: string | null;
}

/**
 * The API of a cluster.
 *
 * Every method retries retryable errors within `timeoutMs`, at the next URL or after a growing delay. Every error is a
 * DisterError: with the code of the reply; without a reply, `DISTER_ERR_PEER_UNREACHABLE` or `DISTER_ERR_TIMEOUT`;
 * `DISTER_ERR_MESSAGE` for a reply that is not from dister; `DISTER_ERR_UNKNOWN_OUTCOME` for a write that may have been
 * applied. Only an abort rejects with the reason of the signal.
 */
export interface Client {
  readonly kv: KvClient;
  readonly nodes: NodesClient;
  readonly services: ServicesClient;
  readonly tokens: TokensClient;
  readonly roles: RolesClient;
  /** Compares keys, and then runs one of two lists of operations atomically. */
  txn(transaction: Transaction, options?: WriteOptions): Promise<TransactionResult>;
  /** Creates a lease that renews itself. */
  lease(options?: LeaseOptions): Promise<Lease>;
  /**
   * Acquires a lock with a lease of its own; requests are served in order. An election is a lock with a `value`, and the others
   * {@link watch} it.
   * @throws DisterError `DISTER_ERR_LOCK_HELD` after `waitMs`.
   */
  lock(name: string, options?: LockOptions): Promise<Lock>;
  /** Returns the holder of a lock, which is the leader of an election; null for none. */
  holder(name: string, options?: CallOptions): Promise<LockView["holder"]>;
  /** Returns the locks that are in use: all, or those with a prefix. */
  locks(options?: CallOptions & { readonly prefix?: string }): Promise<LockView[]>;
  /** Returns all leases; needs the right `operate`. */
  leases(options?: CallOptions): Promise<LeaseView[]>;
  /** Returns the newest audit records of one server, newest first; needs the right `admin`. */
  audit(options?: CallOptions): Promise<AuditView[]>;
  /**
   * Registers an instance that remains until `leave`, or until this process ends.
   * @param options.ttlMs - time after a crash until the instance is removed, default 15,000 ms.
   */
  join(service: OwnService, options?: LeaseOptions): Promise<Registration>;
  /**
   * Opens typed configuration: a key with JSON text that is validated by a schema and followed until `close`.
   * @throws DisterError `DISTER_ERR_KEY_NOT_FOUND` without `initial`, `DISTER_ERR_INVALID` for an invalid value.
   */
  config<T>(key: string, schema: StandardSchema<T>, options?: ConfigOptions<T>): Promise<Config<T>>;
  /** Follows keys, services, a lock, or the members: `for await (const event of client.watch({ prefix: "app/" }))`. */
  watch(watched: Watched, options?: WatchOptions): AsyncGenerator<WatchEvent, void>;
  /**
   * Returns one eligible instance of a service.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`, `DISTER_ERR_NO_HEALTHY_NODE` (after retries).
   */
  balance(name: string, options?: BalanceOptions): Promise<InstanceView>;
  /**
   * Returns up to `count` distinct eligible instances in the order of choice; at least one.
   * @param count - an integer from 1 to `LIMITS.balanceCountMax`.
   * @throws DisterError as {@link balance}.
   */
  balanceMany(name: string, count: number, options?: BalanceOptions): Promise<InstanceView[]>;
  /**
   * Chooses instances and returns the reasons: each instance with its weight or why it is excluded. If no instance is
   * eligible, `chosen` is empty; this is not an error.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`.
   */
  explainBalance(name: string, options?: BalanceOptions & { readonly count?: number }): Promise<BalanceExplanation>;
  /**
   * Returns the readiness of one node, without retries. Rejects only if the node is unreachable, not if it is not
   * ready.
   */
  health(options?: CallOptions): Promise<HealthReport>;
  /** Returns the state of the node and its view of the cluster, for display and metrics. */
  status(options?: CallOptions): Promise<Readonly<Record<string, unknown>>>;
  /**
   * Returns the complete state at one log id as the bytes of a backup file (docs/formats/backup.md), with backpressure.
   * An interrupted transfer rejects. To verify the file, compare its last 32 bytes with the SHA-256 of the rest.
   */
  snapshot(options?: SnapshotOptions): Promise<SnapshotDownload>;
  /**
   * Requests a transfer of leadership to the member with the id `to`, or to one that the leader chooses; returns its
   * id.
   */
  transferLeadership(to?: string, options?: WriteOptions): Promise<string>;
}

/** A client with a permanent connection. */
export interface ConnectedClient extends Client, Disposable {
  close(): void;
}

/**
 * As {@link createClient}, but all calls and watches share one WebSocket, which costs less than HTTP requests. A closed
 * connection is opened again when it is needed, to any of the URLs.
 */
export function connect(options: ClientOptions = {}, components: ClientComponents = {}): ConnectedClient {
  const socket = new SocketFetch(settingsOf(options, components).fetch);
  const client = createClient({ ...options, fetch: socket.fetch }, components);
  const close = (): void => socket.close();
  return { ...client, close, [Symbol.dispose]: close };
}

/**
 * Creates a client. It has no permanent connection and does not need to be closed.
 * @throws DisterError `DISTER_ERR_INVALID` with the name of the option.
 */
export function createClient(options: ClientOptions = {}, components: ClientComponents = {}): Client {
  const settings = settingsOf(options, components);
  const caller = new Caller(settings);
  const parts = { caller, settings };
  const [kv, services] = [new HttpKv(caller), new HttpServices(caller)];
  const follow: Client["watch"] = (watched, call) => watch(parts, watched, call);
  return {
    ...{ kv, services, nodes: new HttpNodes(caller), watch: follow },
    ...accessClients(caller),
    join: (service, call) => joinService({ ...parts, services }, service, call),
    config: (key, schema, call) => openConfig({ kv, watch: follow }, key, schema, call),
    txn: (transaction, call) => runTransaction(caller, transaction, call),
    lease: (call) => acquireLease(parts, call),
    lock: (name, call) => acquireLock(parts, name, call),
    async holder(name, call) {
      const data = await caller.read({ method: "GET", path: "/lock", query: { name: checkedName(name) } }, call);
      return objectOf<LockView>(data, "GET /lock").holder;
    },
    async locks(call) {
      const query = { prefix: call?.prefix || undefined };
      return objectOf(await caller.read({ method: "GET", path: "/lock", query }, call), "GET /lock");
    },
    leases: async (call) => objectOf(await caller.read({ method: "GET", path: "/lease" }, call), "GET /lease"),
    audit: async (call) => objectOf(await caller.read({ method: "GET", path: "/audit" }, call), "GET /audit"),
    async balance(name, options = {}) {
      const query = balanceQuery(name, options);
      return objectOf(await caller.read({ method: "GET", path: "/balance", query }, options), "GET /balance");
    },
    async balanceMany(name, count, options = {}) {
      const query = { ...balanceQuery(name, options), count };
      return objectOf(await caller.read({ method: "GET", path: "/balance", query }, options), "GET /balance?count=");
    },
    async explainBalance(name, options = {}) {
      const query = { ...balanceQuery(name, options), count: options.count, explain: 1 };
      return objectOf(await caller.read({ method: "GET", path: "/balance", query }, options), "GET /balance?explain=1");
    },
    async health(call) {
      const outcome = await caller.sendOnce({ method: "GET", path: "/health" }, call);
      const report = outcome.data as HealthReport | null | undefined;
      if (typeof report === "object" && typeof report?.ready === "boolean") return report;
      if (outcome.kind === "error") throw outcome.error;
      return objectOf(outcome.data, "GET /health");
    },
    async status(call) {
      return objectOf(await caller.read({ method: "GET", path: "/cluster/status" }, call), "GET /cluster/status");
    },
    snapshot: (call) => downloadSnapshot(caller, settings, call),
    async transferLeadership(to, call) {
      const body = JSON.stringify(to === undefined ? {} : { to });
      const data = await caller.write({ method: "POST", path: "/cluster/transfer", body }, call);
      return objectOf<{ to: string }>(data, "POST /cluster/transfer").to;
    },
  };
}

function balanceQuery(name: string, { policy, key, tags }: BalanceOptions) {
  return {
    name: checkedName(name),
    policy,
    key,
    tags: tags === undefined ? undefined : checkedName(joinTags(tags), "tags"),
  };
}
