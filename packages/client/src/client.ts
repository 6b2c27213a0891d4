import { type AuditView, joinMeta, joinTags, type OperationReply, type SubscriberList } from "@dister/types/internal";
import { platform } from "#platform";
import { accessClients, type OwnersClient, type RolesClient, type TokensClient } from "./admin/access.ts";
import { type NodesClient, nodesClient } from "./admin/nodes.ts";
import { downloadSnapshot, type SnapshotDownload, type SnapshotOptions } from "./admin/snapshot.ts";
import { type Followed, listSubscribers } from "./admin/subscribers.ts";
import {
  type CallOptions,
  type ConnectionState,
  itemsOf,
  METADATA_OPTIONS,
  type MetadataOptions,
  WHOLE_LIST,
  type WriteOptions,
} from "./connection/caller.ts";
import { type Core, closeCore, createCore } from "./connection/core.ts";
import { createLease, type Lease, type LeaseOptions, type LeaseView } from "./connection/lease.ts";
import { withoutField } from "./connection/older-nodes.ts";
import type { Platform } from "./connection/platform.ts";
import { type ClientOptions, checkedName, surplusArgument } from "./connection/settings.ts";
import { ReplyError } from "./connection/transport.ts";
import { refusingSurplus } from "./last-argument.ts";
import { type ConfigMethod, configMethods, type Namespace, namespaceMethods } from "./namespace.ts";
import {
  type Balancer,
  type BalancerOptions,
  CHOICE_OPTIONS,
  checkedFilters,
  type InstanceFilters,
  openBalancer,
} from "./services/balancer.ts";
import type { BalanceExplanation, BalancePolicy, Instance } from "./services/instances.ts";
import { type BoundAddress, type ListeningServer, ownHost } from "./services/own-address.ts";
import { register } from "./services/register.ts";
import type { RegisterOptions, Registration } from "./services/registration.ts";
import { balanceAgent } from "./services/service-agent.ts";
import { createFetch, type FetchOptions } from "./services/service-fetch.ts";
import type { RequestOptions } from "./services/service-request.ts";
import { ServiceTables } from "./services/service-table.ts";
import { type ServicesClient, servicesClient } from "./services/services.ts";
import { type WatchOptions, watch } from "./watches/watch.ts";
import type { WatchChange, WatchEvent, Watched } from "./watches/watch-events.ts";
import { type WatchedState, watchState } from "./watches/watch-state.ts";

/** Options of `balance`, `balanceMany`, and `explainBalance`, which ask a node to choose instances. */
export interface BalanceOptions extends InstanceFilters, MetadataOptions {
  /** Default: `weighted`. The policies are described in docs/guides/services.md. */
  readonly policy?: BalancePolicy;
  /** Required for policy `hash`, invalid for others. 1 to 1,024 characters. */
  readonly key?: string;
}

const BALANCE_OPTIONS = [...CHOICE_OPTIONS, "key", ...METADATA_OPTIONS] as const;

/** Readiness of a node. `ready`: it serves reads and writes, otherwise `reason` is set. `leader`: an id, null if unknown. */
export type HealthReport = OperationReply<"node.ready">;

/** The state of a node and its view of the cluster. The field `client` is present only for a client node. */
export type NodeStatus = OperationReply<"cluster.status">;

/**
 * The API of a cluster.
 *
 * Every method retries retryable errors within `timeoutMs`, at the next URL or after a growing delay. An aborted call rejects
 * with the reason of its signal. Every other error is a DisterError, with one of these codes:
 * - the code in the node's reply;
 * - `DISTER_ERR_PEER_UNREACHABLE` or `DISTER_ERR_TIMEOUT` if no reply arrived;
 * - `DISTER_ERR_MESSAGE` if the reply did not come from dister;
 * - `DISTER_ERR_UNKNOWN_OUTCOME` if a write may have been applied;
 * - `DISTER_ERR_INVALID` if the arguments were refused before sending;
 * - `DISTER_ERR_CLOSED` if the client is closed.
 *
 * docs/reference/errors.md lists all codes.
 */
