// Says what a command is waiting for. These waits have a time limit, after which the error names the cause, so only a terminal
// gets the note.

import type { Io } from "./io.ts";
import { printable } from "./table.ts";

/** A wait that is shorter than this needs no explanation. */
export const NOTE_AFTER_MS = 2_000;

/** Prints `waiting for …` on a terminal, unless the result is disposed of soon. */
export function noteWait({ stderr }: Pick<Io, "stderr">, what: string): Disposable {
  const print = (): void => void (stderr.isTTY && stderr.write(`waiting for ${printable(what)}\n`));
  const timer = setTimeout(print, NOTE_AFTER_MS).unref();
  return { [Symbol.dispose]: () => clearTimeout(timer) };
}

/** Notes that a node does not answer. One wait lasts from a request to the next answer, and so includes the retries. */
export class AnswerWait implements Disposable {
  readonly #start: () => Disposable;
  #wait: Disposable | undefined;
  #isDisposed = false;

  constructor(io: Pick<Io, "stderr">, addresses: readonly string[]) {
    this.#start = () => noteWait(io, `an answer from ${addresses.join(" or ")}`);
  }

  watching(send: typeof fetch): typeof fetch {
    return async (url, request) => {
      // A request with `waitMs` asks the node to answer late, and its command says why.
      if (!this.#isDisposed && !new URL(url as string).searchParams.has("waitMs")) this.#wait ??= this.#start();
      const response = await send(url, request);
      if (response.status < 500) this.#end();
      return response;
    };
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#end();
  }

  #end(): void {
    this.#wait?.[Symbol.dispose]();
    this.#wait = undefined;
  }
}
