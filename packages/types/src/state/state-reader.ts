import type { OwnerUsage, StateSizes } from "../access/quotas.ts";
import type { Access, CertifiedNode } from "../access/records.ts";
import type { LeaseId, LogId } from "../base/ids.ts";
import type { Member, Membership } from "../cluster/membership.ts";
import type { TxnCommand } from "../keys/commands.ts";
import type { KeyVersion, KvRecord } from "../keys/records.ts";
import type { Lease, Lock } from "../leases/records.ts";
import type { Machine } from "../machines/records.ts";
import type { InstanceName } from "../services/commands.ts";
import type { InstanceChange, Service, ServiceInstance, ServiceRecord } from "../services/records.ts";
import type { CommandOutcome } from "./command.ts";

/** A change, in log order. */
export type ChangeEvent =
  | {
      readonly type: "kv";
      readonly logId: LogId;
      readonly key: string;
      readonly record: KvRecord | null;
      readonly previous: KvRecord | null;
      /** Present if the lease of a deleted key has expired. */
      readonly isExpiry?: true;
      /**
       * Only in `changesSince`. `previous`: that field was set to null, by a purge or to save memory. `record`: a purge has set
       * both `record` and `previous` to null.
       */
      readonly erased?: "previous" | "record";
    }
  | { readonly type: "lock"; readonly logId: LogId; readonly name: string; readonly lock: Lock | null }
  | { readonly type: "members"; readonly logId: LogId; readonly membership: Membership }
  | { readonly type: "lease"; readonly logId: LogId; readonly id: LeaseId; readonly lease: Lease | null }
  | MachineChange
  | ServiceChange
  | ChangeGap;

/**
 * Stands in for the deletions of one log entry, if they were too many to keep in the history of changes. Only `changesSince`
 * returns it.
 */
export interface ChangeGap {
  readonly type: "gap";
  readonly logId: LogId;
  readonly of: "kv" | "lock" | "service";
  /**
   * Ranges that together contain every deleted key or name. Both ends are included, and texts are compared with JavaScript's `<`.
   */
  readonly ranges: readonly (readonly [first: string, last: string])[];
}

/** A machine after and before a change; null where it does not exist. */
export interface MachineChange {
  readonly type: "machine";
  readonly logId: LogId;
  readonly machine: Machine | null;
  readonly previous: Machine | null;
}

/** A change of a service, of some of its instances, or of both. It lists only the instances that the command changed. */
export interface ServiceChange {
  readonly type: "service";
  readonly logId: LogId;
  readonly name: string;
  readonly service: ServiceRecord | null;
  readonly previous: ServiceRecord | null;
  /** Each changed instance once: first those that remain, then the removed ones, both sorted by position. */
  readonly instances: readonly InstanceChange[];
  /**
   * The wall-clock time of the command that made the change, in milliseconds since 1970. Absent on a client node, which only has
   * a copy of the state.
   */
  readonly wallMs?: number;
  /** Present if instances were removed because their leases have expired. */
  readonly isExpiry?: true;
}

/**
 * An instance with the name of its service.
 * @internal
 */
interface PlacedInstance {
  readonly service: string;
  readonly instance: ServiceInstance;
}

/** Changes after a log id. */
export type Changes =
  | {
      readonly compacted: false;
      /** In log order; the events of an entry are never split. */
      readonly events: readonly ChangeEvent[];
      /** Where to continue: all changes up to this log id are included. */
      readonly throughLogId: LogId;
    }
  | {
      /** The history does not reach back far enough: the caller must read the state again. */
      readonly compacted: true;
      /** Oldest log id with a complete history. */
      readonly oldestLogId: LogId;
    };

/** Digest of the state at a log index. */
export interface StateDigest {
  /** Only digests of the same version can be compared. */
  readonly version: number;
  readonly index: number;
  readonly hash: number;
}

/**
 * Reads the applied state. All reads are synchronous: reads in one turn of the event loop see the same log id.
 * A node also needs internal methods of this interface, so only `Store` of `@dister/store` can implement it.
 *
 * Duties:
 * 1. Only applied entries are visible.
 * 2. Keys are sorted by their UTF-8 bytes, services by name.
 * 3. Change events follow the visible change, once each, in log order; a listener that throws does not affect others.
 * 4. Changes after a log id are complete, apart from marked gaps, or `compacted`. A restored snapshot emits no change events: it calls the reset
 *    listeners, and the history before it is compacted.
 * 5. A read of a prefix leaves out the reserved keys, unless the prefix starts with theirs, which is `@deploy/`.
 * 6. An iterator reads the live state, so its caller must finish with it in the same turn.
 */
