import { isDeepStrictEqual } from "node:util";
import { instancesNotIn, viewInstance, viewService } from "@dister/model";
import type {
  ChangeEvent,
  KvRecord,
  Lock,
  LockView,
  LogId,
  ServiceInstance,
  WatchEvent,
  WatchQuery,
  WatchTarget,
} from "@dister/types";

type WatchedEvent = Exclude<ChangeEvent, { type: "lease" }>;

/** Returns whether a watch of the target follows this change. */
export function isWatched(target: WatchTarget, event: ChangeEvent): event is WatchedEvent {
  switch (target.type) {
    case "key":
    case "prefix":
      return event.type === "kv" && isWatchedKey(target, event.key);
    case "services":
      return event.type === "service";
    case "service":
    case "lock":
      return event.type === target.type && event.name === target.name;
    case "members":
      return event.type === "members";
  }
}

export function isWatchedKey(target: WatchTarget, key: string): boolean {
  return target.type === "key" ? key === target.name : target.type === "prefix" && key.startsWith(target.name);
}

/** The events that a watch receives for a change. */
export function watchEventsOf(event: WatchedEvent, { previous, instances }: WatchQuery): WatchEvent[] {
  return instances && event.type === "service" ? instanceEvents(event, previous) : [watchEventOf(event, previous)];
}

/** An event for each instance that differs in replies. */
function instanceEvents(event: Extract<ChangeEvent, { type: "service" }>, withPrevious: boolean): WatchEvent[] {
  const { name, logId: logid } = event;
  const before = byId(instancesNotIn(event.previous, event.service));
  const after = byId(instancesNotIn(event.service, event.previous));
  return [...new Set([...after.keys(), ...before.keys()])].flatMap((id): WatchEvent[] => {
    const [previous = null, instance = null] = [before.get(id), after.get(id)].map((one) => one && viewInstance(one));
    if (isDeepStrictEqual(previous, instance)) return [];
    return [{ type: "instance", name, id, instance, ...(withPrevious && { previous }), logid }];
  });
}

function byId(instances: readonly ServiceInstance[]): Map<string, ServiceInstance> {
  return new Map(instances.map((one) => [one.id, one]));
}

/** Converts a change for people and programs. */
export function watchEventOf(event: WatchedEvent, withPrevious = false): WatchEvent {
  const { logId: logid } = event;
  switch (event.type) {
    case "kv": {
      const { key, record, previous } = event;
      const more = withPrevious ? { previous } : {};
      if (record !== null) return putEvent(record, logid, more);
      return { type: event.isExpiry ? "expire" : "delete", key, ...more, logid };
    }
    case "service": {
      const { name, service, previous } = event;
      const more = withPrevious ? { previous: previous && viewService(previous) } : {};
      return { type: "service", name, service: service && viewService(service), ...more, logid };
    }
    case "lock":
      return { type: "lock", name: event.name, lock: event.lock && viewLock(event.lock), logid };
    case "members":
      return { type: "members", members: event.membership.members, logid };
  }
}

export function putEvent(record: KvRecord, logid: LogId, more: { previous?: KvRecord | null } = {}): WatchEvent {
  return { type: "put", ...record, ...more, logid };
}

export function viewLock({ name, claims }: Lock): LockView {
  const [first] = claims;
  if (first === undefined || first.token === 0) return { name, holder: null, waiting: claims.length };
  const { lease, token, value } = first;
  return { name, holder: { lease, token, value }, waiting: claims.length - 1 };
}
