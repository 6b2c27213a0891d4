import { rankByKey } from "@dister/balance";
import { DisterError, LIMITS, type NodeId, type NodeInfo, type ObservedAddress, ROLE, type Timer } from "@dister/types";
import { type AdapterRelay, ANONYMOUS, drawHexId, type Finding, nodeTokenName } from "@dister/types/internal";
import { checkNoSurplus } from "@dister/types/internal/arguments";
import { Cache } from "../client-node/cache.ts";
import { ClientCatalog } from "../client-node/client-catalog.ts";
import { clientCorrections } from "../client-node/client-corrections.ts";
import { ClientMetrics } from "../client-node/client-metrics.ts";
import { ClientOperations } from "../client-node/client-operations.ts";
import { ClientReads } from "../client-node/client-reads.ts";
import { saveFollowedCluster } from "../client-node/followed-cluster.ts";
import { ForwardedCatalogs } from "../client-node/forwarded-catalogs.ts";
import { Forwarder, replyData } from "../client-node/forwarder.ts";
import { clientHandlers } from "../client-node/handlers.ts";
import { Heartbeat } from "../client-node/heartbeat.ts";
import { withOwnAgent } from "../client-node/own-instances.ts";
import { Relay } from "../client-node/relay.ts";
import { ServerConnections } from "../client-node/server-connections.ts";
import { Servers } from "../client-node/servers.ts";
import { explainUncheckedToken, ownTokenWithoutServer } from "../client-node/unchecked-tokens.ts";
import { Discovery } from "../cluster/discovery/discovery.ts";
import { addressKey } from "../cluster/discovery/peer-address.ts";
import { PeerDirectory } from "../cluster/discovery/peer-directory.ts";
import { Accounts } from "../dispatch/accounts.ts";
import { clientAuthorizer } from "../dispatch/authorizer.ts";
import { CALL_BYTES } from "../dispatch/call-account.ts";
import { CallerZones } from "../dispatch/caller-zones.ts";
import { Dispatcher } from "../dispatch/dispatcher.ts";
import { type AccessControl, RequestAuth } from "../dispatch/request-auth.ts";
import { Agent } from "../features/agents/agent.ts";
import { type AgentWrite, agentWrite } from "../features/agents/agent-write.ts";
import type { Corrections } from "../features/corrections/corrections.ts";
import { CHECKER_DEFAULTS } from "../features/health/checker.ts";
import { hostProblems, nameProblems, scanProblems } from "../features/problems/node-problems.ts";
import { DefaultTokenVerifier } from "../features/tokens/default-token.ts";
import { Metrics } from "../metrics/metrics.ts";
import { SlownessMonitor } from "../metrics/slowness-monitor.ts";
import type { ClientNodeCall } from "../peers/peer-calls.ts";
import { Peers } from "../peers/peers.ts";
import type { DefaultToken } from "../transport/caller.ts";
import { HttpApi } from "../transport/http-api.ts";
import { checkObserved, clientArguments } from "./node-arguments.ts";
import type { ClientComponents, ClientSettings } from "./node-components.ts";
import type { ClientNodeOptions } from "./node-options.ts";

/**
 * Milliseconds between two refreshes of the known servers. `SEARCH_MS` applies while none is connected, or after a new one was
 * found.
 */
const REFRESH_MS = 2_000;
const SEARCH_MS = 100;
/** The connections are looked after at an interval of a millisecond for each machine of the fleet, but at most of this many. */
const SEARCH_MS_MAX = 1_000;

/**
 * A node that stores no data and is not a member. It finds the servers of the cluster, and serves the same API on its own machine
 * by forwarding requests. It answers local reads from a cache, which follows the keys and services that its callers have read.
 */
