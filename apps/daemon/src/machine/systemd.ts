import { execFile } from "node:child_process";
import type { Logger } from "@dister/types";

/**
 * Returns a function that tells systemd that the daemon has started. It does nothing outside a unit with `Type=notify`. Node.js cannot
 * write to systemd's datagram socket, so `systemd-notify` sends the message, and the unit needs `NotifyAccess=all`.
 */
export function startNotifier(logger: Logger): () => void {
  const env = { ...process.env };
  // The scripts of checks must not inherit the socket.
  delete process.env["NOTIFY_SOCKET"];
  let isAwaited = env["NOTIFY_SOCKET"] !== undefined;
  return () => {
    if (!isAwaited) return;
    isAwaited = false;
    execFile("systemd-notify", ["--ready"], { env }, (error) => {
      if (error !== null) logger.error("the start could not be reported to systemd", { reason: error.message });
    });
  };
}
