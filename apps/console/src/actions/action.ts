import { shellQuoted } from "@dister/model";
import type { Change } from "../model/value.ts";

export interface Field {
  readonly label: string;
  readonly initial?: string;
  readonly isMultiline?: boolean;
  readonly isOptional?: boolean;
}

/** Something that an operator does, after a confirmation. `values` are those of the `fields`, in order. */
export interface Action {
  /** Text of its buttons. */
  readonly verb: string;
  readonly title: string;
  readonly effect: string;
  /** Why it is not available. */
  readonly disabledReason: string | undefined;
  readonly isDestructive?: boolean;
  readonly fields?: readonly Field[];
  readonly change?: Change;
  /** The same change as a plain write, which the user can choose instead. Its fields are the first fields of this action. */
  readonly withoutRollout?: Action;
  warning?(values: readonly string[]): string | undefined;
  command(values: readonly string[]): string;
  /** Resolves to a message, or to a secret that is shown once. */
  run(values: readonly string[]): Promise<string | { readonly secret: string }>;
}

export const MESSAGE_FIELD: Field = { label: "Message (optional)", isOptional: true };

export function messageOption(message = ""): string {
  return message && ` --message=${shellQuoted(message)}`;
}