export class ClientNode {
  /** @internal */
  readonly directory: PeerDirectory;
  /** @internal */
  readonly discovery: Discovery;
  /** @internal */
  readonly operations: ClientOperations;
  /** @internal */
  readonly metrics: Metrics;
  /** @internal */
  readonly accounts: Accounts;
  /** @internal */
  readonly agent: Agent;
  /**
   * Lets the Consul API (`@dister/consul`) send its requests to the servers.
   * @internal
   */
  readonly relay: AdapterRelay;
  /**
   * Provides the services for DNS, with the default token or else with the given one. No token is used if the connections to the
   * servers have no certificates.
   * @internal
   */
  readonly catalog: (secret: string | undefined) => ClientCatalog;
  /**
   * Returns the default token, unless the cluster has no tokens, or the connections to the servers have no certificates.
   * @internal
   */
  readonly defaultToken: DefaultToken;
  readonly #verifier: DefaultTokenVerifier;
  readonly #components: ClientComponents;
  readonly #connections: ServerConnections;
  readonly #servers: Servers;
  readonly #heartbeat: Heartbeat;
  readonly #cache: Cache;
  readonly #corrections: Corrections;
  readonly #dispatcher: Dispatcher;
  readonly #api: Pick<HttpApi, "listen" | "close">;
  readonly #slowness: SlownessMonitor;
  #catalog: ClientCatalog | undefined;
  #timer: Timer | null = null;
  /** When the servers are next asked for their peers, and the members at the last such call. */
  #asked = { dueMs: 0, memberIds: "" };
  /** The write of the followed cluster that is under way. */
  #saving: Promise<void> | undefined;
  #stopping = false;

