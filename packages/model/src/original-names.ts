// Converts between dister's words and those of the system of 2018, for its four routes and its commands. Nothing else uses them.

import {
  type InstanceView,
  type NodeInfo,
  type NodeView,
  RAFT_ROLE,
  ROLE,
  type ServiceConfig,
  type ServiceView,
  type SettingsView,
  STATUS,
} from "@dister/types/internal";

type Fields = Readonly<Record<string, unknown>>;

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

export function originalService({ instances, ...settings }: ServiceView): ServiceConfig {
  return { ...originalSettings(settings), node: instances.map(originalInstance) };
}

export function originalSettings(settings: SettingsView): Omit<ServiceConfig, "node"> {
  return { name: settings.name, ...originalFields(settings) };
}

export function originalInstance({ inUse, checks, ...fields }: InstanceView): Fields {
  const status = inUse ? STATUS.alive : STATUS.dead;
  return Object.assign(originalFields(fields), checks && { checks: checks.map(originalFields) }, { status });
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

/** Converts the field of an error, such as `0.instances.2.weight (service "web")`. */
export function originalPath(field: string): string {
  return field.replace(/(?<=^\d+(?:\.\w+\.\d+){0,2}\.)\w+/g, (name) => TO_ORIGINAL.get(name) ?? name);
}

/** Converts definitions of services to dister's words, in place. It leaves all that is wrong in them to the validation. */
export function fromOriginal<Given>(given: Given): Given {
  for (const service of objectsIn([given].flat())) {
    renameFields(service);
    for (const instance of objectsIn(service["instances"])) {
      renameFields(instance);
      delete instance["status"];
      objectsIn(instance["checks"]).forEach(renameFields);
    }
  }
  return given;
}

function originalFields(fields: object): Fields {
  const renamed: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(fields)) renamed[TO_ORIGINAL.get(name) ?? name] = value;
  if (renamed["type"] === "http") renamed["type"] = "web";
  return renamed;
}

/** A field that is given under both names keeps them, so that the validation refuses it. */
function renameFields(fields: Record<string, unknown>): void {
  for (const [original, own] of FROM_ORIGINAL) {
    if (!(original in fields) || own in fields) continue;
    fields[own] = fields[original];
    delete fields[original];
  }
  if (typeof fields["type"] === "string" && /^web$/i.test(fields["type"])) fields["type"] = "http";
}

function objectsIn(list: unknown): Record<string, unknown>[] {
  return Array.isArray(list) ? list.filter((item) => typeof item === "object" && item !== null) : [];
}
