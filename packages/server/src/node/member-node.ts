import { listed, zoneOfMachine } from "@dister/model/services";
import { COMPACTION_DEFAULTS, type CoreStatus, RaftNode, raftOptions } from "@dister/raft/internal";
import { decodeCommand } from "@dister/store";
import { isPurge } from "@dister/store/internal";
import {
  type Command,
  type CommandOutcome,
  DisterError,
  type Member,
  type NodeInfo,
  type NodeProblem,
  type ObservedAddress,
  RAFT_ROLE,
  ROLE,
} from "@dister/types";
import { type Backend, drawHexId, stateVersionOf, voterIds } from "@dister/types/internal";
import { checkNoSurplus, checkNumber } from "@dister/types/internal/arguments";
import { sleep } from "@dister/types/internal/timers";
import { Formation } from "../cluster/bootstrap/formation.ts";
import { SplitBrainCheck } from "../cluster/bootstrap/split-brain-check.ts";
import { Discovery } from "../cluster/discovery/discovery.ts";
import { OtherClusters } from "../cluster/discovery/other-clusters.ts";
import { helloAddressOf } from "../cluster/discovery/peer-address.ts";
import { PeerDirectory } from "../cluster/discovery/peer-directory.ts";
import { MemberState } from "../cluster/member-state.ts";
import { DuplicateIdentityCheck } from "../cluster/membership/duplicate-identity-check.ts";
import { MemberCheck } from "../cluster/membership/member-check.ts";
import { MembershipManager } from "../cluster/membership/membership-manager.ts";
import { NO_CLEANUP } from "../cluster/membership/membership-update.ts";
import { StateComparison } from "../cluster/membership/state-comparison.ts";
import { TransferTarget } from "../cluster/membership/transfer-target.ts";
import { Accounts } from "../dispatch/accounts.ts";
import { ClusterEventReporter } from "../features/admin/cluster-event-reporter.ts";
import { leaderView } from "../features/admin/members-report.ts";
import { fleetReturnReason } from "../features/client-nodes/fleet-return.ts";
import { HealthMonitor } from "../features/health/health-monitor.ts";
import { LeaseRenewals } from "../features/leases/lease-renewals.ts";
import { fullestOwners } from "../features/owners/fullest-owners.ts";
import type { ProblemCollector } from "../features/problems/problem-collector.ts";
import { seenQuorum } from "../features/problems/quorum.ts";
import { Gateway } from "../gateway/gateway.ts";
import { Leader } from "../leader/leader.ts";
import { recordStateLimit } from "../leader/state-limit.ts";
import { WhileLeader } from "../leader/term.ts";
import { InstrumentedLog } from "../metrics/instrumented-log.ts";
import { Metrics } from "../metrics/metrics.ts";
import { SlownessMonitor } from "../metrics/slowness-monitor.ts";
import type { PeerHandlers } from "../peers/peer-calls.ts";
import { Peers } from "../peers/peers.ts";
import { checkCommand } from "./command-check.ts";
import type { MemberAgents } from "./member-agents.ts";
import { type MemberApi, memberApi } from "./member-api.ts";
import { memberProblemCollector } from "./member-problems.ts";
import { checkObserved, memberArguments } from "./node-arguments.ts";
import type { MemberSettings, NodeComponents } from "./node-components.ts";
import type { MemberNodeOptions } from "./node-options.ts";

/** The components that a member has once it belongs to a cluster. */
interface MemberServices {
  readonly gateway: Gateway;
  readonly health: HealthMonitor;
  readonly leases: LeaseRenewals;
  readonly leading: WhileLeader<Leader>;
  /** Changes the membership, and knows whether this node was removed. */
  readonly membership: MembershipManager;
  /** Resolves when a leader has first confirmed the state, or the wait for that has timed out. See {@link Reads}. */
  readonly settled: Promise<void>;
  /** Everything that works in the background. */
  readonly tasks: readonly { start(): void; statusChanged?(status: CoreStatus): void; stop(): void }[];
}

