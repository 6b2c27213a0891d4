import { type LeaseId, type LogId, NEW_LEASE } from "./ids.ts";

/**
 * The rights that a rule can limit to one name, or to the names with a prefix. A lock counts as a key of the same name. For `agent`, the names are
 * node names.
 */
export const PREFIX_RIGHTS = Object.freeze(["kv:read", "kv:write", "service:read", "service:write", "agent"] as const);
/** All rights. No right implies another. */
export const RIGHTS = Object.freeze([...PREFIX_RIGHTS, "checks", "observe", "operate", "admin"] as const);
/** What a rule allows; see docs/reference/access.md. */
export type Right = (typeof RIGHTS)[number];

/** The rights that name exactly one application. The daemon expands each into rights for the application's keys and services. */
export const APPLICATION_RIGHTS = Object.freeze(["run", "deploy"] as const);
export type ApplicationRight = (typeof APPLICATION_RIGHTS)[number];

/** What the rules of a policy of Consul can be about. */
export const POLICY_RESOURCES = Object.freeze([
  "key",
  "service",
  "node",
  "session",
  "agent",
  "operator",
  "acl",
] as const);
export type PolicyResource = (typeof POLICY_RESOURCES)[number];

/** What Consul requires for a call. `write` includes `read`. The name is empty for `operator` and `acl`. */
export interface PolicyNeed {
  readonly resource: PolicyResource;
  readonly access: "read" | "write";
  readonly name: string;
}

/** What a call requires of its caller. */
export type Permission =
  /**
   * A right, for one name or for all.
   * @param name - a name, or a prefix of names; default: all.
   * @param isPrefix - true if `name` is a prefix, so that a right for exactly this name is not enough.
   * @param or - another right that is also sufficient.
   * @param orPolicy - a rule of a policy that is also sufficient. No rule of Consul allows all that `observe` or `agent` does.
   * @param instance - the id of the instance that the call changes, for calls that write no command, so that the state machine
   * cannot check who owns the instance.
   */
  | {
      readonly right: Right;
      readonly name?: string;
      readonly isPrefix?: boolean;
      readonly or?: Right;
      readonly orPolicy?: PolicyNeed;
      readonly instance?: string;
    }
  /** What only Consul requires. So only a caller that has all its rights from policies can lack it. */
  | ({ readonly right: "policy" } & PolicyNeed)
  /** Ownership of a lease; without an id, the right to create one. */
  | { readonly right: "lease"; readonly id?: LogId };

/** A permission that a rule grants. */
export type RulePermission = Extract<Permission, { right: Right }>;

/** Returns the permissions needed to use a lease. All APIs share this rule. */
export function leaseNeeds(id: LeaseId | undefined): Permission[] {
  return id === undefined || id === NEW_LEASE ? [] : [{ right: "lease", id }];
}

/**
 * Returns the permissions needed for a call about one machine: the right `agent` for its name, or a cluster-wide right. All APIs
 * share this rule.
 */
export function machineNeeds(name: string, or: Right = "operate"): RulePermission[] {
  return [{ right: "agent", name: name.toLowerCase(), or }];
}

/** Returns one permission for each name, all with the same right. */
export function each(right: Right, names: readonly string[]): Permission[] {
  return names.map((name) => ({ right, name }));
}

/** Returns the permission for all names with a prefix. */
export function allBelow(right: Right, prefix = ""): Permission[] {
  return [{ right, name: prefix, isPrefix: true }];
}

/** Returns the `needs` function of an operation that always requires the same right, whatever the request. */
export function only(right: Right): () => Permission[] {
  return () => [{ right }];
}
