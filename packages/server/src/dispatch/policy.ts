import {
  coversAll,
  isReservedName,
  namesOf,
  nodeOfToken,
  plainRulesOf,
  policiesAllow,
  policyRulesOf,
  prefixesOf,
  rulesOf,
  writtenRules,
} from "@dister/model/access";
import { NODES_SCOPE } from "@dister/model/consul-catalog";
import { isOfAgent } from "@dister/model/services";
import { type LeaseId, logIdIndex, type StateReader } from "@dister/types";
import {
  type Access,
  ANONYMOUS,
  APPLICATION_RIGHTS,
  type Authorization,
  type Permission,
  type PolicyRule,
  RIGHTS,
  type Right,
  type Rule,
  type RulePermission,
  type Token,
} from "@dister/types/internal";
import type { ApplicationRules, ConfinedRights } from "./application-rules.ts";

export type LeaseOwners = Pick<StateReader, "lease" | "leaseHoldings" | "appliedLogId" | "instance" | "machine">;

/** Rights that the token of a node never gets from a role, because the node could then change other machines. */
const NOT_FOR_NODES = new Set<string>(["admin", "operate", "agent", ...APPLICATION_RIGHTS]);

/** The rights of one caller, computed from one version of the tokens and roles. */
export class Policy {
  readonly token: Token | undefined;
  /** The rules of the token, including the rules of its roles. */
  readonly rules: readonly Rule[];
  /** The rules of those roles that are policies of Consul. {@link rules} includes their translation. */
  readonly policyRules: readonly PolicyRule[];
  /** True for a caller that has no rights but those of policies. It is refused whatever Consul would refuse. */
  readonly isOfPolicies: boolean;
  readonly authorization: Authorization;
  /** If present, each command of the caller must pass through these rights. */
  readonly confined: ConfinedRights | undefined;
  /** For each right, the name prefixes for which it is granted. */
  readonly #prefixes = new Map<Right, readonly string[]>();
  /** As `#prefixes`, for reserved names. Empty if the caller has no policy, so that there is no difference. */
  readonly #reservedPrefixes = new Map<Right, readonly string[]>();
  /** Whether the caller may use the leases of others. */
  readonly #usesAllLeases: boolean;
  /** For each right, the whole names for which it is granted. */
  readonly #names = new Map<Right, readonly string[]>();
  readonly #applicationRules: ApplicationRules | undefined;
  /** The keys that rules for `kv:write` name in full, even if a prefix covers them too. */
  readonly #namedWrites: readonly string[];
  /** If the token belongs to a node, the name of that node. */
  readonly #node: string | undefined;

