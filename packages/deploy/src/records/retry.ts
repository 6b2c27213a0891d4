// How a person can make a change again, after its visitors have spoken against it. The terminal and the console both say that.

import { argumentsText, commandLine } from "@dister/model/text";
import { ROLLOUT_SETTINGS, readSetting } from "../settings/table.ts";
import type { RolloutFailure } from "./rollout.ts";
import type { Changes, Version } from "./version.ts";

/** How to make a change again. */
export interface Retry {
  /** The command, without `--expect`. Absent if it is unknown, or may contain a secret. */
  readonly command?: string | undefined;
  /** The routes that were expected already. One `--expect` replaces all of them, so they must be given again. */
  readonly expect?: readonly string[] | undefined;
}

/** Returns the command for a change of which only the record is known. That does not contain the values of variables. */
export function recordedCommand(
  service: string,
  { kind, release }: Pick<Version, "kind" | "release">,
  { variables }: Changes,
): string | undefined {
  if (kind === "restart") return commandLine("restart", service);
  const hasVariables = Object.values(variables).flat().length > 0;
  return kind === "deploy" && release && !hasVariables ? commandLine("deploy", service, release) : undefined;
}

/**
 * Says how to deploy a version whose route changes on purpose: a sentence without its final punctuation, and what to type.
 * Returns undefined if the failure names no valid route.
 */
export function expectAdvice(
  { route }: RolloutFailure,
  { command, expect = [] }: Retry,
): { readonly sentence: string; readonly typed: string } | undefined {
  if (route === undefined || readSetting(ROLLOUT_SETTINGS.expect, route) === undefined) return undefined;
  const options = argumentsText({ expect: [...new Set([...expect, route])] });
  // No option can follow the `--` that precedes a name with a leading hyphen.
  return command === undefined || command.includes(" -- ")
    ? { sentence: `If ${route} changes on purpose, repeat the command with`, typed: options }
    : { sentence: `If ${route} changes on purpose, run`, typed: `${command} ${options}` };
}