  /**
   * Prepares the node, but opens no port before `start`. The role of `self` must be `ROLE.client`.
   * @throws DisterError `DISTER_ERR_INVALID`, which names the field.
   */
  constructor(options: ClientNodeOptions, ...surplus: undefined[]) {
    checkNoSurplus(surplus);
    const { components, settings } = clientArguments(options);
    const { self, clock, scheduler, network, rng, logger, transport } = components;
    this.#components = components;
    // Limit the waiting calls, because each one occupies a call to a server, and other requests need those calls too.
    const accounts = new Accounts(clock, { ...options.api, waitBytesMax: (LIMITS.peerCallsMax / 2) * CALL_BYTES });
    this.accounts = accounts;
    const problems = (): Finding[] => this.#ownProblems();
    this.metrics = this.#makeMetrics(components);
    this.#slowness = new SlownessMonitor({ clock, logger, onDelay: (ms) => this.metrics.eventLoopDelayed(ms / 1_000) });
    const peers = new Peers({
      rpc: components.rpc,
      self: self.id,
      onEnded: (method, outcome) => this.metrics.call(method, outcome),
    });
    peers.serve<ClientNodeCall>({ peers: (_request, from) => this.discovery.peersFor(from) });
    const connections = new ServerConnections({ transport, heartbeat: () => this.#heartbeat, clock, rng });
    this.#connections = connections;
    // Accept nodes of any cluster. A client node belongs to none, and `Servers` selects the cluster to follow.
    this.directory = new PeerDirectory({ self: self.id, transport: connections, others: { take: () => false }, clock });
    this.discovery = this.#makeDiscovery(peers, settings);
    this.#servers = this.#makeServers(peers, settings, () => {
      heartbeat.reset();
      reads.reset();
    });
    const servers = this.#servers;
    const { heartbeat, forwarder, cache, reads } = clientCache(
      components,
      { servers, metrics: this.metrics, problems, agent: () => this.agent, catalog: () => this.#catalog },
      settings,
    );
    this.#heartbeat = heartbeat;
    this.#cache = cache;
    const isStopping = (): boolean => this.#stopping;
    this.operations = new ClientOperations({
      ...components,
      servers,
      heartbeat,
      cache,
      corrections: { report: () => this.#corrections.report() },
      accounts,
      isStopping,
      problems,
    });
    const { operations, metrics } = this;
    const { audit, insecure } = settings.api;
    const isOwnWithoutServer = ownTokenWithoutServer(heartbeat, settings.agent?.token);
    const authorizer = clientAuthorizer({
      isUnencrypted: settings.isUnencrypted === true,
      hasTokens: () => heartbeat.hasTokens,
      nameOf: async (secret) =>
        replyData(await forwarder.read("token.self", {}, { secret }).catch(explainUncheckedToken)).name,
      assumedName: (secret) => (isOwnWithoutServer(secret) ? nodeTokenName(self.info().name) : undefined),
    });
    const control = { authorizer, clock, audit, insecure };
    const { defaultToken, verifier } = clientDefaultToken(components, { heartbeat, forwarder }, settings);
    this.defaultToken = defaultToken;
    this.#verifier = verifier;
    const write = agentWrite(() => this.#dispatcher, accounts, settings.agent?.token);
    const { agent, relay } = clientAgent(
      components,
      { servers, forwarder, reads, control, write, heartbeat },
      settings,
    );
    this.agent = agent;
    this.relay = relay;
    const corrections = clientCorrections(components, { agent, heartbeat, cache });
    this.#corrections = corrections;
    const zones = new CallerZones(components, () => agent.preferredZone);
    const parts = { reads, corrections, forwarder, heartbeat, operations, metrics, self, network, zones, rng, clock };
    const { handlers, forward } = clientHandlers({ ...parts, isOwnWithoutServer });
    this.catalog = (secret) => {
      const sent = () => (settings.isUnencrypted ? undefined : (defaultToken() ?? secret));
      const sources = { cache, reads, forwarded: new ForwardedCatalogs(forwarder), servers: () => this.usableServers };
      this.#catalog = new ClientCatalog({ ...sources, corrections, heartbeat, clock, logger }, sent);
      return this.#catalog;
    };
    const own = { agent, self, network, loopbackNames: settings.checks?.loopbackNames ?? [] };
    this.#dispatcher = new Dispatcher({
      control,
      cluster: () => servers.cluster,
      metrics,
      scheduler,
      clock,
      logger,
      handlers,
      forward: async (call, sent) => forward(call, await withOwnAgent(own, call, sent)),
    });
    const httpParts = { dispatcher: this.#dispatcher, accounts, scheduler, clock, logger };
    this.#api = components.createApi?.(httpParts) ?? new HttpApi(httpParts, { ...settings.api, defaultToken });
  }

  #makeDiscovery(peers: Peers, options: ClientSettings): Discovery {
    const { self, identity, network, clock, logger } = this.#components;
    const hasCluster = (): boolean => this.servers.length > 0 && !this.#servers.isLost;
    const watched = () => (this.#heartbeat.following === null && identity.current.followed?.addresses) || [];
    const pace = {
      searchMs: () => Math.max(this.#heartbeat.retryMs, Math.min(SEARCH_MS_MAX, this.#heartbeat.machineCount ?? 0)),
      isResting: () => this.#connections.isResting,
      routineMs: (smallMs: number) => this.#heartbeat.routineMs(smallMs),
    };
    return new Discovery(
      { self, directory: this.directory, peers, network, clock, logger, watched, pace },
      // A node follows the server that it reaches first, so each tries them in an order of its own.
      { peers: rankByKey(self.id, options.peers, addressKey), scan: options.scan ?? false, hasCluster },
    );
  }

  #makeServers(peers: Peers, options: ClientSettings, replaced: () => void): Servers {
    const { identity, clock, logger } = this.#components;
    return new Servers(
      { directory: this.directory, discovery: this.discovery, peers, clock, logger },
      { cluster: identity.current.followed?.cluster ?? "", holdMs: options.holdMs ?? 4_000, replaced },
    );
  }

  #ownProblems(): Finding[] {
    const { self, host, clock } = this.#components;
    return [
      ...nameProblems(self.info().name, this.agent.keptName),
      ...scanProblems(this.servers.length === 0 ? this.discovery.partlyScanned : []),
      ...hostProblems(host, clock.wallMs()),
      ...this.agent.problems,
      ...this.#verifier.problems,
    ];
  }

  #makeMetrics({ host, scheduler }: ClientComponents): Metrics {
    return new Metrics(
      {
        status: () => null,
        quorum: () => null,
        notReady: () => this.notReady,
        ageMs: () => this.#heartbeat.ageMs ?? Number.POSITIVE_INFINITY,
        problems: () => this.operations.problemsWith([]),
        correctedCount: () => this.#corrections.report()?.count ?? 0,
        keyCount: () => this.#cache.keyCount,
        stateBytes: () => this.#cache.bytes,
        peersUp: () => this.#servers.connected.length,
        openRequests: () => this.#dispatcher.openCount,
        accounts: this.accounts,
        host,
        services: () => [],
        checks: () => this.agent.stats(),
        latenciesMs: () => new Map(),
      },
      scheduler,
    );
  }

