import { DisterError, type KvRecord as StoredRecord } from "@dister/types";
import type * as api from "@dister/types/internal";
import { type Decoded, decodeRecord, type KvRecord } from "../connection/values.ts";

/** The things that can be watched within a namespace. */
export type WatchedName =
  | { readonly key: string }
  /** All keys with this prefix; empty: all keys. */
  | { readonly prefix: string }
  | { readonly lock: string }
  /** All locks with this prefix; empty: all locks. */
  | { readonly locks: string };

/** What a watch follows: exactly one of `key`, `prefix`, `lock`, `locks`, `service`, `services`, and `members`. */
export type Watched =
  WatchedName | { readonly service: string } | { readonly services: true } | { readonly members: true };

/**
 * An event from a watch of `Target`, by default of any target. `logId` is the log id of the change.
 * docs/reference/http-api.md lists the fields.
 */
export type WatchEvent<Target extends Watched = Watched> = ApiEvent<"progress" | "compacted"> | WatchChange<Target>;

/** An event that describes a key, a lock, a service, or the members. */
export type WatchChange<Target extends Watched> = Target extends { readonly lock: string } | { readonly locks: string }
  ? ApiEvent<"lock">
  : Target extends { readonly members: true }
    ? ApiEvent<"members">
    : Target extends WatchedName
      ? KeyEvent
      : ApiEvent<"settings" | "instance">;

type KeyEvent = WithPrevious<Decoded<ApiEvent<"put">>> | WithPrevious<ApiEvent<"delete" | "expire">>;
type WithPrevious<Event> = Omit<Event, "previous"> & { readonly previous?: KvRecord | null };
type ApiEvent<Type> = Extract<api.WatchEvent, { readonly type: Type }>;

/**
 * Converts a watch event from the API's form to the form that applications get. It does not modify the original event, because
 * several watches may share it.
 */
export function decodeEvent(event: api.WatchEvent, namespace: string): WatchEvent {
  switch (event.type) {
    case "put":
      return withPrevious(decodeRecord(event, namespace), namespace);
    case "delete":
    case "expire":
      return withPrevious({ ...event, key: event.key.slice(namespace.length) }, namespace);
    case "lock": {
      const name = event.name.slice(namespace.length);
      return { ...event, name, lock: event.lock && { ...event.lock, name } };
    }
    case "record":
    case "machine":
      throw new DisterError("DISTER_ERR_MESSAGE", { reason: "an event that only client nodes request" });
    case "progress":
    case "compacted":
      return event;
    default:
      return structuredClone(event);
  }
}

function withPrevious<Event extends { readonly previous?: StoredRecord | null }>(
  event: Event,
  namespace: string,
): WithPrevious<Event> {
  return event.previous ? { ...event, previous: decodeRecord(event.previous, namespace) } : event;
}
