import { commandLine } from "@dister/model/text";
import type { Rng } from "@dister/types";
import {
  type Access,
  type AdapterReply,
  ANONYMOUS,
  type ConsulPolicy,
  NODE_ROLE,
  type StoredRole,
} from "@dister/types/internal";
import { ConsulError, unsupported } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import type { ConsulCall } from "../calls/call.ts";
import { json, jsonList, type RouteParts, type Routes } from "../calls/route.ts";
import { assertOnly, descriptionOf, forAdmin } from "./acl-call.ts";
import {
  allPolicies,
  MANAGEMENT,
  policyWithId,
  policyWithName,
  uuidOf,
  viewPolicy,
  viewPolicyHead,
} from "./policies.ts";
import { parsePolicy } from "./policy-text.ts";

const POLICY_NAME = /^[\w-]{1,128}$/;

/** `/v1/acl/policy` and `/v1/acl/policies`. */
export function policyRoutes({ backend, catalog }: RouteParts, rng: Pick<Rng, "next">): Routes {
  const withId = (call: ConsulCall, access: Access): StoredRole | undefined => policyWithId(access, call.name);
  const nameInPath = (call: ConsulCall, access: Access): string | undefined => withId(call, access)?.name;
  const create = async (call: ConsulCall, access: Access): Promise<AdapterReply> => {
    const fields = await call.fields();
    if (fields.text("ID") !== undefined) throw unsupported("ID of a new policy", "leave it out");
    const { name, policy } = policyOf(fields, uuidOf(`${rng.next()} ${rng.next()} ${rng.next()}`), catalog.datacenter);
    if (call.earlier !== undefined) return json(viewPolicy(found(policyWithName(access, name))));
    await call.access.write({ type: "policySet", name, policy, isNew: true });
    return json(viewPolicy({ name, rules: [], consul: policy }));
  };
  const update = async (call: ConsulCall, access: Access): Promise<AdapterReply> => {
    const id = changeableId(found(withId(call, access)));
    const fields = await call.fields();
    if ((fields.text("ID")?.toLowerCase() ?? id) !== id) throw fields.invalid("ID", "the id in the path");
    const { name, policy } = policyOf(fields, id, catalog.datacenter);
    if (call.earlier === undefined) await call.access.write({ type: "policySet", name, policy, isNew: false });
    return json(viewPolicy({ name, rules: [], consul: policy }));
  };
  const remove = async (call: ConsulCall, access: Access): Promise<AdapterReply> => {
    const role = withId(call, access);
    if (role !== undefined) await call.access.write({ type: "policyDelete", id: changeableId(role) });
    return json(true);
  };
  return {
    "GET acl/policies": forAdmin(backend, (_call, access) =>
      jsonList(allPolicies(access), (role) => [viewPolicyHead(role)]),
    ),
    "GET acl/policy/": forAdmin(backend, (call, access) => json(viewPolicy(found(withId(call, access)))), nameInPath),
    "GET acl/policy/name/": forAdmin(
      backend,
      ({ name }, access) => json(viewPolicy(found(policyWithName(access, name)))),
      ({ name }, access) => policyWithName(access, name)?.name,
    ),
    "PUT acl/policy": forAdmin(backend, create),
    "PUT acl/policy/": forAdmin(backend, update, nameInPath),
    "DELETE acl/policy/": forAdmin(backend, remove, nameInPath),
  };
}

function policyOf(fields: Fields, id: string, datacenter: string): { name: string; policy: ConsulPolicy } {
  assertOnly(fields, ["ID", "Name", "Description", "Rules", "Datacenters"]);
  const name = fields.text("Name") ?? "";
  if (!POLICY_NAME.test(name)) throw fields.invalid("Name", "1 to 128 letters, digits, - and _");
  if (name === MANAGEMENT.name) throw new ConsulError(400, `A Policy with Name "${name}" already exists`);
  if (name === ANONYMOUS || name === NODE_ROLE)
    throw unsupported(`A policy with the name ${name}`, "that role also applies to other callers. Choose another name");
  const datacenters = fields.texts("Datacenters");
  if (datacenters.length > 0 && !datacenters.includes(datacenter))
    throw unsupported("A policy only for other Datacenters", `the only one is ${datacenter}`);
  const text = fields.text("Rules") ?? "";
  return {
    name,
    policy: { id, description: descriptionOf(fields) ?? "", datacenters, text, rules: parsePolicy(text) },
  };
}

/** Terraform recognizes the end of this text. */
function found(role: StoredRole | undefined): StoredRole {
  if (role === undefined) throw new ConsulError(404, "Requested policy does not exist: ACL not found");
  return role;
}

function changeableId({ name, consul }: StoredRole): string {
  if (consul === undefined)
    throw new ConsulError(400, `${name} is a role of dister. Change it with: ${commandLine("role set", name)}`);
  if (consul.id === MANAGEMENT.consul.id) throw new ConsulError(400, `The built-in policy ${name} cannot be changed`);
  return consul.id;
}
