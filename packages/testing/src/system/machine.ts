// Where computers differ. A test that needs more than a laptop has is skipped there, and counted.

import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:net";

/** Whether processes and sockets can be read from `/proc`, as on Linux. */
export function hasProc(): boolean {
  return existsSync("/proc/self/stat");
}

/** Whether a server can listen at an address. All of 127.0.0.0/8 is local on Linux, but only 127.0.0.1 is on macOS. */
export function isLocalAddress(host: string): Promise<boolean> {
  const server = createServer().listen(0, host);
  return once(server, "listening")
    .then(
      () => true,
      () => false,
    )
    .finally(() => server.close());
}

/** Whether a process runs. A zombie has ended, even if nobody has collected it yet, but only `/proc` shows that. */
export function isRunning(pid: number): boolean {
  try {
    return hasProc() ? !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, "utf8")) : process.kill(pid, 0);
  } catch {
    return false;
  }
}
