import { type LeaseId, type LogId, NEW_LEASE } from "./ids.ts";

/** Rights that a rule can limit to names with a prefix. Locks count as keys of the same name; `agent` has names of nodes. */
export const PREFIX_RIGHTS = Object.freeze(["kv:read", "kv:write", "service:read", "service:write", "agent"] as const);
/** All rights. None includes another one. */
export const RIGHTS = Object.freeze([...PREFIX_RIGHTS, "checks", "observe", "operate", "admin"] as const);
/** What a rule allows; see docs/reference/access.md. */
export type Right = (typeof RIGHTS)[number];

/** What a call requires of its caller. */
export type Permission =
  /**
   * @param name - a name, or a prefix of names; default: all.
   * @param or - another right that is enough too.
   * @param instance - the id of an instance that the call changes without a command, so that the state machine cannot check whose it is.
   *   Null if the call names it by its address.
   */
  | { readonly right: Right; readonly name?: string; readonly or?: Right; readonly instance?: string | null }
  /** Ownership of a lease; without an id, the right to create one. */
  | { readonly right: "lease"; readonly id?: LogId };

/** What the use of a lease needs, in every API. */
export function leaseNeeds(id: LeaseId | undefined): Permission[] {
  return id === undefined || id === NEW_LEASE ? [] : [{ right: "lease", id }];
}

/** What a call about one machine needs, in every API: the token of its agent, or a right for the whole cluster. */
export function machineNeeds(name: string, or: Right = "operate"): Permission[] {
  return [{ right: "agent", name: name.toLowerCase(), or }];
}

/** The same right for each name. */
export function each(right: Right, names: readonly string[]): Permission[] {
  return names.map((name) => ({ right, name }));
}

/** The needs of an operation that are the same for all its requests. */
export function only(right: Right): () => Permission[] {
  return () => [{ right }];
}
