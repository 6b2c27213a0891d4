import {
  type CatalogNode,
  escapedId,
  NODE_CHECKS_SERVICE,
  nodeInstanceId,
  unescapedId,
} from "@dister/model/consul-catalog";
import { definitionOf, redactInstance } from "@dister/model/services";
import { LIMITS, type ServiceInstance, type ServiceSpec } from "@dister/types";
import type { ConsulFields, DefinedCheck, FixedCheck, MachineSetCommand } from "@dister/types/internal";
import { ConsulNodeSchema, parseOrThrow, ServiceSpecSchema } from "@dister/types/internal/schemas";
import { ConsulError, unsupported } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import { foldedName, instanceIdOf } from "../base/ids.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import type { CheckDefinition, CheckInput } from "./check-definition.ts";
import { checkIdsOf, type Entry } from "./checks.ts";

/**
 * An instance under construction, while a request defines or changes it. {@link validated} turns it into a definition for dister.
 *
 * A draft has either checks that dister runs (`#checks`), or fixed checks from `catalog/register` (`#fixed`). Validation refuses
 * a draft with both kinds.
 */
export class Draft {
  readonly service: string;
  readonly id: string;
  /** Its `checks` are replaced by those in `#fixed`, and its `definitions` by those in `#written`. */
  consul: ConsulFields = {};
  /** The checks that the current request has added. */
  readonly given: CheckDefinition[] = [];
  /** The id of the agent that runs the checks of the instance. Without an agent, the servers run them. */
  agent: string | undefined;
  readonly #fields: object;
  readonly #checks = new Map<string, CheckInput>();
  readonly #fixed = new Map<string, FixedCheck>();
  /** Those of `#checks` that have a `Definition`, by their id in Consul. */
  readonly #written = new Map<string, DefinedCheck>();
  #startsCritical = false;
  #forgetMs: number | undefined;

  /**
   * Translates a service of Consul, without its checks.
   * @param nameField - the field with the service name, which differs between the agent API and the catalog API.
   * @param storedName - returns the name of the service in dister.
   */
  static ofService(fields: Fields, node: CatalogNode, nameField: "Name" | "Service", storedName = foldedName): Draft {
    const name = fields.text(nameField);
    if (name === undefined) throw new ConsulError(400, "Missing service name");
    if (name.length > LIMITS.nameCharsMax) throw fields.invalid(nameField, `at most ${LIMITS.nameCharsMax} characters`);
    if (foldedName(name) === NODE_CHECKS_SERVICE) throw fields.invalid(nameField, "a name that is not reserved");
    const host = fields.text("Address")?.replace(/^\[(.*)\]$/, "$1") ?? node.address;
    if (host === "0.0.0.0" || host === "::") throw new ConsulError(400, "Invalid service address");
    const id = instanceIdOf(fields.text("ID") ?? name, node.name);
    const port = fields.number("Port") || undefined;
    const { passing, warning } = weightsIn(fields);
    const tags = fields.texts("Tags");
    const meta = byName(fields.entries("Meta"));
    const draft = new Draft(storedName(name), { id, host, port, tags, meta, weight: passing, machine: node.name });
    const tagged = fields.namedObjects("TaggedAddresses").map(([tag, address]) => {
      assertKnownFields(address, "address");
      return [tag, { host: address.text("Address") ?? "", port: address.number("Port") ?? 0 }] as const;
    });
    draft.consul = {
      name: name === draft.service ? undefined : name,
      warningWeight: warning === passing ? undefined : warning,
      usesNodeAddress: fields.text("Address") === undefined || undefined,
      enableTagOverride: fields.flag("EnableTagOverride") || undefined,
      taggedAddresses: byName(tagged),
    };
    return draft;
  }

  /** Returns a draft of the instance that holds the checks of a node itself. */
  static ofNode({ name, address, machine }: CatalogNode): Draft {
    const draft = new Draft(NODE_CHECKS_SERVICE, { id: nodeInstanceId(name), host: address, machine: name });
    draft.agent = machine?.agent;
    return draft;
  }

  static ofEntry({ service, instance }: Entry, host = instance.host): Draft {
    const draft = new Draft(service.name, { ...definitionOf(instance), host });
    draft.consul = { ...instance.consul };
    draft.agent = instance.agent;
    draft.keepChecks(instance);
    return draft;
  }

  private constructor(service: string, fields: { readonly id: string; readonly [field: string]: unknown }) {
    this.service = service;
    this.id = fields.id;
    this.#fields = fields;
  }

  /**
   * Copies the checks of a stored instance into the draft, without their secrets. The state machine restores the secrets, unless
   * a check now goes to another address.
   */
  keepChecks(instance: ServiceInstance): void {
    const { checks, start, forgetMs } = redactInstance(instance);
    for (const [at, id] of checkIdsOf({ instance }).map(escapedId).entries())
      this.#checks.set(id, { ...checks[at]!, id });
    for (const check of instance.consul?.checks ?? []) this.#fixed.set(check.id, check);
    for (const one of instance.consul?.definitions ?? []) this.#written.set(one.id, one);
    this.#startsCritical = checks.length > 0 && start !== "passing";
    this.#forgetMs = forgetMs;
  }

