import { isDeepStrictEqual } from "node:util";
import { isReservedKey, prefixIncludes, skipsReservedKeys } from "@dister/model/keys";
import { isAbsent, listed, redactInstance, stateOf, viewInstance, viewSettings } from "@dister/model/services";
import { lowerNameOf } from "@dister/model/watches";
import type { ChangeEvent, KvRecord, Lock, LogId, Service, ServiceInstance } from "@dister/types";
import type {
  ChangeGap,
  LockView,
  Machine,
  MachineChange,
  PublicMachine,
  RecordEvent,
  ServiceChange,
  WatchEvent,
  WatchQuery,
  WatchTarget,
  Writers,
} from "@dister/types/internal";
import { roleName } from "../../peers/role-names.ts";

export type WatchedEvent = Exclude<ChangeEvent, { type: "lease" | "gap" }>;

/** True if a change of the state concerns the data that a watch has asked for, such as its key or service. */
export function isWatched({ target, records }: WatchQuery, event: ChangeEvent): event is WatchedEvent {
  switch (target.type) {
    case "key":
    case "prefix":
      return event.type === "kv" && isWatchedKey(target, event.key);
    case "services":
      return event.type === "service" || (event.type === "machine" && records === true);
    case "named":
      return lowerNameOf(event) === target.name;
    case "service":
    case "lock":
      return event.type === target.type && event.name === target.name;
    case "locks":
      return event.type === "lock" && event.name.startsWith(target.name);
    case "members":
      return event.type === "members";
  }
}

export function isWatchedKey(target: WatchTarget, key: string): boolean {
  return target.type === "key" ? key === target.name : target.type === "prefix" && prefixIncludes(target.name, key);
}

const CHANGE_TYPES = {
  key: "kv",
  prefix: "kv",
  service: "service",
  services: "service",
  named: "service",
  lock: "lock",
  locks: "lock",
};

/**
 * True if the watched data may have been affected by a bulk deletion. The change history stores such a deletion only as ranges of
 * names (a *gap*), because the single deletions are too many to keep.
 */
export function isInGap(target: WatchTarget, { of, ranges }: ChangeGap): boolean {
  if (target.type === "members" || CHANGE_TYPES[target.type] !== of) return false;
  if (target.type === "services" || target.type === "named") return true;
  const { type, name } = target;
  const isPrefix = type === "prefix" || type === "locks";
  const skipsReserved = type === "prefix" && skipsReservedKeys(name);
  return ranges.some(([first, last]) => {
    if (skipsReserved && isReservedKey(first) && isReservedKey(last)) return false;
    return (first <= name && name <= last) || (isPrefix && first.startsWith(name));
  });
}

/** The events that a watch receives for a change. */
export function watchEventsOf(event: WatchedEvent, query: WatchQuery): WatchEvent[] {
  if (event.type !== "service") return [watchEventOf(event, query.previous)];
  if (query.records) return recordEvents(event, query.previous);
  const settings = settingsEvents(event, query.previous);
  const instances = instanceEvents(event, query);
  // Subscribers see a service before its first instance, and until after its last instance.
  return event.service === null ? [...instances, ...settings] : [...settings, ...instances];
}

/** Returns the events that describe a service in the initial state of a watch. */
export function serviceEvents(service: Service, logId: LogId, query: WatchQuery): WatchEvent[] {
  const { instances: stored, ...record } = service;
  const { name } = record;
  if (query.records) {
    const instances = stored.map((instance) => ({ id: instance.id, instance, previous: null }));
    return recordEvents({ name, logId, service: record, previous: null, instances }, false);
  }
  const instances = showsLastResorts(query) ? stored : listed(service)?.instances;
  if (instances === undefined) return [];
  return [
    { type: "settings", name, settings: viewSettings(record), logId },
    ...instances.map((one): WatchEvent => ({ type: "instance", name, id: one.id, ...shown(one, query), logId })),
  ];
}

/** The record of the service, and those of its changed instances. */
function recordEvents(change: Omit<ServiceChange, "type">, withPrevious: boolean): RecordEvent[] {
  const { name, logId } = change;
  const event = <Id, T extends Writers>(id: Id, record: T | null, previous: T | null) => {
    const more = withPrevious && { previous: withoutWriters(previous) };
    return { type: "record", name, id, record: withoutWriters(record), ...more, logId } as const;
  };
  return [
    event(null, change.service, change.previous),
    ...change.instances.map(({ id, instance, previous }) =>
      event(id, instance && redactInstance(instance), withPrevious ? previous && redactInstance(previous) : null),
    ),
  ];
}