  /**
   * Opens the API and searches for servers.
   * @returns the address of the API, for example `http://127.0.0.1:4168`.
   */
  async start(): Promise<string> {
    if (this.#stopping) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
    this.#corrections.start();
    const { url, port } = await this.#api.listen();
    this.#components.self.setPorts({ api: port });
    this.discovery.start();
    this.#refresh();
    this.#heartbeat.start();
    this.#cache.start();
    this.agent.start(true);
    this.#slowness.start();
    return url;
  }

  /** Reason why the node is not ready, undefined if it is. */
  get notReady(): string | undefined {
    return this.operations.health().reason ?? undefined;
  }

  /**
   * The log id of the last change of tokens or roles. Undefined while no server with a leader answers.
   * @internal
   */
  get rulesLogId(): number | undefined {
    return this.#heartbeat.rulesLogId;
  }

  /**
   * The id of the cluster that this node follows; empty until it has found one.
   * @internal
   */
  get cluster(): string {
    return this.#servers.cluster;
  }

  /**
   * The servers to which this node is connected, without removed ones.
   * @internal
   */
  get servers(): readonly NodeInfo[] {
    return this.#servers.connected.filter(({ id }) => this.#heartbeat.isMember(id));
  }

  /**
   * The servers that the programs of this machine can use. Those include the servers that this node has yet to dial.
   * @internal
   */
  get usableServers(): readonly NodeInfo[] {
    const { memberIds } = this.#heartbeat;
    if (!this.#connections.isResting) return this.servers;
    const known = this.directory.all().map(({ info }) => info);
    return known.filter(({ id, role }) => role === ROLE.server && memberIds.includes(id));
  }

  /** Records a node of the group. The owner of the transport must call this for every handshake. */
  observe(info: NodeInfo, address?: ObservedAddress): void {
    checkObserved(info, address);
    this.directory.observe(info, address);
    // This ends the attempts to connect to the other servers, if the node must rest now.
    this.directory.refresh();
    this.#heartbeat.tryNow();
  }

  /** Stops gracefully after answering the pending requests. */
  async stop(): Promise<void> {
    if (this.#stopping) return;
    this.#stopping = true;
    await this.#api.close();
    this.#corrections.stop();
    this.agent.stop();
    this.#servers.stop();
    this.#heartbeat.tryNow();
    await this.#cache.stop();
    this.#timer?.cancel();
    this.discovery.stop();
    this.#slowness.stop();
    await this.#saving;
  }

  async #saveCluster(): Promise<void> {
    const { identity, logger } = this.#components;
    await saveFollowedCluster(identity, this.#servers.cluster, this.servers).catch((error: Error) => {
      logger.warn("the addresses of the servers were not saved, retrying", { reason: error.message });
    });
    this.#saving = undefined;
  }

  /** Refreshes the known servers, which may have joined a cluster or gained new members. */
  #refresh(): void {
    const known = this.directory.all().length;
    void this.#askForPeers().finally(() => {
      if (this.#stopping) return;
      this.#servers.refresh(this.#heartbeat.leader !== null);
      void this.#servers.reportObstacle();
      void this.#verifier.refresh();
      this.#saving ??= this.#saveCluster();
      const isSettled = this.#servers.connected.length > 0 && this.directory.all().length === known;
      const restMs = isSettled ? REFRESH_MS : Math.max(SEARCH_MS, this.#heartbeat.retryMs);
      this.#timer = this.#components.clock.setTimer(restMs, () => this.#refresh());
    });
  }

  /**
   * As a routine, only the followed server is asked. All are asked when the members have changed, while the node lacks a server, and
   * while a restored cluster elects its leader.
   */
  async #askForPeers(): Promise<void> {
    const { following, memberIds: ids } = this.#heartbeat;
    const nowMs = this.#components.clock.nowMs();
    const memberIds = ids.join();
    const isUnchanged = memberIds === this.#asked.memberIds && !this.#servers.mayBeReplaced;
    if (nowMs < this.#asked.dueMs && isUnchanged) return;
    this.#asked = { dueMs: nowMs + this.#heartbeat.routineMs(REFRESH_MS) - REFRESH_MS, memberIds };
    const isKnown = (id: NodeId): boolean =>
      isUnchanged && following !== null && this.servers.some((one) => one.id === id);
    await this.discovery.refresh((id) => this.directory.isUp(id) && (id === following || !isKnown(id)));
  }
}

