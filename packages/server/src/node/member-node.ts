import { sleep } from "@dister/model";
import { COMPACTION_DEFAULTS, type CoreStatus, RaftNode } from "@dister/raft";
import { decodeCommand } from "@dister/store";
import {
  type Access,
  type Authorization,
  type Backend,
  type Clock,
  type Command,
  type CommandOutcome,
  DisterError,
  hexIdOf,
  type LogId,
  logIdIndex,
  type NodeId,
  type NodeInfo,
  type ObservedAddress,
  RAFT_ROLE,
  type Rng,
  stateVersionOf,
  voterIds,
} from "@dister/types";
import type { ApiNode, Backups, Leases, Members, Operations, Reads, WriteSource, Writes } from "../api/api-node.ts";
import { memberRoutes } from "../api/member-routes.ts";
import { Discovery } from "../cluster/discovery/discovery.ts";
import { OtherClusters } from "../cluster/discovery/other-clusters.ts";
import { PeerDirectory } from "../cluster/discovery/peer-directory.ts";
import { Formation } from "../cluster/founding/formation.ts";
import { DuplicateIdentityCheck } from "../cluster/membership/duplicate-identity-check.ts";
import { MemberCheck } from "../cluster/membership/member-check.ts";
import { MembershipManager } from "../cluster/membership/membership-manager.ts";
import { NO_CLEANUP } from "../cluster/membership/membership-update.ts";
import { StateComparison } from "../cluster/membership/state-comparison.ts";
import { TransferTarget } from "../cluster/membership/transfer-target.ts";
import { type Authority, MemberAuthority } from "../dispatch/authority.ts";
import { ClusterEventReporter } from "../features/admin/cluster-event-reporter.ts";
import { MemberBackups } from "../features/admin/member-backups.ts";
import { MemberList } from "../features/admin/member-list.ts";
import { MemberOperations } from "../features/admin/member-operations.ts";
import { leaderView } from "../features/admin/members-report.ts";
import { HealthMonitor } from "../features/health/health-monitor.ts";
import { withCheckingMember } from "../features/health/loopback-checks.ts";
import { LeaseKeeper } from "../features/leases/lease-keeper.ts";
import { MemberLeases } from "../features/leases/member-leases.ts";
import { MemberLatencies } from "../features/services/member-latencies.ts";
import { ClientCallServer } from "../features/watches/client-call-server.ts";
import { MemberWatches } from "../features/watches/member-watches.ts";
import { PropagationTracker } from "../features/watches/propagation.ts";
import { Gateway } from "../gateway/gateway.ts";
import { MemberReads } from "../gateway/member-reads.ts";
import { InstrumentedLog } from "../metrics/instrumented-log.ts";
import { Metrics } from "../metrics/metrics.ts";
import { SlownessMonitor } from "../metrics/slowness-monitor.ts";
import type { PeerHandlers } from "../peers/peer-calls.ts";
import { Peers } from "../peers/peers.ts";
import { Api } from "../transport/api.ts";
import { MemberBackend } from "./member-backend.ts";
import { MemberState } from "./member-state.ts";
import type { NodeComponents } from "./node-components.ts";
import type { NodeOptions } from "./node-options.ts";

/** Client addresses of programs on this machine. */
const OWN_MACHINE: ReadonlySet<string> = new Set(["127.0.0.1", "::1", "::ffff:127.0.0.1"]);

/**
 * A server or monitor from its start to its stop: it discovers other nodes, founds or joins a cluster, replicates the log,
 * checks services, and answers requests. The API listens from the start and reports what the node is waiting for.
 */
export class ClusterNode implements ApiNode {
  readonly components: NodeComponents;
  readonly directory: PeerDirectory;
  readonly #peers: Peers;
  readonly #duplicates: DuplicateIdentityCheck;
  readonly #transferTarget = new TransferTarget();
  readonly discovery: Discovery;
  readonly metrics: Metrics;
  readonly reads: Reads;
  readonly latencies: MemberLatencies;
  readonly backups: Backups;
  readonly writes: Writes;
  readonly authority: Authority;
  readonly leases: Leases;
  readonly watches: MemberWatches;
  readonly members: Members;
  readonly operations: Operations;
  readonly clients: ClientCallServer;
  /** For `@dister/consul` and `@dister/dns`. */
  readonly backend: Backend;
  readonly #options: NodeOptions;
  readonly #formation: Formation;
  readonly #api: Api;
  readonly #events: ClusterEventReporter;
  readonly #slowness: SlownessMonitor;
  readonly #log: InstrumentedLog;
  readonly #member = new MemberState(() => this.#formation.waitingFor);
  #starting: Promise<void> | null = null;
  #started = false;
  #stopping = false;

