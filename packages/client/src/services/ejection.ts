/** When the library avoids an instance or a zone because its requests keep failing, and for how long. */

/** Consecutive failures after which an instance or a zone is ejected. */
export const FAILURES_MAX = 5;
const EJECTION_MS = 10_000;
const EJECTION_MS_MAX = 60_000;

/** The duration of an ejection. @param count - of the ejections without a success in between, including this one. */
export function ejectionMs(count: number): number {
  return Math.min(EJECTION_MS * count, EJECTION_MS_MAX);
}
