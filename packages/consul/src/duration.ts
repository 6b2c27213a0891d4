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
const PART = /(\d+(?:\.\d*)?|\.\d+)(ns|[uµμ]s|ms|s|m|h)/gy;

export const NS_PER_MS = 1e6;

/** Parses a duration of Go, such as `1m30s`, to milliseconds with fractions; undefined if it is invalid or negative. */
export function durationMs(text: string): number | undefined {
  if (text === "0") return 0;
  let [ms, length] = [0, 0];
  for (const [part, number, unit] of text.matchAll(PART)) {
    ms += Number(number) * UNIT_MS[unit!]!;
    length += part.length;
  }
  return length > 0 && length === text.length ? ms : undefined;
}
