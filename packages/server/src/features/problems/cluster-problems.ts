// The problems that a member can find for the whole cluster. Each problem says what the operator should do.

import { NODE_CHECKS_SERVICE, nodeNameOf } from "@dister/model/consul-catalog";
import { isAway, listed, machineChecksResult, serviceProblems } from "@dister/model/services";
import { bytesText, commandLine, countText } from "@dister/model/text";
import { LIMITS, type Member, type Service, type ServiceInstance } from "@dister/types";
import {
  type Finding,
  fullness,
  NODE_PROBLEMS,
  type OwnerUsage,
  type PublicMachine,
  QUOTA_WARNING_PART,
  SEVERITIES,
  type StateSizes,
} from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import type { OtherCluster } from "../../cluster/discovery/other-clusters.ts";
import { isLagKnown } from "../../metrics/peer-lag.ts";
import { withCauses } from "./causes.ts";
import { instanceHealthOf } from "./instance-health.ts";
import { limitProblems } from "./limit-problems.ts";
import { NAMES_MAX, namesText } from "./names.ts";
import { spareVoterProblems, type VoterFacts } from "./quorum.ts";
import { QUOTAS_ADVICE, quotaAdvice } from "./quota-advice.ts";
import { zoneProblems } from "./zone-problems.ts";

/** The number of nodes that the description of another cluster names. */
const NODES_SHOWN = 5;
const LAG_ENTRIES_MAX = 1_000;

export interface ClusterFacts extends VoterFacts {
  readonly others: readonly OtherCluster[];
  /** The memory of the state, and the limit beyond which keys can only be deleted. */
  readonly stateBytes: number;
  readonly stateBytesMax: number;
  readonly owners: readonly OwnerUsage[];
  readonly sizes?: StateSizes;
  readonly services: readonly Service[];
  readonly machines: readonly PublicMachine[];
}

export function clusterProblems(facts: ClusterFacts): Finding[] {
  const { others, members, isUp } = facts;
  const services = facts.services.flatMap((service) => listed(service) ?? []);
  const faults = [
    ...others.map(otherClusterProblem),
    ...membershipProblems(facts),
    ...zoneProblems(facts),
    ...sameNameProblems(members.filter(({ id }) => isUp(id))),
    ...awayProblems(facts),
    ...(services.find(({ name }) => name === NODE_CHECKS_SERVICE)?.instances.flatMap(machineCheckProblems) ?? []),
    ...stateProblems(facts),
    ...quotaProblems(facts),
    ...(facts.sizes === undefined ? [] : limitProblems(facts.sizes, facts.stateBytesMax)),
  ];
  return withCauses(faults, worstServiceProblems(services), { ...facts, services });
}

/** If voters are down, the lack of a spare voter is their effect. */
function membershipProblems(facts: ClusterFacts): Finding[] {
  const { members, isUp } = facts;
  const ofQuorum = spareVoterProblems(facts);
  const causes = ofQuorum.length === 0 ? [] : members.filter(({ id, voter }) => voter && !isUp(id));
  const effects = ofQuorum.map(({ type }) => ({ type }));
  const ofMembers = members.flatMap((member) =>
    replicationProblems(member, facts).map((problem) => (causes.includes(member) ? { ...problem, effects } : problem)),
  );
  return causes.length > 0 ? ofMembers : [...ofMembers, ...ofQuorum];
}

/** The advice names the member by its id, because its replacement may have the same name or address. */
function replicationProblems({ id, name: node }: Member, { isUp, raft }: ClusterFacts): Finding[] {
  if (!isUp(id)) {
    // Without a leader, no member can be removed, and this node may be the one that is cut off.
    const advice = raft?.leader
      ? `Start the member. If it was replaced or is gone for good, run \`${commandLine("node rm", id)}\`.`
      : "Start the member, or repair the network. If most servers have lost their data for good, see `dister recover` in docs/guides/backup.md.";
    return [{ type: "memberDown", node, title: "The member does not answer", advice }];
  }
  const progress = raft?.progress.find((peer) => peer.id === id);
  if (raft === null || progress === undefined) return [];
  if (progress.lostData) {
    const advice = "It no longer counts toward the majority. Find out whether its data was replaced by an old copy.";
    return [{ type: "lostData", node, title: "The member has lost log entries that it had acknowledged", advice }];
  }
  const lag = raft.lastIndex - progress.match;
  if (lag <= LAG_ENTRIES_MAX || !isLagKnown(progress)) return [];
  const advice = "If it does not catch up, check its disk and its network.";
  return [{ type: "lag", node, title: `The member is ${lag} log entries behind the leader`, advice }];
}