interface ClientCacheParts {
  readonly servers: Servers;
  readonly metrics: Metrics;
  readonly problems: () => Finding[];
  /** Functions, because these parts are created later. */
  readonly agent: () => Agent;
  readonly catalog: () => ClientCatalog | undefined;
}

/** Creates the heartbeat, the forwarder that sends requests to the servers, and the cache in front of it. */
function clientCache(
  { self, clock, rng, logger }: ClientComponents,
  { servers, metrics, problems, agent, catalog }: ClientCacheParts,
  { cacheBytes: bytesMax, api }: ClientSettings,
) {
  const heartbeat: Heartbeat = new Heartbeat({
    servers,
    self: self.id,
    clock,
    rng,
    logger,
    problems,
    agent: { heartbeat: () => agent().heartbeat(), answered: (answer) => agent().answered(answer) },
    requiresTokens: api.requiresTokens,
    onChange: () => {
      catalog()?.followSize();
      cache.refresh();
    },
  });
  const session = drawHexId(rng);
  const forwarder = new Forwarder({
    servers,
    clock,
    session,
    leader: () => heartbeat.leader,
    minLogId: () => reads.minLogId,
  });
  const cache = new Cache({ servers, heartbeat, clock, rng }, { bytesMax, name: self.info().name, id: session });
  const tally = new ClientMetrics(metrics.registry, {
    cacheBytes: () => cache.bytes,
    cacheWatches: () => cache.size,
    servers: () => servers.connected.length,
  });
  const reads: ClientReads = new ClientReads({ cache, tally });
  return { heartbeat, forwarder, cache, reads };
}

function clientDefaultToken(
  { clock }: ClientComponents,
  { heartbeat, forwarder }: { heartbeat: Heartbeat; forwarder: Forwarder },
  { api, isUnencrypted = false }: ClientSettings,
): { defaultToken: DefaultToken; verifier: DefaultTokenVerifier } {
  // Until a server has answered, assume that the cluster has tokens.
  const secret = () => (heartbeat.hasTokens || heartbeat.ageMs === null ? api.defaultToken?.() : undefined);
  const rulesOf = async (secret: string) => replyData(await forwarder.read("token.self", {}, { secret })).rules;
  return {
    defaultToken: () => (isUnencrypted ? undefined : secret()),
    verifier: new DefaultTokenVerifier({ secret, rulesOf, heartbeat, isUnencrypted, clock }),
  };
}

interface ClientAgentParts {
  readonly servers: Servers;
  readonly forwarder: Forwarder;
  readonly reads: ClientReads;
  readonly control: AccessControl;
  readonly write: AgentWrite;
  readonly heartbeat: Heartbeat;
}

/** Creates the agent of a client node, and the relay through which its Consul API reaches the servers. */
function clientAgent(
  { self, identity, network, clock, rng, logger }: ClientComponents,
  { servers, forwarder, reads, control, write, heartbeat }: ClientAgentParts,
  options: ClientSettings,
): { agent: Agent; relay: AdapterRelay } {
  const isUnencrypted = options.isUnencrypted === true;
  const credentials = () => agent.credentials();
  const followed = () => heartbeat.following;
  const link = new Relay({
    self: self.id,
    servers,
    forwarder,
    reads,
    followed,
    credentials,
    clock,
    session: drawHexId(rng),
  });
  // Without certificates, others could read the token on its way. A cluster that needs a token then refuses the agent.
  const token = isUnencrypted ? undefined : options.agent?.token;
  const agent: Agent = new Agent(
    { link, write, self, identity, network, clock, rng, logger, routineMs: (ms) => heartbeat.routineMs(ms) },
    { ...options.agent, token, checks: { ...CHECKER_DEFAULTS, ...options.checks } },
  );
  const identify: AdapterRelay["identify"] = (caller) => {
    // Drop a token that is neither needed nor safe to forward. Programs made for Consul send their old tokens even to a cluster
    // that has none.
    const secret = isUnencrypted && !heartbeat.hasTokens ? undefined : caller.secret;
    const auth = new RequestAuth(control, { ...caller, secret }, "relayed");
    auth.confirm();
    return {
      secret,
      account: heartbeat.hasTokens ? Promise.resolve(auth.identify()).catch(() => ANONYMOUS) : undefined,
    };
  };
  return { agent, relay: { identify, send: (request) => link.send(request) } };
}
