import type { ChildParts } from "./child.ts";
import type { VersionState } from "./version-state.ts";
import type { Versions } from "./versions.ts";

/** Brings the code of the wanted versions to this machine, while the processes keep serving. */
export class Fetches {
  readonly #parts: Pick<ChildParts, "clock" | "launcher" | "log">;
  readonly #versions: Versions;
  readonly #onEnd: () => void;
  /** The running fetches, each with the controller that ends it. */
  readonly #running = new Map<VersionState, AbortController>();

  constructor(parts: Pick<ChildParts, "clock" | "launcher" | "log">, versions: Versions, onEnd: () => void) {
    this.#parts = parts;
    this.#versions = versions;
    this.#onEnd = onEnd;
  }

  get count(): number {
    return this.#running.size;
  }

  /** Starts the fetches of these versions, and aborts all others. */
  want(wanted: readonly VersionState[]): void {
    for (const [version, end] of this.#running) if (!wanted.includes(version)) end.abort();
    for (const version of wanted) if (!this.#running.has(version)) this.#start(version);
  }

  #start(version: VersionState): void {
    const { clock, launcher, log } = this.#parts;
    const end = new AbortController();
    const fetching = launcher.fetch?.(version.spec, end.signal);
    if (fetching === undefined) return version.markFetched();
    this.#running.set(version, end);
    void fetching.then((failure) => {
      this.#running.delete(version);
      if (end.signal.aborted) return this.#onEnd();
      if (failure === undefined) version.markFetched();
      else {
        log(`giving up on ${version.spec.label}${version.isTrial ? "" : " for now"}: ${failure.reason}`);
        this.#versions.refuse(version, failure, clock.nowMs());
      }
      this.#onEnd();
    });
  }
}
