import { DisterError, isDisterError } from "@dister/types";

/**
 * Returns the text of a file that a user has written. Every such file is read here, except where its bytes are the value of a key.
 * The text has no byte order mark, and its lines end with a line feed.
 * @param file - its name in errors.
 * @throws DisterError `DISTER_ERR_INVALID` unless the bytes are text in UTF-8.
 */
export function decodeText(bytes: Uint8Array, file: string): string {
  const refusal = (): DisterError =>
    invalidFile(file, "it is not text in UTF-8. If it is in UTF-16, Latin-1, or another encoding, save it as UTF-8");
  // UTF-16 without a byte order mark can be valid UTF-8, but has zero bytes.
  if (bytes.includes(0)) throw refusal();
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes).replaceAll(/\r\n?/g, "\n");
  } catch {
    throw refusal();
  }
}

const VALID_FILE = "a valid file";

/** Returns the error for a file that cannot be understood. @param cause - it quotes no value, which could be a password. */
export function invalidFile(file: string, cause: string): DisterError {
  const details = { field: file, got: cause, allowed: VALID_FILE };
  return new DisterError("DISTER_ERR_INVALID", details, { message: `cannot use ${file}: ${cause}` });
}

/** Whether an error is from {@link invalidFile}, and so concerns a whole text instead of one field. */
export function isInvalidFile(error: unknown): boolean {
  return isDisterError(error, "DISTER_ERR_INVALID") && error.details["allowed"] === VALID_FILE;
}

/** Says why a file could not be read or understood, without its name: the cause from {@link invalidFile}, or a code such as `ENOENT`. */
export function fileProblem(error: unknown): string {
  return String(isDisterError(error) ? error.details["got"] : ((error as { code?: string }).code ?? "unreadable"));
}

/**
 * Node.js replaces the bytes of an argument that are not UTF-8 with U+FFFD, so two different names could become one.
 * @returns what to tell the user, or undefined if all arguments are whole.
 */
export function argumentsProblem(argv: readonly string[]): string | undefined {
  const at = argv.findIndex((word) => word.includes("\uFFFD"));
  if (at < 0) return undefined;
  return `argument ${at + 1} is not UTF-8. Set the terminal or the script to UTF-8, or pass other bytes in a file`;
}

/** Returns the number of the line with this offset, from 1. */
export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split("\n").length;
}
