import { type CatalogNode, NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { DisterError, isDisterError, type ServiceSpec } from "@dister/types";
import type { DirectoryContent } from "@dister/types/internal";
import { InstancesSchema, parseServices } from "@dister/types/internal/schemas";
import { Fields } from "../base/fields.ts";
import { instanceIdOf } from "../base/ids.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import { type CheckDefinition, checkDefinitionOf, checksIn } from "./check-definition.ts";
import { assertPlainService, Draft } from "./draft.ts";

/** An instance, or the node, to which files can add checks. */
interface CheckOwner {
  /**
   * The service id in Consul. It is empty if the checks belong to the node itself, and undefined for an instance that is defined
   * in dister's own file format.
   */
  readonly id?: string;
  /** Returns the definition with these additional checks. @throws DisterError if the result is invalid. */
  readonly withChecks: (checks: readonly CheckDefinition[]) => ServiceSpec;
}

interface ServiceFile {
  readonly name: string;
  readonly targets: readonly CheckOwner[];
  /** The checks that are defined outside of a service, each with the id of its target. */
  readonly checks: readonly { readonly target: string; readonly path: string; readonly check: CheckDefinition }[];
  readonly omitted: readonly string[];
}

/**
 * Translates the service files of an agent, in the format of Consul or that of dister. A check can belong to a service of another
 * file. A file with an error defines nothing.
 * @param files - parsed JSON by name.
 */
export function instancesOfDirectory(files: ReadonlyMap<string, unknown>, node: CatalogNode): DirectoryContent {
  const errors = new Map<string, string>();
  const attempt = <T>(file: string, read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      if (!isDisterError(error)) throw error;
      errors.set(file, error.message);
      return undefined;
    }
  };
  const parsed = [...files].flatMap(([name, json]) => attempt(name, () => fileOf(name, json, node)) ?? []);
  // Repeat until no new error occurs. If a file is dropped, other files with checks for its services become invalid too.
  for (;;) {
    const valid = parsed.filter(({ name }) => !errors.has(name));
    const instances = new Instances(node);
    const errorCount = errors.size;
    for (const file of valid) attempt(file.name, () => instances.addTargets(file));
    for (const file of valid) attempt(file.name, () => instances.addChecks(file));
    if (errors.size > errorCount) continue;
    const omitted = valid.filter((file) => file.omitted.length > 0).map((file) => [file.name, file.omitted] as const);
    return { instances: instances.all(), errors, omitted: new Map(omitted) };
  }
}

interface Instance {
  readonly target: CheckOwner;
  readonly files: Set<string>;
  readonly checks: CheckDefinition[];
  service: ServiceSpec;
}

/** Joins the instances and the checks of several files. */
class Instances {
  /** The instances by their Consul id or, in dister's own format, by service and id. */
  readonly #byId = new Map<string, Instance>();

  constructor(node: CatalogNode) {
    const target = consulTarget("", () => Draft.ofNode(node), []);
    this.#byId.set("", { target, files: new Set(), checks: [], service: target.withChecks([]) });
  }

  addTargets({ name, targets }: ServiceFile): void {
    for (const target of targets) {
      const service = target.withChecks([]);
      const id = target.id ?? `${service.instances[0]!.id} of ${service.name}`;
      const [other] = this.#byId.get(id)?.files ?? [];
      if (other !== undefined) throw invalid("id", id, `an id that is not in ${other} already`);
      this.#byId.set(id, { target, files: new Set([name]), checks: [], service });
    }
  }

  addChecks({ name, checks }: ServiceFile): void {
    for (const { target, path, check } of checks) {
      const instance = this.#byId.get(target);
      if (instance === undefined) throw invalid(`${path}.service_id`, target, "the id of a service in a valid file");
      instance.service = at(path, () => instance.target.withChecks([...instance.checks, check]));
      instance.checks.push(check);
      instance.files.add(name);
    }
  }

  all(): DirectoryContent["instances"] {
    const defined = [...this.#byId.values()].filter(({ files }) => files.size > 0);
    return defined.map(({ files, service }) => ({ files: [...files], service }));
  }
}

function fileOf(name: string, json: unknown, node: CatalogNode): ServiceFile {
  // With `node`, the file has the words of 2018. It gets an error, and does not pass for settings of Consul.
  const isOwnFormat = Array.isArray(json) || (isObject(json) && ("instances" in json || Array.isArray(json["node"])));
  if (isOwnFormat) return { name, targets: ownTargets([json].flat(), node), checks: [], omitted: [] };
  const root = new Fields(json);
  const targets = [...root.objects("service"), ...root.objects("services")].map((fields) => {
    assertPlainService(fields);
    const checks = checksIn(fields).map(([check, id]) => at(check.path, () => checkDefinitionOf(check, id)));
    const id = fields.text("ID") ?? fields.text("Name") ?? "";
    const target = consulTarget(id, () => Draft.ofService(fields, node, "Name"), checks);
    at(fields.path, () => target.withChecks([]));
    return target;
  });
  const checks = checksIn(root).map(([fields]) => {
    assertKnownFields(fields, "check");
    const id = fields.text("ID") ?? fields.text("Name");
    if (id === undefined) throw fields.invalid("name", "a text");
    const check = at(fields.path, () => checkDefinitionOf(fields, id));
    return { target: fields.text("ServiceID") ?? "", path: fields.path, check };
  });
  // Top-level fields are settings of Consul itself, and are only reported. An unknown field in a service or check has already
  // caused an error.
  return { name, targets, checks, omitted: root.unread().filter((path) => !path.includes(".")) };
}

function consulTarget(id: string, newDraft: () => Draft, own: readonly CheckDefinition[]): CheckOwner {
  const withChecks = (checks: readonly CheckDefinition[]): ServiceSpec => {
    const draft = newDraft();
    draft.setChecks([...own, ...checks]);
    const service = draft.validated();
    // Even an empty `consul` says that the weight has Consul's unit.
    return { ...service, instances: service.instances.map((instance) => ({ consul: {}, ...instance })) };
  };
  return { id, withChecks };
}

/**
 * Reads instances in dister's own format. The same file can be on many machines, so each instance gets the node's name in its id,
 * and by default the node's address.
 */
function ownTargets(given: readonly unknown[], { name, address }: CatalogNode): CheckOwner[] {
  const withHost = (one: unknown) => (isObject(one) ? { host: address, ...one } : one);
  const withHosts = given.map((one) =>
    isObject(one) && Array.isArray(one["instances"]) ? { ...one, instances: one["instances"].map(withHost) } : one,
  );
  return parseServices(InstancesSchema, withHosts).flatMap((service) => {
    if (service.name === NODE_CHECKS_SERVICE) throw invalid("name", service.name, "a name that is not reserved");
    return service.instances.map((instance) => {
      const id = instanceIdOf(instance.id, name);
      return { withChecks: () => ({ ...service, instances: [{ ...instance, id, machine: name }] }) };
    });
  });
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Runs `read`, and adds the path in the file to an error that does not name it. */
function at<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!isDisterError(error) || String(error.details["field"]).startsWith(`${path}.`)) throw error;
    throw new DisterError(error.code, {}, { message: `${path}: ${error.message}` });
  }
}

function invalid(field: string, got: string, allowed: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got: JSON.stringify(got), allowed });
}