  /** Adds checks, or replaces those with the same ids. */
  setChecks(definitions: readonly CheckDefinition[]): void {
    const ids = new Set(definitions.map(({ check }) => check.id));
    if (ids.size < definitions.length) throw new ConsulError(400, "Invalid check: two checks have the same CheckID");
    if ([...this.#checks.keys()].every((id) => ids.has(id))) {
      this.#startsCritical = false;
      this.#forgetMs = undefined;
    }
    for (const definition of definitions) {
      const { check, status, forgetMs, written } = definition;
      const id = unescapedId(check.id!);
      this.#written.delete(id);
      if (written !== undefined) {
        this.#written.set(id, defined(written));
        this.#fixed.delete(id);
      }
      this.given.push(definition);
      this.#checks.set(check.id!, check);
      this.#startsCritical ||= status === "critical";
      if (forgetMs !== undefined) this.#forgetMs = Math.min(forgetMs, this.#forgetMs ?? forgetMs);
    }
  }

  setFixedCheck(check: FixedCheck): void {
    if (this.#written.has(check.id)) this.deleteCheck(check.id);
    this.#fixed.set(check.id, defined(check));
  }

  deleteCheck(id: string): void {
    this.#checks.delete(escapedId(id));
    this.#fixed.delete(id);
    this.#written.delete(id);
  }

  /**
   * Returns the validated definition: the service with this one instance.
   * @throws DisterError `DISTER_ERR_INVALID`, with the names that the fields have in dister.
   */
  validated(): ServiceSpec {
    const checks = [...this.#checks.values()];
    const fixed = [...this.#fixed.values()];
    if (checks.length > 0 && fixed.length > 0)
      throw unsupported("Mixing checks that run and checks with a fixed status");
    const isCritical = checks.length > 0 ? this.#startsCritical : fixed.some(({ status }) => status === "critical");
    const written = [...this.#written.keys()].sort().map((id) => this.#written.get(id));
    const consul = defined({
      ...this.consul,
      checks: fixed.length > 0 ? fixed : undefined,
      definitions: written.length > 0 ? written : undefined,
    });
    const isNode = this.service === NODE_CHECKS_SERVICE;
    const instance = defined({
      ...this.#fields,
      agent: this.agent,
      consul: byName(Object.entries(consul)),
      checks: checks.map(defined),
      start: isCritical ? "critical" : "passing",
      forgetMs: checks.length > 0 && !isNode ? this.#forgetMs : undefined,
    });
    const service = { name: this.service, instances: [instance] };
    return parseOrThrow(ServiceSpecSchema, service, "service", (field) => field.replace("instances.0.", ""));
  }
}

/**
 * Returns what a `catalog/register` says about its node.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function describedNode({ name, address }: CatalogNode, fields: Fields): Omit<MachineSetCommand, "type"> {
  const id = fields.text("ID");
  const taggedAddresses = byName(fields.entries("TaggedAddresses"));
  const consul = (id ?? taggedAddresses) && { id: id ?? "", taggedAddresses: taggedAddresses ?? {} };
  const meta = Object.fromEntries(fields.entries("NodeMeta"));
  return parseOrThrow(ConsulNodeSchema, { name, address, meta, consul }, "node");
}

/** @throws ConsulError if a service uses Consul's service mesh, or has other fields that dister would not store. */
export function assertPlainService(fields: Fields): void {
  assertKnownFields(fields, "service");
  const mesh = meshFieldOf(fields);
  if (mesh !== undefined) throw unsupported(fields.pathOf(mesh));
}

/** The field by which a service belongs to the service mesh. */
function meshFieldOf(fields: Fields): string | undefined {
  return fields.value("Kind") === undefined
    ? ["Proxy", "Connect"].find((name) => hasMeshSettings(fields, name))
    : "Kind";
}

function weightsIn(fields: Fields): { passing: number; warning: number } {
  const [weights] = fields.objects("Weights");
  if (weights !== undefined) assertKnownFields(weights, "weights");
  const omitted = fields.dialect === "file" ? 1 : 0;
  const passing = weights?.number("Passing") ?? omitted;
  const warning = weights?.number("Warning") ?? omitted;
  // Go's client sends zeros for "not set".
  if (passing + warning === 0) return { passing: 1, warning: 1 };
  return { passing, warning };
}

/**
 * True if `Proxy` or `Connect` contains real settings. Clients send these objects with only zero values, which do not count. An
 * empty sidecar object does count, because it requests a sidecar.
 */
function hasMeshSettings(fields: Fields, name: string): boolean {
  return (
    fields.objects(name).length > 0 ||
    fields.entries(name).some(([field, value]) => /^sidecar/i.test(field) && value !== null)
  );
}

/** Returns an object with these entries; undefined if there are none. */
function byName<Value>(entries: readonly (readonly [string, Value])[]): Record<string, Value> | undefined {
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

function defined<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}
