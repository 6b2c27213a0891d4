import type { Failure } from "./failure.ts";
import { printable } from "./table.ts";
import type { View } from "./view.ts";

/** Prints the results of a watch. */
export interface Presenter {
  show(view: View): void;
  /** Reports a failed request; polling continues. */
  fail(failure: Failure): void;
}

/** A failure in one line, without hints. */
export function failureLine({ text }: Failure): string {
  return printable(text.split("\n").slice(0, 2).join("; "));
}
