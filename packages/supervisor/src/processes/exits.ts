// Describes how a process has ended.

import { constants } from "node:os";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Exit } from "../core/launcher.ts";
import { codeOfSignal, type ProcessTree } from "./process-tree.ts";

const IN_BACKGROUND =
  ". If the program puts itself in the background, turn that off: leave out & and options such as --daemon";
/** A program that exits within this many milliseconds of its start, and leaves processes behind, has put itself in the background. */
const STARTING_MS = 10_000;
/** The time that the last helpers of a program get to end after it, so that they are not taken for the program. */
const HELPERS_MS = 1_000;

/** @param life - whether the process has passed its check, whether it has a port, and when it started. */
export async function exitOf(
  { processes }: ProcessTree,
  code: number,
  life: { readonly hasPassed: boolean; readonly hasPort: boolean; readonly startMs: number },
): Promise<Exit> {
  const reason = endText(code);
  if (code !== 0) return { isClean: false, reason };
  if (!life.hasPassed && (life.hasPort || (await processes.anyAlive())))
    return { isClean: false, reason: `${reason} before it passed its check${IN_BACKGROUND}` };
  if (systemClock.nowMs() - life.startMs < STARTING_MS && (await processes.anyAlive())) {
    await sleep(systemClock, HELPERS_MS);
    if (await processes.anyAlive())
      return { isClean: false, reason: `${reason} and left processes behind${IN_BACKGROUND}` };
  }
  return { isClean: true, reason };
}

/**
 * Describes an exit code. Shells and npm report the signal that ended their program as a code above 128, so such a code is
 * described as that signal.
 */
export function endText(code: number): string {
  const signal = (Object.keys(constants.signals) as NodeJS.Signals[]).find((name) => codeOfSignal(name) === code);
  return signal === undefined ? `exited with code ${code}` : `was ended by ${signal}`;
}
