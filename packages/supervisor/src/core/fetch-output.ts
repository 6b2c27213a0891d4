import { boolean, integer, object } from "@dister/model/shape";
import { OUTPUT } from "./process-report.ts";

/** What a fetch command has printed so far. */
export interface FetchOutput {
  /** Distinguishes the attempts of one machine. */
  readonly pid: number;
  /** False once the command has ended. */
  readonly isRunning: boolean;
  /** The last lines, within `OUTPUT_LIMITS`, and with the values of the variables masked. */
  readonly output: readonly string[];
  /** How many lines it has printed in all. */
  readonly lineCount: number;
}

export const FETCH_OUTPUT = object<FetchOutput>({
  pid: integer(),
  isRunning: boolean,
  output: OUTPUT,
  lineCount: integer(),
});
