import { relative } from "node:path";
import type { Reporter, TestModule, TestSpecification } from "vitest/node";

const PROGRESS_MS = 20_000;

/** Prints from time to time how many files have ended, and the one that runs longest: a run that hangs has named it. */
export default class Progress implements Reporter {
  readonly #running = new Set<string>();
  #endedCount = 0;
  #timer: NodeJS.Timeout | undefined;

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#endedCount = 0;
    this.#timer = setInterval(() => {
      const [oldest] = this.#running;
      const running = oldest === undefined ? "" : `, running ${relative("", oldest)}`;
      process.stdout.write(`${this.#endedCount} of ${files.length} files${running}\n`);
    }, PROGRESS_MS).unref();
  }

  onTestModuleQueued({ moduleId }: TestModule): void {
    this.#running.add(moduleId);
  }

  onTestModuleEnd({ moduleId }: TestModule): void {
    this.#running.delete(moduleId);
    this.#endedCount++;
  }

  onTestRunEnd(): void {
    clearInterval(this.#timer);
  }
}