  constructor(components: NodeComponents, options: NodeOptions) {
    this.metrics = this.#makeMetrics(components);
    this.#peers = new Peers({
      rpc: components.rpc,
      self: components.self.id,
      member: () => this.#member.services,
      hasTokens: () => this.authority.isOn,
      onEnded: (method, outcome) => this.metrics.call(method, outcome),
    });
    const peers = this.#peers;
    this.components = components;
    this.#options = options;
    const { self, clock, transport, identity, network, rng, logger } = components;
    const otherClusters = new OtherClusters({ self, clock, logger });
    this.directory = new PeerDirectory({ self: self.id, transport, others: otherClusters, clock });
    this.#duplicates = new DuplicateIdentityCheck({ self, directory: this.directory, peers }, (error) =>
      options.onFatal(error),
    );
    const { directory } = this;
    this.discovery = new Discovery(
      { self, directory, peers, network, clock, logger },
      { peers: options.peers, scan: options.scan ?? false },
    );
    this.#formation = new Formation(
      { identity, self, directory, discovery: this.discovery, peers, clock, rng, logger },
      { minNode: options.minNode, formed: () => this.#enterCluster() },
    );
    this.#slowness = new SlownessMonitor({ clock, logger, onDelay: (ms) => this.metrics.eventLoopDelayed(ms / 1_000) });
    this.#log = new InstrumentedLog(components.log, clock, (write) => {
      this.metrics.stored(write.durationMs / 1_000);
      this.#slowness.stored(write);
    });
    const { metrics } = this;
    this.#events = new ClusterEventReporter({ self: self.id, clock, logger, peers, metrics });
    const member = this.#member;
    const { history } = this.#events;
    const shared = { ...components, member, history, directory, discovery: this.discovery, otherClusters, peers };
    this.reads = new MemberReads(shared);
    this.latencies = new MemberLatencies(shared);
    this.backups = new MemberBackups(shared, options.secret);
    this.authority = new MemberAuthority({
      ...components,
      readBarrier: async () => member.services.gateway.readBarrier(),
    });
    this.writes = { write: (command, from) => this.#write(command, from) };
    this.watches = new MemberWatches({ ...shared, reads: this.reads });
    this.leases = new MemberLeases({ ...shared, writes: this.writes, watches: this.watches });
    this.members = new MemberList(shared);
    this.clients = new ClientCallServer({
      components,
      reads: this.reads,
      member: () => member.services,
      answer: (request, address) => this.#api.answer(request, { address, channel: "peer" }),
    });
    const { changes } = this.clients;
    const propagation = new PropagationTracker({
      ...{ components, peers, clients: this.clients },
      get member() {
        return member.services;
      },
    });
    this.operations = new MemberOperations({ ...shared, changes, propagation });
    const node = {
      watchesOf: () => this.watches,
      kv: { reads: this.reads, writes: this.writes },
      authority: this.authority,
    };
    this.#api = new Api(
      { metrics, clock, logger },
      options.api,
      (server, audit) => memberRoutes(server, this, logger, audit),
      node,
    );
    this.backend = new MemberBackend({
      ...shared,
      control: this.#api.control,
      writes: this.writes,
      operations: this.operations,
    });
    peers.serve(this.#peerHandlers(propagation));
    self.attach(components.log, components.state);
  }

  #peerHandlers(propagation: PropagationTracker): PeerHandlers {
    const { self, state, clock } = this.components;
    const { clients, latencies } = this;
    const member = this.#member;
    return {
      peers: (_request, from) => this.discovery.peersFor(from),
      "node.info": () => self.info(),
      "address.seen": (_request, from) => ({ host: this.directory.connectedHost(from.id) }),
      "identity.duplicate": (_request, from) => this.#duplicates.findDuplicate(from),
      "founding.state": () => this.#formation.state,
      "founding.ready": ({ lowest }) => this.#formation.isReadyFor(lowest),
      "founding.accept": (proposal) => this.#formation.receiveProposal(proposal),

      "cluster.join": (info, from) => member.services.membership.join(info, from),
      "cluster.leader": () => leaderView(member.services.raft.status(), clock),
      "cluster.transfer": ({ to }) => member.services.raft.transferLeadership(to ?? undefined),
      "members.add": (info) => member.services.membership.add(info),
      "members.remove": (names) => member.services.membership.remove(names),
      // A removed node replies, too: it can have the newest membership that the caller reaches.
      "members.view": () => (member.current ?? member.services).membership.view(),

      propose: (batch) => member.services.gateway.proposeForPeer(batch),
      "state.digests": () => state.digests(),
      "lease.renew": (ids) => member.services.leases.renewAsLeader(ids),
      "watchers.acknowledged": (request) => propagation.propagationHere(request),

      "health.votes": ({ votes }, from) => member.services.health.receiveVotes(from.id, votes),
      "health.ttlReports": (part, from) => member.services.health.receiveTtlReports(from.id, part),
      "health.ttlChanges": (changes, from) => member.services.health.receiveTtlChanges(from.id, changes),
      "health.report": (reports) => member.services.health.report(reports),
      "health.checks": ({ name }) => {
        const service = state.service(name);
        if (service === undefined) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
        return member.services.health.checksOf(service);
      },
      "health.latencies": (call) => latencies.reply(call, (service) => member.services.health.latenciesOf(service)),
      "balance.latencies": (call) => latencies.reply(call, (service) => latencies.of(service)),

      "client.request": (body, from) => clients.request(body, from),
      "client.service": (call) => clients.service(call),
      "client.services": (call) => clients.services(call),
      "client.follow": (call, from) => clients.follow(call, from),
    };
  }

  #makeMetrics(parts: NodeComponents): Metrics {
    return new Metrics({
      status: () => this.#member.status,
      notReady: () => this.notReady,
      keyCount: () => parts.state.kvCount(),
      stateBytes: () => parts.state.stateBytes(),
      peersUp: () => this.#peersUp(),
      host: parts.host,
      services: () => (this.#member.isRemoved ? [] : parts.state.services()),
      checks: () => this.#member.current?.health.stats() ?? null,
      latenciesMs: (service) => this.#member.current?.health.latenciesOf(service) ?? [],
    });
  }

  get version(): string {
    return this.components.self.info().version;
  }

  /**
   * Starts the node with the state of its data folder.
   * @returns the address of the API, for example `http://127.0.0.1:4168`.
   */
  async start(): Promise<string> {
    const url = await this.#api.listen();
    this.discovery.start();
    this.#formation.start();
    if (this.components.identity.current.clusterId !== "") this.#enterCluster();
    this.#slowness.start(this.#log);
    await this.#starting;
    this.#started = true;
    return url;
  }

  async applied(logId: LogId): Promise<void> {
    await this.#member.services.gateway.applied(logIdIndex(logId), Number.POSITIVE_INFINITY);
  }

  async readAccess(): Promise<Access> {
    await this.authority.refresh();
    return this.components.state.access();
  }

  #write(given: Command, { address, requestId, permit }: WriteSource): Promise<CommandOutcome> {
    const write = (authorization?: Authorization): Promise<CommandOutcome> => {
      const { gateway } = this.#member.services;
      return gateway.write(withCheckingMember(given, this.#memberAt(address)), requestId, authorization);
    };
    return permit === undefined ? Promise.resolve(undefined).then(write) : permit.write(write);
  }

  /** Returns the member that runs on the machine of a client. */
  #memberAt(address: string): NodeId | undefined {
    const { id } = this.components.self;
    if (OWN_MACHINE.has(address)) return id;
    return this.#member.services.raft.membership.members.find((member) => member.address.host === address)?.id;
  }

  get rng(): Rng {
    return this.components.rng;
  }

  get clock(): Clock {
    return this.components.clock;
  }

  /** Raft's view, null before the node belongs to a cluster. */
  get status(): CoreStatus | null {
    return this.#member.status;
  }

  /** Why the node cannot serve requests; undefined if it can. */
  get notReady(): string | undefined {
    return this.#stopping ? "stopping" : this.#member.notReady;
  }

  /** Records the info that a node of the group sent, and the address that it used. */
  observe(info: NodeInfo, address?: ObservedAddress): void {
    this.#transferTarget.observe(info);
    this.directory.observe(info, address);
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
    const { identity, self, state, transport, clock, rng, logger } = this.components;
    const peers = this.#peers;
    const members = new MemberCheck({ peers, isUp: (id) => transport.isUp(id), clock, logger });
    const raft = await RaftNode.start<CommandOutcome>(
      { log: this.#log, stateMachine: state, transport, clock, rng, logger },
      {
        id: self.id,
        foundingMembership: identity.foundingMembership,
        ...(this.#options.raft === undefined ? {} : { raft: this.#options.raft }),
        onStatus: (status) => this.#onStatus(status),
        onApplied: () => this.#member.current?.gateway.entriesApplied(),
        observer: this.#events.observer,
        acceptsUnknown: (from, known) => members.accepts(from, known),
        checkCommand: decodeCommand,
        // Different for each member, so that a majority does not write checkpoints at the same time.
        compaction: { checkpointEntries: Math.round(COMPACTION_DEFAULTS.checkpointEntries * (0.8 + 0.2 * rng.next())) },
        onFatal: (error) => this.#options.onFatal(error),
      },
    );
    const session = hexIdOf(rng.bytes(8));
    const isUp = (peer: string): boolean => transport.isUp(peer);
    const gateway = new Gateway({ raft, state, peers, clock, isUp, self: self.id, session }, this.#options.gateway);
    const membership = new MembershipManager(
      { raft, self, directory: this.directory, transport, peers, duplicates: this.#duplicates, clock, logger },
      { cleanup: this.#options.cleanup ?? NO_CLEANUP },
    );
    const health = new HealthMonitor(
      { self: self.id, raft, state, gateway, peers, clock, rng, logger },
      this.#options.checks,
    );
    const comparison = new StateComparison({ self: self.id, raft, state, peers, isUp, clock, logger }, (error) =>
      this.#options.onFatal(error),
    );
    const leases = new LeaseKeeper({ raft, state, gateway, peers, clock, logger });
    self.setRaftRole(() => this.#member.status?.raftRole ?? RAFT_ROLE.follower);
    this.#member.enter({ raft, gateway, membership, health, comparison, leases });
    membership.start();
    health.start();
    comparison.start();
    leases.start();
  }

  #onStatus(status: CoreStatus): void {
    const { self } = this.components;
    const required = stateVersionOf(status.membership);
    if (required > self.stateVersion) {
      const reason = `this software supports up to ${self.stateVersion}: install the version of the other members`;
      this.#options.onFatal(new DisterError("DISTER_ERR_STATE_VERSION", { required, reason }));
      return;
    }
    const { role, term, leader, reason } = status;
    this.components.logger.debug("raft status", { role, term, leader, reason });
    this.#events.statusChanged(status);
    this.#member.current?.membership.statusChanged(status);
    this.#member.current?.health.statusChanged();
    this.#member.current?.leases.statusChanged();
  }

  #peersUp(): number {
    const { self, transport } = this.components;
    const members = this.status?.membership.members ?? [];
    return members.filter(({ id }) => id !== self.id && transport.isUp(id)).length;
  }

  /**
   * Stops gracefully: a leader transfers its leadership, then current requests are answered and new ones refused.
   * @param handOverMs - time limit for the transfer, in milliseconds.
   */
  async stop(handOverMs = 2_000): Promise<void> {
    if (this.#stopping) return;
    this.#stopping = true;
    await this.#handOver(handOverMs);
    this.watches.stop();
    await this.#api.close();
    this.discovery.stop();
    this.#formation.stop();
    await this.#starting?.catch(() => undefined); // A Raft node that is still starting must not outlive this one.
    this.clients.changes.wake();
    const services = this.#member.current;
    services?.health.stop();
    services?.membership.stop();
    services?.comparison.stop();
    services?.leases.stop();
    await services?.raft.stop();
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
    // The last requests are forwarded to the new leader.
    while (raft.leader === null && clock.nowMs() < deadlineMs) {
      await sleep(clock, 10);
    }
  }
}
