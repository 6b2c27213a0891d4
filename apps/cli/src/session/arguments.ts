import { formatDuration, parseDuration } from "@dister/model/text";
import { Argument, type Command, InvalidArgumentError, Option } from "commander";

export const DAY_MS = 86_400_000;

/** Returns an argument that must not be empty, because the API treats an empty key or name as missing. */
export function filled(name: string, description?: string): Argument {
  return new Argument(name, description).argParser(readNonEmpty);
}

/** Parses a non-empty text. */
export function readNonEmpty(text: string): string {
  if (text !== "") return text;
  throw new InvalidArgumentError("Expected a non-empty value.");
}

/** Parses the path of a file or a directory for which standard input or output cannot stand in. */
export function readPath(text: string): string {
  if (text !== "-") return readNonEmpty(text);
  throw new InvalidArgumentError(
    "Expected a path; standard input or output cannot be used here. For a file named -, write ./-",
  );
}

/** Splits `a,b,c` at the commas, and ignores empty parts. */
export function splitList(text: string): string[] {
  return text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}

/** An option such as `--ttl 10s`, whose value is in milliseconds. */
export function durationOption(flag: string, description: string, minMs: number, maxMs: number): Option {
  return new Option(`${flag} <duration>`, description).argParser((text) => readDuration(text, minMs, maxMs));
}

/**
 * Parses a duration such as `500ms`, `1.5h`, or `1m30s` into milliseconds. Every number except 0 needs a unit, because a bare
 * number would be ambiguous: the API counts in milliseconds, and most other tools in seconds.
 */
export function readDuration(text: string, minMs: number, maxMs: number): number {
  const parsed = parseDuration(text);
  if (parsed === undefined) {
    const examples = /^\d+$/.test(text) ? `${text}s or ${text}ms` : "500ms, 10s, 1m30s, 2h, or 7d";
    throw new InvalidArgumentError(`Expected a duration with a unit, such as ${examples}.`);
  }
  const ms = Math.round(parsed);
  if (ms >= minMs && ms <= maxMs) return ms;
  throw new InvalidArgumentError(`Expected a duration from ${formatDuration(minMs)} to ${formatDuration(maxMs)}.`);
}

/** Parses an integer from `min` to `max`. */
export function readInteger(text: string, min: number, max: number): number {
  const value = Number(text);
  if (/^\d{1,16}$/.test(text) && value >= min && value <= max) return value;
  throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`);
}

/** Parses a port number. */
export function readPort(text: string): number {
  return readInteger(text, 1, 65_535);
}

/** Parses `a,b,c` with at least one part. */
export function readList(text: string): string[] {
  const parts = splitList(text);
  if (parts.length > 0) return parts;
  throw new InvalidArgumentError("Expected at least one value.");
}

/** An option for a duration whose default is shown in the help. */
export function durationWithDefault(
  flag: string,
  description: string,
  [defaultMs, minMs, maxMs]: [number, number, number],
): Option {
  return durationOption(flag, description, minMs, maxMs).default(defaultMs, formatDuration(defaultMs));
}

/** Makes an option repeatable. */
export function repeatable(read: (text: string) => string): (text: string, before?: readonly string[]) => string[] {
  return accumulating((text: string, before: readonly string[] = []) => [...before, read(text)]);
}

/** Marks a parser that adds a value to the earlier ones, so that its option is repeatable. */
export function accumulating<Parser extends object>(parse: Parser): Parser {
  return Object.assign(parse, { isRepeatable: true });
}

/** Makes a command and its subcommands refuse a second value for an option that is not repeatable. It would replace the first. */
export function refuseRepeatedOptions(command: Command): void {
  for (const option of command.options) {
    if (option.variadic || "isRepeatable" in (option.parseArg ?? {})) continue;
    const values = new Set<unknown>();
    command.on(`option:${option.name()}`, (value: unknown) => {
      if (values.add(value).size === 1) return;
      command.error(`${option.long} is given twice, but takes one value. Give it once`);
    });
  }
  for (const subcommand of command.commands) refuseRepeatedOptions(subcommand);
}
