import { DisterError, type LogPosition } from "@dister/types";
import { invariant } from "@dister/types/internal";

/** Position and result of an applied proposal. */
export interface Applied<R> extends LogPosition {
  readonly result: R | undefined;
}

interface Waiting<R> {
  readonly term: number;
  readonly resolve: (applied: Applied<R>) => void;
  readonly reject: (error: DisterError) => void;
}

/** Proposals of this leader that are not applied yet, by index. */
export class Proposals<R> {
  readonly #waiting = new Map<number, Waiting<R>>();

  wait(position: LogPosition): Promise<Applied<R>> {
    return new Promise((resolve, reject) => {
      this.#waiting.set(position.index, { term: position.term, resolve, reject });
    });
  }

  /**
   * Resolves the proposal whose entry was just applied. The entry cannot be another leader's, because a deposed leader rejects
   * all its proposals before their entries can be replaced.
   */
  resolve(position: LogPosition, result: R | undefined): void {
    const waiting = this.#waiting.get(position.index);
    if (waiting === undefined) return;
    this.#waiting.delete(position.index);
    invariant(waiting.term === position.term, `the proposal at ${position.index} was overwritten`);
    waiting.resolve({ index: position.index, term: position.term, result });
  }

  /** Rejects all waiting proposals. Their entries may or may not be committed later. */
  rejectAll(error: () => DisterError): void {
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { reject } of waiting) reject(error());
  }
}

/** The error for a proposal whose entry may still be committed, although this node will not see the result. */
export function unknownOutcome(): DisterError {
  const message =
    "the outcome of the proposal is unknown: this node has stopped or lost the leadership, and the entry may still be committed";
  return new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId: "of the proposal" }, { message });
}
