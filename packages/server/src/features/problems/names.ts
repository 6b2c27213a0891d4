import { numberText } from "@dister/model/text";

/** More machines or owners than this with the same fault are one problem. A problem also names no more of them, or of services. */
export const NAMES_MAX = 5;

/** Lists the first few names. @param count - the number of all names, if `names` has only the first ones. */
export function namesText(names: readonly string[], count: number = names.length): string {
  const shown = names.slice(0, NAMES_MAX);
  return count > shown.length ? `${shown.join(", ")}, and ${numberText(count - shown.length)} more` : shown.join(", ");
}
