// The kinds of values that a setting can have. Each kind reads the text of an option or a file, and validates a stored value.

import { formatDuration, parseDuration } from "@dister/model/text";
import { isRoutePattern } from "@dister/supervisor/internal/reports";

export interface Kind<Value> {
  /** The valid values, to complete the sentence "Expected …". */
  readonly expected: string;
  /** The JSON Schema of the value in a file. */
  readonly schema: object;
  /** All valid values, if each has only one spelling. */
  readonly choices?: readonly string[] | undefined;
  /** Converts the text that a person has written. The result must still pass {@link isValid}. */
  fromText(text: string): unknown;
  isValid(value: unknown): value is Value;
  toText(value: Value): string;
}

/** The longest text in a setting, in characters. */
const TEXT_CHARS_MAX = 4_096;

export const FLAG: Kind<boolean> = {
  expected: "true or false",
  schema: { type: "boolean" },
  fromText: (text) => (text === "true" || text === "false" ? text === "true" : undefined),
  isValid: (value) => typeof value === "boolean",
  toText: String,
};

export function integer(min: number, max: number): Kind<number> {
  return {
    expected: `an integer from ${min} to ${max}`,
    schema: { type: "integer", minimum: min, maximum: max },
    fromText: (text) => (/^\d{1,16}$/.test(text) ? Number(text) : undefined),
    isValid: (value): value is number => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
    toText: String,
  };
}

/** A duration, which is stored in milliseconds. */
export function duration(minMs: number, maxMs: number): Kind<number> {
  return {
    ...integer(minMs, maxMs),
    expected: `a duration with a unit, from ${formatDuration(minMs)} to ${formatDuration(maxMs)}`,
    schema: { anyOf: [{ type: "string", pattern: "^([0-9.]+(ms|s|m|h|d))+$" }, { const: 0 }] },
    fromText: (text) => Math.round(parseDuration(text) ?? Number.NaN),
    toText: formatDuration,
  };
}

const SIZE = /^(\d+(?:\.\d+)?) ?([MG])(?:i?B)?$/i;
const MIB = 2 ** 20;

/** An amount of memory, which is stored in bytes. `M`, `MB`, and `MiB` mean the same, as they do for PM2 and Docker. */
export const MEMORY: Kind<number> = {
  ...integer(16 * MIB, 2 ** 44),
  expected: "a size with a unit, such as 500M or 1.5G, and at least 16M",
  schema: { type: "string", pattern: "^[0-9.]+ ?[MGmg](i?[Bb])?$" },
  fromText(given) {
    const [, number, unit = ""] = SIZE.exec(given) ?? [];
    return Math.round(Number(number) * (unit.toUpperCase() === "G" ? 1_024 : 1)) * MIB;
  },
  toText: (bytes) => `${bytes / MIB}M`,
};

/** @param pattern - default: any text that is not blank. */
export function text(expected: string, pattern = /\S/): Kind<string> {
  return {
    expected,
    schema: { type: ["string", "number"], pattern: pattern.source },
    fromText: (given) => given,
    isValid: (value): value is string =>
      typeof value === "string" && value.length <= TEXT_CHARS_MAX && !value.includes("\0") && pattern.test(value),
    toText: (value) => value,
  };
}

const PATH = text("a path inside the release without variables, such as data or public/uploads", /^[^$\n\r]+$/);

/** A relative path that cannot leave its directory. */
export const INNER_PATH: Kind<string> = {
  ...PATH,
  fromText: (given) => given.replace(/^\.\/|\/$/g, ""),
  isValid: (value): value is string =>
    PATH.isValid(value) && value.split("/").every((name) => !["", ".", ".."].includes(name)),
};

export const ROUTE_PATTERN: Kind<string> = {
  ...text(
    "a pattern such as 'POST /orders/:id/refund' or '/files/*path', of up to 190 characters. " +
      "The method is optional, and in capitals. A segment has plain text and at most one :name, and only the last can be *name",
    /^([A-Z]+ )?\//,
  ),
  isValid: (value): value is string => typeof value === "string" && isRoutePattern(value),
};

export function choice<const Value extends string>(...choices: readonly Value[]): Kind<Value> {
  return {
    expected: `one of ${choices.join(", ")}`,
    schema: { enum: choices },
    choices,
    fromText: (given) => given,
    isValid: (value): value is Value => choices.includes(value as Value),
    toText: (value) => value,
  };
}

const SIGNALS = choice("SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGWINCH", "SIGKILL");

export const SIGNAL: typeof SIGNALS = {
  ...SIGNALS,
  schema: { type: "string" },
  choices: undefined,
  fromText: (given) => `SIG${given.toUpperCase().replace(/^SIG/, "")}`,
};
