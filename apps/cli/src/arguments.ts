import { Argument, InvalidArgumentError } from "commander";

/** An argument that must not be empty: the API reads an empty key or name as a missing one. */
export function filled(name: string, description?: string): Argument {
  return new Argument(name, description).argParser(readNonEmpty);
}

/** Parses a non-empty text. */
export function readNonEmpty(text: string): string {
  if (text !== "") return text;
  throw new InvalidArgumentError("Expected a non-empty value.");
}

/** Splits `a,b,c`; empty parts are ignored, as in the original system. */
export function splitList(text: string): string[] {
  return text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}

/** Parses a duration in milliseconds. */
export function readMilliseconds(text: string): number {
  return readInteger(text, 1, 2_147_483_647);
}

/** Parses an integer from `min` to `max`. */
export function readInteger(text: string, min: number, max: number): number {
  const value = Number(text);
  if (/^\d{1,10}$/.test(text) && value >= min && value <= max) return value;
  throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`);
}

/** Parses `a,b,c` with at least one part. */
export function readList(text: string): string[] {
  const parts = splitList(text);
  if (parts.length > 0) return parts;
  throw new InvalidArgumentError("Expected at least one value.");
}
