// Finds out why a starting process does not pass its check, so that nobody has to wait for the start timeout to learn it.

import { systemClock } from "@dister/types/system";
import type { CheckResult } from "../core/launcher.ts";
import type { StartHint } from "../core/process-report.ts";
import { ALIVE_PATH, type Program } from "../core/program.ts";
import { isWrongPath } from "../core/wrong-path.ts";
import { misplacedText, readListeners, unixSocketText } from "./listeners.ts";
import type { CapturedOutput } from "./output.ts";
import type { ProcessTree } from "./process-tree.ts";

/** Milliseconds between two looks at where a program listens that does not answer yet. The first look waits as long. */
const LOOK_MS = 3_000;

/**
 * Returns a function that adds to the failed check of a starting process where the process listens instead, or that it does not
 * know the path of the check. That is only a hint, because a slow program may open a port for metrics first.
 */
export function hintFinder(
  { tree, output, program }: { tree: ProcessTree; output: CapturedOutput; program: Program },
  log: (line: string) => void,
): (port: number, result: CheckResult) => Promise<CheckResult> {
  let nextLookMs = systemClock.nowMs() + LOOK_MS;
  let hint: StartHint | undefined;
  const look = async (port: number, result: CheckResult): Promise<void> => {
    nextLookMs = systemClock.nowMs() + LOOK_MS;
    const sockets = await tree.processes.sockets();
    const own = (await readListeners()).filter(({ inode }) => sockets.has(inode));
    const text =
      wrongPathText(program, result) ??
      silenceText(program, result) ??
      misplacedText(own, port) ??
      (own.length === 0 ? await unixSocketText(sockets) : undefined);
    if (text === hint?.text) return;
    hint = text === undefined ? undefined : { text, output: output.lastLines() };
    if (text !== undefined) log(`pid ${tree.pid} does not pass its check: ${text}`);
  };
  return async (port, result) => {
    // After resource exhaustion, the next look tries again.
    if (systemClock.nowMs() >= nextLookMs) await look(port, result).catch(() => {});
    return hint === undefined ? result : { ...result, output: hint.text, hint };
  };
}

/** Names the path of a check that the program redirects or refuses. */
function wrongPathText({ check }: Program, result: CheckResult): string | undefined {
  if (check.type !== "http" || !isWrongPath(result)) return undefined;
  return `the check of ${check.path} gets status ${result.status}. Unless the program is still starting, name a path that answers with 200 in the setting check (--check)`;
}

/** Names the request of the default check, which the user has not chosen, and may not know. */
function silenceText({ check }: Program, { outcome }: CheckResult): string | undefined {
  if (check.type !== "reply" || outcome !== "timeout") return undefined;
  return `HEAD ${ALIVE_PATH} gets no reply, and any status would do. Unless the program is still starting, set check (--check) to a path or to tcp`;
}
