import { parseDuration } from "@dister/model/text";

const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1e3,
  m: 6e4,
  h: 36e5,
};

export const NS_PER_MS = 1e6;

/** Parses a duration of Go, such as `1m30s`, to milliseconds with fractions; undefined if it is invalid or negative. */
export function durationMs(text: string): number | undefined {
  return parseDuration(text, UNIT_MS);
}

/** Writes whole milliseconds as Go writes a duration, such as `1m30s`. */
export function durationText(ms: number): string {
  if (ms > 0 && ms < 1e3) return `${ms}ms`;
  const hours = ms >= 36e5 ? `${Math.floor(ms / 36e5)}h` : "";
  const minutes = ms >= 6e4 ? `${Math.floor(ms / 6e4) % 60}m` : "";
  return `${hours}${minutes}${(ms % 6e4) / 1e3}s`;
}
