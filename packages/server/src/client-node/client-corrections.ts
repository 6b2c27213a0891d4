import { LIMITS } from "@dister/types";
import type { Agent } from "../features/agents/agent.ts";
import { Corrections, type CorrectionsParts } from "../features/corrections/corrections.ts";
import { hasTtl } from "../features/health/instances.ts";
import type { Cache } from "./cache.ts";
import type { Heartbeat } from "./heartbeat.ts";

/** Creates the corrections of a client node. */
export function clientCorrections(
  { outageStore, clock, rng, logger }: Pick<CorrectionsParts, "outageStore" | "clock" | "rng" | "logger">,
  { agent, heartbeat, cache }: { agent: Agent; heartbeat: Heartbeat; cache: Cache },
): Corrections {
  return new Corrections({
    checker: agent.checker,
    zone: () => agent.zone,
    machineCount: () => (heartbeat.machineCount ?? 0) + heartbeat.memberIds.length,
    isOneOfFew: () => (heartbeat.machineCount ?? Number.POSITIVE_INFINITY) <= LIMITS.smallClusterMachinesMax,
    ageMs: () => heartbeat.ageMs ?? Number.POSITIVE_INFINITY,
    isLeaderWaiting: () => heartbeat.isLeaderWaiting,
    // A client node sees no renewals. But what a firewall hides from it is hidden from the programs on its machine too.
    isAwaited: (_service, instance) => instance.agent !== undefined || hasTtl(instance),
    askForOutage: async () => heartbeat.sinceOutageMs,
    service: (name) => cache.newestService(name),
    serviceNames: () => cache.serviceNames(),
    outageStore,
    clock,
    rng,
    logger,
  });
}
