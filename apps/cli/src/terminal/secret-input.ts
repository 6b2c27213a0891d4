// Reads a password or a token from standard input. Unlike an argument, it cannot be seen there by other users of the machine.

import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { decodeText } from "@dister/model/text";
import { usageError } from "./failure.ts";
import type { Io } from "./io.ts";

/** How long to wait for more lines after Enter. The rest of a pasted text with several lines would otherwise go to the shell. */
const PASTE_MS = 500;

/**
 * Returns all of standard input, without one final line break. On a terminal, it asks for one line, and does not show what is typed.
 * @param what - names the secret in the question and in errors, such as `the join token`.
 * @param options.isOptional - allows empty input. A terminal is then not asked.
 * @throws CommandError if the input is empty, or is not text.
 */
export async function readSecretInput(
  what: string,
  io: Pick<Io, "stdin" | "stderr">,
  { isOptional = false } = {},
): Promise<string> {
  if (isOptional && io.stdin.isTTY) return "";
  const text = io.stdin.isTTY
    ? await askHidden(what, io)
    : decodeText(await buffer(io.stdin), "standard input").replace(/\n$/, "");
  if (text === "" && !isOptional) throw usageError(`standard input is empty; it must contain ${what}`);
  if (/[\0\uFFFD]/.test(text))
    throw usageError(`${what} must be UTF-8 text; encode other bytes, for example as base64`);
  return text;
}

async function askHidden(what: string, { stdin, stderr }: Pick<Io, "stdin" | "stderr">): Promise<string> {
  stdin.ref?.();
  // Without an output, readline turns the echo of the terminal off, and prints nothing itself.
  const reader = createInterface({ input: stdin as Readable, terminal: true, historySize: 0 });
  stderr.write(`Enter ${what}: `);
  const lines: string[] = [];
  let quiet: NodeJS.Timeout | undefined;
  reader.on("line", (line) => {
    lines.push(line);
    clearTimeout(quiet);
    quiet = setTimeout(() => reader.close(), PASTE_MS);
  });
  await once(reader, "close");
  stderr.write("\n");
  if (lines.length === 0) throw usageError("canceled; nothing was changed");
  if (lines.length > 1 || reader.line !== "") throw usageError(`${what} has several lines; pass it with "< FILE"`);
  return lines[0]!;
}
