import type { Failure } from "./failure.ts";
import type { Io } from "./io.ts";
import { showFailure, showReply } from "./output.ts";
import type { Presenter } from "./presenter.ts";
import { type View, viewReply, viewSignature } from "./view.ts";

/** Output with `--json`: one document per line for each change, and one when a failure starts. */
export class JsonLines implements Presenter {
  readonly #io: Io;
  /** Signature of the last view, or code of the last failure. */
  #last = "";

  constructor(io: Io) {
    this.#io = io;
  }

  show(view: View): void {
    const signature = viewSignature(view);
    if (signature === this.#last) return;
    this.#last = signature;
    showReply(this.#io, true, viewReply(view));
  }

  fail(failure: Failure): void {
    if (failure.code === this.#last) return;
    this.#last = failure.code;
    showFailure(this.#io, true, failure);
  }
}