export interface Client extends Namespace, AsyncDisposable {
  /** The result of the last attempt to call a node. Reading it sends nothing. */
  readonly state: ConnectionState;
  readonly nodes: NodesClient;
  readonly services: ServicesClient;
  readonly tokens: TokensClient;
  readonly roles: RolesClient;
  readonly owners: OwnersClient;
  /**
   * Calls a listener when the `status` of {@link state} changes, and when the client has connected to another node, until the
   * returned function is called. The client notices an outage only while it has a call, a watch, or a lease.
   */
  onStateChange(listener: (state: ConnectionState) => unknown): () => void;
  /** Creates a lease that renews itself. */
  lease(options?: LeaseOptions): Promise<Lease>;
  /** Returns all leases; needs the right `observe`. */
  leases(options?: CallOptions): Promise<LeaseView[]>;
  /** Returns the newest audit records of one server, newest first; needs the right `admin`. */
  audit(options?: CallOptions): Promise<AuditView[]>;
  /**
   * Registers a server of this process as an instance, and registers it again whenever the cluster has lost it. Resolves when the
   * instance is registered. If the cluster is unreachable, it resolves after at most two seconds and keeps trying in the
   * background.
   *
   * Needs `service:write` for the name, and the right `checks` if a check targets loopback or an address other than the
   * instance's. Under `dister run` of the same service, it registers nothing, and the result represents the instance that
   * `dister run` registered.
   * @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_DENIED`. Once the call has resolved, these errors go to `onError`.
   * @example
   * ```js
   * const server = createServer(handler).listen(0);
   * await client.register("orders", server, { check: "/health", drainOnSignal: true });
   * ```
   */
  register(name: string, server: ListeningServer | BoundAddress, options?: RegisterOptions): Promise<Registration>;
  /**
   * Returns the address at which the cluster reaches this machine, which is the default `host` of {@link register}. It asks the
   * cluster only if all `urls` are at loopback.
   */
  ownAddress(options?: CallOptions): Promise<string>;
  /** Follows keys, services, locks, or the members: `for await (const event of client.watch({ prefix: "app/" }))`. */
  watch<Target extends Watched>(watched: Target, options?: WatchOptions): AsyncGenerator<WatchEvent<Target>, void>;
  /**
   * Watches keys, services, locks, or the members, and yields their complete current state: at the start, after changes, and
   * about every ten seconds without changes. Unlike {@link watch}, it never yields a partly loaded state, and it reloads the
   * state by itself after missed changes instead of yielding a `compacted` event.
   */
  watchState<Target extends Watched>(
    watched: Target,
    options?: Pick<WatchOptions, "signal">,
  ): AsyncGenerator<WatchedState<WatchChange<Target>>, void>;
  /** Returns the subscribers of a key or a service, collected from all members. */
  subscribers(followed: Followed, options?: CallOptions): Promise<SubscriberList>;
  /**
   * Works like the global `fetch`, except that the host of a URL is the name of a service: `fetch("http://orders/items/7")`. It
   * chooses an instance in this process, and retries at another instance when that is safe. The function is bound, so you can
   * pass it around.
   * @throws DisterError as {@link Balancer.pick}, and the errors of `fetch`.
   */
  readonly fetch: typeof globalThis.fetch;
  /** Returns a function like `client.fetch`, with its own filters, policy, or number of retries. */
  createFetch(options?: FetchOptions): typeof globalThis.fetch;
  /**
   * Changes a new `Agent` of `node:http` or `node:https` so that the host of each URL is the name of a service, and returns that
   * agent. Pass it to got, axios, or `http.request`. If a connection fails, the request moves to another instance; a request that
   * was sent is never repeated. A drain waits until the responses have ended. Requests fail with the errors of {@link Balancer.pick}.
   */
  httpAgent<Agent extends { destroy(): void }>(agent: Agent, options?: RequestOptions): Agent;
  /**
   * Returns a balancer, which watches a service and chooses instances without asking a node each time. Resolves when the
   * instances are known, or else after `timeoutMs`; the balancer is then empty until the cluster answers.
   */
  balancer(name: string, options?: BalancerOptions): Promise<Balancer>;
  /**
   * Returns one eligible instance of a service.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`, `DISTER_ERR_NO_HEALTHY_INSTANCE`.
   */
  balance(name: string, options?: BalanceOptions): Promise<Instance>;
  /**
   * Returns up to `count` distinct eligible instances in the order of choice; at least one.
   * @param count - an integer from 1 to `LIMITS.balanceCountMax`.
   * @throws DisterError as {@link balance}.
   */
  balanceMany(name: string, count: number, options?: BalanceOptions): Promise<Instance[]>;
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
  status(options?: CallOptions): Promise<NodeStatus>;
  /**
   * Returns the complete state at one log id as the bytes of a backup file (packages/store/docs/backup.md), with backpressure.
   * An interrupted transfer rejects. To verify the file, compare its last 32 bytes with the SHA-256 of the rest.
   */
  snapshot(options?: SnapshotOptions): Promise<SnapshotDownload>;
  /** Asks the leader to hand over to the member with the id `to`, or to a member of its choice. Returns the id of that member. */
  transferLeadership(to?: string, options?: WriteOptions): Promise<string>;
  /**
   * Raises the state version of the cluster to the version that all members support, and returns it. No member can go back to an
   * older release afterwards.
   * @throws DisterError `DISTER_ERR_STATE_VERSION` while a member is not upgraded or not connected.
   */
  finishUpgrade(options?: WriteOptions): Promise<number>;
  /**
   * Ends everything that this client has started: watches, campaigns, registrations, leases, locks, and calls. Functions that run
   * under a lock are aborted first, and get up to `timeoutMs` to return. Never rejects.
   */
  close(): Promise<void>;
}

