// The first argument of the commands for an application. Beside a dister.yaml, it can be left out.

import { applicationProblem } from "@dister/deploy/internal/browser";
import { type Command, InvalidArgumentError } from "commander";
import { readNonEmpty } from "../../session/arguments.ts";
import type { Session } from "../../session/session.ts";

/** Adds the argument `service`, and the option that names the file. */
export function forService(command: Command): Command {
  return command
    .argument("[service]", "Default: the service of dister.yaml")
    .option(
      "--file <file>",
      "The file with the service and its hosts; - for standard input (default: dister.yaml)",
      readNonEmpty,
    );
}

/** The error does not quote the name, because it may be a mistaken `NAME=PASSWORD`. */
export function readService(name: string): string {
  const problem = applicationProblem(name);
  if (problem === undefined) return name;
  throw new InvalidArgumentError(problem);
}

/** Returns the service that a command names, or else that of its file. */
export async function serviceOf(given: string | undefined, session: Session): Promise<string> {
  const name = given ?? (await session.project())?.service;
  if (name === undefined) throw new InvalidArgumentError("name the service, or run this beside its dister.yaml");
  return readService(name);
}

/**
 * Splits the arguments of a command into its service and the rest.
 * @param lacksService - whether the first argument is surely not the service.
 */
export async function serviceAndRest(
  given: readonly (string | undefined)[],
  session: Session,
  lacksService: (words: readonly string[]) => boolean,
): Promise<[service: string, rest: string[]]> {
  const words = given.filter((word) => word !== undefined);
  const isLeftOut = words.length > 0 && lacksService(words) && words[0] !== (await session.project())?.service;
  return [await serviceOf(isLeftOut ? undefined : words[0], session), words.slice(isLeftOut ? 0 : 1)];
}

export function startsWithAssignment([first]: readonly string[]): boolean {
  return first!.includes("=");
}
