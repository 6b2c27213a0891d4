// What follows from the number of client nodes that a server accepts. That number is compared with the whole fleet, and not only with
// the connections of one server, because all machines can come to that server after an outage.

import { LIMITS } from "@dister/types";
import { conflict, type Finding, QUOTA_WARNING_PART } from "@dister/types/internal";
import type { HostStats } from "../../metrics/host-stats.ts";

type Host = Pick<HostStats, "clientNodes" | "fullestAddress"> | undefined;

export function clientLimitProblems(host: Host, machineCount: number): Finding[] {
  return [...fleetProblems(host, machineCount), ...addressProblems(host)];
}

function addressProblems(host: Host): Finding[] {
  const fullest = host?.fullestAddress?.();
  if (fullest === undefined || fullest.count < QUOTA_WARNING_PART * fullest.max) return [];
  const title = `${fullest.count} client nodes connect from ${fullest.address} with one secret or certificate, and the server accepts at most ${fullest.max}`;
  const advice =
    "At that limit, further ones are refused. Give each machine its own certificate, as `dister join` does, or its own address.";
  return [{ type: "clientLimit", title, advice }];
}

function fleetProblems(host: Host, machineCount: number): Finding[] {
  const limit = host?.clientNodes?.();
  if (limit === undefined) return [];
  const count = Math.max(limit.count, machineCount);
  if (count < QUOTA_WARNING_PART * limit.max) return [];
  const title = `The cluster has ${count} machines, and the server accepts at most ${limit.max}`;
  const advice = `At that limit, new machines are refused. Give every server more memory or open files, and restart it. No cluster holds more than ${LIMITS.clientNodesMax}.`;
  return [{ type: "clientLimit", title, advice }];
}

/**
 * Call it only for a machine of which the cluster has no record, so that a known machine can return.
 * @throws DisterError `DISTER_ERR_CONFLICT` if the cluster is full.
 */
export function assertRoomForMachine(host: Host, machineCount: number): void {
  const max = host?.clientNodes?.().max;
  if (max === undefined || machineCount < max) return;
  const advice = "Give the servers more memory or open files, or remove machines";
  throw conflict("belowLimit", `the cluster has reached its limit of ${max} machines. ${advice}`);
}
