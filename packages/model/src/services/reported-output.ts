// The output of a `ttl` check, as the state stores it: a fixed text for the reported status, and then the application's note.

const TEXTS = Object.freeze({ passing: "reported alive", warning: "reported a warning", critical: "reported dead" });

export function reportedOutput(status: keyof typeof TEXTS, note: string | undefined): string {
  return note ? `${TEXTS[status]}: ${note}` : TEXTS[status];
}

/** The inverse of {@link reportedOutput}. Any other output is returned unchanged. */
export function reportedNote(output: string): string {
  const text = Object.values(TEXTS).find((one) => `${output}: `.startsWith(`${one}: `));
  return text === undefined ? output : output.slice(`${text}: `.length);
}

/** The notes with which an instance reports itself as dead only because it has not started yet. */
export const START_NOTES = Object.freeze({ fetching: "fetching a release", starting: "starting" });

const START_OUTPUTS = Object.values(START_NOTES).map((note) => reportedOutput("critical", note));

export function isStartOutput(output: string): boolean {
  return START_OUTPUTS.includes(output);
}
