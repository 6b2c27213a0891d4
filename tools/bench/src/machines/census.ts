// Judges the cluster by linearizable reads before and after an event. A comparison of the two also finds short dips.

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

interface Service {
  readonly name: string;
  readonly instances: readonly Instance[];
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
  const take = async (): Promise<Census> => {
    const services = await readPages<Service>(servers, "services", { consistency: "linearizable" });
    // The same server answers, so this list is at least as new.
    const leases = await readPages<Lease>(servers, "leases");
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

async function readPages<T>(servers: Servers, path: string, query: Record<string, string> = {}): Promise<T[]> {
  type Page = { items: T[]; next: string | null };
  const { items, next } = await servers.call<Page>(`GET /api/v1/${path}?${new URLSearchParams(query).toString()}`);
  return next === null ? items : [...items, ...(await readPages<T>(servers, path, { ...query, after: next }))];
}

function isServing({ id, inUse, state, lastResort }: Instance): boolean {
  return id !== MARKER && inUse && state === "passing" && lastResort === undefined;
}
