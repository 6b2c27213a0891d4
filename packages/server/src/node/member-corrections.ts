import type { MemberState } from "../cluster/member-state.ts";
import { Corrections, STALE_MS } from "../features/corrections/corrections.ts";
import { isAwaited } from "../features/health/renewals.ts";
import type { Peers } from "../peers/peers.ts";
import type { MemberAgents } from "./member-agents.ts";
import type { NodeComponents } from "./node-components.ts";

/** Creates the corrections of a member. */
export function memberCorrections(
  { self, state, outageStore, clock, rng, logger }: NodeComponents,
  { member, peers }: { member: MemberState; peers: Pick<Peers, "atLeader"> },
  agents: MemberAgents,
): Corrections {
  const startMs = clock.nowMs();
  /** A member that starts as the leader has nobody to ask. The cluster has then had no leader while it was down. */
  const hasEndedOutage = (): boolean =>
    outageStore?.downMs !== undefined && outageStore.downMs + clock.nowMs() - startMs >= STALE_MS;
  return new Corrections({
    checker: agents.own.checker,
    zone: () => agents.own.zone,
    // A member has a machine only if its agent runs.
    machineCount: () => state.machineCount() + (member.current?.raft.membership.members.length ?? 0),
    isOneOfFew: () => true,
    ageMs: () => member.freshness.ageMs,
    isLeaderWaiting: () => {
      agents.server.askLeader();
      return agents.server.isLeaderWaiting;
    },
    isAwaited: (service, instance) => isAwaited(state, service, instance),
    askForOutage: async () => {
      if (member.current?.raft.leader === self.id) return hasEndedOutage() ? 0 : undefined;
      return (await peers.atLeader("health.outage", null)).sinceOutageMs;
    },
    service: (name) => (member.isRemoved ? undefined : state.service(name)),
    outageStore,
    clock,
    rng,
    logger,
  });
}
