import { LIMITS } from "../base/limits.ts";

/**
 * The resources that the state machine limits for each owner. An owner is the name of a token.
 *
 * `quota` is the default limit for one owner, and `total` the limit for all owners together. Only the total applies to records
 * without an owner. `atQuota` says what happens to a write beyond the quota: it is refused, or it evicts the owner's oldest
 * records. `perMachine` makes the default grow in a large fleet, whose machines may all share one token; see {@link defaultQuota}.
 * @see packages/store/docs/command.md, "Quotas"
 */
export const RESOURCES = Object.freeze({
  // The total is `State.bytesMax`, which each node checks before it proposes a write.
  bytes: {
    what: "bytes of keys, services, leases, and locks",
    atQuota: "refuse",
    quota: LIMITS.ownerBytesMax,
    perMachine: 16 * 1024,
    total: Number.MAX_SAFE_INTEGER,
  },
  leases: { what: "leases", atQuota: "refuse", quota: LIMITS.ownerLeasesMax, perMachine: 5, total: LIMITS.leasesMax },
  claims: { what: "claims for locks", atQuota: "refuse", quota: LIMITS.ownerClaimsMax, total: LIMITS.lockClaimsMax },
  requestBytes: {
    what: "bytes of request ids and results",
    atQuota: "refuse",
    quota: LIMITS.ownerRequestBytesMax,
    perMachine: 4 * 1024,
    total: LIMITS.requestBytesMax,
  },
  versions: { what: "earlier versions", atQuota: "evict", quota: LIMITS.ownerVersionsMax, total: LIMITS.versionsMax },
  versionBytes: {
    what: "bytes of earlier versions",
    atQuota: "evict",
    quota: LIMITS.ownerVersionsBytesMax,
    total: LIMITS.versionsBytesMax,
  },
  probes: {
    what: "runs of checks per minute",
    atQuota: "refuse",
    quota: LIMITS.ownerProbesMax,
    perMachine: 200,
    total: Number.MAX_SAFE_INTEGER,
  },
});

export type Resource = keyof typeof RESOURCES;

export const RESOURCE_NAMES = Object.keys(RESOURCES) as readonly Resource[];

const REFUSING = RESOURCE_NAMES.filter((resource) => RESOURCES[resource].atQuota === "refuse");

/** An amount of each resource. */
export type Amounts = Readonly<Record<Resource, number>>;

/** What an owner uses, and what it may use. */
export interface OwnerUsage {
  /** Null for the records without an owner. */
  readonly owner: string | null;
  readonly used: Amounts;
  /** The quota of the owner. */
  readonly quota: Amounts;
}

/** How much a state holds of what a limit of the whole cluster bounds. */
export interface StateSizes {
  /** What all owners use together. */
  readonly total: Amounts;
  readonly tokens: { readonly count: number; readonly bytes: number };
  readonly machines: { readonly count: number; readonly bytes: number };
  /** The removals of client nodes that this member has seen, and whose certificates may still be valid at the time given to `sizes`. */
  readonly recentRemovalCount: number;
  /** The number of claims of each lock for which somebody waits. */
  readonly claimCounts: readonly number[];
  /** The instances of each service, and the size of their definitions. */
  readonly services: readonly { readonly name: string; readonly count: number; readonly bytes: number }[];
}

/** The largest part of the state that an owner gets by default. The rest remains for the cluster and for other owners. */
export const OWNER_STATE_PART_MAX = 0.75;

/**
 * Returns the quota of an owner whose tokens and roles name none, in a cluster with this many machines.
 * @param stateBytesMax - the limit of the whole state, if a leader has recorded it. An owner gets at least half of that.
 */
export function defaultQuota(resource: Resource, machineCount: number, stateBytesMax?: number): number {
  const { quota, perMachine = 0 }: { quota: number; perMachine?: number } = RESOURCES[resource];
  const ofFleet = Math.max(quota, machineCount * perMachine);
  if (resource !== "bytes" || stateBytesMax === undefined) return ofFleet;
  return Math.floor(Math.min(Math.max(ofFleet, stateBytesMax / 2), OWNER_STATE_PART_MAX * stateBytesMax));
}

/** Returns an object with a value for each resource. */
export function byResource<T>(valueFor: (resource: Resource) => T): Record<Resource, T> {
  // A loop is several times faster than `Object.fromEntries`, and a status calls this for each machine of a fleet.
  const values = {} as Record<Resource, T>;
  for (const name of RESOURCE_NAMES) values[name] = valueFor(name);
  return values;
}

/**
 * Returns how close an owner is to its nearest storage limit: 0 means nothing is used, and 1 means the limit is reached. The
 * result can exceed 1. Only limits that refuse writes count, and not those that evict old records.
 */
export function fullness({ used, quota }: OwnerUsage): number {
  return REFUSING.reduce((part, resource) => Math.max(part, used[resource] / Math.max(1, quota[resource])), 0);
}
