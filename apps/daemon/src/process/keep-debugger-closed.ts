/** Milliseconds after the start at which a debugger that an early signal has opened is closed. Short commands have ended by then. */
const CLOSE_AFTER_MS = 250;

/**
 * Keeps SIGUSR1 from opening the debugger of Node.js, through which every user of the machine could run code in this process.
 * A program calls this before anything else. The flags `--inspect…` of Node.js still work.
 */
export function keepDebuggerClosed(): void {
  process.on("SIGUSR1", () => {});
  if (!process.features.inspector || /--inspect/.test(`${process.execArgv.join(" ")} ${process.env["NODE_OPTIONS"]}`))
    return;
  // No listener can prevent a signal that arrives while Node.js itself starts.
  const close = async (): Promise<void> => {
    const inspector = await import("node:inspector");
    if (inspector.url() !== undefined) inspector.close();
  };
  setTimeout(() => void close(), CLOSE_AFTER_MS).unref();
}
