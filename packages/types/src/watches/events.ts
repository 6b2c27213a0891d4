import type { ClusterId, LogId } from "../base/ids.ts";
import type { Member } from "../cluster/membership.ts";
import type { KvRecord } from "../keys/records.ts";
import type { LockView } from "../leases/records.ts";
import type { InstanceView, ServiceView } from "../services/records.ts";

/** What a watch follows. */
export type WatchTarget =
  | { readonly type: "key"; readonly name: string }
  /** All keys with this prefix. */
  | { readonly type: "prefix"; readonly name: string }
  | { readonly type: "service"; readonly name: string }
  | { readonly type: "services" }
  | { readonly type: "lock"; readonly name: string }
  | { readonly type: "members" };

export interface WatchQuery {
  readonly target: WatchTarget;
  /** Whether events of keys, services, and instances include the value before the change. */
  readonly previous: boolean;
  /** Whether services are sent as `instance` events. */
  readonly instances?: boolean;
  /** The cluster that gave the log id to continue from; any other answers `compacted`. */
  readonly cluster?: ClusterId | undefined;
}

/** An event of a watch. `logid` is that of the change. */
export type WatchEvent =
  | ({ readonly type: "put"; readonly logid: LogId; readonly previous?: KvRecord | null } & KvRecord)
  /** `expire`: the lease of the key has expired. */
  | {
      readonly type: "delete" | "expire";
      readonly logid: LogId;
      readonly key: string;
      readonly previous?: KvRecord | null;
    }
  | {
      readonly type: "service";
      readonly logid: LogId;
      readonly name: string;
      readonly service: ServiceView | null;
      readonly previous?: ServiceView | null;
    }
  /** `name` is that of the service. */
  | {
      readonly type: "instance";
      readonly logid: LogId;
      readonly name: string;
      readonly id: string;
      readonly instance: InstanceView | null;
      readonly previous?: InstanceView | null;
    }
  | { readonly type: "lock"; readonly logid: LogId; readonly name: string; readonly lock: LockView | null }
  | { readonly type: "members"; readonly logid: LogId; readonly members: readonly Member[] }
  /** All changes up to this log id have been sent. A watch can be resumed from here at any node. */
  | { readonly type: "progress"; readonly logid: LogId }
  /** Changes may be missing: discard everything. The current state follows, and then a `progress`. */
  | { readonly type: "compacted"; readonly logid: LogId };

/** Parameters of `GET /watch`. */
export function watchParameters({ target, previous, instances, cluster }: WatchQuery): Record<string, string> {
  return {
    ...targetParameters(target),
    ...(previous && { previous: "1" }),
    ...(instances && { instances: "1" }),
    ...(cluster && { cluster }),
  };
}

function targetParameters(target: WatchTarget): Record<string, string> {
  switch (target.type) {
    case "key":
      return { k: target.name };
    case "services":
      return { service: "*" };
    case "members":
      return { members: "1" };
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
      readonly logid: LogId;
      readonly cluster: ClusterId;
    }
  /** The history does not reach back far enough, or the log id is not one of this cluster. */
  | { readonly compacted: true; readonly logid: LogId; readonly cluster: ClusterId };

/** A part of the current state of a target. */
export interface WatchState {
  readonly events: readonly WatchEvent[];
  readonly logid: LogId;
  /** Key after which the next part starts; null for the last part. */
  readonly next: string | null;
  readonly cluster: ClusterId;
}

/** Events that are sent together. */
export interface WatchBatch {
  readonly events: readonly WatchEvent[];
  /** Log id from which the watch can be resumed after these events; absent while the current state is sent. */
  readonly logid?: LogId;
  /** The cluster of `logid`. */
  readonly cluster?: ClusterId;
}