export interface StateReader {
  /** Log id of the last applied entry, 0 for none. */
  appliedLogId(): LogId;
  /** Log id of the last entry that changed a service, 0 for none. */
  serviceLogId(): LogId;
  /** Returns a key with its value and metadata; undefined if the key does not exist. */
  kv(key: string): KvRecord | undefined;
  /** Earlier versions of a key, also of a deleted one, oldest first; limited by `LIMITS.keyVersionsMax` and others. */
  kvVersions(key: string): readonly KeyVersion[];
  /**
   * Returns keys with `prefix` that sort after `after`, at most `limit`. The page ends with the record that brings keys
   * and values to `bytesMax` bytes.
   */
  kvPage(query: { prefix: string; after: string; limit: number; bytesMax?: number }): KvRecord[];
  /**
   * Returns a frozen view of the keys with a prefix, from which pages can be read in later turns of the event loop. It copies no
   * keys and needs no closing. Reading a page may throw `DISTER_ERR_BUSY` once `LIMITS.listingReplacedBytesMax` of data have been
   * replaced.
   * @internal
   */
  kvFrozen(prefix: string): Pick<StateReader, "kvPage">;
  /**
   * Returns the highest `modifyIndex` among the keys with a prefix: 0 if there are none, undefined if there are more than
   * `keysMax`.
   * @internal
   */
  kvModifyIndex(prefix: string, keysMax: number): number | undefined;
  /**
   * Whether keys with `prefix` exist that sort after `after`; reads no values.
   * @internal
   */
  kvHasMore(query: { prefix: string; after: string }): boolean;
  /**
   * Returns an owner's keys that sort after `after`, without the reserved keys. It reads only those keys and their neighbors, at most
   * `readMax`. To continue, pass `next` as `after`; it is undefined at the end.
   * @internal
   */
  kvOfOwner(query: { owner: string; after: string; readMax: number }): {
    records: KvRecord[];
    next: string | undefined;
  };
  /** Number of all keys, including the reserved ones. */
  kvCount(): number;
  /**
   * Runs a transaction that has no TTL and only `get` operations.
   * @throws DisterError `DISTER_ERR_TOO_LARGE` if the result is too large.
   * @internal
   */
  readTxn(txn: TxnCommand): CommandOutcome;
  /** Returns all services with their instances, sorted by name. The caller must not modify them. */
  services(): Service[];
  /**
   * Returns a service, as the same object until it changes. Its list `node` is built at the first access, which takes time for
   * each instance.
   */
  service(name: string): Service | undefined;
  /**
   * Returns the services whose names in lower case equal `lowerName`, sorted by name. It does not read the others.
   * @internal
   */
  servicesNamed(lowerName: string): Service[];
  /**
   * Iterates over the services from the first whose name is not before `name`.
   * @internal
   */
  servicesFrom(name: string): IteratorObject<Service>;
  /**
   * Returns the number of a service's instances that are in use, in constant time.
   * @internal
   */
  inUseCount(service: string): number;
  /**
   * Returns the instances whose `machineKeyOf` is `machineKey`, sorted by service and position.
   * @internal
   */
  instancesOnMachine(machineKey: string): PlacedInstance[];
  /**
   * Returns the instances of an owner, sorted by service and position.
   * @internal
   */
  instancesOfOwner(owner: string): PlacedInstance[];
  /**
   * Returns one instance, in constant time.
   * @internal
   */
  instance(name: InstanceName): ServiceInstance | undefined;
  /**
   * Returns the machines sorted by name, as the same array until a machine changes.
   * @internal
   */
  machines(): readonly Machine[];
  /**
   * Returns the size of the fleet, in constant time: the number of machines whose agent has a lease.
   * @internal
   */
  machineCount(): number;
  /**
   * Returns a machine by its name, ignoring case.
   * @internal
   */
  machine(name: string): Machine | undefined;
  /**
   * Returns the first drained machine, by name, that has this key among its `machineKeys`.
   * @internal
   */
  drainedMachine(machineKey: string): Machine | undefined;
  /**
   * Returns the drain of a zone; undefined if the zone is in use.
   * @internal
   */
  zoneDrain(zone: string): { readonly reason: string } | undefined;
  /**
   * Returns the instances that a drain of a zone covers: those on its machines, and those that name it in their own metadata.
   * @internal
   */
  instancesInZone(zone: string): PlacedInstance[];
  /**
   * Returns the members as the applied entries define them.
   * @internal
   */
  appliedMembers(): readonly Member[];
  /** @internal */
  machineOfAgent(agent: string): Machine | undefined;
  /**
   * Returns the agent on whose machine a lease is renewed: for the lease of an agent, a session, or the lease of an agent's instances.
   * @internal
   */
  agentOfLease(id: LeaseId): string | undefined;
  /**
   * Returns the instances of an agent, sorted by service and id.
   * @internal
   */
  instancesOfAgent(agent: string): InstanceName[];
  /** Returns all leases that no command has ended, including those whose time is up. */
  leases(): Iterable<Lease>;
  /**
   * Iterates over the leases in the order of their ids, from `id`.
   * @internal
   */
  leasesFrom(id: LeaseId): IteratorObject<Lease>;
  /** Returns a lease; undefined once a command has ended it. The passing of its TTL alone does not end it. */
  lease(id: LeaseId): Lease | undefined;
  /**
   * The number of keys attached to a lease. While an entry is being applied, the count may include only some of its changes.
   * @internal
   */
  leaseKeyCount(id: LeaseId): number;
  /** @internal */
  leaseInstanceCount(id: LeaseId): number;
  /** The keys that depend on a lease, sorted. */
  leaseKeys(id: LeaseId): string[];
  /**
   * Returns the names of what would change if a lease ended: keys and locks in `keys`, and services in `services`.
   * @internal
   */
  leaseHoldings(id: LeaseId): { readonly keys: string[]; readonly services: string[] };
  /** Returns all locks, sorted by name. */
  locks(): Lock[];
  /**
   * Iterates over the locks from the first whose name is not before `name`.
   * @internal
   */
  locksFrom(name: string): IteratorObject<Lock>;
  /**
   * Returns the sorted names of the locks that the leases of an owner hold, wait for, or have delayed.
   * @internal
   */
  locksOfOwner(owner: string): string[];
  /** Returns a lock; undefined if nobody holds it or waits for it, and no delay keeps it free. */
  lock(name: string): Lock | undefined;
  /**
   * Tokens and roles: the same object until a caller may have lost rights, or the CA changes.
   * @internal
   */
  access(): Access;
  /**
   * True if this is a client node whose token was deleted.
   * @internal
   */
  isRemovedNode(node: CertifiedNode): boolean;
  /**
   * Returns the outcome of the applied command with this request id, or undefined if the state machine does not remember that id.
   * @internal
   */
  outcome(requestId: string): CommandOutcome | undefined;

