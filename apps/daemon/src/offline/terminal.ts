import { createInterface } from "node:readline/promises";
import { DisterError, type ErrorCode } from "@dister/types";

/** Input and output of an offline command. */
export interface Terminal {
  /** Prints the result: a JSON document with `--json`, otherwise lines of text. */
  reply(data: unknown, lines: readonly string[]): void;
  /** Prints lines to standard error while the command runs. */
  print(lines: readonly string[]): void;
  /**
   * Asks the user to type one of the words, except with `--yes`.
   * @throws DisterError `DISTER_ERR_CONFIG` for other input, and with `--json`.
   */
  confirm(words: readonly string[], action: string): Promise<void>;
  fail(code: ErrorCode, message: string): void;
}

export function openTerminal(options: { json: boolean; yes: boolean }): Terminal {
  const { json, yes } = options;
  const print = (document: object): void => void process.stdout.write(`${JSON.stringify(document)}\n`);
  return {
    reply(data, lines) {
      if (json) print({ result: 1, message: "ok", data });
      else process.stdout.write(`${lines.join("\n")}\n`);
    },
    print(lines) {
      process.stderr.write(`${lines.join("\n")}\n`);
    },
    async confirm(words, action) {
      if (yes) return;
      const allowed = `${words.join(" or ")}, or --yes`;
      if (json) throw refusal("--json", "--yes");
      const typed = await ask(`To ${action}, type ${words.join(" or ")}: `);
      if (typed === undefined || !words.includes(typed))
        throw refusal(typed === undefined ? "nothing" : "other input", allowed);
    },
    fail(code, message) {
      if (json) print({ result: 0, message, code });
      else process.stderr.write(`disterd: ${message}\n`);
    },
  };
}

function refusal(got: string, allowed: string): DisterError {
  const advice = got === "--json" ? "With --json, add --yes to confirm" : "Type what the prompt asks for, or add --yes";
  const message = `not confirmed, no changes made. ${advice}`;
  return new DisterError("DISTER_ERR_CONFIG", { key: "confirmation", got, allowed }, { message });
}

/** Reads one line of standard input; undefined at its end. */
async function ask(question: string): Promise<string | undefined> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const ended = new Promise<undefined>((resolve) => lines.once("close", () => resolve(undefined)));
    const typed = await Promise.race([lines.question(question), ended]);
    return typed?.trim();
  } finally {
    lines.close();
  }
}