/** Returns an instance as a client node gets it. */
export function publicInstance(instance: ServiceInstance): ServiceInstance | null {
  return withoutWriters(redactInstance(instance));
}

/** Returns a machine as a client node gets it. */
export function publicMachine({ owner: _owner, place: _place, ...record }: Machine): PublicMachine {
  return record;
}

export function withoutWriters<T extends Writers>(record: T | null): Omit<T, keyof Writers> | null {
  if (record === null) return null;
  const { owner: _owner, author: _author, ...rest } = record;
  return rest;
}

/** Returns an event for each instance whose change is visible to the watch. */
function instanceEvents(change: ServiceChange, query: WatchQuery): WatchEvent[] {
  const { name, logId, instances, isExpiry } = change;
  return instances.flatMap(({ id, instance, previous }): WatchEvent[] => {
    const after = shown(instance, query);
    const before = shown(previous, query);
    if (isDeepStrictEqual(before, after)) return [];
    const hasExpired = isExpiry && (instance === null || isAbsent(instance));
    const more = { ...(query.previous && { previous: before.instance }), ...(hasExpired && EXPIRED) };
    return [
      { type: "instance", name, id, ...after, ...more, ...(query.recent && circumstances(change, instance)), logId },
    ];
  });
}

const EXPIRED = { expired: true } as const;

function circumstances({ wallMs }: ServiceChange, instance: ServiceInstance | null) {
  const state = instance && stateOf(instance);
  const output = state === "passing" ? undefined : instance?.checkStates.find(({ status }) => status === state)?.output;
  return { ...(wallMs !== undefined && { time: new Date(wallMs).toISOString() }), ...(output && { output }) };
}

function shown(instance: ServiceInstance | null, query: WatchQuery) {
  if (instance === null || (instance.expired && !showsLastResorts(query))) return { instance: null };
  if (query.target.type !== "service") return { instance: viewInstance(instance) };
  const { position, definedIndex, mode, health, machineChecks, sinceMs } = instance;
  const balancing = { position, definedIndex, mode, health, sinceMs, ...(machineChecks && { machineChecks }) };
  const view = viewInstance(instance);
  return instance.expired ? { instance: null, lastResort: view, balancing } : { instance: view, balancing };
}

/** True if the watch receives expired instances that are still a last resort. Only watches that feed load balancing need them. */
function showsLastResorts({ target, recent }: WatchQuery): boolean {
  return target.type === "service" && !recent;
}

/** Returns one event if the change affects the settings of the service, and otherwise none. */
function settingsEvents(change: ServiceChange, withPrevious: boolean): WatchEvent[] {
  const settings = change.service && viewSettings(change.service);
  const previous = change.previous && viewSettings(change.previous);
  if (isDeepStrictEqual(settings, previous)) return [];
  return [{ type: "settings", name: change.name, settings, ...(withPrevious && { previous }), logId: change.logId }];
}

/** Converts a change of the state into the event that the API sends. */
export function watchEventOf(event: Exclude<WatchedEvent, ServiceChange>, withPrevious = false): WatchEvent {
  const { logId } = event;
  switch (event.type) {
    case "kv": {
      const { key, record, previous } = event;
      const more = withPrevious ? { previous } : {};
      if (record !== null) return putEvent(record, logId, more);
      return { type: event.isExpiry ? "expire" : "delete", key, ...more, logId };
    }
    case "lock":
      return { type: "lock", name: event.name, lock: event.lock && viewLock(event.lock), logId };
    case "members":
      return {
        type: "members",
        members: event.membership.members.map((one) => ({ ...one, role: roleName(one.role) })),
        logId,
      };
    case "machine":
      return machineEvent(event);
  }
}

function machineEvent({ machine, previous, logId }: MachineChange): WatchEvent {
  const record = publicMachine((machine ?? previous)!);
  return { type: "machine", machine: record.name.toLowerCase(), record: machine && record, logId };
}

export function putEvent(record: KvRecord, logId: LogId, more: { previous?: KvRecord | null } = {}): WatchEvent {
  return { type: "put", ...record, ...more, logId };
}

export function viewLock({ name, claims, delayedUntilMs }: Lock): LockView {
  const [first] = claims;
  if (first === undefined || first.token === 0)
    return { name, holder: null, waiting: claims.length, ...(delayedUntilMs > 0 && { isDelayed: true }) };
  const { lease, token, value } = first;
  return { name, holder: { lease, token, value }, waiting: claims.length - 1 };
}
