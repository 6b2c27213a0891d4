import { Readable } from "node:stream";
import type { Io } from "../src/index.ts";
import { ENDING_SIGNALS } from "../src/terminal/io.ts";

/** The environment of one run: records the output and sends signals. */
export class Capture implements Io {
  out = "";
  err = "";
  readonly env: Record<string, string | undefined>;
  readonly command = "dister";
  stdin: Io["stdin"] = Readable.from([]);
  readonly #listeners = new Map<(signal: NodeJS.Signals) => void, readonly NodeJS.Signals[]>();
  readonly #waiting = new Set<() => void>();

  constructor(env: Record<string, string | undefined> = {}) {
    this.env = env;
  }

  readonly stdout: Io["stdout"] = { write: (text) => this.#note(() => (this.out += text)) };
  readonly stderr: Io["stderr"] = { write: (text: string) => this.#note(() => (this.err += text)) };

  onSignal(listener: (signal: NodeJS.Signals) => void, signals = ENDING_SIGNALS): () => void {
    this.#listeners.set(listener, signals);
    return () => void this.#listeners.delete(listener);
  }

  /** Number of signal listeners. */
  get listeners(): number {
    return this.#listeners.size;
  }

  signal(signal: NodeJS.Signals = "SIGINT"): void {
    for (const [listener, signals] of this.#listeners) if (signals.includes(signal)) listener(signal);
  }

  /** Resolves with the first match in standard output, as soon as there is one. */
  async seen(pattern: RegExp): Promise<RegExpExecArray> {
    for (;;) {
      const match = pattern.exec(this.out);
      if (match !== null) return match;
      await new Promise<void>((resolve) => this.#waiting.add(resolve));
    }
  }

  #note(add: () => void): void {
    add();
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }
}
