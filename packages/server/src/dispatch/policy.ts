import { isOfAgent, nodeOfToken, rulesOf } from "@dister/model";
import {
  type Access,
  ANONYMOUS,
  type Authorization,
  type LeaseId,
  logIdIndex,
  type Permission,
  RIGHTS,
  type Right,
  type Rule,
  type StateReader,
  type Token,
} from "@dister/types";

export type LeaseOwners = Pick<StateReader, "lease" | "leaseHoldings" | "appliedLogId" | "instance" | "machine">;

/** With these rights, a node could change other machines, so it does not get them from its role. */
const NOT_FOR_NODES = /^(?:admin|operate|agent)\b/;

/** What one caller may do under one version of the tokens and roles. */
export class Policy {
  readonly token: Token | undefined;
  /** Including those of roles. */
  readonly rules: readonly Rule[];
  readonly authorization: Authorization;
  readonly #prefixes = new Map<string, string[]>();
  /** The name of the node whose token this is. */
  readonly #node: string | undefined;

  /** @param token - undefined for callers without one, who may do everything until the cluster has a token. */
  constructor(token: Token | undefined, access: Access) {
    this.token = token;
    this.#node = nodeOfToken(token);
    this.rules = access.tokens.size === 0 ? RIGHTS : rulesOf(token ?? { rules: [], roles: [ANONYMOUS] }, access);
    this.authorization = { token: token?.id ?? "", rulesIndex: access.rulesIndex };
    let prefixRules = this.rules;
    if (token !== undefined && this.#node !== undefined) {
      prefixRules = rulesOf({ ...token, rules: [] }, access).filter((rule) => !NOT_FOR_NODES.test(rule));
      this.rules = [...token.rules, ...prefixRules];
    }
    for (const rule of prefixRules) {
      const [right] = rule.split(" ", 1) as [string];
      const prefixes = this.#prefixes.get(right) ?? [];
      prefixes.push(rule.slice(right.length + 1));
      this.#prefixes.set(right, prefixes);
    }
  }

  /** Decides once per lease, which a request can name a thousand times. */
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
    if (need.right !== "lease" && need.or !== undefined && this.#has(need.or)) return true;
    if (this.#node !== undefined) return this.#allowsNode(this.#node, need, leases);
    if (need.right !== "lease") return this.#has(need.right, need.name);
    const canCreate = this.#prefixes.has("kv:write") || this.#prefixes.has("service:write");
    if (need.id === undefined) return canCreate;
    if (this.#has("admin")) return true;
    const lease = leases.lease(need.id);
    // A missing lease of the past has ended for good. One of the future can become that of another owner.
    if (lease === undefined) return canCreate && logIdIndex(need.id) <= logIdIndex(leases.appliedLogId());
    if ((lease.owner ?? ANONYMOUS) !== ANONYMOUS) return lease.owner === this.token?.name;
    // The lease of a member's agent has no owner, but all instances of its machine depend on it.
    const machine = lease.name?.startsWith("agent ") ? leases.machine(lease.name.slice("agent ".length)) : undefined;
    if (machine?.lease === need.id) return this.#has("agent", machine.name.toLowerCase());
    // Created without a token: its program continues with any token that may write all that depends on it.
    const { keys, services } = leases.leaseHoldings(need.id);
    return (
      canCreate &&
      keys.every((name) => this.#has("kv:write", name)) &&
      services.every((name) => this.#has("service:write", name))
    );
  }

  prefixes(right: Right): readonly string[] {
    return this.#prefixes.get(right) ?? [];
  }

  /** The state machine limits the commands of a node further, to its own instances (`confinement.ts` of the store). */
  #allowsNode(node: string, need: Permission, state: LeaseOwners): boolean {
    if (need.right === "lease") {
      if (need.id === undefined) return this.rules.some((rule) => /^(?:kv|service):write/.test(rule));
      const lease = state.lease(need.id);
      return lease ? lease.owner === this.token!.name : logIdIndex(need.id) <= logIdIndex(state.appliedLogId());
    }
    const { right, name, instance: id } = need;
    if (id === null) return false;
    const instance = id === undefined ? undefined : state.instance({ service: name!, id });
    if (instance !== undefined && !isOfAgent(instance, state.machine(node))) return false;
    // The rules from an invitation contain whole names: `web` does not cover `web-admin`.
    const exact = name === undefined ? right : `${right} ${name}`;
    return this.token!.rules.some((rule) => rule === exact) || this.#has(right, name);
  }

  #has(right: Right, name = ""): boolean {
    return this.prefixes(right).some((prefix) => name.startsWith(prefix));
  }
}
