import { withoutRepeats } from "@dister/deploy/internal/browser";
import type { StartHint } from "@dister/supervisor/internal/reports";

/** Returns the lines that say why the processes of an instance do not start, with their output. */
export function hintLines(name: string, { text, output }: StartHint): string[] {
  return [`${name}: ${text}`, ...outputLines(output)];
}

export function outputLines(output: readonly string[]): string[] {
  return output.length === 0 ? [] : ["Its last output:", ...withoutRepeats(output).map((line) => `  | ${line}`)];
}
