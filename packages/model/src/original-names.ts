// Converts between dister's words and those of the system of 2018, for its four routes and its commands. Nothing else uses them.

import { type NodeInfo, RAFT_ROLE, ROLE, type Scheduler, STATUS } from "@dister/types";
import {
  CHECK_TIMING,
  type CheckType,
  type InstanceView,
  type NodeView,
  type ServiceSettings,
} from "@dister/types/internal";
import { urlAddress } from "@dister/types/internal/addresses";
import { mapLazily } from "./collections/map-lazily.ts";
import { plainCheckOf } from "./services/service.ts";

type Fields = Record<string, unknown>;

const TO_ORIGINAL: ReadonlyMap<string, string> = new Map([
  ["instances", "node"],
  ["weight", "priority"],
  ["intervalMs", "interval"],
  ["timeoutMs", "timeout"],
  ["ttlMs", "ttl"],
  ["forgetMs", "forget"],
  ["slowStartMs", "slowstart"],
]);
const FROM_ORIGINAL: ReadonlyMap<string, string> = new Map(
  Array.from(TO_ORIGINAL, ([own, original]) => [original, own]),
);

/** The fields of a plain check, which the original has on the instance. */
const CHECK_FIELDS = [
  ...["type", "user", "pass", "database", "tls", "verify", "loopback", "service", "script", "result"],
  ...["url", "method", "headers", "body", "redirects", "expect", "contains", "equals"],
  ...["ttlMs", "intervalMs", "timeoutMs", "rise", "fall", "jitter"],
];

/** The original sends numbers as text. */
const NUMBERS_AS_TEXT = [
  ...["port", "weight", "lease", "slowStartMs", "forgetMs"],
  ...["ttlMs", "intervalMs", "timeoutMs", "rise", "fall", "jitter", "redirects"],
];
/** The original sends an empty text for a missing value. */
const EMPTY_AS_MISSING = ["host", "port", "url", "script"];

/**
 * Returns a service in the form of 2018. Its `type` is that of its first check, and an instance whose plain check has another
 * type says so itself. The instances are converted only when they are read, and can be read once.
 */
export function originalService({
  instances,
  ...settings
}: ServiceSettings & { readonly instances: Iterable<InstanceView> }): Fields & { node: Iterable<Fields> } {
  const others = mapLazily(instances, (instance) => instance);
  const first: InstanceView | undefined = others.next().value;
  const type = first?.checks[0]?.type;
  function* node(): Generator<Fields> {
    if (first !== undefined) yield instanceOfType(first, type);
    for (const instance of others) yield instanceOfType(instance, type);
  }
  return { name: settings.name, ...originalFields({ ...(type && { type }), ...settings }), node: node() };
}

/** Returns an instance in the form of 2018, in which the fields of a plain check are those of the instance. */
export function originalInstance(instance: InstanceView): Fields {
  return instanceOfType(instance, instance.checks[0]?.type);
}

/** @param implied - the type of check that the instance need not name. */
function instanceOfType(instance: InstanceView, implied: CheckType | undefined): Fields {
  const { inUse, checks, ...fields } = instance;
  const status = inUse ? STATUS.alive : STATUS.dead;
  const plain = plainCheckOf(instance);
  if (plain === undefined) return Object.assign(originalFields(fields), { checks: checks.map(originalFields), status });
  const { type, ...check } = plain;
  return originalFields(Object.assign(fields, CHECK_TIMING, check, type !== implied && { type }, { status }));
}

export function originalNode({ status, role, raftRole, logId, serviceLogId, ...fields }: NodeView): NodeInfo {
  return {
    ...fields,
    status: STATUS[status],
    role: ROLE[role],
    raft: RAFT_ROLE[raftRole],
    logid: logId,
    serviceid: serviceLogId,
  };
}

