// A node names a wrong value by its path in the request, such as `0.instances.0.port`. A form names it by its label.

import { bytesText, isInvalidFile } from "@dister/model/text";
import { isDisterError } from "@dister/types";

/** A field of a form, as far as its errors concern it. */
export interface NamedField {
  readonly label: string;
  /** The names that the value of the field has in requests. */
  readonly names: readonly string[];
  /** Replaces the node's words about a wrong value, if those have another unit or do not say what to enter. */
  readonly advice?: string;
}

export interface FormError {
  readonly text: string;
  /** The position of the field that the error concerns. */
  readonly at?: number;
}

/** Explains why a form has failed. An error that concerns no value keeps its message. */
export function formError(error: Error, fields: readonly NamedField[]): FormError {
  const isTooLarge = isDisterError(error, "DISTER_ERR_TOO_LARGE");
  if (!isTooLarge && !isDisterError(error, "DISTER_ERR_INVALID")) return { text: error.message };
  // The errors of JSON that cannot be parsed have their own words.
  if (isInvalidFile(error)) return { text: error.message };
  const { field, got, bytes, allowed } = error.details;
  const steps = String(field).replace(/ \(.*/s, "").split(".");
  const name = steps.findLast((step) => fields.some(({ names }) => names.includes(step)));
  const at = fields.findIndex(({ names }) => names.includes(name!));
  const problem = isTooLarge
    ? `This has ${bytesText(Number(bytes))}, and can have at most ${bytesText(Number(allowed))}.`
    : `got ${String(got)}, expected ${String(allowed)}.`;
  if (at < 0) return { text: `${placeOf(steps)}: ${problem}` };
  const { label, advice } = fields[at]!;
  return { text: `${label.replace(/ \(optional\)|,.*/g, "")}: ${advice ?? problem}`, at };
}

/** Describes a place in JSON that the user has written: `0.instances.1.checks.0.url` is `Instance 2, check 1, "url"`. */
function placeOf(steps: readonly string[]): string {
  const isPosition = (step = ""): boolean => /^\d+$/.test(step);
  const words = steps.flatMap((step, at) => {
    if (isPosition(step)) return at === 0 && step !== "0" ? `service ${Number(step) + 1}` : [];
    return isPosition(steps[at + 1]) ? `${step.replace(/s$/, "")} ${Number(steps[at + 1]) + 1}` : `"${step}"`;
  });
  const place = words.join(", ").replace(/^(?:"body")?$/, "the input");
  return place[0]!.toUpperCase() + place.slice(1);
}
