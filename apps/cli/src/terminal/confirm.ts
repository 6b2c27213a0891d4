import { EXIT } from "./exit-code.ts";
import { CommandError } from "./failure.ts";
import type { Io } from "./io.ts";

/**
 * Asks a yes-or-no question. If standard input is not a terminal, as in a script, it returns without asking.
 * @throws CommandError for any answer but yes.
 */
export async function confirm(question: string, io: Pick<Io, "stdin" | "stderr">): Promise<void> {
  if (io.stdin.isTTY && !/^y(es)?$/.test((await ask(`${question} [y/N]`, io)) ?? "")) throw notConfirmed();
}

/** Returns the line that the user types at a terminal, in lower case. Returns undefined after Ctrl-D. */
export async function ask(
  question: string,
  { stdin, stderr }: Pick<Io, "stdin" | "stderr">,
): Promise<string | undefined> {
  stderr.write(`${question} `);
  // The input stays open for a further question, but must not keep this process alive.
  stdin.ref?.();
  const { value } = await stdin[Symbol.asyncIterator]().next();
  stdin.unref?.();
  return value && Buffer.from(value).toString().trim().toLowerCase();
}

export function notConfirmed(): CommandError {
  return new CommandError("DISTER_ERR_INVALID", "not confirmed, no changes made", EXIT.failed);
}
