/** Closes what a replica has opened, in reverse order and only once: when the user asks for it, or at the first failure. */
export class Lifetime {
  /** Called when a failure has closed everything. */
  onFailed: (error: Error) => void = () => {};
  readonly #steps: (() => unknown)[] = [];
  #failure: Error | undefined;
  #closing: Promise<void> | undefined;

  /** The error that has stopped the replica, if one has. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  get isClosing(): boolean {
    return this.#closing !== undefined;
  }

  onClose(step: () => unknown): void {
    this.#steps.push(step);
  }

  fail(error: unknown): void {
    if (this.#closing !== undefined) return;
    this.#failure = error as Error;
    // An error during the closing is a consequence of the first one, and would only hide it.
    this.#closing = this.#runSteps()
      .catch(() => undefined)
      .then(() => this.onFailed(error as Error));
  }

  /** Runs all steps, even if one fails, and then rejects with the first error. */
  close(): Promise<void> {
    this.#closing ??= this.#runSteps();
    return this.#closing;
  }

  async #runSteps(): Promise<void> {
    const errors: unknown[] = [];
    for (const step of this.#steps.toReversed()) {
      try {
        await step();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
  }
}
