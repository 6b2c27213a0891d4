/** The signals that request the end of a command. */
export const ENDING_SIGNALS: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"];
/** The signals that are passed on to a command that runs in the foreground. */
export const PASSED_SIGNALS: readonly NodeJS.Signals[] = [...ENDING_SIGNALS, "SIGQUIT", "SIGUSR1", "SIGUSR2"];

/** The streams, environment variables, and signals of one run of the command line. Tests can replace them. */
export interface Io {
  /** Receives the result only. A result must have no gap, so nothing more is written to a file after a failure. */
  readonly stdout: Output;
  /** Standard output for a log, which resumes after a failure and says what was lost. Default: `stdout`. */
  readonly stdoutLog?: Output;
  /** Aborts when standard output fails, so that a command that only prints can end. */
  readonly outputLost?: AbortSignal;
  /** Lets only the owner read standard output, if that is a file. Default: nothing happens. */
  restrictOutput?(): void;
  /** Receives errors and notes. */
  readonly stderr: Output;
  /** Standard input, which is read only if a command needs it. */
  readonly stdin: Input;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** How this program was called, for hints: `dister`, `npx dister`. */
  readonly command: string;
  /**
   * Handles signals. Without a listener, they end the process at once.
   * @param signals - default: {@link ENDING_SIGNALS}.
   * @returns a function that removes the listener.
   */
  onSignal(listener: (signal: NodeJS.Signals) => void, signals?: readonly NodeJS.Signals[]): () => void;
}

/**
 * Calls `end` for an ending signal, and when standard output fails.
 * @returns a function that removes the listener.
 */
export function onEnding(io: Io, end: () => void): () => void {
  const endListening = io.onSignal(end);
  io.outputLost?.addEventListener("abort", end);
  return () => {
    endListening();
    io.outputLost?.removeEventListener("abort", end);
  };
}

export interface Input extends AsyncIterable<Uint8Array> {
  readonly isTTY?: boolean;
  ref?(): void;
  unref?(): void;
}

export interface TextOutput {
  write(text: string): unknown;
  readonly isTTY?: boolean;
}

/** An output that also takes bytes. */
export interface Output extends TextOutput {
  /** Writes text or bytes. Only `kv get --raw`, `snapshot save -`, and `run` write bytes. */
  write(text: string | Uint8Array): unknown;
}
