import type { RolloutProgress } from "@dister/client";
import { countText } from "@dister/model";
import { colored } from "../terminal/colors.ts";
import type { Io, TextOutput } from "../terminal/io.ts";
import { type StageRow, stageRows } from "./rollout-text.ts";

/** Erases the terminal from the cursor to its end. */
const TO_SCREEN_END = "\u001b[J";
/** Disable and enable the wrapping of long lines. */
const [CUT, WRAP] = ["\u001b[?7l", "\u001b[?7h"];

/** The progress of a rollout: on a terminal a block that is redrawn, elsewhere a line for each step. */
export class RolloutDisplay {
  readonly #env: Io["env"];
  readonly #output: TextOutput;
  /** The state that was last printed for each title. */
  readonly #printed = new Map<string, string>();
  #block: readonly string[] = [];
  #isPaused = false;

  constructor({ env }: Pick<Io, "env">, output: TextOutput) {
    this.#env = env;
    this.#output = output;
  }

  show(progress: RolloutProgress): void {
    const rows = stageRows(progress);
    if (this.#output.isTTY && (this.#env["TERM"] ?? "dumb") !== "dumb") this.#draw(rows);
    else this.#print(rows, progress);
  }

  /** Leaves the terminal to a command, and continues below its output. */
  pauseFor<T>(work: Promise<T>): Promise<T> {
    this.#draw([]);
    this.#isPaused = true;
    return work.finally(() => {
      this.#isPaused = false;
    });
  }

  #draw(rows: readonly StageRow[]): void {
    const width = Math.max(...rows.map(({ title }) => title.length));
    const block = rows.map(({ title, state, detail }) =>
      `${title.padEnd(width)}  ${state.padEnd(9)}  ${detail}`.trimEnd(),
    );
    if (this.#isPaused || block.join() === this.#block.join()) return;
    const up = this.#block.length === 0 ? "" : `\r\u001b[${this.#block.length}A`;
    const text = colored(block.map((line) => `${line}\n`).join(""), this.#output, this.#env);
    // Wrapped lines would change the height of the block.
    this.#output.write(`${up}${TO_SCREEN_END}${CUT}${text}${WRAP}`);
    this.#block = block;
  }

  #print(rows: readonly StageRow[], { rollout }: RolloutProgress): void {
    for (const [at, { title, state, detail }] of rows.entries()) {
      if (state === "" || this.#printed.get(title) === state) continue;
      this.#printed.set(title, state);
      const added = state === "changing" ? ` ${countText(rollout.stages[at]!.instances!.length, "instance")}` : "";
      this.#output.write(`${title}: ${state}${state === "partial" ? `, ${detail}` : added}\n`);
    }
  }
}
