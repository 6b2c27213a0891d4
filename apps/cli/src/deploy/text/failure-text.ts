// The texts that help a person to act on a failure: the last output of the version, and how to deploy it all the same.

import { expectAdvice, type Retry, type RolloutFailure, withoutRepeats } from "@dister/deploy/internal/browser";
import { plainLine, printable } from "../../terminal/table.ts";

/** Says how to deploy a version that its visitors have spoken against. Returns no lines for any other failure. */
export function retryLines(failure: RolloutFailure, retry: Retry): string[] {
  const force = "As a last resort, --force stores the version untried, and nothing rolls it back then.";
  const advice = expectAdvice(failure, retry);
  if (advice === undefined) return failure.route === undefined && !failure.isInconclusive ? [] : [force];
  return [`${advice.sentence}:`, `  ${advice.typed}`, force].map(printable);
}

/** Returns the last output of a failure, followed by an empty line. */
export function lastOutputLines({ output = [] }: RolloutFailure): string[] {
  if (output.length === 0) return [];
  return [
    "The last output of the new version:",
    ...withoutRepeats(output).map((line) => printable(`  | ${plainLine(line)}`)),
    "",
  ];
}
