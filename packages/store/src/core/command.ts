import { type ChangeEvent, type Command, type CommandOutcome, DisterError } from "@dister/types";
import type { Codec } from "../codec/codec.ts";
import type { Variant } from "../codec/composite.ts";
import type { StateHead } from "./state-head.ts";

/**
 * The decision of the state machine against a command: an outcome like any other, equal on every node. It must be thrown
 * before the first change. Every other error of `apply` is a bug, and stops the node.
 */
export class Rejection extends DisterError {}

/** What a command can read and change. @typeParam S - the part of the state that its feature uses. */
export interface ApplyContext<S> {
  /** Position and log time are those of the command. */
  readonly state: S & StateHead;
  /** The command appends an event for each change. */
  readonly events: ChangeEvent[];
  /** Wall clock of the leader, in milliseconds since 1970. */
  readonly wallMs: number;
  /** Name of the token of the command, or `ANONYMOUS`; undefined in a cluster without tokens, and for its own commands. */
  readonly caller: string | undefined;
}

/** The number of changed records, or a longer result. */
export type ApplyResult = number | Omit<CommandOutcome, "logId" | "error">;

/** The memory that a command can increase. A leader does not propose it while that memory is full. */
export type Growth = "keys" | "services" | "nothing";

/** Everything about one type of command. */
export interface CommandDefinition<C, S> {
  /** Identifies the type in the log; never reused. */
  readonly tag: number;
  /** Lowest active state version at which the command can be proposed. */
  readonly since: number | ((command: C) => number);
  readonly codec: Codec<C>;
  readonly grows: Growth | ((command: C) => Growth);
  /** Whether the outcome can have `records`, which are retained with its request id; default: never. */
  returnsRecords?(command: C): boolean;
  /**
   * Changes the state. Depends only on its arguments: not on clocks, random numbers, the node, or the division into batches.
   * A rule that changes after a release depends on `stateVersionOf(state.membership)`.
   * @throws Rejection
   */
  apply(command: C, context: ApplyContext<S>): ApplyResult;
}

/** A definition for each of these types of commands. */
export type CommandDefinitions<Type extends Command["type"], S> = {
  readonly [T in Type]: CommandDefinition<Variant<Command, T>, S>;
};

/** The rejection of a command that would exceed a limit. */
export function busy(what: string, limit: number): Rejection {
  return new Rejection("DISTER_ERR_BUSY", { what, limit });
}
