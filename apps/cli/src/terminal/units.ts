/** A time, or `-` if it is unknown. */
export function sinceText(iso: string | undefined): string {
  return iso === undefined ? "-" : timeText(iso);
}

/** An ISO time without fractions of a second: `2026-11-22T09:05:00Z`. */
export function timeText(iso: string): string {
  return iso.replace(/\.\d+Z$/, "Z");
}
