import { type ChangeEvent, type Command, type CommandOutcome, DisterError, type ErrorDetails } from "@dister/types";
import type { ConflictCondition } from "@dister/types/internal";
import type { Codec } from "../codec/codec.ts";
import type { Variant } from "../codec/composite.ts";
import type { StateHead } from "./state-head.ts";

/**
 * Thrown when the state machine refuses a command. A rejection is a normal outcome, and is the same on every node. It must be
 * thrown before the command changes anything. Any other error from `apply` is a bug, and stops the node.
 */
export class Rejection extends DisterError {}

/** What a command can read and change. @typeParam S - the part of the state that its feature uses. */
export interface ApplyContext<S> {
  /** The state to change. Its log position and log time are already set to those of the command. */
  readonly state: S & StateHead;
  /** The command appends an event for each change. */
  readonly events: ChangeEvent[];
  /** Wall clock of the leader, in milliseconds since 1970. */
  readonly wallMs: number;
  /**
   * Name of the token that sent the command, or `ANONYMOUS`. It is undefined if the cluster has no tokens, or sent the command
   * itself.
   */
  readonly caller: string | undefined;
}

/** What applying a command returns: either just the number of changed records, or an outcome with further fields. */
export type ApplyResult = number | Omit<CommandOutcome, "logId" | "error">;

/** The kind of memory that a command can use more of. A leader does not propose the command while that memory is full. */
export type Growth = "keys" | "elections" | "services" | "nothing";

/** Defines one type of command: how it is encoded, when it can be proposed, and how it is applied. */
export interface CommandDefinition<C, S> {
  /** Identifies the type in the log; never reused. */
  readonly tag: number;
  /** Lowest active state version at which the command can be proposed. Default: every supported version. */
  readonly since?: number | ((command: C) => number);
  readonly codec: Codec<C>;
  readonly grows: Growth | ((command: C) => Growth);
  /**
   * Returns true if the command's outcome can contain key `records`, which then take up memory while the outcome is kept for
   * retries of the request. By default, it cannot.
   */
  returnsRecords?(command: C): boolean;
  /**
   * Applies the command to the state. The result must depend only on the arguments: not on clocks, random numbers, the node, or
   * how entries are batched. A rule that differs between releases must be selected by `stateVersionOf(state.membership)`.
   * @throws Rejection
   */
  apply(command: C, context: ApplyContext<S>): ApplyResult;
}

/** Maps each command type in `Type` to its definition. */
export type CommandDefinitions<Type extends Command["type"], S> = {
  readonly [T in Type]: CommandDefinition<Variant<Command, T>, S>;
};

/** The rejection of a command whose condition is not met. Programs read `condition` and `subject`, and people read `reason`. */
export function conflict(condition: ConflictCondition, reason: string, subject?: ErrorDetails): Rejection {
  return new Rejection("DISTER_ERR_CONFLICT", { condition, ...subject, reason });
}

/** The rejection of a command that would exceed a limit. */
export function busy(what: string, limit: number): Rejection {
  return new Rejection("DISTER_ERR_BUSY", { what, limit });
}
