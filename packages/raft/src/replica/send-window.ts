/** The commands that one replica has on their way, in bytes. The largest command fits. */
const BYTES_MAX = 8 * 1024 * 1024;
/** A smaller command counts as this size, which limits their number to 1,024. */
const BYTES_MIN = 8 * 1024;

/** The place of one command. */
export interface Turn {
  /** Resolves when the command can be sent. */
  readonly started: Promise<void>;
  /** Frees the place, whether the turn has started or not. Call it once. */
  end(): void;
}

/** Lets the commands of a burst wait in order. Without it, they would fill the queues to the leader, and their retries would keep them full. */
export class SendWindow {
  readonly #waiting = new Set<{ readonly bytes: number; readonly start: () => void }>();
  #usedBytes = 0;

  take(length: number): Turn {
    const { promise: started, resolve: start } = Promise.withResolvers<void>();
    const place = { bytes: Math.max(length, BYTES_MIN), start };
    this.#waiting.add(place);
    this.#startNext();
    const end = (): void => {
      if (!this.#waiting.delete(place)) this.#usedBytes -= place.bytes;
      this.#startNext();
    };
    return { started, end };
  }

  #startNext(): void {
    for (const place of this.#waiting) {
      if (this.#usedBytes + place.bytes > BYTES_MAX) return;
      this.#waiting.delete(place);
      this.#usedBytes += place.bytes;
      place.start();
    }
  }
}
