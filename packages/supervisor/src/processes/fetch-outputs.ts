import type { FetchOutput } from "../core/fetch-output.ts";
import type { CapturedOutput } from "./output.ts";

type Source = Pick<CapturedOutput, "exited" | "lastLines" | "lineCount">;

/** Milliseconds for which the output of a fetch stays after its end, so that a reader who polls gets the last lines too. */
const KEPT_MS = 3_000;

/** The output of the running fetch commands, by the `fetchId` of their versions. */
export class FetchOutputs {
  readonly #fetches = new Map<string | undefined, { pid: number; source: Source; isRunning: boolean }>();

  add(fetchId: string | undefined, pid: number, source: Source): void {
    const fetch = { pid, source, isRunning: true };
    const forget = (): void => {
      if (this.#fetches.get(fetchId) === fetch) this.#fetches.delete(fetchId);
    };
    this.#fetches.set(fetchId, fetch);
    void source.exited.then(() => {
      fetch.isRunning = false;
      setTimeout(forget, KEPT_MS).unref();
    });
  }

  get(fetchId: string | undefined): FetchOutput | undefined {
    const fetch = this.#fetches.get(fetchId);
    if (fetch === undefined) return undefined;
    const { pid, isRunning, source } = fetch;
    return { pid, isRunning, output: source.lastLines(), lineCount: source.lineCount };
  }
}