/**
 * Creates a client. It connects when it is first used, and keeps the process alive only while a call or a watch is waiting, or
 * while it holds a lease. All calls, watches, and renewals share one WebSocket; only snapshots and large calls use HTTP.
 * @throws DisterError `DISTER_ERR_INVALID` with the name of the option.
 * @example
 * ```js
 * await using client = connect({ urls: "http://127.0.0.1:4168" });
 * await client.kv.set("color", "blue");
 * console.log(await client.kv.get("color"));
 * ```
 */
export function connect(options: ClientOptions = {}, ...surplus: undefined[]): Client {
  if (surplus.some((argument) => argument !== undefined)) throw surplusArgument(typeof surplus[0]);
  const core = createCore(options, platformOf(options));
  const tables = new ServiceTables(core);
  const forApplications: Pick<Client, ApplicationMethod> = {
    register: (name, server, options) => register(core, name, server, options),
    fetch: createFetch(core, tables),
    createFetch: (options) => createFetch(core, tables, options),
    httpAgent: (agent, options) => balanceAgent(core, tables, agent, options),
    balancer: (name, options) => openBalancer(core, tables, name, options),
  };
  return Object.assign(
    apiClient(core),
    configMethods(core, ""),
    refusingSurplus(forApplications, PARAMETERS.application),
  );
}

/** The number of parameters of each method with options, except for the methods of a namespace. */
const PARAMETERS = {
  application: { register: 3, createFetch: 1, httpAgent: 2, balancer: 2 },
  client: {
    watch: 2,
    watchState: 2,
    subscribers: 2,
    ownAddress: 1,
    lease: 1,
    leases: 1,
    audit: 1,
    balance: 2,
    balanceMany: 3,
    explainBalance: 2,
    health: 1,
    status: 1,
    snapshot: 1,
    transferLeadership: 2,
    finishUpgrade: 1,
  },
  services: {
    list: 1,
    listReadable: 1,
    get: 2,
    register: 2,
    replace: 2,
    removeInstances: 2,
    setMode: 2,
    checks: 2,
    report: 2,
    remove: 2,
  },
  nodes: {
    list: 1,
    machines: 1,
    machinePage: 1,
    clientPage: 1,
    drain: 2,
    resume: 2,
    zones: 1,
    drainZone: 2,
    resumeZone: 2,
    leave: 1,
    add: 2,
    remove: 2,
    invite: 1,
    rotateAuthority: 1,
  },
  tokens: { bootstrap: 1, forServer: 1, create: 2, list: 1, self: 1, revoke: 2 },
  roles: { list: 1, set: 2, remove: 2 },
  owners: { list: 1, remove: 2 },
} as const;

/** The methods with which an application registers itself, and calls other services. */
type ApplicationMethod = "register" | "fetch" | "createFetch" | "httpAgent" | "balancer";
export type ApiClient = Omit<Client, ApplicationMethod | ConfigMethod>;

