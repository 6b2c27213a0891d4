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
