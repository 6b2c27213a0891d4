// Judges the cluster by linearizable reads before and after an event. A comparison of the two also finds short dips.

import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { INSTANCES_PER_MACHINE, isMachineName, LOCK_PREFIXES, locksOf, type MachinePlan, TTLS_MS } from "./plan.ts";
import type { Servers } from "./servers.ts";
import { poll } from "./waits.ts";

/** The lease of a session has no TTL, or twice that of the session. */
const SESSION_LEASES_MS = [0, 2 * TTLS_MS.session];

interface Instance {
  readonly id: string;
  readonly inUse: boolean;
  readonly state: string;
  readonly lastResort?: true;
  readonly since?: string;
  readonly lease?: number;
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

interface Serving {
  readonly machine: string;
  /** The time at which its health last changed. */
  readonly since: string | undefined;
  readonly lease?: number | undefined;
}

export interface Census {
  /** The instances of machines that callers get, by service and id. */
  readonly instances: ReadonlyMap<string, Serving>;
  /** The id of the lease of each machine's agent. */
  readonly agents: ReadonlyMap<string, number>;
  /** The machine of each session. */
  readonly sessions: ReadonlyMap<number, string>;
  /** The lease that holds each lock, of dister or of Consul. */
  readonly locks: ReadonlyMap<string, number>;
}

export interface Losses {
  readonly instances: number;
  readonly sessions: number;
  readonly locks: readonly string[];
}

export function takeCensus(servers: Servers): Promise<Census> {
  const take = async (): Promise<Census> => {
    const services = await readPages<Service>(servers, "services", { consistency: "linearizable" });
    // The same server answers, so this list is at least as new.
    const leases = await readPages<Lease>(servers, "leases");
    const machineOf = ({ owner = "" }: Lease): string => owner.replace("node:", "");
    const agents = leases.filter(({ ttlMs }) => ttlMs === CONFIG_DEFAULTS.Agent.leaseMs);
    const sessions = leases.filter(({ ttlMs }) => SESSION_LEASES_MS.includes(ttlMs));
    const instances = services.flatMap(({ name, instances: all }) =>
      all.filter(isServing).map(({ id, since, lease }) => [`${name}/${id}`, { machine: id, since, lease }] as const),
    );
    return {
      instances: new Map(instances),
      agents: new Map(agents.map((lease) => [machineOf(lease), lease.id])),
      sessions: new Map(sessions.map((lease) => [lease.id, machineOf(lease)])),
      locks: await readLocks(servers),
    };
  };
  return poll("a linearizable read", take, { pauseMs: 1_000 });
}

/** Names a machine that lacks something. Undefined if all have their instances in use, their leases, and their locks. */
export function gapOf({ instances, agents, locks }: Census, plans: readonly MachinePlan[]): string | undefined {
  for (const plan of plans) {
    const { name, services } = plan;
    const inUse = services.filter((service) => instances.has(`${service}/${name}`)).length;
    if (inUse < services.length) return `${name} has ${inUse} of ${INSTANCES_PER_MACHINE} instances in use`;
    if (!agents.has(name)) return `the agent of ${name} has no lease`;
    if (!locksOf(plan).every((lock) => locks.has(lock))) return `${name} does not hold its lock`;
  }
  return undefined;
}

/**
 * Counts what the machines that stayed alive have lost. An instance that was out of use only for a moment counts too: its health
 * has changed, or it or its agent has a new lease.
 */
export function lossesOf(before: Census, after: Census, isAlive: (machine: string) => boolean): Losses {
  const instances = [...before.instances].filter(([key, { machine, since, lease }]) => {
    const now = after.instances.get(key);
    const hasStayed = now !== undefined && now.since === since && now.lease === lease;
    return isAlive(machine) && !(hasStayed && after.agents.get(machine) === before.agents.get(machine));
  });
  const sessions = [...before.sessions].filter(([id, machine]) => isAlive(machine) && !after.sessions.has(id));
  const locks = [...before.locks.keys()].filter(
    (name) => isAlive(name.split("/").at(-1)!) && after.locks.get(name) !== before.locks.get(name),
  );
  return { instances: instances.length, sessions: sessions.length, locks };
}

async function readLocks(servers: Servers): Promise<Map<string, number>> {
  type Lock = { name: string; holder: { lease: number } | null };
  const locks = await readPages<Lock>(servers, "locks", { prefix: LOCK_PREFIXES.dister });
  const keys = await readPages<{ key: string; lease?: number }>(servers, "keys", { prefix: LOCK_PREFIXES.consul });
  return new Map([
    ...locks.flatMap(({ name, holder }) => (holder === null ? [] : [[name, holder.lease] as const])),
    ...keys.flatMap(({ key, lease }) => (lease === undefined ? [] : [[key, lease] as const])),
  ]);
}

async function readPages<T>(servers: Servers, path: string, query: Record<string, string> = {}): Promise<T[]> {
  type Page = { items: T[]; next: string | null };
  const { items, next } = await servers.call<Page>(`GET /api/v1/${path}?${new URLSearchParams(query).toString()}`);
  return next === null ? items : [...items, ...(await readPages<T>(servers, path, { ...query, after: next }))];
}

function isServing({ id, inUse, state, lastResort }: Instance): boolean {
  return isMachineName(id) && inUse && state === "passing" && lastResort === undefined;
}
