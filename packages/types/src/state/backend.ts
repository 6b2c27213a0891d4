import type { ErrorCode } from "../base/errors.ts";
import type { LeaseId, LogId, NodeId } from "../base/ids.ts";
import type { Permission, Right } from "../base/permission.ts";
import type { Freshness } from "../cluster/freshness.ts";
import type { Member } from "../cluster/membership.ts";
import type { Lease } from "../leases/records.ts";
import type { InstanceName } from "../services/commands.ts";
import type { ServiceReport } from "../services/schemas.ts";
import type { Command, CommandOutcome } from "./command.ts";
import type { StateReader } from "./state-reader.ts";

/** The sender of a request. */
export interface Caller {
  /** Its token, unverified. */
  readonly secret: string | undefined;
  readonly address: string;
  /**
   * `tls` and `plain` are from other machines; `proxy`: loopback, with a header of a proxy; `peer`: a client node has
   * verified the channel and forwarded the request.
   */
  readonly channel: "loopback" | "proxy" | "tls" | "plain" | "peer";
}

/** Whose limits a request uses: the name of its token, `anonymous`, or undefined in a cluster without tokens. */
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
  | "instance"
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

/** One request with the rights of its caller. */
export interface BackendCall {
  /** Verifies the caller. @throws DisterError as {@link require}. */
  identify(): AccountName | Promise<AccountName>;
  /**
   * Sets and verifies the needs of the request.
   * @throws DisterError `DISTER_ERR_TOKEN`, `DISTER_ERR_DENIED`, `DISTER_ERR_FORBIDDEN`.
   */
  require(needs: readonly Permission[]): Promise<void> | undefined;
  /** Whether the caller has a right, by the local state. */
  allows(need: Permission): boolean;
  /**
   * The prefixes of the names for which the caller has a right, by the local state; an empty one covers all.
   * @throws DisterError as {@link require}, but not for the lack of a token.
   */
  prefixes(right: Right): readonly string[];
  /** Writes if the caller still has the last needs. Every error except `DISTER_ERR_UNKNOWN_OUTCOME` means no effect. */
  write(command: Command): Promise<CommandOutcome>;
  /** For the audit trail. */
  end(outcome: "ok" | ErrorCode): void;
}

/**
 * A node as the adapters for other protocols use it: `@dister/consul` and `@dister/dns`.
 *
 * Duties:
 * 1. `state` includes a write when `write` resolves. Its records are replaced and never modified.
 * 2. A rejection by the state machine is thrown; a false comparison is an outcome.
 * 3. Calls outlast a change of the leader, and fail with a `DisterError` after some seconds without one.
 * 4. The backend runs the checks of instances, and ends leases as their options demand.
 */
export interface Backend {
  readonly self: NodeId;
  readonly state: BackendState;
  /** The same list until it changes; empty without a cluster. */
  members(): readonly Member[];
  leader(): NodeId | null;
  freshness(): Freshness;
  /**
   * Resolves when `state` can be read.
   * @param consistency - `linearizable`: it has every acknowledged write; `local`: it had them at some time since the start.
   */
  sync(consistency: "linearizable" | "local"): Promise<void>;
  /** Whether callers without a token have a right. */
  isPublic(need: Permission): boolean;
  /**
   * Starts a request. Its token is ignored while the cluster has no tokens.
   * @param name - method and route, for the audit trail.
   */
  open(caller: Caller, name: string): BackendCall;
  /** @throws DisterError `DISTER_ERR_LEASE_NOT_FOUND`. */
  renew(id: LeaseId): Promise<Lease>;
  /** Resolves when all callers have stopped using instances that a write has removed, or after `waitMs`. */
  waitForCallers(removed: { logId: LogId; instances: readonly InstanceName[] }, waitMs: number): Promise<void>;
  /** Reports the status of `ttl` checks. */
  report(reports: readonly ServiceReport[]): Promise<void>;
}
