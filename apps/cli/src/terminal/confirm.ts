import { EXIT } from "./exit-code.ts";
import { CommandError } from "./failure.ts";
import type { Io } from "./io.ts";

/**
 * Asks a question on a terminal. Scripts are not asked.
 * @throws CommandError for any answer but yes.
 */
export async function confirm(question: string, { stdin, stderr }: Pick<Io, "stdin" | "stderr">): Promise<void> {
  if (stdin.isTTY !== true) return;
  stderr.write(`${question} [y/N] `);
  let answer = "";
  for await (const chunk of stdin) {
    answer += Buffer.from(chunk).toString();
    if (answer.includes("\n")) break;
  }
  if (/^y(es)?\s*$/i.test(answer)) return;
  throw new CommandError("DISTER_ERR_INVALID", "not confirmed, no changes made", EXIT.failed);
}
