import type { Totals } from "@dister/deploy/internal/browser";
import { numberText } from "@dister/model/text";

/** Matches invisible characters, and characters that reorder the surrounding text. Tabs and line feeds do not match. */
export const HIDDEN = /(?![\t\n])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Default_Ignorable_Code_Point}]/gu;

/** Replaces the hidden characters of untrusted text by their code points. */
export function visible(text: string): string {
  return text.replace(HIDDEN, (one) => `‹U+${one.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}›`);
}

/**
 * Splits a message at its backticks, so that the parts with odd indexes are code. A backtick in a quoted argument of a command is
 * part of that argument. A message with an unpaired backtick is not split.
 */
export function splitAtCode(text: string): string[] {
  const parts = [""];
  let isQuoted = false;
  for (const char of text) {
    if (char === "'" && parts.length % 2 === 0) isQuoted = !isQuoted && !parts.at(-1)!.endsWith("\\");
    parts.push(char === "`" && !isQuoted ? "" : parts.pop() + char);
  }
  return parts.length % 2 === 1 ? parts : [text];
}

/** Returns a text such as `12 (3.5%)`. */
export function errorsText(totals: Totals | undefined): string | undefined {
  if (totals === undefined) return undefined;
  const { errors, requests } = totals;
  if (errors === 0) return "0";
  return `${numberText(errors)} (${Number(((100 * errors) / Math.max(errors, requests)).toPrecision(3))}%)`;
}

export function requestsText(totals: Totals | undefined): string | undefined {
  return totals && numberText(totals.requests);
}
