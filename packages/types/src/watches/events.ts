import type { ClusterId, LogId } from "../base/ids.ts";
import type { Member } from "../cluster/membership.ts";
import type { RoleName } from "../cluster/node-info.ts";
import type { KvRecord } from "../keys/records.ts";
import type { LockView } from "../leases/records.ts";
import type { PublicMachine } from "../machines/records.ts";
import type {
  BalancingState,
  InstanceView,
  ServiceInstance,
  ServiceRecord,
  ServiceSettings,
} from "../services/records.ts";

/** What a watch follows. */
export type WatchTarget =
  | { readonly type: "key"; readonly name: string }
  /** All keys with this prefix. */
  | { readonly type: "prefix"; readonly name: string }
  | { readonly type: "service"; readonly name: string }
  | { readonly type: "services" }
  /** For the DNS server of a client node: the services and the machine whose name, in lower case, is this one. */
  | { readonly type: "named"; readonly name: string }
  | { readonly type: "lock"; readonly name: string }
  /** All locks with this prefix. */
  | { readonly type: "locks"; readonly name: string }
  | { readonly type: "members" };

export interface WatchQuery {
  readonly target: WatchTarget;
  /** Whether events of keys, services, and instances include the value before the change. */
  readonly previous: boolean;
  /** For the cache of a client node: services are sent as `record` events, instead of `settings` and `instance` events. */
  readonly records?: boolean;
  /**
   * If true, the watch shows only recent activity: it skips older changes that the node no longer keeps, or that do not fit into
   * one reply. Events of instances then include `time` and `output`.
   */
  readonly recent?: boolean;
  /**
   * The id of the cluster that issued the log id from which the watch continues. A cluster with another id answers `compacted`,
   * so that the watch loads the state again.
   */
  readonly cluster?: ClusterId | undefined;
  /** If set, the cluster lists the caller under this name among the subscribers of the watched key or service. */
  readonly name?: string | undefined;
  /** Used together with `name`: an id that distinguishes this subscriber from others with the same token. */
  readonly subscriber?: string | undefined;
}

/** The pattern for the name and the id of a subscriber: printable ASCII without spaces, so that it cannot forge lines of output. */
export const SUBSCRIBER_NAME = /^[!-~]+$/;

/** A subscriber: the caller of a named watch. */
export interface SubscriberView {
  readonly name: string;
  /** The name of the subscriber's token; null in a cluster without tokens. */
  readonly token: string | null;
  readonly address: string;
  /** Name of the member that it uses. */
  readonly node: string;
  /** False if the subscriber has no open call. It stays listed for a few seconds after its last call. */
  readonly connected: boolean;
  /** True if drains wait for it. */
  readonly acknowledges: boolean;
  /**
   * How many log entries the subscriber is behind the last change of what it watches. The count starts at the last entry that was
   * sent to the subscriber. If the subscriber still owes an acknowledgment, it starts at the last entry that the subscriber has
   * acknowledged.
   */
  readonly behind: number;
}

/** The subscribers of a key or a service, collected from all members. */
export interface SubscriberList {
  readonly subscribers: readonly SubscriberView[];
  /** The number of subscribers left out because a member has more than `LIMITS.subscribersListedMax`. */
  readonly omitted: number;
  /** The names of the members that did not answer, so that their subscribers are missing. */
  readonly unreachable: readonly string[];
}

/** A member in an event. */
export type MemberView = Omit<Member, "role"> & { readonly role: RoleName };

