// Every role appears as a policy. One that was not written as a policy can be given to a token, but not changed.

import { hash } from "node:crypto";
import { writtenRules } from "@dister/model/access";
import type { Access, ConsulPolicy, StoredRole } from "@dister/types/internal";
import { parsePolicy } from "./policy-text.ts";

const MANAGEMENT_TEXT = [
  'acl = "write"',
  'operator = "write"',
  ...["agent", "key", "node", "service", "session"].map((resource) => `${resource}_prefix "" { policy = "write" }`),
].join("\n");

/** The built-in policy of Consul. It is stored when a token first gets it. */
export const MANAGEMENT: StoredRole & { readonly consul: ConsulPolicy } = {
  name: "global-management",
  rules: [],
  consul: {
    id: "00000000-0000-0000-0000-000000000001",
    description: "Allows all that a policy can allow",
    datacenters: [],
    text: MANAGEMENT_TEXT,
    rules: parsePolicy(MANAGEMENT_TEXT),
  },
};

export function allPolicies({ roles }: Access): StoredRole[] {
  return [...(roles.has(MANAGEMENT.name) ? [] : [MANAGEMENT]), ...roles.values()];
}

export function policyWithId(access: Access, id: string): StoredRole | undefined {
  const wanted = id.toLowerCase();
  const roles = allPolicies(access);
  // The stored ids come first, because the id of a plain role takes a hash.
  return roles.find(({ consul }) => consul?.id === wanted) ?? roles.find((role) => policyIdOf(role) === wanted);
}

export function policyWithName({ roles }: Access, name: string): StoredRole | undefined {
  return roles.get(name) ?? (name === MANAGEMENT.name ? MANAGEMENT : undefined);
}

export function policyIdOf({ name, consul }: Pick<StoredRole, "name" | "consul">): string {
  return consul?.id ?? uuidOf(name);
}

/** Returns a UUID that depends only on a text. */
export function uuidOf(text: string): string {
  return hash("sha256", text).replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, "$1-$2-8$3-8$4-$5");
}

/** A policy in a list. */
export function viewPolicyHead(role: Pick<StoredRole, "name" | "consul">): Record<string, unknown> {
  const { description = "A role of dister", datacenters = [] } = role.consul ?? {};
  return {
    ID: policyIdOf(role),
    Name: role.name,
    Description: description,
    ...(datacenters.length > 0 && { Datacenters: datacenters }),
  };
}

/** The rules of a plain role are shown as comments, because Consul has no words for them. */
export function viewPolicy(role: StoredRole): Record<string, unknown> {
  const comments = writtenRules(role).map((rule) => `# ${rule}\n`);
  return { ...viewPolicyHead(role), Rules: role.consul?.text ?? comments.join("") };
}