/** Like {@link connect}, for a program that only calls the cluster. Its bundle then contains no balancer, and no code of `config`. */
export function connectToApi(options: ClientOptions): ApiClient {
  return apiClient(createCore(options, platformOf(options)));
}

/** The options are not checked yet, so they may be null. */
function platformOf(options: ClientOptions | null): Platform {
  return { ...platform, ...options?.platform };
}

function apiClient(core: Core): ApiClient {
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    closing ??= closeCore(core);
    return closing;
  };
  return {
    ...refusingSurplus(clientMethods(core), PARAMETERS.client),
    get state() {
      return core.caller.state;
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}

function clientMethods(core: Core): Omit<ApiClient, "state" | "close" | typeof Symbol.asyncDispose> {
  const { caller } = core;
  const { tokens, roles, owners } = accessClients(caller);
  return {
    ...namespaceMethods(core, ""),
    services: refusingSurplus(servicesClient(caller), PARAMETERS.services),
    nodes: refusingSurplus(nodesClient(caller), PARAMETERS.nodes),
    tokens: refusingSurplus(tokens, PARAMETERS.tokens),
    roles: refusingSurplus(roles, PARAMETERS.roles),
    owners: refusingSurplus(owners, PARAMETERS.owners),
    onStateChange: (listener) => caller.stateListeners.add(listener),
    watch: (watched, options) => watch(core, watched, options),
    watchState: (watched, options) => watchState(core, watched, options),
    subscribers: (followed, options) => listSubscribers(caller, followed, options),
    ownAddress: (options = {}) => ownHost(core, undefined, options).finally(core.tasks.hold()),
    lease: (options) => createLease(core.leases, options),
    leases: (options) => caller.call("lease.list", WHOLE_LIST, options).then(itemsOf),
    audit: (options) => caller.call("audit.list", WHOLE_LIST, options).then(itemsOf),
    balance: async (name, options = {}) =>
      await askToBalance(balanceQuery(name, options), (query) =>
        caller.call("balance.pick", { query }, options, BALANCE_OPTIONS),
      ),
    async balanceMany(name, count, options = {}) {
      return await askToBalance({ ...balanceQuery(name, options), count }, (query) =>
        caller.call("balance.pickMany", { query }, options, BALANCE_OPTIONS).then(itemsOf),
      );
    },
    async explainBalance(name, options = {}) {
      return await askToBalance({ ...balanceQuery(name, options), count: options.count }, (query) =>
        caller.call("balance.explain", { query }, options, ["count", ...BALANCE_OPTIONS]),
      );
    },
    health: (options) => caller.call("node.ready", { retries: 0 }, options).catch(unreadyReport),
    status: (options) => caller.call("cluster.status", {}, options),
    snapshot: (options) => downloadSnapshot(core, options),
    async transferLeadership(to, options) {
      const transfer = await caller.call("cluster.transfer", { body: { to } }, options);
      return transfer.to;
    },
    finishUpgrade: async (options) => (await caller.call("cluster.upgrade", {}, options)).stateVersion,
  };
}

/** Extracts the readiness report from the error reply of a node that is not ready. Rethrows any other error. */
function unreadyReport(error: unknown): HealthReport {
  if (!(error instanceof ReplyError) || error.details["ready"] !== false) throw error;
  return { live: true, ready: false, leader: error.details["leader"] as string | null, reason: error.message };
}

function balanceQuery(name: string, { policy, key, ...filters }: BalanceOptions) {
  const { tags, meta, prefer, zone } = checkedFilters(filters);
  return {
    name: checkedName(name),
    policy,
    key,
    tags: tags && joinTags(tags),
    meta: meta && joinMeta(meta),
    prefer: prefer && joinTags(prefer),
    zone,
  };
}

/** Makes a call with a balancing query. A node of 0.6.0 knows no zones, and is asked again without one. */
function askToBalance<Query extends { readonly zone: string | undefined }, T>(
  query: Query,
  call: (query: Query) => Promise<T>,
): Promise<T> {
  return call(query).catch(withoutField("zone", () => call({ ...query, zone: undefined })));
}