  /**
   * @param token - the caller's token, or undefined if it has sent none. While the cluster has no tokens, every caller has all
   * rights.
   */
  constructor(token: Token | undefined, access: Access, applicationRules?: ApplicationRules) {
    this.token = token;
    this.#node = nodeOfToken(token);
    this.rules = access.tokens.size === 0 ? RIGHTS : rulesOf(token ?? { rules: [], roles: [ANONYMOUS] }, access);
    this.authorization = { token: token?.id ?? "", rulesIndex: access.rulesIndex };
    // The own rules of a node's token count only in `#allowsNode`.
    let rules = this.rules;
    if (token !== undefined && this.#node !== undefined) {
      rules = rulesOf({ ...token, rules: [] }, access).filter((rule) => !NOT_FOR_NODES.has(rule.split(" ", 1)[0]!));
      this.rules = [...writtenRules(token), ...rules];
    }
    this.#applicationRules = applicationRules;
    this.#namedWrites = namesOf(rules, "kv:write");
    const implied = applicationRules?.impliedRules(rules) ?? [];
    for (const right of RIGHTS) {
      this.#prefixes.set(right, prefixesOf([...rules, ...implied], right));
      this.#names.set(right, applicationRules?.grantedNames(rules, right) ?? namesOf(rules, right));
    }
    this.policyRules = token === undefined ? [] : policyRulesOf(token, access);
    const hasPolicy =
      token?.consul !== undefined || token?.roles.some((name) => access.roles.get(name)?.consul) === true;
    const plain = hasPolicy ? plainRulesOf(token!, access) : rules;
    this.isOfPolicies = hasPolicy && plain.length === 0;
    for (const right of hasPolicy ? RIGHTS : []) {
      const named = rules.filter((rule) => isReservedName(right, rule.slice(right.length + 1)));
      this.#reservedPrefixes.set(right, prefixesOf([...plain, ...implied, ...named], right));
    }
    this.#usesAllLeases =
      this.#has("admin") && (plain.includes("admin") || coversAll(this.policyRules, "session", "write"));
    this.confined = applicationRules?.confinedRights({
      rules,
      owner: token?.name ?? ANONYMOUS,
      description: describeCaller(token),
      has: (right, name) => (name === undefined ? this.#hasAny(right) : this.#has(right, name)),
    });
  }

  /**
   * Returns the first permission that the caller lacks. Each lease is checked only once, because a request can name it a thousand
   * times.
   */
  firstMissing(needs: readonly Permission[], leases: LeaseOwners): Permission | undefined {
    let seen: Set<LeaseId | undefined> | undefined;
    return needs.find((need) => {
      if (need.right === "lease") {
        seen ??= new Set();
        if (seen.has(need.id)) return false;
        seen.add(need.id);
      }
      return !this.allows(need, leases);
    });
  }

  allows(need: Permission, leases: LeaseOwners): boolean {
    if (need.right === "policy") return !this.isOfPolicies || policiesAllow(this.policyRules, need);
    if (need.right !== "lease" && this.#hasAlternative(need)) return true;
    if (this.#node !== undefined) return this.#allowsNode(this.#node, need, leases);
    if (need.right !== "lease") {
      if (this.#has(need.right, need.name, need.isPrefix)) return true;
      return this.confined?.allows(need, leases) ?? false;
    }
    const canCreate = this.#hasAny("kv:write") || this.#hasAny("service:write") || this.confined !== undefined;
    if (need.id === undefined) return canCreate;
    if (this.#usesAllLeases) return true;
    const lease = leases.lease(need.id);
    // An unknown lease with an old id has ended for good, so access is harmless. A future id may still go to another owner.
    if (lease === undefined) return canCreate && logIdIndex(need.id) <= logIdIndex(leases.appliedLogId());
    if ((lease.owner ?? ANONYMOUS) !== ANONYMOUS) return lease.owner === this.token?.name;
    // The lease of a member's agent has no owner. It needs the right `agent`, because all instances of the machine depend on it.
    const machine = lease.name?.startsWith("agent ") ? leases.machine(lease.name.slice("agent ".length)) : undefined;
    if (machine?.lease === need.id) return this.#has("agent", machine.name.toLowerCase());
    // The lease was created without a token. Any token can use it that can write all keys and services attached to it.
    const { keys, services } = leases.leaseHoldings(need.id);
    return (
      canCreate &&
      keys.every((name) => this.#has("kv:write", name)) &&
      services.every((name) => this.#has("service:write", name))
    );
  }

  /** @param area - see `BackendCall.prefixes`. */
  prefixes(right: Right, area?: "reserved"): readonly string[] {
    return (area && this.#reservedPrefixes.get(right)) ?? this.#prefixes.get(right) ?? [];
  }

  names(right: Right): readonly string[] {
    return this.#names.get(right) ?? [];
  }

  /**
   * True if a token that was issued to a node grants the permission `need`. In addition, the state machine lets such a token
   * change only the node's own instances (`confinement.ts` in the package `store`).
   */
  #allowsNode(node: string, need: Exclude<Permission, { right: "policy" }>, state: LeaseOwners): boolean {
    if (need.right === "lease") {
      if (need.id === undefined) return this.rules.some((rule) => /^(?:kv|service):write/.test(rule));
      const lease = state.lease(need.id);
      return lease ? lease.owner === this.token!.name : logIdIndex(need.id) <= logIdIndex(state.appliedLogId());
    }
    const { right, name, instance: id } = need;
    if (id === null) return false;
    const instance = id === undefined ? undefined : state.instance({ service: name!, id });
    if (instance !== undefined && !isOfAgent(instance, state.machine(node))) return false;
    // The rules from an invitation contain whole names, even if one ends in a separator.
    const exact = name === undefined ? right : `${right} ${name}`;
    return this.token!.rules.some((rule) => rule === exact) || this.#has(right, name, need.isPrefix);
  }

  #hasAlternative({ or, orPolicy }: RulePermission): boolean {
    if (or !== undefined && this.#has(or)) return true;
    return orPolicy !== undefined && policiesAllow(this.policyRules, orPolicy);
  }

  /** @param isPrefix - true if the right is needed for all names that begin with `name`. */
  #has(right: Right, name = "", isPrefix = false): boolean {
    if (this.#reservedPrefixes.size > 0 && !this.#reachesReserved(right, name, isPrefix)) return false;
    if (right === "kv:write" && !isPrefix && this.#applicationRules?.isProtectedKey(name))
      return (
        this.#namedWrites.includes(name) || this.prefixes(right).some((prefix) => prefix === "" || prefix === name)
      );
    if (this.prefixes(right).some((prefix) => name.startsWith(prefix))) return true;
    return !isPrefix && this.names(right).includes(name);
  }

  /** False if a name is reserved, or a prefix includes reserved names, and only a wider prefix from a policy covers them. */
  #reachesReserved(right: Right, name: string, isPrefix: boolean): boolean {
    // A prefix of services includes the reserved ones, while a prefix of keys leaves them out.
    const includesNodes = (isPrefix || name === "") && NODES_SCOPE.startsWith(name);
    const needed = includesNodes && isReservedName(right, NODES_SCOPE) ? NODES_SCOPE : name;
    if (!isReservedName(right, needed) || (!isPrefix && this.names(right).includes(needed))) return true;
    return this.prefixes(right, "reserved").some((prefix) => needed.startsWith(prefix));
  }

  #hasAny(right: Right): boolean {
    return this.prefixes(right).length + this.names(right).length > 0;
  }
}

export function describeCaller(token: Token | undefined): string {
  return token === undefined ? `the role ${ANONYMOUS}` : `token '${token.name}' (${token.id})`;
}
