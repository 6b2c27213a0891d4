import { checkLinearizable, type Model, type Operation } from "@dister/linearizability";
import type { Answer } from "../api.ts";

/** Outcome and times of a call. */
type CallTiming = Pick<Answer, "outcome" | "startMs" | "endMs">;

/** All operations on one kind of object, as clients have seen them. */
export class History<S, I, O> {
  readonly operations: Operation<I, O>[] = [];
  readonly #model: Model<S, I, O>;

  constructor(model: Model<S, I, O>) {
    this.#model = model;
  }

  /** Adds a write with any outcome. A write without a reply may be applied at any later time. */
  wrote(input: I, answer: CallTiming): void {
    this.operations.push({ ...this.#when(answer), input, outcome: answer.outcome });
  }

  /** Adds a successful read, or a write with an output. Other reads prove nothing and are omitted. */
  read(input: I, answer: CallTiming, output: O): void {
    this.operations.push({ ...this.#when(answer), input, outcome: "ok", output });
  }

  violations(): string[] {
    const verdict = checkLinearizable(this.#model, this.operations);
    if (verdict.verdict === "linearizable") return [];
    return [
      verdict.verdict === "violation" ? `not linearizable: ${verdict.explain()}` : `undecided: ${verdict.reason}`,
    ];
  }

  /** Each operation has its own client, so that any number of them can overlap. */
  #when({ startMs, endMs }: CallTiming): { client: number; invokedAt: number; completedAt: number } {
    return { client: this.operations.length, invokedAt: startMs, completedAt: endMs };
  }
}
