import { logIdIndex, type Membership } from "@dister/types";
import type { MemberEvent } from "@dister/types/internal";
import type { Discovery } from "../cluster/discovery/discovery.ts";
import type { OtherClusters } from "../cluster/discovery/other-clusters.ts";
import type { PeerDirectory } from "../cluster/discovery/peer-directory.ts";
import type { MemberState } from "../cluster/member-state.ts";
import type { MembershipManager } from "../cluster/membership/membership-manager.ts";
import type { Accounts } from "../dispatch/accounts.ts";
import { MemberAuthorizer } from "../dispatch/authorizer.ts";
import type { Handlers } from "../dispatch/call.ts";
import { CallerZones } from "../dispatch/caller-zones.ts";
import { Dispatcher } from "../dispatch/dispatcher.ts";
import { RecentAudit } from "../dispatch/recent-audit.ts";
import type { AccessControl } from "../dispatch/request-auth.ts";
import { UnappliedRules } from "../dispatch/unapplied-rules.ts";
import { Writes } from "../dispatch/writes.ts";
import { Backups } from "../features/admin/backups.ts";
import { adminHandlers } from "../features/admin/handlers.ts";
import type { LeaderHistory } from "../features/admin/leader-history.ts";
import { type Health, nodeHandlers } from "../features/admin/node-handlers.ts";
import { agentWrite } from "../features/agents/agent-write.ts";
import { machineHandlers } from "../features/agents/handlers.ts";
import { zoneHandlers } from "../features/agents/zone-handlers.ts";
import { ClientNodes } from "../features/client-nodes/client-nodes.ts";
import type { Corrections } from "../features/corrections/corrections.ts";
import { healthHandlers } from "../features/health/handlers.ts";
import type { HealthMonitor } from "../features/health/health-monitor.ts";
import { loopbackLocator } from "../features/health/loopback-checks.ts";
import { keyHandlers } from "../features/keys/handlers.ts";
import { leaseHandlers } from "../features/leases/handlers.ts";
import type { LeaseRenewals } from "../features/leases/lease-renewals.ts";
import { LockClaims } from "../features/leases/lock-claims.ts";
import { ownerHandlers } from "../features/owners/handlers.ts";
import type { ProblemCollector } from "../features/problems/problem-collector.ts";
import { correctingField } from "../features/services/balance-handlers.ts";
import { noteFollowedService } from "../features/services/followed-service.ts";
import { serviceHandlers } from "../features/services/handlers.ts";
import { memberServiceReads } from "../features/services/service-reads.ts";
import { Subscriptions } from "../features/subscriptions/subscriptions.ts";
import { tokenHandlers } from "../features/tokens/handlers.ts";
import { nodeTokenHandlers } from "../features/tokens/node-handlers.ts";
import { leaveHandler, removeNodes } from "../features/tokens/node-removal.ts";
import { SealedSecrets } from "../features/tokens/sealed-secrets.ts";
import { subscriberHandlers, watchHandlers } from "../features/watches/handlers.ts";
import { MemberWatches } from "../features/watches/member-watches.ts";
import { PropagationTracker } from "../features/watches/propagation.ts";
import { Subscribers } from "../features/watches/subscribers.ts";
import type { Gateway } from "../gateway/gateway.ts";
import { Reads } from "../gateway/reads.ts";
import { stateVersionCheck } from "../gateway/state-version.ts";
import type { Metrics } from "../metrics/metrics.ts";
import { CLIENT_HOLD_MS, type LastOutage } from "../peers/client-messages.ts";
import type { PeerHandlers } from "../peers/peer-calls.ts";
import type { Peers } from "../peers/peers.ts";
import { ForwardedRequests } from "../transport/forwarded.ts";
import { HttpApi } from "../transport/http-api.ts";
import { MemberAgents } from "./member-agents.ts";
import { MemberBackend } from "./member-backend.ts";
import { memberCorrections } from "./member-corrections.ts";
import type { MemberSettings, NodeComponents } from "./node-components.ts";

/** The parts of a member that exist without its API. */
export interface ClusterParts {
  readonly member: MemberState<{
    readonly gateway: Gateway;
    readonly membership: MembershipManager;
    readonly health: HealthMonitor;
    readonly leases: LeaseRenewals;
    readonly settled: Promise<void>;
  }>;
  readonly peers: Peers;
  readonly metrics: Metrics;
  readonly accounts: Accounts;
  readonly history: LeaderHistory;
  readonly memberEvents: () => readonly MemberEvent[];
  readonly directory: PeerDirectory;
  readonly discovery: Discovery;
  readonly otherClusters: OtherClusters;
  readonly problems: ProblemCollector;
}