/** An event of a watch. `logId` is that of the change. */
export type WatchEvent =
  | ({ readonly type: "put"; readonly logId: LogId; readonly previous?: KvRecord | null } & KvRecord)
  /** `expire`: the lease of the key has expired. */
  | {
      readonly type: "delete" | "expire";
      readonly logId: LogId;
      readonly key: string;
      readonly previous?: KvRecord | null;
    }
  /** A service was created, its settings have changed, or it was deleted (null). Its instances have events of their own. */
  | {
      readonly type: "settings";
      readonly logId: LogId;
      readonly name: string;
      readonly settings: ServiceSettings | null;
      readonly previous?: ServiceSettings | null;
    }
  /** An instance was added, changed, or removed (null). `name` is the name of its service. */
  | {
      readonly type: "instance";
      readonly logId: LogId;
      readonly name: string;
      readonly id: string;
      readonly instance: InstanceView | null;
      readonly previous?: InstanceView | null;
      /**
       * The state that a subscriber needs to balance as a node does. Present in a watch of one service, unless the instance was
       * removed.
       */
      readonly balancing?: BalancingState;
      /** Present if the instance was removed, or has become absent, because its lease has expired. */
      readonly expired?: true;
      /** In a watch of one service: the removed instance, if callers may still use it as a last resort. A later event ends that. */
      readonly lastResort?: InstanceView;
      /** With `recent`: the time of the change, ISO 8601 in UTC. */
      readonly time?: string;
      /** With `recent`: the output of the check that made the instance `critical` or `warning`. */
      readonly output?: string;
    }
  | RecordEvent
  /** In a watch of a name, or of all services with `records`, for the DNS server of a client node. `machine` is its name in lower case. */
  | { readonly type: "machine"; readonly logId: LogId; readonly machine: string; readonly record: PublicMachine | null }
  | { readonly type: "lock"; readonly logId: LogId; readonly name: string; readonly lock: LockView | null }
  | { readonly type: "members"; readonly logId: LogId; readonly members: readonly MemberView[] }
  /** All changes up to this log id have been sent. A watch can be resumed from here at any node. */
  | { readonly type: "progress"; readonly logId: LogId }
  /** Changes may be missing: discard everything. The current state follows, and then a `progress`. */
  | { readonly type: "compacted"; readonly logId: LogId };

/**
 * A service without its instances (`id` is null), or one instance, as a member stores it, but without secrets and writers. Every
 * change of a service includes the record of the service. Client nodes need this form to run the same read code as members.
 */
export type RecordEvent = RecordChange<null, ServiceRecord> | RecordChange<string, ServiceInstance>;

interface RecordChange<Id, Stored> {
  readonly type: "record";
  readonly logId: LogId;
  /** The name of the service. */
  readonly name: string;
  readonly id: Id;
  readonly record: Stored | null;
  readonly previous?: Stored | null;
}

/**
 * Returns the watch target for a service.
 * @param name - the name of a service, or `*` for all.
 */
export function serviceTarget(name: string): WatchTarget {
  return name === "*" ? { type: "services" } : { type: "service", name };
}

/** Returns the parameters with which a watch is requested. */
export function watchParameters(query: WatchQuery): Record<string, string> {
  const { target, previous, records, recent, cluster, name, subscriber } = query;
  return {
    ...targetParameters(target),
    ...(previous && { previous: "true" }),
    ...(records && { records: "true" }),
    ...(recent && { recent: "true" }),
    ...(cluster && { cluster }),
    ...(name && { name }),
    ...(subscriber && { subscriber }),
  };
}

function targetParameters(target: WatchTarget): Record<string, string> {
  switch (target.type) {
    case "services":
      return { service: "*" };
    case "members":
      return { members: "true" };
    default:
      return { [target.type]: target.name };
  }
}

/** Changes of a target. */
export type WatchChanges =
  | {
      readonly compacted: false;
      /** In log order; the changes of a log entry are never split. */
      readonly events: readonly WatchEvent[];
      /** Where to continue: all changes up to this log id are included. */
      readonly logId: LogId;
      readonly cluster: ClusterId;
    }
  /** The history does not reach back far enough, a purge has erased a change, or the log id is not one of this cluster. */
  | { readonly compacted: true; readonly logId: LogId; readonly cluster: ClusterId };

/** One page of the current state of what a watch covers, such as the keys with a prefix. */
export interface WatchState {
  readonly events: readonly WatchEvent[];
  readonly logId: LogId;
  /** The key after which the next page starts; null for the last page. */
  readonly next: string | null;
  readonly cluster: ClusterId;
}

/** Events that are sent together. */
export interface WatchBatch {
  readonly events: readonly WatchEvent[];
  /** Log id from which the watch can be resumed after these events; absent while the current state is sent. */
  readonly logId?: LogId;
  /** The cluster of `logId`. */
  readonly cluster?: ClusterId;
}
