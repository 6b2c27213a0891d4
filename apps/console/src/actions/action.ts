import type { Change } from "../model/value.ts";

export interface Field {
  readonly label: string;
  readonly initial?: string;
  readonly isMultiline?: boolean;
  readonly isOptional?: boolean;
}

/**
 * An operation that the user confirms in a dialog before it runs. The methods get the entered `values` of the `fields`, in the
 * same order.
 */
export interface Action {
  /** The label of the buttons that start and confirm the action. */
  readonly verb: string;
  readonly title: string;
  readonly effect: string;
  /** The reason why the action is disabled; undefined if it is available. */
  readonly disabledReason: string | undefined;
  readonly isDestructive?: boolean;
  readonly fields?: readonly Field[];
  readonly change?: Change;
  warning?(values: readonly string[]): string | undefined;
  command(values: readonly string[]): string;
  /** Performs the action. Resolves to a message for the user, or to a secret that is shown only once. */
  run(values: readonly string[]): Promise<string | { readonly secret: string }>;
}

export const MESSAGE_FIELD: Field = { label: "Message (optional)", isOptional: true };
