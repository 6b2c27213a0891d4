import type { EventEmitter } from "node:events";
import type { CommandResult } from "./commands.ts";
import type { WaitOptions } from "./requests.ts";

/**
 * One copy of a replicated state, from {@link startReplica}. Every method works on every member, and waits through elections.
 *
 * A call rejects with a `DisterError`. `DISTER_ERR_UNKNOWN_OUTCOME` means that the wait has ended while the change may still take
 * effect. Otherwise a wait ends with `DISTER_ERR_TIMEOUT`, `DISTER_ERR_CANCELED`, or `DISTER_ERR_STOPPED`, and nothing has changed.
 * The message says what the call was waiting for. A wrong argument is `DISTER_ERR_INVALID`.
 */
export interface Replica<Result = unknown> extends EventEmitter<ReplicaEvents>, AsyncDisposable {
  /** The address of this replica, as `host:port`. */
  readonly address: string;
  /**
   * Appends a command to the log, and resolves when it is durable on a majority and applied on this replica (Raft §5.3). One call
   * applies its command at most once, even if the leader changes. Calls that overlap can take effect in any order.
   * @param command - a string, which becomes UTF-8, or bytes, which are copied at once. At most 7 MiB less 14 bytes.
   * @throws DisterError `DISTER_ERR_TOO_LARGE`, and the errors of every call.
   * @example
   * ```js
   * const { result } = await replica.propose(JSON.stringify({ add: 5 }), { signal: request.signal });
   * ```
   */
  propose(command: string | Uint8Array, options?: WaitOptions): Promise<CommandResult<Result>>;
  /**
   * Resolves when the local state includes every command that any replica had acknowledged before this call. A read that follows is
   * linearizable. It needs a majority, writes nothing, and trusts no clock (Raft dissertation §6.4).
   * @example
   * ```js
   * await replica.readBarrier();
   * console.log(count);
   * ```
   */
  readBarrier(options?: WaitOptions): Promise<void>;
  /** Resolves with the address of the leader, once a majority has confirmed that leader and this replica has caught up with it. */
  waitForLeader(options?: WaitOptions): Promise<string>;
  /**
   * Adds a running replica that has no cluster, and resolves when it votes. Until it has caught up, it is a learner, which no
   * majority depends on (Raft dissertation §4.2.1). If the wait ends first, it stays a learner until you repeat the call.
   * @param address - the `address` with which that replica was started.
   * @throws DisterError `DISTER_ERR_MEMBERSHIP` if it belongs to another cluster, or if an earlier member still has its address;
   *   `DISTER_ERR_HANDSHAKE` if it has another secret; and the errors of every call.
   * @example
   * ```js
   * await replica.addMember("10.0.0.4:7000", { timeoutMs: 600_000 });
   * await replica.removeMember("10.0.0.1:7000");
   * ```
   */
  addMember(address: string, options?: WaitOptions): Promise<void>;
  /**
   * Removes a member, which may be down, the leader, or this replica. A removed replica gets no more commands, but runs until you
   * close it.
   * @throws DisterError `DISTER_ERR_MEMBERSHIP` if no majority of the remaining voters answers; `DISTER_ERR_INVALID` if no member has
   *   the address; and the errors of every call.
   */
  removeMember(address: string, options?: WaitOptions): Promise<void>;
  /** Returns what this replica knows now, without asking the others. The result is a copy. */
  status(): ReplicaStatus;
  /**
   * Rejects the open calls, waits for a running function of the state machine, and closes the port and the files. The replica stays a
   * member. `await using` calls this method. A state in memory that has new commands is saved with `snapshot`, so leave the state
   * unchanged until this call has ended.
   * @throws DisterError `DISTER_ERR_STOPPED` if that `snapshot` throws; `DISTER_ERR_DISK`, `DISTER_ERR_DISK_FULL`. The replica is
   *   closed anyway, and no command is lost.
   */
  close(): Promise<void>;
}

/** The events of a {@link Replica}. An exception of a listener is an uncaught exception of the process. */
export interface ReplicaEvents {
  /** The known leader has changed; null means none. A leader that is cut off learns that late, so this is no lock. */
  leader: [address: string | null];
  /**
   * The replica has closed itself, because its disk or a function of its state machine has failed. Without a listener, the process
   * ends, as is usual in Node.js.
   */
  error: [error: Error];
}

/** A member of a cluster. */
export interface ReplicaMember {
  /** The id by which log lines and some errors name the member. */
  readonly id: string;
  /** The address of the member, as `host:port`. */
  readonly address: string;
  /** False for a learner, which gets the log but does not count toward a majority. */
  readonly voter: boolean;
  /** True if this replica is the member, or has an open connection to it. */
  readonly connected: boolean;
}

/** What one replica knows about itself and its cluster. */
export interface ReplicaStatus {
  /** The random id of this replica's directory, 16 hexadecimal digits. Log lines name replicas by it. */
  readonly id: string;
  /** The id of the cluster, which all its members share; null until this replica has a cluster. */
  readonly clusterId: string | null;
  /** The address of the leader; null if none is known. */
  readonly leader: string | null;
  /** Why no leader is known, as text for people; null if one is known. */
  readonly waitingFor: string | null;
  /** The number of the latest election that this replica knows (Raft §5.1). */
  readonly term: number;
  /** The state includes all commands up to this index. */
  readonly appliedIndex: number;
  /** The members, sorted by address. The list includes a change that is not committed yet. */
  readonly members: readonly ReplicaMember[];
}