/** A member that is away has the problem `memberDown`, and a drained machine is expected to be away. */
function awayProblems({ machines, members }: ClusterFacts): Finding[] {
  const memberNames = new Set(members.map(({ name }) => name.toLowerCase()));
  return machines
    .filter((machine) => isAway(machine) || machine.stopped)
    .filter(({ mode, name }) => mode === "active" && !memberNames.has(name.toLowerCase()))
    .map(({ name, address, stopped }) => ({
      type: stopped ? "machineStopped" : "machineAway",
      node: name,
      title: stopped ? `The node at ${address} was stopped` : `The machine at ${address} is away`,
      advice: `Start its node, or run \`dister status\` there. If it is gone for good, run \`${commandLine("node rm", name)}\`.`,
    }));
}

/** @param checks - the instance that holds the checks of one machine. */
function machineCheckProblems(checks: ServiceInstance): Finding[] {
  const result = machineChecksResult(checks);
  const failed = checks.checkStates.find(({ status }) => status === "critical");
  // A check that waits for its first result is no problem.
  if (result === undefined || (result === "unknown" && failed === undefined)) return [];
  const effect = result === "critical" ? "out of use" : "at most a last resort";
  const title = `${failed ? `The check ${failed.id}` : "A check"} of the machine fails, so its instances are ${effect}`;
  const advice = `Run \`dister service checks ${NODE_CHECKS_SERVICE}\` to see why.`;
  return [{ type: "machineCheck", node: nodeNameOf(checks), title, advice }];
}

function stateProblems({ stateBytes, stateBytesMax }: ClusterFacts): Finding[] {
  if (stateBytes <= stateBytesMax) return [];
  const title = `The state is full: it uses ${bytesText(stateBytes)}, and State.bytesMax allows ${bytesText(stateBytesMax)}`;
  const advice = "Keys can only be deleted. Delete some, or raise State.bytesMax on all servers.";
  return [{ type: "stateFull", title, advice }];
}

function quotaProblems({ owners, stateBytesMax }: ClusterFacts): Finding[] {
  const full = owners.filter((usage) => fullness(usage) >= QUOTA_WARNING_PART);
  const nameOf = ({ owner }: OwnerUsage): string => owner ?? "records without an owner";
  if (full.length <= NAMES_MAX) {
    return full.map((usage) => {
      const title = `The quota of ${nameOf(usage)} is ${Math.floor(100 * fullness(usage))} % full`;
      return { type: "quota", title, advice: quotaAdvice(usage, stateBytesMax) };
    });
  }
  const [count, names] = [full.length, full.slice(0, NAMES_MAX).map(nameOf)];
  const title = `${countText(count, "owner")} use at least ${100 * QUOTA_WARNING_PART} % of a quota: ${namesText(names, count)}`;
  return [{ type: "quota", count, names, title, advice: QUOTAS_ADVICE }];
}

/** Returns no more problems than the list can show. The leader builds them for each scrape of any member, in one step. */
function worstServiceProblems(services: readonly Service[]): Finding[] {
  const found: Record<(typeof SEVERITIES)[number], Finding[]> = { critical: [], warning: [], info: [] };
  for (const { name, instances } of services) {
    for (const problem of serviceProblems(name, instances.map(instanceHealthOf)))
      found[NODE_PROBLEMS[problem.type]].push(problem);
    if (found.critical.length === LIMITS.metricServicesMax) break;
  }
  return SEVERITIES.flatMap((severity) => found[severity]).slice(0, LIMITS.metricServicesMax);
}

function otherClusterProblem({ cluster, nodes }: OtherCluster): Finding {
  const shown = nodes
    .slice(0, NODES_SHOWN)
    .map(({ name, host, raftPort }) => `${name} at ${writtenAddress(host, raftPort)}`);
  return {
    type: "otherCluster",
    title: `The group has a second cluster, ${cluster} (${shown.join(", ")})`,
    advice:
      "This is a split brain, and clusters never merge. Choose one, save the keys of the other with `dister kv export`, and run `dister node reset` on its nodes. " +
      'See "Two clusters of one group" in docs/guides/members.md.',
  };
}

/** Nodes on one machine may share a name, because the default name is that of the machine. */
function sameNameProblems(members: readonly Member[]): Finding[] {
  return [...Map.groupBy(members, ({ name }) => name.toLowerCase())].flatMap(([name, namesakes]): Finding[] => {
    const hosts = [...new Set(namesakes.map(({ address }) => address.host))];
    if (hosts.length === 1) return [];
    const advice = "A drain or a replacement could hit the wrong one. Give each its own Name, and restart it.";
    return [{ type: "sameName", title: `The members at ${hosts.join(" and ")} are both named ${name}`, advice }];
  });
}