  /**
   * Returns the latest hashes of the state, oldest first. At the same log index, all members must have the same hash.
   * @internal
   */
  digests(): readonly StateDigest[];

  /**
   * Approximate memory of keys, services, leases, and locks.
   * @internal
   */
  stateBytes(): number;
  /**
   * Iterates over the owners that have records in the state, starting with the one that is closest to a limit of its quota. Null
   * stands for the records without an owner.
   * @internal
   */
  owners(): IteratorObject<string | null>;
  /** @internal */
  usage(owner: string | null): OwnerUsage;
  /**
   * @param wallMs - the present time. Without it, no removal is too old to count.
   * @internal
   */
  sizes(wallMs?: number): StateSizes;

  /**
   * Returns the outcome of a request that the state machine refused without storing its request id. Because the id is not stored,
   * the client can retry with the same id. This node remembers only the most recent of these refusals.
   * @internal
   */
  refusal(requestId: string): CommandOutcome | undefined;

  /**
   * Highest timestamp of all applied commands, in milliseconds since the bootstrap.
   * @internal
   */
  logTimeMs(): number;
  /** Subscribes to changes; returns the function that unsubscribes. */
  onChange(listener: (event: ChangeEvent) => void): () => void;
  /**
   * As {@link onChange}, for the changes of machines only.
   * @internal
   */
  onMachineChange(listener: (change: MachineChange) => void): () => void;
  /**
   * Calls the listener after each applied batch with commands, before its changes; returns the function that unsubscribes.
   * @internal
   */
  onCommands(listener: () => void): () => void;
  /**
   * Calls the listener whenever the whole state is replaced by a restored snapshot, with the log id of the new state. Returns the
   * function that unsubscribes.
   */
  onReset(listener: (logId: LogId) => void): () => void;
  /**
   * Returns the changes after a log id from memory: the newest `LIMITS.changesRetainedMax` events, fewer if they are
   * large, and the deletions between them.
   * @param logId - 0 or a log id of this cluster, possibly not applied on this node yet.
   * @param limit - approximate number of events; the events of one entry are never split.
   * @param hasKey - changes of other keys are omitted, but count for the limit.
   */
  changesSince(logId: LogId, limit: number, hasKey?: (key: string) => boolean): Changes;
}
