import type { KvPage, KvPageQuery, Watches } from "@dister/model";
import type {
  Access,
  Caller,
  Clock,
  Command,
  CommandOutcome,
  ErrorCode,
  KeyVersion,
  KvRecord,
  Lease,
  LeaseId,
  LogId,
  NodeId,
  NodeInfo,
  Propagation,
  ReplyMetadata,
  Rng,
  Service,
  ServiceChecks,
  StateReader,
} from "@dister/types";
import type { LockRequest, ServiceReport } from "@dister/types/schemas";
import type { HelloAddress } from "../cluster/discovery/peer-address.ts";
import type { Permit } from "../dispatch/permit.ts";
import type { Metrics } from "../metrics/metrics.ts";

/** `linearizable` includes every acknowledged write, `local` what this node has applied. */
export type Consistency = "linearizable" | "local";

/** Result of a read. */
export interface Answer<T> {
  readonly value: T;
  /** The value includes every write up to this log id. */
  readonly logId: LogId;
  /** Source and age of the value; absent if this node is up to date. */
  readonly metadata?: ReplyMetadata;
}

export interface KeyHistory {
  /** Undefined for a deleted key. */
  readonly current: KvRecord | undefined;
  readonly versions: readonly KeyVersion[];
}

/** Reads of single keys. All linearizable reads fail instead of returning stale data. */
export interface KeyReads {
  kv(key: string, consistency: Consistency): Promise<Answer<KvRecord | undefined>>;
}

/** Reads of services. */
export interface ServiceReads {
  /** Sorted by name. */
  services(consistency: Consistency): Promise<Answer<readonly Service[]>>;
  service(name: string, consistency: Consistency): Promise<Answer<Service | undefined>>;
  /** Calls the listener with the new state of each changed service; null for a deleted one. */
  onServiceChanged(listener: (name: string, service: Service | null) => void): void;
}

/** Reads of keys and services. */
export interface Reads extends KeyReads, ServiceReads {
  /** Earlier versions are in order, oldest first. */
  kvHistory(key: string, consistency: Consistency): Promise<Answer<KeyHistory>>;
  kvPage(query: KvPageQuery, consistency: Consistency): Promise<Answer<KvPage>>;
}

/** Check latencies. */
export interface Latencies {
  /**
   * Latencies of the instances of a service in milliseconds, by position. Unknown latencies are undefined or missing, for
   * example if the leader does not respond within a short time.
   */
  of(service: Service): Promise<readonly (number | undefined)[]>;
}

/** Writes. */
export interface Writes {
  /** As {@link Gateway.write}: every error except `DISTER_ERR_UNKNOWN_OUTCOME` guarantees that nothing was written. */
  write(command: Command, from: WriteSource): Promise<CommandOutcome>;
}

export interface WriteSource {
  /** Source address of the request; it replaces loopback addresses in checks. */
  readonly address: string;
  readonly requestId: string | undefined;
  /** Absent for writes of the node itself. */
  readonly permit?: Permit;
}

/** A node in `GET /node`: the fields of the original system and its replication state. */
export interface NodeView extends NodeInfo {
  readonly voter: boolean;
  /** Number of log entries that it has not stored yet; null if unknown. */
  readonly lag: number | null;
  /** Milliseconds since its last message to the leader, or of the leader to this node; null without a leader. */
  readonly silentMs: number | null;
  /** Log damage that the leader has detected; null if the log is intact or there is no leader. */
  readonly mark: "damaged" | "lost data" | null;
}

/** The members of the cluster. */
export interface Members {
  list(): Promise<readonly NodeView[]>;
  add(addresses: readonly HelloAddress[]): Promise<void>;
  remove(names: readonly string[]): Promise<void>;
}

/** Content of `GET /health`. */
export interface Health {
  readonly leader: NodeId | null;
  /** Why the node is not ready; null if it is. */
  readonly reason: string | null;
  /** Error code for the reason. */
  readonly code: ErrorCode;
}

/** Operating the node and its cluster. */
export interface Operations {
  health(): Health;
  /** Status for people; new versions can add fields. */
  status(caller: Caller): Promise<object> | object;
  /**
   * Sends status reports of applications to the leader, which accepts all or none. They are valid until the leader changes.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`, `DISTER_ERR_INVALID` for an unknown instance,
   *   `DISTER_ERR_NO_LEADER`, `DISTER_ERR_NOT_LEADER`.
   */
  report(reports: readonly ServiceReport[]): Promise<void>;
  /**
   * Returns the check results of a service from the leader.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`, `DISTER_ERR_NO_LEADER`, `DISTER_ERR_NOT_LEADER`.
   */
  checks(name: string): Promise<ServiceChecks>;
  /**
   * Resolves when all connected watchers have acknowledged the changes up to a log id, or after `waitMs`. Never rejects,
   * because the change is already committed.
   */
  propagation(logId: LogId, waitMs: number): Promise<Propagation>;
  /** Starts a leadership transfer. @returns the next leader. */
  transfer(to: NodeId | null): Promise<NodeId>;
}

/** An open backup. */
export interface Backup {
  /** Log id of the state. */
  readonly logId: LogId;
  /** Content of the file (docs/formats/backup.md), generated while it is read. */
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Releases the snapshot. Must always be called, also after the last byte or an error. */
  close(): void;
}

/** Backups of the state. */
export interface Backups {
  /** @throws DisterError `DISTER_ERR_BUSY` beyond `LIMITS.backupsAtOnceMax`, and the errors of reads. */
  open(consistency: Consistency): Promise<Backup>;
}

/** A lock that a request has acquired. */
export interface AcquiredLock {
  readonly lease: LeaseId;
  /** Fencing token: higher than that of every earlier holder. */
  readonly token: LogId;
  readonly logid: LogId;
}

/** The client that requests a lock. */
export interface LockClient {
  readonly from: WriteSource;
  /** Whether it has disconnected. It can continue to wait at another node. */
  readonly isGone: () => boolean;
  /** Whether its claim remains when the wait is over. */
  readonly isKept: boolean;
}

/** Leases and locks. */
export interface Leases {
  /** Returns the state when it includes every acknowledged write. */
  read(): Promise<Pick<StateReader, "leases" | "lease" | "locks" | "lock">>;
  /** As {@link LeaseKeeper.renew}. */
  renew(ids: readonly LeaseId[]): Promise<readonly Lease[]>;
  /** As {@link MemberLeases.acquire}. */
  acquire(request: LockRequest, waitMs: number, client: LockClient): Promise<AcquiredLock>;
}

/** The node as the routes of a member use it. */
export interface ApiNode {
  /** Version of the software. */
  readonly version: string;
  readonly reads: Reads;
  readonly latencies: Latencies;
  readonly writes: Writes;
  readonly leases: Leases;
  readonly watches: Watches;
  /** Resolves when the state of this node includes a log id. */
  applied(logId: LogId): Promise<void>;
  /** Returns the tokens and roles, including every acknowledged change. */
  readAccess(): Promise<Access>;
  readonly members: Members;
  readonly operations: Operations;
  readonly backups: Backups;
  readonly metrics: Pick<Metrics, "registry" | "request" | "text">;
  readonly rng: Rng;
  readonly clock: Clock;
}