export type MemberApi = ReturnType<typeof memberApi>;

/** Assembles the API of a member: the handlers of all features, the dispatcher, and the transports that feed it. */
export function memberApi(components: NodeComponents, cluster: ClusterParts, options: MemberSettings) {
  const { self, identity, state, transport, host, network, scheduler, clock, rng, logger } = components;
  const { member, peers, metrics, accounts } = cluster;

  const reads = new Reads({ state, member });
  const members = () => member.current?.raft.membership.members ?? [];
  const locate = loopbackLocator(self.id, members, options.checks?.loopbackNames);
  const hasStateVersion = stateVersionCheck(() => member.current?.raft.membership, reads);
  const writes = new Writes({ member, state, reads, locate, hasStateVersion });
  const recentAudit = new RecentAudit();
  const control = memberControl(components, { member, reads, recentAudit }, options);

  const watches = new MemberWatches({ state, reads, self, member, clock, scheduler });
  const asAgent = agentWrite(() => dispatcher, accounts, options.agent?.token);
  const agents = new MemberAgents(components, { member, peers, reads, writes, asAgent, control }, options);
  const clients = new ClientNodes({ state, member, agents: agents.server, accounts, clock });
  const { subscriptions, subscribers, propagation } = memberSubscribers(components, cluster, { reads, control });
  const claims = new LockClaims({ state, reads, writes, watches, member, clock });
  const { secrets = { Secret: [], ClientSecret: [] } } = options;
  const backups = new Backups({ state, reads, member, self, clock, rng, logger }, secrets.Secret[0]);
  const former = options.formerSecrets ?? [];
  const sealed = new SealedSecrets({ state, writes, rng, clock, logger }, { current: secrets.Secret, former });
  const { requiresTokens } = options.api;
  const { group } = identity.current;
  const serviceReads = memberServiceReads(state, reads);
  const corrections = memberCorrections(components, cluster, agents);
  const zones = new CallerZones(components, () => agents.own.preferredZone);
  const machineParts = { self: self.id, state, members, reads, writes, transport, network, propagation };
  const onAcknowledge = noteFollowedService.bind(undefined, { reads: serviceReads, corrections });
  const handlers: Handlers = {
    ...keyHandlers({ state, reads, writes, watches }),
    ...watchHandlers((call, signal) => watches.of(call, signal), subscribers),
    ...subscriberHandlers({
      subscribers,
      propagation,
      reads,
      onAcknowledge,
      correctingField: () => correctingField(corrections),
    }),
    ...leaseHandlers({ state, reads, writes, hasStateVersion, claims, member, peers, clock }),
    ...serviceHandlers({
      ...components,
      reads: serviceReads,
      corrections,
      zones,
      member,
      writes,
      watches,
      propagation,
    }),
    ...healthHandlers({ peers, reads, clock }),
    ...machineHandlers(machineParts),
    ...zoneHandlers(machineParts),
    ...tokenHandlers({ members, hasStateVersion, state, reads, writes, recentAudit, rng, clock, requiresTokens }),
    ...nodeTokenHandlers({ group, secrets, members, state, host, reads, writes, rng, clock }),
    "machine.leave": leaveHandler({ self: self.id, members, state, writes, peers, transport }),
    ...ownerHandlers({ state, reads, writes, hasStateVersion }),
    ...adminHandlers({ ...components, ...cluster, clients, watches, reads, backups, corrections }),
    ...nodeHandlers({ health: () => memberHealth(member), metrics, self, zones }),
  };

  const dispatcher: Dispatcher = new Dispatcher({
    handlers,
    control,
    cluster: () => self.cluster,
    metrics,
    scheduler,
    clock,
    logger,
  });
  const httpParts = { dispatcher, accounts, scheduler, clock, logger };
  // A cluster without tokens refuses every token, and must still let a local caller create the first one.
  const defaultToken = () => (control.authorizer.isOn ? options.api.defaultToken?.() : undefined);
  const tokenUse = { authorizer: control.authorizer, defaultToken };
  const http = components.createApi?.(httpParts) ?? new HttpApi(httpParts, { ...options.api, defaultToken });
  const served = { dispatcher, agents, clients, writes, members, subscriptions, propagation, corrections };
  const peerHandlers = memberPeerHandlers(components, cluster, served);
  const backendParts = { reads, control, writes, propagation, corrections, defaultToken, sealed, hasStateVersion };
  const backend = new MemberBackend({ ...components, ...cluster, ...backendParts });

  /** Ends all waits, and completes the other requests. */
  const close = async (): Promise<void> => {
    clients.stop();
    agents.server.stop();
    watches.stop();
    subscribers.stop();
    subscriptions.stop();
    await http.close();
    corrections.stop();
    agents.stop();
  };
  const features = { agents, backups, sealed, clients, corrections };
  return { dispatcher, http, peerHandlers, backend, writes, tokenUse, close, ...features };
}