/** Definitions of 2018 in dister's form. */
export interface ConvertedServices {
  /** They have not been validated. */
  readonly services: unknown;
  /** Returns the name that the caller has used for the field of an error, such as `0.instances.2.checks.0.url (service "web")`. */
  readonly originalField: (field: string) => string;
}

/**
 * Converts a service or a list of services to dister's form, in place. It leaves all that is wrong in them to the validation.
 * @param scheduler - divides the work into slices.
 */
export async function fromOriginal(services: unknown, scheduler?: Scheduler): Promise<ConvertedServices> {
  /** For each instance whose check was made from its own fields, by its path: the path of the type of that check. */
  const typePaths = new Map<string, string>();
  for (const [position, service] of objectsIn([services].flat())) {
    if (scheduler?.isBusy) await scheduler.next();
    convertFields(service);
    const { type } = service;
    delete service["type"];
    for (const [at, instance] of objectsIn(service["instances"])) {
      if (scheduler?.isBusy) await scheduler.next();
      convertFields(instance);
      delete instance["status"];
      for (const [, check] of objectsIn(instance["checks"])) {
        if (scheduler?.isBusy) await scheduler.next();
        convertFields(check);
      }
      if ("checks" in instance) continue;
      typePaths.set(`${position}.node.${at}`, "type" in instance ? `${position}.node.${at}.type` : `${position}.type`);
      moveIntoCheck(instance, type);
    }
  }
  return { services, originalField: (field) => originalField(field, typePaths) };
}

function originalField(field: string, typePaths: ReadonlyMap<string, string>): string {
  return field
    .replace(/(?<=^\d+(?:\.\w+\.\d+){0,2}\.)\w+/g, (name) => TO_ORIGINAL.get(name) ?? name)
    .replace(/^(\d+\.node\.\d+)\.checks\.0\.(\w+)/, (path, instance: string, name: string) => {
      if (!typePaths.has(instance)) return path;
      return name === "type" ? typePaths.get(instance)! : `${instance}.${name}`;
    });
}

/** Moves the fields of the check from an instance into its `checks`. The `url` of the check completes the instance's address. */
function moveIntoCheck(instance: Fields, type: unknown): void {
  const check: Fields = { type };
  for (const field of CHECK_FIELDS.filter((one) => one in instance)) {
    check[field] = instance[field];
    delete instance[field];
  }
  instance["checks"] = [check];
  const address = typeof check["url"] === "string" ? urlAddress(check["url"]) : undefined;
  if (!address?.host || address.port === 0) return;
  instance["host"] ??= address.host;
  // If the URL leads to another host, its port is not that of the instance.
  if (instance["host"] === address.host) instance["port"] ??= address.port;
}

function originalFields(fields: object): Fields {
  const renamed: Fields = {};
  for (const [name, value] of Object.entries(fields)) renamed[TO_ORIGINAL.get(name) ?? name] = value;
  if (renamed["type"] === "http") renamed["type"] = "web";
  return renamed;
}

/** A field that is given under both names keeps them, so that the validation refuses it. */
function convertFields(fields: Fields): void {
  for (const [original, own] of FROM_ORIGINAL) {
    if (!(original in fields) || own in fields) continue;
    fields[own] = fields[original];
    delete fields[original];
  }
  for (const name of EMPTY_AS_MISSING) if (fields[name] === "") delete fields[name];
  for (const name of NUMBERS_AS_TEXT) {
    const value = fields[name];
    if (typeof value === "string" && /^\d{1,15}$/.test(value.trim())) fields[name] = Number(value);
  }
  const { type } = fields;
  if (typeof type === "string") fields["type"] = type.toLowerCase() === "web" ? "http" : type.toLowerCase();
}

/** Returns the objects in a list, with their positions. */
function objectsIn(list: unknown): [position: number, fields: Fields][] {
  if (!Array.isArray(list)) return [];
  return [...list.entries()].filter(([, item]) => typeof item === "object" && item !== null && !Array.isArray(item));
}
