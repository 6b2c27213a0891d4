import type { AccessRole, Authorization, Token } from "./access.ts";
import type { KvRecord, LeaseOptions } from "./contracts/state-reader.ts";
import type { ErrorCode } from "./errors.ts";
import type { LogId } from "./ids.ts";
import type { Status } from "./node-info.ts";
import type { InstanceMode, ServiceConfig } from "./service.ts";

/** Sets all pairs atomically. */
export interface KvSetCommand {
  readonly type: "kvSet";
  /** Keys and values; the last value of a repeated key counts. */
  readonly pairs: readonly (readonly [key: string, value: string])[];
}

/** Deletes keys atomically; missing keys are ignored. */
export interface KvDeleteCommand {
  readonly type: "kvDelete";
  readonly keys: readonly string[];
}

/** Identifies a lease: the log id of the command that created it. */
export type LeaseId = LogId;

/** The lease that the same transaction creates. */
export const NEW_LEASE: LeaseId = 0;

/** A condition. A missing key or lock has the number 0, and its value is different from every text. */
export interface Comparison {
  /**
   * A field of a key; `token`: the fencing token of a lock; `delay`: the remaining delay of a lock in milliseconds; `count`:
   * the number of keys with a prefix.
   */
  readonly field:
    | "value"
    | "version"
    | "createIndex"
    | "modifyIndex"
    | "lease"
    | "lockIndex"
    | "token"
    | "delay"
    | "count";
  /** The key, the lock, or the prefix. */
  readonly name: string;
  readonly is: "=" | "!=" | "<" | ">";
  /** A text for `value`, otherwise a number. */
  readonly to: string | number;
}

export interface PutOperation {
  readonly type: "put";
  readonly key: string;
  readonly value: string;
  readonly encoding?: KvRecord["encoding"];
  readonly flags?: KvRecord["flags"];
  readonly lockIndex?: KvRecord["lockIndex"];
  /** Lease that deletes the key when it ends; without one, the key is permanent, even if it had a lease before. */
  readonly lease?: LeaseId;
}

export interface LockOperation {
  readonly type: "lock";
  readonly name: string;
  readonly lease: LeaseId;
  /** Text for others, such as the address of an elected leader. */
  readonly value: string;
  /** Time for which the lock remains free after the lease of its holder has expired, in log time. */
  readonly delayMs: number;
  /** Whether to wait for the lock, behind all earlier claims. */
  readonly waits: boolean;
}

export type TxnOperation =
  | PutOperation
  | { readonly type: "delete"; readonly key: string }
  /** At most `LIMITS.keysPerWriteMax` keys. */
  | { readonly type: "deletePrefix"; readonly prefix: string }
  /** Returns the record, which includes the effect of earlier operations. */
  | { readonly type: "get"; readonly key: string }
  | LockOperation
  /** Releases a lock, or gives up waiting for it. */
  | { readonly type: "unlock"; readonly name: string; readonly lease: LeaseId };

/** Runs one of two lists of operations atomically, and can create a lease for them. */
export interface TxnCommand {
  readonly type: "txn";
  readonly compare: readonly Comparison[];
  /** Operations if all comparisons are true. */
  readonly then: readonly TxnOperation[];
  readonly else: readonly TxnOperation[];
  /** With `then`: creates a lease, {@link NEW_LEASE} in the operations. Its id is the log id of the command. */
  readonly ttlMs?: number;
}

/** Creates a lease, whose id is the log id of the command. */
export interface LeaseAddCommand {
  readonly type: "leaseAdd";
  readonly lease: LeaseOptions;
}

/**
 * Ends leases: deletes their keys and instances, and releases their locks. Also grants the locks whose delay is over, even
 * without any lease.
 */
export interface LeaseEndCommand {
  readonly type: "leaseEnd";
  readonly leases: readonly LeaseId[];
  /** True if the owners did not renew the leases in time: only then do locks have a delay. */
  readonly isExpiry: boolean;
}

/** Registers or replaces complete services atomically. */
export interface ServiceSetCommand {
  readonly type: "serviceSet";
  readonly services: readonly ServiceConfig[];
}

