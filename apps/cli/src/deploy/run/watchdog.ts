import { execFile } from "node:child_process";
import type { Io } from "../../terminal/io.ts";

/** The number of messages within the time limit of the watchdog, so that a single lost message does no harm. */
const MESSAGES_PER_LIMIT = 4;

/**
 * Tells systemd regularly that the event loop of `dister run` still turns. It does nothing
 * outside a unit with `WatchdogSec=`. Node.js cannot write to systemd's datagram socket, so `systemd-notify` sends the messages.
 */
export function startWatchdog(env: Io["env"], log: (line: string) => void): Disposable | null {
  if (env["WATCHDOG_PID"] !== String(process.pid)) return null;
  const intervalMs = Number(env["WATCHDOG_USEC"]) / 1_000 / MESSAGES_PER_LIMIT;
  const options = { env: { PATH: env["PATH"], NOTIFY_SOCKET: env["NOTIFY_SOCKET"] } };
  const notify = (): void => {
    const fail = (error: Error | null): void => {
      if (error !== null) log(`could not tell systemd that dister run is alive: ${error.message}`);
    };
    try {
      execFile("systemd-notify", ["WATCHDOG=1"], options, fail);
    } catch (error) {
      // Node.js throws some errors of a start, such as a lack of memory, instead of passing them to the callback.
      fail(error as Error);
    }
  };
  notify();
  return setInterval(notify, intervalMs);
}
