// Judges the cluster by linearizable reads before and after an event. Nothing is read in between, so the judge adds no load.

import { MARKER } from "./plan.ts";
import type { Servers } from "./servers.ts";
import { poll } from "./waits.ts";

interface Instance {
  readonly id: string;
  readonly inUse: boolean;
  readonly state: string;
  readonly lastResort?: true;
  readonly since?: string;
}

interface Lease {
  readonly id: number;
  readonly ttlMs: number;
  readonly owner?: string;
}

export interface Census {
  /** The instances that callers get, by service and id, with their machine and the time at which their health last changed. */
  readonly instances: ReadonlyMap<string, { readonly machine: string; readonly since: string | undefined }>;
  /** The id of the lease of each machine's agent. */
  readonly agents: ReadonlyMap<string, number>;
  /** The machine of each session. */
  readonly sessions: ReadonlyMap<number, string>;
}

export function takeCensus(servers: Servers): Promise<Census> {
  const read = async <T>(path: string) => (await servers.call<{ items: T[] }>(`GET /api/v1/${path}`)).items;
  const take = async (): Promise<Census> => {
    const services = await read<{ name: string; instances: Instance[] }>("services?limit=0&consistency=linearizable");
    // The same server answers, so this list is at least as new.
    const leases = await read<Lease>("leases?limit=0");
    const machineOf = ({ owner = "" }: Lease): string => owner.replace("node:", "");
    const instances = services.flatMap(({ name, instances: all }) =>
      all.filter(isServing).map(({ id, since }) => [`${name}/${id}`, { machine: id, since }] as const),
    );
    return {
      instances: new Map(instances),
      agents: new Map(leases.filter(({ ttlMs }) => ttlMs > 0).map((lease) => [machineOf(lease), lease.id])),
      sessions: new Map(leases.filter(({ ttlMs }) => ttlMs === 0).map((lease) => [lease.id, machineOf(lease)])),
    };
  };
  return poll("a linearizable read", take, { pauseMs: 1_000 });
}

/**
 * Counts what the machines that stayed alive have lost. An instance that was out of use only for a moment counts too: either
 * its health has changed, or its agent has a new lease.
 */
export function lossesOf(before: Census, after: Census, isAlive: (machine: string) => boolean) {
  const instances = [...before.instances].filter(([key, { machine, since }]) => {
    const now = after.instances.get(key);
    const hasStayed = now !== undefined && now.since === since;
    return isAlive(machine) && !(hasStayed && after.agents.get(machine) === before.agents.get(machine));
  });
  const sessions = [...before.sessions].filter(([id, machine]) => isAlive(machine) && !after.sessions.has(id));
  return { instances: instances.length, sessions: sessions.length };
}

function isServing({ id, inUse, state, lastResort }: Instance): boolean {
  return id !== MARKER && inUse && state === "passing" && lastResort === undefined;
}