/** Removes services by name, atomically; missing services are ignored. */
export interface ServiceDeleteCommand {
  readonly type: "serviceDelete";
  readonly names: readonly string[];
}

/** Registers or replaces instances atomically; other instances of their services do not change. */
export interface InstanceSetCommand {
  readonly type: "instanceSet";
  /** Missing services are created; the type of a service cannot change while instances use it. */
  readonly services: readonly ServiceConfig[];
}

/** Identifies an instance by service name and instance id. */
export interface InstanceName {
  readonly service: string;
  readonly id: string;
}

/** Removes instances atomically; missing instances are ignored. A service without settings ends with its last instance. */
export interface InstanceDeleteCommand {
  readonly type: "instanceDelete";
  readonly instances: readonly InstanceName[];
}

export interface ModeChange extends InstanceName {
  readonly mode: InstanceMode;
}

/** Sets the mode of instances atomically; fails if an instance is missing. */
export interface InstanceModeCommand {
  readonly type: "instanceMode";
  readonly changes: readonly ModeChange[];
}

/** A check result for one instance. */
export interface StatusChange extends InstanceName {
  /** `definedIndex` of the checked instance; results for an older definition are ignored. */
  readonly definedIndex: number;
  /** Null: discard the result, as if the instance had never been checked. */
  readonly status: Status | null;
  /**
   * With status 0: the instance responded, even if only by refusing the connection. This rules out a failure of the
   * network or the observer, so mass-failure protection does not retain the instance. Requires state version 2.
   */
  readonly reachable?: true;
  /** With status 1: a check has a warning. */
  readonly warning?: true;
}

/** Changes the status of instances and reevaluates every protected service, including those without a change. Without any
 * change, also removes the instances that have been critical for as long as `forget` of their services allows. */
export interface ServiceStatusCommand {
  readonly type: "serviceStatus";
  readonly changes: readonly StatusChange[];
}

/** Commands for services and instances. */
export type ServiceCommand =
  | ServiceSetCommand
  | ServiceDeleteCommand
  | ServiceStatusCommand
  | InstanceSetCommand
  | InstanceDeleteCommand
  | InstanceModeCommand;

/** Commands for tokens and roles. Each is rejected if it would leave tokens, but none with the right `admin`. */
export type AccessCommand =
  /** @param isFirst - rejects the command if the cluster already has another token. */
  | { readonly type: "tokenAdd"; readonly token: Token; readonly isFirst: boolean }
  | { readonly type: "tokenDelete"; readonly ids: readonly string[] }
  | { readonly type: "roleSet"; readonly role: AccessRole }
  /** Rejected while a token has one of the roles. */
  | { readonly type: "roleDelete"; readonly names: readonly string[] };

/** All commands of the state machine. */
export type Command =
  | KvSetCommand
  | KvDeleteCommand
  | TxnCommand
  | LeaseAddCommand
  | LeaseEndCommand
  | ServiceCommand
  | AccessCommand;

/** A command as stored in the log, with the values that must be equal on every node. */
export interface StampedCommand {
  /**
   * Unique id of the request, 1 to `LIMITS.requestIdCharsMax` characters; a repeated id is applied only once. See
   * {@link parseRequestId}.
   */
  readonly requestId: string;
  /** Log time: milliseconds since founding, the only clock of the state machine. */
  readonly timeMs: number;
  /** Wall clock of the leader, in milliseconds since 1970. It decides nothing but the expiry of tokens. */
  readonly wallMs: number;
  /** Absent for commands of the cluster itself. */
  readonly authorization?: Authorization | undefined;
  readonly command: Command;
}

/** Result of a command: equal on every node, and returned again for a repeated request id. */
export interface CommandOutcome {
  /** Log id of the entry that was applied. */
  readonly logId: LogId;
  /** Present if the state machine rejected the command. */
  readonly error?: { readonly code: ErrorCode; readonly message: string };
  /** Number of keys, services, instances, leases, or locks that changed; 0 for a rejected command. */
  readonly changed: number;
  /** Position of the first comparison of a transaction that was false. */
  readonly failed?: number;
  /** Results of the `get` operations of a transaction, in order; null for a missing key. */
  readonly records?: readonly (KvRecord | null)[];
}
