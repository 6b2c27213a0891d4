import type { ConsulToken, PolicyRule, Token } from "../access/records.ts";
import type { ErrorCode } from "../base/errors.ts";
import type { LeaseId, LogId, NodeId } from "../base/ids.ts";
import type { Permission, Right } from "../base/permission.ts";
import type { Freshness } from "../cluster/freshness.ts";
import type { Member } from "../cluster/membership.ts";
import type { Lease } from "../leases/records.ts";
import type { InstanceName } from "../services/commands.ts";
import type { Service } from "../services/records.ts";
import type { ServiceReport } from "../services/schemas.ts";
import type { Command, CommandOutcome } from "./command.ts";
import type { StateReader } from "./state-reader.ts";

/** The sender of a request. */
export interface Caller {
  /** Its token, unverified. */
  readonly secret: string | undefined;
  readonly address: string;
  /**
   * How the request arrived:
   * - `loopback`: from this machine.
   * - `proxy`: over loopback, but with a header of a proxy.
   * - `tls`, `plain`: from another machine, with or without TLS.
   * - `peer`: forwarded by a client node, which has verified the original channel.
   */
  readonly channel: "loopback" | "proxy" | "tls" | "plain" | "peer";
  /** With the channel `peer`: the zone that the client node prefers for this request. */
  readonly zone?: string | undefined;
  /** Present in a request that a client node has relayed. */
  readonly attempt?: RelayedAttempt | undefined;
}

/** One attempt of a client node to have a request of an adapter executed. */
export interface RelayedAttempt {
  /** For a write: the request id of this attempt, and those of the earlier attempts whose outcomes are unknown. */
  readonly ids: { readonly id: string; readonly earlier: readonly string[] } | undefined;
  /** True once the client node has said that it no longer waits for this attempt. */
  hasMoved(): boolean;
}

/** The account that a request is charged to: the name of its token, `anonymous`, or undefined in a cluster without tokens. */
export type AccountName = string | undefined;

export type BackendState = Pick<
  StateReader,
  | "appliedLogId"
  | "kv"
  | "kvPage"
  | "kvFrozen"
  | "kvModifyIndex"
  | "service"
  | "services"
  | "servicesNamed"
  | "appliedMembers"
  | "onMachineChange"
  | "instance"
  | "machine"
  | "machines"
  | "machineOfAgent"
  | "instancesOfAgent"
  | "lease"
  | "leases"
  | "access"
  | "onCommands"
  | "onChange"
  | "onReset"
>;

export type ConsulTokenSettings = Pick<Token, "roles" | "expiresMs"> & Pick<ConsulToken, "description" | "isLocal">;

/** One request with the rights of its caller. */
export interface BackendCall {
  /** Verifies the caller. @throws DisterError as {@link require}. */
  identify(): AccountName | Promise<AccountName>;
  /**
   * Verifies that the caller has these permissions, and remembers them for `write`.
   * @throws DisterError `DISTER_ERR_TOKEN`, `DISTER_ERR_DENIED`, `DISTER_ERR_FORBIDDEN`.
   */
  require(needs: readonly Permission[]): Promise<void> | undefined;
  /** Whether the caller has a permission, according to this node's state. */
  allows(need: Permission): boolean;
  /**
   * Returns the name prefixes for which the caller has a right, according to this node's state. An empty prefix covers all names.
   * @param area - `reserved` leaves out those that do not reach into `@deploy/` or `consul.`, because they come from a policy.
   * @throws DisterError as {@link require}, but not for the lack of a token.
   */
  prefixes(right: Right, area?: "reserved"): readonly string[];
  /** As {@link prefixes}, but returns the whole names for which the caller has a right. */
  names(right: Right): readonly string[];
  /** As {@link prefixes}, but returns the rules of the caller's policies. */
  policyRules(): readonly PolicyRule[];
  /** Makes a token whose secret can be read back, and adds it as {@link write} does. */
  addToken(settings: ConsulTokenSettings): Promise<Token>;
  /**
   * Writes a command, if the caller still has the permissions last passed to `require`. After any error except
   * `DISTER_ERR_UNKNOWN_OUTCOME`, the command had no effect.
   */
  write(command: Command): Promise<CommandOutcome>;
  /**
   * Makes sure that no earlier attempt of this request will write anymore. Call it before the request has any effect.
   * @returns the outcome of the last write that such an attempt has made with success. No promise if there was no such attempt.
   */
  endEarlierAttempts(): Promise<CommandOutcome | undefined> | undefined;
  /** Reports the status of `ttl` checks, unless a later attempt has replaced this one. */
  report(reports: readonly ServiceReport[]): Promise<void>;
  /** Records the outcome of the request in the audit trail. */
  end(outcome: "ok" | ErrorCode): void;
}

/**
 * The interface through which `@dister/consul` and `@dister/dns`, which implement other protocols, use a node.
 *
 * Duties:
 * 1. When `write` resolves, `state` includes that write. The records in `state` are replaced, and never modified.
 * 2. A command that the state machine rejects throws an error. A transaction with a false comparison returns normally.
 * 3. Calls survive a change of the leader, and fail with a `DisterError` after some seconds without a leader.
 * 4. The backend runs the checks of instances, and ends leases as their options demand.
 */
export interface Backend {
  readonly self: NodeId;
  readonly state: BackendState;
  /** Returns the members, as the same array until they change. Empty if the node has no cluster. */
  members(): readonly Member[];
  leader(): NodeId | null;
  freshness(): Freshness;
  /**
   * Resolves when `state` is current enough to be read.
   * @param consistency - with `linearizable`, the state includes every acknowledged write. With `local`, it only has to have
   * included every acknowledged write at some moment since the node started.
   */
  sync(consistency: "linearizable" | "local"): Promise<void>;
  /**
   * Returns a service as the node answers with it, which differs from `stored` only in an outage. A corrected service has a
   * `modifyIndex` of its own. The node may connect to the instances, so call this only for a caller that may read the service.
   */
  corrected?(stored: Service): Service;
  /** Returns what an answer has to wait for if {@link corrected} has no results for a service yet. Usually, that is undefined. */
  untilCorrected?(stored: Service): Promise<void> | undefined;
  /** Whether the cluster has reached a state version. */
  hasStateVersion(version: number): Promise<boolean>;
  /**
   * Returns the secret of a token from {@link BackendCall.addToken}, and undefined for any other. Only for a caller with `admin`.
   * @throws DisterError `DISTER_ERR_CONFIG` if no configured secret opens it.
   */
  secretOf(token: Token): string | undefined;
  /** Whether DNS has a right: by the default token of the node or, without one, by the role `anonymous`. */
  isPublic(need: Permission): boolean;
  /**
   * Starts a request. Its token is ignored while the cluster has no tokens.
   * @param name - method and route, for the audit trail.
   */
  open(caller: Caller, name: string): BackendCall;
  /**
   * Renews a lease.
   * @throws DisterError `DISTER_ERR_LEASE_NOT_FOUND`.
   */
  renew(id: LeaseId): Promise<Lease>;
  /**
   * Waits until the programs that call a service have stopped using the instances that a write has removed, but at most for
   * `waitMs`.
   */
  waitForCallers(removed: { logId: LogId; instances: readonly InstanceName[] }, waitMs: number): Promise<void>;
}
