import type { NamedField } from "../model/form-errors.ts";
import type { Change } from "../model/value.ts";

export interface Field extends NamedField {
  readonly initial?: string;
  /** An example, which the empty field shows. */
  readonly placeholder?: string;
  /** Makes the field a drop-down list. */
  readonly choices?: readonly string[];
  /** The field shares its line with the next or the previous one. */
  readonly isHalf?: boolean;
  isHidden?(values: readonly string[]): boolean;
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
  /** Another form for the same operation, which continues with the values entered so far. */
  readonly alternative?: { readonly label: string; action(values: readonly string[]): Action };
  warning?(values: readonly string[]): string | undefined;
  command(values: readonly string[]): string;
  /** Performs the action. Resolves to a message for the user, or to a secret that is shown only once. */
  run(values: readonly string[]): Promise<string | { readonly secret: string }>;
}

export const MESSAGE_FIELD: Field = { label: "Message (optional)", names: ["message"], isOptional: true };

/** Returns the number in a field. Any other text is returned as it was typed, so that the node refuses it. */
export function numberOf(typed = ""): number | string {
  return /^\d+$/.test(typed.trim()) ? Number(typed) : typed;
}
