// `--secret`, which names the variables whose values are sealed.

import { variableProblem } from "@dister/model/environment";
import { InvalidArgumentError, Option } from "commander";
import { accumulating } from "../../session/arguments.ts";
import type { Io } from "../../terminal/io.ts";
import { readSecretInput } from "../../terminal/secret-input.ts";

export interface SecretFlags {
  readonly secret?: readonly string[];
  readonly file?: string;
}

/** Returns the option of the commands that take `NAME=VALUE`. */
export function secretOption(): Option {
  const description = "Read the value of this variable from standard input, and seal it";
  return new Option("--secret <name>", description).argParser(accumulating(addNames));
}

/** Reads the value for {@link secretOption}. Returns one assignment, or none without the option. */
export async function readSecret(flags: SecretFlags, io: Io): Promise<[name: string, value: string][]> {
  const [name, second] = secretNames(flags);
  if (name === undefined) return [];
  if (second !== undefined) throw new InvalidArgumentError('to seal several values at once, use "dister env import"');
  if (flags.file === "-") throw new InvalidArgumentError("--secret and --file - cannot both read standard input");
  return [[name, await readSecretInput(`the value of ${name}`, io)]];
}

/**
 * Parses one `--secret` option. An empty value is kept, and later refused as an invalid name, so that an unset variable in a
 * script cannot leave passwords unsealed.
 */
export function addNames(text: string, before: readonly string[] = []): string[] {
  return [...before, ...text.split(",").map((name) => name.trim())];
}

/**
 * Returns the validated names of `--secret`. The option's parser does not check them, because its error would quote a mistaken
 * `NAME=PASSWORD`.
 */
export function secretNames({ secret = [] }: SecretFlags): readonly string[] {
  if (secret.every((name) => variableProblem(name) === undefined)) return secret;
  throw new InvalidArgumentError(
    "--secret takes the name of a variable without its value, because other users can see arguments",
  );
}
