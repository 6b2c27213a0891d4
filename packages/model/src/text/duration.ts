/**
 * The milliseconds in each unit of a duration, as written on the command line and in the configuration. The largest unit comes
 * first.
 */
export const UNITS_MS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000, ms: 1 } as const;

const PART = /(\d+(?:\.\d*)?|\.\d+)(\p{Ll}+)/guy;

/** Parses a duration such as `1m30s` to milliseconds with fractions; undefined if it is invalid. Only 0 needs no unit. */
export function parseDuration(text: string, unitsMs: Readonly<Record<string, number>> = UNITS_MS): number | undefined {
  if (text === "0") return 0;
  let ms = 0;
  let length = 0;
  for (const [part, number, unit = ""] of text.matchAll(PART)) {
    if (!Object.hasOwn(unitsMs, unit)) return undefined;
    ms += Number(number) * unitsMs[unit]!;
    length += part.length;
  }
  return length > 0 && length === text.length ? ms : undefined;
}

/** Formats milliseconds as a duration such as `1m30s`, which {@link parseDuration} can parse. */
export function formatDuration(ms: number): string {
  let text = "";
  let rest = ms;
  for (const [unit, unitMs] of Object.entries(UNITS_MS)) {
    if (rest >= unitMs) text += `${Math.floor(rest / unitMs)}${unit}`;
    rest %= unitMs;
  }
  return text === "" ? "0" : text;
}