/**
 * A server or monitor from its start to its stop: it discovers other nodes, bootstraps or joins a cluster, replicates the log, checks
 * services, and answers requests. The API listens from the start and reports what the node is waiting for.
 *
 * The node is *waiting* for a cluster (`#starting` is null), *starting Raft* (`#starting` is pending), a *member*
 * (`#member.current` is set), or *stopping*. Raft is started at most once, and never after {@link stop}.
 * @example
 * ```js
 * // The README of this package shows how to open the parts.
 * const node = new MemberNode({ log, store, identity, self, transport: peers, rpc: peers, minNode: 1, onFatal: console.error });
 * const url = await node.start();
 * ```
 */
export class MemberNode {
  /** @internal */
  readonly components: NodeComponents;
  /** @internal */
  readonly metrics: Metrics;
  /**
   * Tracks the connections and memory that callers use, including the callers of the adapters.
   * @internal
   */
  readonly accounts: Accounts;
  readonly #options: MemberSettings;
  readonly #peers: Peers;
  readonly #directory: PeerDirectory;
  readonly #duplicates: DuplicateIdentityCheck;
  readonly #transferTarget = new TransferTarget();
  readonly #discovery: Discovery;
  readonly #formation: Formation;
  readonly #otherClusters: OtherClusters;
  readonly #splitBrainCheck: SplitBrainCheck;
  readonly #api: MemberApi;
  readonly #problems: ProblemCollector;
  readonly #events: ClusterEventReporter;
  readonly #slowness: SlownessMonitor;
  readonly #log: InstrumentedLog;
  readonly #member = new MemberState<MemberServices>(
    () => this.#splitBrainCheck.waitingFor ?? this.#formation.waitingFor,
  );
  /** The start of Raft and of the background tasks. Null until the node belongs to a cluster. */
  #starting: Promise<void> | null = null;
  /** True once `start()` has completed. Later failures go to `onFatal`. */
  #started = false;
  #stopping = false;

  /**
   * Prepares the node, but opens no port before `start`. The caller closes the components after `stop`.
   * @throws DisterError `DISTER_ERR_INVALID`, which names the field.
   */
  constructor(options: MemberNodeOptions, ...surplus: undefined[]) {
    checkNoSurplus(surplus);
    const { components, settings } = memberArguments(options);
    raftOptions(settings.raft); // Refuses wrong options now, although Raft starts only once the node has a cluster.
    const { self, state, clock, transport, identity, network, rng, logger } = components;
    const member = this.#member;
    this.accounts = new Accounts(clock, settings.api);
    const metrics = this.#makeMetrics(components);
    const peers = new Peers({
      rpc: components.rpc,
      self: self.id,
      member: () => member.services,
      onEnded: (method, outcome) => metrics.call(method, outcome),
    });
    const otherClusters = new OtherClusters({ self, clock, logger, share: (nodes) => this.#shareOthers(nodes) });
    const directory = new PeerDirectory({ self: self.id, transport, others: otherClusters, clock });
    const asMember = {
      members: () => this.#members(),
      isLeader: () => member.current?.raft.leader === self.id,
    };
    const watched = () => [...otherClusters.nodes.map(helloAddressOf), ...(identity.current.origin?.addresses ?? [])];
    const discovery = new Discovery(
      { self, directory, peers, network, clock, logger, member: asMember, watched },
      { peers: settings.peers, scan: settings.scan ?? false, hasCluster: () => this.#starting !== null },
    );
    this.components = components;
    this.metrics = metrics;
    this.#options = settings;
    this.#peers = peers;
    this.#directory = directory;
    this.#discovery = discovery;
    this.#otherClusters = otherClusters;
    this.#splitBrainCheck = new SplitBrainCheck({
      identity,
      discovery,
      others: otherClusters,
      directory,
      clock,
      logger,
    });
    this.#duplicates = new DuplicateIdentityCheck({ self, directory, peers }, (error) => settings.onFatal(error));
    this.#formation = new Formation(
      { identity, self, directory, discovery, peers, host: components.host, clock, rng, logger },
      { minNode: settings.minNode, isInvited: settings.isInvited, formed: () => this.#enterCluster() },
    );
    this.#slowness = new SlownessMonitor({ clock, logger, onDelay: (ms) => metrics.eventLoopDelayed(ms / 1_000) });
    this.#log = new InstrumentedLog(components.log, clock, (write) => {
      metrics.stored(write.durationMs / 1_000);
      this.#slowness.stored(write);
    });
    this.#events = new ClusterEventReporter({ self: self.id, clock, logger, peers, metrics });
    const events = { history: this.#events.history, memberEvents: () => this.#events.memberEvents };
    const problems = memberProblemCollector(
      components,
      {
        member,
        peers,
        discovery,
        otherClusters,
        members: asMember.members,
        accounts: this.accounts,
        api: () => this.#api,
      },
      settings,
    );
    this.#problems = problems;
    this.#api = memberApi(
      components,
      { member, peers, metrics, accounts: this.accounts, ...events, directory, discovery, otherClusters, problems },
      settings,
    );
    peers.serve({ ...this.#peerHandlers(), ...this.#api.peerHandlers });
    self.attach(components.log, state);
  }

  /**
   * The interface to this node for `@dister/consul` and `@dister/dns`.
   * @internal
   */
  get backend(): Backend {
    return this.#api.backend;
  }

  /**
   * Returns the default token, unless the cluster has no tokens.
   * @internal
   */
  get defaultToken(): MemberApi["tokenUse"]["defaultToken"] {
    return this.#api.tokenUse.defaultToken;
  }

  /**
   * Gives access to the agent that checks the instances on this machine, and to the field `adapter`, in which the Consul API
   * registers its handler for requests that client nodes relay.
   * @internal
   */
  get agents(): Pick<MemberAgents, "own" | "joinFor" | "adapter"> {
    return this.#api.agents;
  }

  /**
   * Generates a backup that contains every acknowledged write. No access rights are checked.
   * @throws DisterError with the same codes as a linearizable read, for example without a leader.
   * @internal
   */
  backup(): AsyncIterable<Uint8Array> {
    return this.#api.backups.stream("linearizable", { logId: undefined });
  }

  /**
   * Sends a command to the leader, without access control. Resolves when it is durable on a majority and applied on this node.
   * @throws DisterError `DISTER_ERR_INVALID` or `DISTER_ERR_TOO_LARGE` for a wrong command; `DISTER_ERR_NO_LEADER` or
   * `DISTER_ERR_BUSY` if nothing was written. After `DISTER_ERR_UNKNOWN_OUTCOME`, the command may have been applied.
   * @example
   * ```js
   * const { logId } = await node.write({ type: "kvSet", pairs: [["color", "blue"]] });
   * ```
   */
  async write(command: Command): Promise<CommandOutcome> {
    checkCommand(command);
    return this.#api.writes.write(command);
  }

  /** Raises the state version. Only a command can change instances, so an empty one gives them the zones that machines already have. */
  async #finishUpgrade(): Promise<number> {
    const version = await this.#member.services.membership.raiseStateVersion();
    if (this.components.state.machines().some(zoneOfMachine))
      await this.#api.writes.write({ type: "serviceStatus", changes: [] });
    return version;
  }

  #peerHandlers(): Omit<PeerHandlers, keyof MemberApi["peerHandlers"]> {
    const { self, state, clock } = this.components;
    const member = this.#member;
    const leader = (refuse: () => never): Leader => member.services.leading.current ?? refuse();
    return {
      peers: (_request, from) => this.#discovery.peersFor(from),
      "node.info": () => self.info(),
      "node.problems": () => this.#problems.report(),
      "address.seen": (_request, from) => ({ host: this.#directory.connectedHost(from.id) }),
      "identity.duplicate": (_request, from) => this.#duplicates.findDuplicate(from),
      "bootstrap.state": () => this.#formation.state,
      "bootstrap.ready": ({ lowest }) => this.#formation.isReadyFor(lowest),
      "bootstrap.accept": (proposal) => this.#formation.receiveProposal(proposal),

      "cluster.join": (info, from) => member.services.membership.join(info, from),
      "cluster.leader": () => leaderView(member.services.raft.status(), clock),
      "cluster.problems": () => this.#problems.collect(),
      "cluster.transfer": ({ to }) => member.services.raft.transferLeadership(to ?? undefined),
      "cluster.upgrade": () => this.#finishUpgrade(),
      "cluster.others": (nodes) => this.#otherClusters.takeShared(nodes),
      "members.add": (info) => member.services.membership.add(info),
      // A removed node answers, too, because it may have the newest membership that the caller can reach.
      "members.view": () => (member.current ?? member.services).membership.view(),

      propose: (batch) => member.services.gateway.proposeForPeer(batch),
      "state.digests": () => state.digests(),
      "lease.renew": (ids) => leader(noLeader).renew(ids),
      "lease.left": (id) => leader(noLeader).leases.left(id),

      "health.votes": (request, from) => leader(notLeader).checks.receiveVotes(from.id, request),
      "health.heartbeats": (request) => leader(notLeader).heard(request),
      "health.report": async (reports) => {
        await leader(noLeader).checks.report(reports);
        return state.serviceLogId();
      },
      "health.checks": ({ name }) => {
        const service = listed(state.service(name));
        if (service === undefined) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
        return leader(notLeader).checks.checksOf(service);
      },
    };
  }

  /** Empty before the node belongs to a cluster, and after its removal. */
  #members(): readonly Member[] {
    return this.#member.isRemoved ? [] : (this.#member.current?.raft.membership.members ?? []);
  }

  #shareOthers(nodes: readonly NodeInfo[]): void {
    const { self, transport } = this.components;
    const reachable = this.#members().filter(({ id }) => id !== self.id && transport.isUp(id));
    // A call that fails is repeated with the next report.
    for (const { id } of reachable) this.#peers.call(id, "cluster.others", [...nodes]).catch(() => undefined);
  }

  /** The problems that this node knows without asking other nodes. `GET /api/v1/cluster/status` lists those of all nodes. */
  get problems(): NodeProblem[] {
    return this.#problems.known;
  }

  #makeMetrics(parts: NodeComponents): Metrics {
    return new Metrics(
      {
        status: () => this.#member.status,
        quorum: () => {
          const isUp = (id: string): boolean => id === parts.self.id || parts.transport.isUp(id);
          const members = this.#members();
          return members.length === 0 ? null : seenQuorum({ members, isUp, raft: this.#member.status });
        },
        notReady: () => this.notReady,
        ageMs: () => this.#member.freshness.ageMs,
        problems: () => this.#problems.list(),
        correctedCount: () => this.#api.corrections.report()?.count ?? 0,
        keyCount: () => parts.state.kvCount(),
        stateBytes: () => parts.state.stateBytes(),
        owners: (count) => fullestOwners(parts.state, count),
        peersUp: () => this.#peersUp(),
        openRequests: () => this.#api.dispatcher.openCount,
        accounts: this.accounts,
        host: parts.host,
        services: () => (this.#member.isRemoved ? [] : parts.state.services().flatMap((one) => listed(one) ?? [])),
        serviceMetrics: parts.serviceMetrics,
        checks: () => this.#member.current?.health.stats() ?? null,
        latenciesMs: (service) => this.#member.current?.leading.current?.checks.latenciesOf(service) ?? new Map(),
      },
      parts.scheduler,
    );
  }

  /**
   * Opens the API, and starts the node with the state of its data directory. It does not wait for a leader; see `notReady`.
   * @returns the address of the API, for example `http://127.0.0.1:4168`.
   * @throws DisterError `DISTER_ERR_CONFIG` if the port is in use; `DISTER_ERR_STOPPED` after `stop`.
   */
  async start(): Promise<string> {
    if (this.#stopping) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
    this.#api.corrections.start();
    const { url, port } = await this.#api.http.listen();
    this.components.self.setPorts({ api: port });
    this.#discovery.start();
    this.#formation.start();
    const { clusterId, origin } = this.components.identity.current;
    if (origin !== undefined) this.#splitBrainCheck.passed().then(() => this.#enterCluster(), this.#options.onFatal);
    else if (clusterId !== "") this.#enterCluster();
    const freshness = () => (this.#member.current?.raft.leader ? this.#member.freshness : undefined);
    this.#slowness.start({ log: this.#log, freshness });
    await this.#starting;
    this.#started = true;
    return url;
  }

  /** Raft's view, null before the node belongs to a cluster. */
  get status(): CoreStatus | null {
    return this.#member.status;
  }

  /** True once this node has learned that it was removed from its cluster. */
  get isRemoved(): boolean {
    return this.#member.isRemoved;
  }

  /** Why the node cannot serve requests; undefined if it can. */
  get notReady(): string | undefined {
    return this.#stopping ? "stopping" : this.#member.notReady;
  }

  /** True if the node is ready, or waits only for its client nodes to connect again. */
  get isWorking(): boolean {
    return !this.#stopping && this.#member.notWorking === undefined;
  }

  /** Records what another node has sent about itself, and the address from which it has connected. */
  observe(info: NodeInfo, address?: ObservedAddress): void {
    checkObserved(info, address);
    this.#transferTarget.observe(info);
    this.#directory.observe(info, address);
  }

  #enterCluster(): void {
    if (this.#stopping) return;
    if (this.#starting !== null) return;
    this.#starting = this.#startRaft();
    this.#starting.catch((error: unknown) => {
      // While the node starts, `start()` rejects with this error.
      if (this.#started) this.#options.onFatal(error);
    });
  }

  async #startRaft(): Promise<void> {
    const { identity, self, state, transport, clock, scheduler, rng, logger, defer = setImmediate } = this.components;
    const peers = this.#peers;
    const members = new MemberCheck({ peers, isUp: (id) => transport.isUp(id), clock, logger });
    const raft = await RaftNode.start<CommandOutcome>(
      { log: this.#log, stateMachine: state, transport, clock, rng, logger, defer },
      {
        id: self.id,
        bootstrapMembership: identity.bootstrapMembership,
        // The peer directory chooses among the addresses of each member.
        connectsToMembers: false,
        ...(this.#options.raft === undefined ? {} : { raft: this.#options.raft }),
        onStatus: (status) => this.#onStatus(status),
        observer: this.#events.observer,
        acceptsUnknown: (from, known) => {
          // A newcomer first copies a membership from before its arrival, whose members may all have been replaced since.
          const isNewcomer = !known.members.some(({ id }) => id === self.id);
          return members.accepts(from, (isNewcomer && this.#formation.joined) || known);
        },
        checkCommand: decodeCommand,
        isPurge,
        // Different for each member, so that a majority does not write checkpoints at the same time.
        compaction: { checkpointEntries: Math.round(COMPACTION_DEFAULTS.checkpointEntries * (0.8 + 0.2 * rng.next())) },
        onFatal: (error) => this.#options.onFatal(error),
      },
    );
    const fleetReason = this.#fleetReason(raft);
    // Replay the committed log first, because the checkpoint can be far older than what this node has already served. A failure
    // stops the node through `onFatal`.
    await raft.whenApplied(raft.status().commitIndex).catch(() => undefined);
    const session = drawHexId(rng);
    const isUp = (peer: string): boolean => transport.isUp(peer);
    const gateway = new Gateway(
      { raft, state, peers, clock, isUp, self: self.id, session, defer, logger },
      this.#options.gateway,
    );
    const membership = new MembershipManager(
      {
        raft,
        self,
        directory: this.#directory,
        transport,
        peers,
        duplicates: this.#duplicates,
        state,
        gateway,
        host: this.components.host,
        clock,
        logger,
      },
      { cleanup: this.#options.cleanup ?? NO_CLEANUP },
    );
    const leases = new LeaseRenewals({ peers, clock });
    const shared = { self: self.id, raft, state, scheduler, logger };
    const hasCaughtUp = (): boolean => Number.isFinite(this.#member.freshness.ageMs);
    const portStore = this.components.outageStore?.ports;
    const health = new HealthMonitor({ ...shared, peers, clock, rng, portStore, hasCaughtUp }, this.#options.checks);
    const leading = new WhileLeader(raft, clock, (term) => {
      recordStateLimit(term, { raft, state, gateway, stateBytesMax: this.#options.gateway?.stateBytesMax });
      const isAfterOutage = (): boolean => this.#api.corrections.isCorrecting;
      return new Leader(term, { ...shared, gateway, health, isAfterOutage });
    });
    const comparison = new StateComparison(
      { self: self.id, raft, state, gateway, peers, isUp, clock, logger },
      (error) => this.#options.onFatal(error),
    );
    self.setRaftRole(() => this.#member.status?.raftRole ?? RAFT_ROLE.follower);
    const tasks = [membership, health, comparison, leading, this.#api.sealed];
    const settled = gateway.readBarrier(raft.staleMs).catch(() => undefined);
    this.#member.enter({ raft, membership, isUp, fleetReason, gateway, health, leases, leading, settled, tasks });
    for (const task of tasks) task.start();
    if (!this.#stopping) this.#api.agents.start();
    // Report the status once more, because this node may have been elected before the tasks existed.
    this.#onStatus(raft.status());
  }

  /** Call this when Raft has just started, and still has its stored term. */
  #fleetReason(raft: RaftNode<CommandOutcome>): () => string | undefined {
    const { clock, host, state, self } = this.components;
    const clientNodes = host?.clientNodes;
    if (clientNodes === undefined || self.info().role !== ROLE.server) return () => undefined;
    const startMs = clock.nowMs();
    const startTerm = raft.status().term;
    return () => {
      const { term, leader, membership } = raft.status();
      return fleetReturnReason({
        // The only voter has elected itself before `startTerm` is read.
        isSameTerm: term === startTerm && leader !== self.id,
        sinceStartMs: clock.nowMs() - startMs,
        connectedCount: clientNodes().count,
        clientCount: state.machineCount() - membership.members.length,
      });
    };
  }

  #onStatus(status: CoreStatus): void {
    const { self } = this.components;
    const got = stateVersionOf(status.membership);
    const supported = self.stateVersion;
    if (got > supported) {
      this.#options.onFatal(new DisterError("DISTER_ERR_NEWER", { what: "the state in the log", got, supported }));
      return;
    }
    const { role, term, leader, reason } = status;
    this.components.logger.debug("raft status", { role, term, leader, reason });
    this.#events.statusChanged(status);
    this.#member.current?.gateway.statusChanged();
    for (const task of this.#member.current?.tasks ?? []) task.statusChanged?.(status);
  }

  #peersUp(): number {
    const { self, transport } = this.components;
    const members = this.status?.membership.members ?? [];
    return members.filter(({ id }) => id !== self.id && transport.isUp(id)).length;
  }

  /**
   * Stops gracefully: a leader transfers its leadership, then current requests are answered and new ones refused.
   * @param handOverMs - time limit for the transfer, in milliseconds; default 2,000.
   */
  async stop(handOverMs = 2_000): Promise<void> {
    checkNumber("handOverMs", handOverMs);
    if (this.#stopping) return;
    this.#stopping = true;
    await this.#handOver(handOverMs);
    await this.#api.close();
    this.#discovery.stop();
    this.#formation.stop();
    this.#splitBrainCheck.stop();
    await this.#starting?.catch(() => undefined); // Wait for a Raft node that is still starting, so that it is stopped too.
    const services = this.#member.current;
    for (const task of services?.tasks ?? []) task.stop();
    await services?.raft.stop();
    services?.gateway.stop();
    this.#events.stop();
    this.#slowness.stop();
  }

  async #handOver(waitMs: number): Promise<void> {
    const raft = this.#member.current?.raft;
    if (raft === undefined) return;
    const { clock, logger, transport, self } = this.components;
    const voters = voterIds(raft.status().membership);
    if (!voters.some((id) => id !== self.id && transport.isUp(id))) return;
    const deadlineMs = clock.nowMs() + waitMs;
    while (raft.status().role === "leader" && clock.nowMs() < deadlineMs) {
      try {
        const status = raft.status();
        if (!status.transferring) raft.transferLeadership(this.#transferTarget.of(status, (id) => transport.isUp(id)));
      } catch (error) {
        logger.debug("no member can take over the leadership", { error });
        return;
      }
      await sleep(clock, 10);
    }
    // Wait until the new leader is known, so that the last requests can be forwarded to it.
    while (raft.leader === null && clock.nowMs() < deadlineMs) {
      await sleep(clock, 10);
    }
  }
}

function noLeader(): never {
  throw new DisterError("DISTER_ERR_NO_LEADER");
}

function notLeader(): never {
  throw new DisterError("DISTER_ERR_NOT_LEADER", { leader: "another node" });
}
