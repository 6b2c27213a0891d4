import { execFile } from "node:child_process";
import type { Io } from "../../terminal/io.ts";
import { STARTED_STATUS } from "../units/socket-unit.ts";

/** The number of messages within the time limit of the watchdog, so that a single lost message does no harm. */
const MESSAGES_PER_LIMIT = 4;
/** A `dister run` that has lived for this long has started properly, even if its program has not. */
const PROVEN_AFTER_MS = 10_000;
const POLL_MS = 100;

export interface WatchdogParts {
  /** Whether a process of the program passes its check, which proves the start at once. */
  readonly isHealthy: () => boolean;
  readonly onStarted: () => void;
  readonly log: (line: string) => void;
}

/**
 * Tells systemd regularly that the event loop of `dister run` still turns, and once that the start has succeeded. It does nothing
 * outside a unit with `WatchdogSec=`. Node.js cannot write to systemd's datagram socket, so `systemd-notify` sends the messages.
 */
export function startWatchdog(env: Io["env"], { isHealthy, onStarted, log }: WatchdogParts): Disposable | null {
  if (env["WATCHDOG_PID"] !== String(process.pid)) return null;
  const intervalMs = Number(env["WATCHDOG_USEC"]) / 1_000 / MESSAGES_PER_LIMIT;
  const options = { env: { PATH: env["PATH"], NOTIFY_SOCKET: env["NOTIFY_SOCKET"] } };
  let hasStarted = false;
  const notify = (): void => {
    const fail = (error: Error | null): void => {
      if (error !== null) log(`could not tell systemd that dister run is alive: ${error.message}`);
    };
    try {
      execFile("systemd-notify", ["WATCHDOG=1", ...(hasStarted ? [`STATUS=${STARTED_STATUS}`] : [])], options, fail);
    } catch (error) {
      // Node.js throws some errors of a start, such as a lack of memory, instead of passing them to the callback.
      fail(error as Error);
    }
  };
  const alive = setInterval(notify, intervalMs);
  const provenAtMs = performance.now() + PROVEN_AFTER_MS;
  const starting = setInterval(() => {
    if (!isHealthy() && performance.now() < provenAtMs) return;
    clearInterval(starting);
    hasStarted = true;
    notify();
    onStarted();
  }, POLL_MS);
  notify();
  return {
    [Symbol.dispose]() {
      clearInterval(alive);
      clearInterval(starting);
    },
  };
}