interface PeerHandlerParts {
  readonly dispatcher: Dispatcher;
  readonly agents: MemberAgents;
  readonly clients: ClientNodes;
  readonly writes: Writes;
  readonly members: () => Membership["members"];
  readonly subscriptions: Subscriptions;
  readonly propagation: PropagationTracker;
  readonly corrections: Corrections;
}

/** Returns the handlers for the calls that client nodes and other members make to the API. */
function memberPeerHandlers(
  { state, scheduler, clock }: NodeComponents,
  { member, metrics, accounts }: ClusterParts,
  { dispatcher, agents, clients, writes, members, subscriptions, propagation, corrections }: PeerHandlerParts,
) {
  const forwarded = new ForwardedRequests({
    dispatcher,
    accounts,
    scheduler,
    clock,
    metrics,
    state,
    applied: (logId) => member.services.gateway.applied(logIdIndex(logId), CLIENT_HOLD_MS),
    adapter: (needsLeader) => agents.relayedTo(needsLeader),
    agents: agents.server,
  });
  const lastOutage = async (): Promise<LastOutage> => {
    await corrections.untilInformed();
    return { sinceOutageMs: corrections.sinceOutageMs };
  };
  return {
    "client.request": (bytes, from, closed) => forwarded.answer(bytes, from, closed),
    ...agents.handlers,
    "client.cancel": (request, _from, closed) => forwarded.cancel(request, closed),
    "client.subscribe": (bytes, from, closed) => subscriptions.handle(bytes, from, closed),
    "client.unsubscribe": ({ id }, _from, closed) => subscriptions.close(id, closed),
    "client.heartbeat": async (call, from, closed) => ({
      ...(await clients.heartbeat(call, from, closed)),
      ...(await lastOutage()),
      memberIds: members().map(({ id }) => id),
    }),
    "health.outage": lastOutage,
    "members.remove": async (names) => {
      await removeNodes(names, { membership: member.services.membership, members, state, writes });
      return state.appliedLogId();
    },
    "subscribers.acknowledged": (request) => propagation.acknowledgedHere(request),
    "subscribers.list": (target) => propagation.listHere(target),
  } satisfies Partial<PeerHandlers>;
}

/** Creates the parts that know who follows a key or a service, and that wait for them in a drain. */
function memberSubscribers(
  { self, log, state, scheduler, clock }: NodeComponents,
  { member, peers, accounts }: ClusterParts,
  { reads, control }: { reads: Reads; control: AccessControl },
) {
  const subscriptions = new Subscriptions({ state, reads, control, accounts, scheduler, clock });
  const subscribers = new Subscribers({ state, subscriptions, accounts, clock });
  const parts = { self: self.id, member, peers, subscribers, scheduler, clock };
  return {
    subscriptions,
    subscribers,
    propagation: new PropagationTracker({ ...parts, isRestarted: log.lastIndex() > 0 }),
  };
}

function memberControl(
  { identity, log, state, clock, applicationRules }: NodeComponents,
  { member, reads, recentAudit }: { member: MemberState; reads: Reads; recentAudit: RecentAudit },
  { api }: MemberSettings,
): AccessControl {
  const unappliedRules = new UnappliedRules({ log, state });
  const hasUnapplied = (): boolean => log.lastIndex() > state.applied().index;
  // A restored node can wait long before it starts Raft, and its operator needs its status meanwhile.
  const isStarting = (): boolean => member.current === null && identity.current.origin === undefined;
  return {
    authorizer: new MemberAuthorizer({
      state,
      clock,
      readBarrier: async () => reads.ready("linearizable"),
      requiresTokens: api.requiresTokens,
      applicationRules,
      hasOldRules: () => hasUnapplied() && (isStarting() || (member.freshness.isStale && unappliedRules.exist())),
    }),
    clock,
    insecure: api.insecure,
    audit: (record) => {
      recentAudit.add(record);
      api.audit?.(record);
    },
  };
}

function memberHealth({ status, notReady, isRemoved }: MemberState): Health {
  const leader = status?.leader ?? null;
  const ofMember = leader === null ? "DISTER_ERR_NO_LEADER" : "DISTER_ERR_BEHIND";
  return { leader, reason: notReady ?? null, code: status === null || isRemoved ? "DISTER_ERR_NOT_FORMED" : ofMember };
}
