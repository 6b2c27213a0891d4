import type { Output } from "./io.ts";

const LINE_FEED = 0x0a;

/**
 * Returns an output for a log in a file. Lines are lost while the file cannot be written, for example on a full disk. The first
 * line afterward says how many.
 * @param writeSome - writes the start of the bytes and returns its length, or throws, as `writeSync` does.
 * @param onFailure - called each time that lines begin to be lost.
 */
export function logFile(writeSome: (bytes: Uint8Array) => number, onFailure?: (error: Error) => void): Output {
  let loss: { readonly reason: string; lineCount: number } | undefined;
  let isInLine = false;

  /** Returns the bytes that could not be written. */
  const append = (bytes: Uint8Array): Uint8Array => {
    let rest = bytes;
    try {
      while (rest.length > 0) {
        const length = writeSome(rest);
        isInLine = rest[length - 1] !== LINE_FEED;
        rest = rest.subarray(length);
      }
    } catch (error) {
      if (loss === undefined) onFailure?.(error as Error);
      loss ??= { reason: (error as Error).message, lineCount: 0 };
    }
    return rest;
  };

  return {
    write(text) {
      if (loss !== undefined) {
        const notice = `dister: ${loss.lineCount} lines were lost, because the output could not be written: ${loss.reason}\n`;
        if (append(Buffer.from(isInLine ? `\n${notice}` : notice)).length === 0) loss = undefined;
      }
      const bytes = typeof text === "string" ? Buffer.from(text) : text;
      const lost = loss === undefined ? append(bytes) : bytes;
      if (loss !== undefined) loss.lineCount += lost.filter((byte) => byte === LINE_FEED).length;
    },
  };
}
