import { writeSync } from "node:fs";
import type { Logger } from "@dister/types";

const STOP_SIGNALS = ["SIGTERM", "SIGINT", "SIGQUIT"] as const;
/** Other servers reopen their logs or upgrade themselves at these signals, so scripts send them out of habit. */
const IGNORED_SIGNALS = ["SIGUSR1", "SIGUSR2"] as const;

/** Handles the signals of a node from the start of its process, so that none ends it without a line in the log. */
export class NodeSignals {
  /** Undefined until the log is open. */
  logger: Logger | undefined;
  /** Reloads the node's files. Undefined until the node starts to read them. */
  onReload: (() => void) | undefined;
  /** Stops the node gracefully. Undefined until the node runs; the process then ends at once. */
  onStop: ((signal: NodeJS.Signals) => void) | undefined;

  listen(): this {
    for (const signal of STOP_SIGNALS) process.on(signal, () => (this.onStop ?? endAtOnce)(signal));
    for (const signal of IGNORED_SIGNALS) process.on(signal, () => this.logger?.info("signal ignored", { signal }));
    process.on("SIGHUP", () => {
      this.logger?.info("reloading certificates and service files", { signal: "SIGHUP" });
      this.onReload?.();
    });
    return this;
  }
}

/** Lets the signal end the process, as it does without a listener. */
function endAtOnce(signal: NodeJS.Signals): void {
  try {
    writeSync(2, `disterd: stopped by ${signal} while starting\n`);
  } finally {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  }
}
