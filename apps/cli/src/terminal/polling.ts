import { sleep } from "@dister/model";
import { type Clock, isDisterError } from "@dister/types";
import { ChangeLines } from "./change-lines.ts";
import { EXIT, type ExitCode } from "./exit-code.ts";
import { describeError, type RequestContext } from "./failure.ts";
import { type Io, onEnding } from "./io.ts";
import { JsonLines } from "./json-lines.ts";
import type { Presenter } from "./presenter.ts";
import { Screen } from "./screen.ts";
import { timeText } from "./units.ts";
import type { View } from "./view.ts";

/** Default time limit of a call, short enough to report an unresponsive node soon. */
export const WATCH_TIMEOUT_MS = 3_000;
/** Pause between a reply and the next request. */
const POLL_MS = 1_000;

export interface WatchComponents {
  readonly io: Io;
  readonly clock: Pick<Clock, "wallMs" | "setTimer">;
}

export interface WatchOptions {
  readonly json: boolean;
  readonly urls: readonly string[];
}

/**
 * Polls and prints changes until a signal arrives. Failures, such as an unreachable node or a removed service, are reported,
 * and polling continues.
 * @param load - sends one request.
 * @throws the error of the first request, unless it is retryable.
 */
export async function watch(
  load: (signal: AbortSignal) => Promise<View>,
  { json, urls }: WatchOptions,
  { io, clock }: WatchComponents,
): Promise<ExitCode> {
  const ending = new AbortController();
  const endListening = onEnding(io, () => ending.abort());
  const presenter = presenterFor({ json, urls }, { io, clock });
  const request: RequestContext = { urls, change: false };
  try {
    for (let isFirst = true; !ending.signal.aborted; isFirst = false) {
      try {
        presenter.show(await load(ending.signal));
      } catch (error) {
        if (ending.signal.aborted) break;
        if (!isDisterError(error)) throw error;
        // Repeating the request would fail again: the service does not exist, or an argument is invalid.
        if (isFirst && !error.retryable) throw error;
        presenter.fail(describeError(error, request));
      }
      await sleep(clock, POLL_MS, ending.signal);
    }
    return EXIT.done;
  } finally {
    endListening();
  }
}

function presenterFor({ json, urls }: WatchOptions, { io, clock }: WatchComponents): Presenter {
  const now = (): string => timeText(new Date(clock.wallMs()).toISOString());
  if (json) return new JsonLines(io);
  return io.stdout.isTTY === true ? new Screen(io, now, urls.join(", ")) : new ChangeLines(io, now);
}
