import { type Member, ROLE } from "@dister/types";
import type { Finding } from "@dister/types/internal";
import type { Accounts } from "../dispatch/accounts.ts";
import { clientLimitProblems } from "../features/client-nodes/client-limit.ts";
import { nearlyFullOwners } from "../features/owners/fullest-owners.ts";
import type { ClusterFacts } from "../features/problems/cluster-problems.ts";
import { accountProblems } from "../features/problems/limit-problems.ts";
import {
  hostProblems,
  loopbackProblems,
  memberProblems,
  nameProblems,
  scanProblems,
} from "../features/problems/node-problems.ts";
import { ProblemCollector } from "../features/problems/problem-collector.ts";
import { defaultTokenProblems } from "../features/tokens/default-token.ts";
import type { ClusterParts, MemberApi } from "./member-api.ts";
import type { MemberSettings, NodeComponents } from "./node-components.ts";

interface ProblemSources extends Pick<ClusterParts, "member" | "peers" | "discovery" | "otherClusters"> {
  readonly accounts: Pick<Accounts, "nearlyFull">;
  readonly members: () => readonly Member[];
  /** A function, because the API is assembled after the collector. */
  readonly api: () => MemberApi;
}

/** Connects the list of problems to each part of a member that can find one. */
export function memberProblemCollector(
  { self, state, transport, host, clock }: NodeComponents,
  { member, peers, discovery, otherClusters, members, accounts, api }: ProblemSources,
  options: MemberSettings,
): ProblemCollector {
  const own = (): Finding[] => {
    // An invited node adds every server that it has ever known to its peers.
    const silentPeers = options.isInvited ? [] : discovery.silentPeers;
    return [
      ...memberProblems({ self, members: members(), silentPeers, isLogDamaged: member.status?.damaged ?? false }),
      ...loopbackProblems(
        members().find(({ id }) => id === self.id),
        host,
      ),
      ...nameProblems(self.info().name, member.current?.membership.keptName),
      ...scanProblems(discovery.partlyScanned),
      ...(self.role === ROLE.server ? clientLimitProblems(host, state.machineCount()) : []),
      ...accountProblems(accounts.nearlyFull()),
      ...hostProblems(host, clock.wallMs()),
      ...(member.current?.health.problems ?? []),
      ...api().agents.own.problems,
      // A stale state may lack a new token.
      ...(member.freshness.isStale ? [] : defaultTokenProblems(api().tokenUse)),
    ];
  };
  const isUp = (id: string): boolean => id === self.id || transport.isUp(id);
  const facts = (): ClusterFacts => ({
    others: otherClusters.all,
    members: members(),
    isUp,
    raft: member.status,
    stateBytes: state.stateBytes(),
    stateBytesMax: options.gateway?.stateBytesMax ?? Number.POSITIVE_INFINITY,
    owners: nearlyFullOwners(state),
    sizes: state.sizes(clock.wallMs()),
    // A stale state is left out, because it would raise alerts for services that have recovered.
    ...(member.isRemoved || member.freshness.isStale
      ? { services: [], machines: [] }
      : { services: state.services(), machines: state.machines() }),
  });
  return new ProblemCollector({
    self,
    peers,
    host,
    clock,
    members,
    isUp,
    own,
    facts,
    ofClients: () => api().clients.problems,
  });
}
