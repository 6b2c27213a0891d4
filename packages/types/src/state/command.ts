import type { AccessCommand, OwnerRemoveCommand } from "../access/commands.ts";
import type { Authorization } from "../access/records.ts";
import type { ErrorCode, ErrorDetails } from "../base/errors.ts";
import type { LogId } from "../base/ids.ts";
import type { KeyCommand, TxnCommand } from "../keys/commands.ts";
import type { KvRecord } from "../keys/records.ts";
import type { LeaseCommand } from "../leases/commands.ts";
import type { MachineCommand } from "../machines/commands.ts";
import type { ServiceCommand } from "../services/commands.ts";

/** Makes every member compute a digest of its complete state at this entry. */
type DigestCommand = { readonly type: "digest" };

/**
 * A change of the state of `@dister/store`, told apart by `type`.
 * @see packages/store/docs/command.md for the limits and the effect of each command.
 */
export type Command =
  | KeyCommand
  | TxnCommand
  | LeaseCommand
  | ServiceCommand
  | MachineCommand
  | AccessCommand
  | OwnerRemoveCommand
  | DigestCommand;

/** A command as stored in the log, with the values that must be equal on every node. */
export interface StampedCommand {
  /**
   * Unique id of the request, 1 to `LIMITS.requestIdCharsMax` + 1 characters; a repeated id is applied only once. See
   * packages/store/docs/command.md.
   */
  readonly requestId: string;
  /** Log time: milliseconds since the bootstrap, the only clock of the state machine. */
  readonly timeMs: number;
  /** The leader's wall clock, in milliseconds since 1970. The only decision that depends on it is whether a token has expired. */
  readonly wallMs: number;
  /** Absent for commands of the cluster itself. */
  readonly authorization?: Authorization | undefined;
  /** A hash of what the caller has sent, which is stored with the outcome. Absent if the request id is numbered. */
  readonly fingerprint?: number | undefined;
  readonly command: Command;
}

/** Result of a command: equal on every node, and returned again for a repeated request id. */
export interface CommandOutcome {
  /** Log id of the entry that was applied. */
  readonly logId: LogId;
  /** Present if the state machine rejected the command. */
  readonly error?: { readonly code: ErrorCode; readonly message: string; readonly details: ErrorDetails };
  /** Number of keys, services, instances, leases, or locks that changed; 0 for a rejected command. */
  readonly changed: number;
  /** Position of the first comparison of a transaction that was false. */
  readonly failed?: number;
  /** Results of the `get` operations of a transaction, in order; null for a missing key. */
  readonly records?: readonly (KvRecord | null)[];
  /** The fingerprint of the command that was applied. A request with another one has reused the id, and is no retry. */
  readonly fingerprint?: number;
}
