// Translates one service file, for the directory of an agent and for `dister service import` alike. A file is a configuration file of
// Consul, the body of a registration at Consul's API, or in dister's own format.

import { type CatalogNode, NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import type { ServiceSpec } from "@dister/types";
import { InstancesSchema, parseServices } from "@dister/types/internal/schemas";
import { ConsulError } from "../base/errors.ts";
import { Fields, isObject } from "../base/fields.ts";
import { instanceIdOf } from "../base/ids.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import { type CheckDefinition, checkDefinitionOf, checksIn } from "../definitions/check-definition.ts";
import { assertPlainService, Draft } from "../definitions/draft.ts";
import { AGENT_SETTINGS } from "./agent-settings.ts";
import { at, invalid } from "./file-errors.ts";

/** An instance, or the node, to which files can add checks. */
export interface CheckOwner {
  /**
   * The service id in Consul. It is empty if the checks belong to the node itself, and undefined for an instance that is defined
   * in dister's own file format.
   */
  readonly id?: string;
  /** The checks that are defined inside of a service of Consul. */
  readonly checks?: readonly CheckDefinition[];
  /** Returns the definition with these additional checks. @throws DisterError if the result is invalid. */
  readonly withChecks: (checks: readonly CheckDefinition[]) => ServiceSpec;
}

export interface ServiceFile {
  readonly targets: readonly CheckOwner[];
  /** The checks that are defined outside of a service, each with the id of its target. */
  readonly checks: readonly { readonly target: string; readonly path: string; readonly check: CheckDefinition }[];
  /** The paths of the settings that have no effect in dister. */
  readonly omitted: readonly string[];
}

/** Returns the machine of an instance. @param field - where the file has, or lacks, the instance's own `address`. */
export type NodeOf = (field: string, address: string | undefined) => CatalogNode;

const DEFINITIONS = ["service", "services", "check", "checks"];

/** @throws DisterError `DISTER_ERR_INVALID` unless every word of the file is understood. */
export function serviceFileOf(content: unknown, nodeOf: NodeOf): ServiceFile {
  // With `node`, the file has the words of 2018, and gets an error that says so.
  if (Array.isArray(content) || (isObject(content) && ("instances" in content || Array.isArray(content["node"]))))
    return { targets: ownTargets([content].flat(), nodeOf), checks: [], omitted: [] };
  if (!isObject(content)) throw new ConsulError(400, "expected an object with services or checks");
  const body = new Fields(content);
  if (body.value("Name") === undefined) return configurationOf(new Fields(content, "", "file"), nodeOf);
  return { targets: [serviceTarget(body, nodeOf)], checks: [], omitted: body.unread() };
}

export function machineTarget(node: CatalogNode): CheckOwner {
  return consulTarget("", () => Draft.ofNode(node), []);
}

function configurationOf(root: Fields, nodeOf: NodeOf): ServiceFile {
  const other = root.otherThan([...DEFINITIONS, ...AGENT_SETTINGS]);
  if (other !== undefined)
    throw invalid("field", root.pathOf(other), `${DEFINITIONS.join(", ")}, or a setting of Consul's agent`);
  const targets = [...root.objects("service"), ...root.objects("services")].map((one) => serviceTarget(one, nodeOf));
  const checks = [...root.objects("check"), ...root.objects("checks")].map((fields) => {
    assertKnownFields(fields, "check");
    const id = fields.text("ID") ?? fields.text("Name");
    if (id === undefined) throw fields.invalid("name", "a text");
    const definition = at(fields.path, () => checkDefinitionOf(fields, id));
    // Only a check inside of a service is named after that service.
    const check = { ...definition, check: { ...definition.check, name: fields.text("Name") ?? "" } };
    return { target: fields.text("ServiceID") ?? "", path: fields.path, check };
  });
  return { targets, checks, omitted: root.unread() };
}

function serviceTarget(fields: Fields, nodeOf: NodeOf): CheckOwner {
  assertPlainService(fields);
  // In a reply, this field repeats the name. It must not hide another service.
  fields.text("Service");
  const checks = checksIn(fields).map(([check, id]) => at(check.path, () => checkDefinitionOf(check, id)));
  const node = nodeOf(fields.pathOf("address"), fields.text("Address"));
  const id = fields.text("ID") ?? fields.text("Name") ?? "";
  const target = consulTarget(id, () => Draft.ofService(fields, node, "Name"), checks);
  at(fields.path, () => target.withChecks([]));
  return target;
}

function consulTarget(id: string, newDraft: () => Draft, own: readonly CheckDefinition[]): CheckOwner {
  const withChecks = (checks: readonly CheckDefinition[]): ServiceSpec => {
    const draft = newDraft();
    draft.setChecks([...own, ...checks]);
    const service = draft.validated();
    // Even an empty `consul` says that the weight has Consul's unit.
    return { ...service, instances: service.instances.map((instance) => ({ consul: {}, ...instance })) };
  };
  return { id, checks: own, withChecks };
}

/**
 * Reads instances in dister's own format. The same file can be on many machines, so each instance gets the node's name in its id,
 * and by default the node's address. The file is no copy of the stored service, so its revisions do not count.
 */
function ownTargets(given: readonly unknown[], nodeOf: NodeOf): CheckOwner[] {
  const withHost = (one: unknown) =>
    isObject(one) && !("host" in one) ? { host: nodeOf("host", undefined).address, ...one } : one;
  const withHosts = given.map((one) =>
    isObject(one) && Array.isArray(one["instances"]) ? { ...one, instances: one["instances"].map(withHost) } : one,
  );
  return parseServices(InstancesSchema, withHosts).flatMap(({ revision: _ofService, ...service }) => {
    if (service.name === NODE_CHECKS_SERVICE) throw invalid("name", service.name, "a name that is not reserved");
    if (service.instances.length === 0) throw invalid("instances", "", `an instance of ${service.name}`);
    return service.instances.map(({ revision: _revision, ...instance }) => {
      const { name } = nodeOf("host", instance.host);
      const id = instanceIdOf(instance.id, name);
      return { withChecks: () => ({ ...service, instances: [{ ...instance, id, machine: name }] }) };
    });
  });
}
