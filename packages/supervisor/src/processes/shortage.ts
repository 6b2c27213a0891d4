const SHORTAGE_CODES: readonly unknown[] = ["EMFILE", "ENFILE", "ENOMEM", "ENOBUFS", "EAGAIN"];

/**
 * Whether an error, or its cause, says that this process or its machine has run out of descriptors, memory, or process ids. Such
 * an error says nothing about the file or the process that was asked for.
 */
export function isShortage(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return SHORTAGE_CODES.includes((error as NodeJS.ErrnoException).code) || isShortage(error.cause);
}
