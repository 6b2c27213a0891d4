// What Consul requires for the calls that no single right of ours stands for (docs/reference/consul-acl.md).

import type { Permission, PolicyNeed, RulePermission } from "@dister/types/internal";

/** Returns permissions for which a rule of a policy is also sufficient. */
export function orPolicy(needs: readonly RulePermission[], policy: PolicyNeed): Permission[] {
  return needs.map((need) => ({ ...need, orPolicy: policy }));
}

export function nodeWrite(name: string): PolicyNeed {
  return { resource: "node", access: "write", name };
}

export function agentWrite(name: string): PolicyNeed {
  return { resource: "agent", access: "write", name };
}

/** The permission to read `agent/self`. */
export function agentReadNeed(name: string): Permission {
  return { right: "policy", resource: "agent", access: "read", name };
}

/** The permission to read an instance at an agent, for which Consul needs no rule for its node. */
export function instanceReadNeed(name: string): Permission {
  return { right: "service:read", name, orPolicy: { resource: "service", access: "read", name } };
}
