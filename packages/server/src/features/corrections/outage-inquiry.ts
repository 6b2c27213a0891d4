import { isDisterError } from "@dister/types";

export interface InquiryParts {
  /** Whether the node has a leader that it can ask, itself or through its server. */
  readonly canAsk: () => boolean;
  /** Resolves with the milliseconds since the end of an outage that is still corrected, or with undefined. */
  readonly ask: () => Promise<number | undefined>;
  readonly onReply: (sinceMs: number | undefined) => void;
}

/** Finds out, once after the start of a node, whether the cluster has had an outage while the node was down. */
export class OutageInquiry {
  readonly #parts: InquiryParts;
  #asking: Promise<void> | undefined;
  #hasFailed = false;
  #isOver = false;

  constructor(parts: InquiryParts) {
    this.#parts = parts;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Asks if that is due. Returns what an answer of the node has to wait for, which is only the first attempt. Never rejects. */
  run(): Promise<void> | undefined {
    if (this.#isOver) return undefined;
    if (this.#parts.canAsk()) this.#asking ??= this.#ask();
    return this.#hasFailed ? undefined : this.#asking;
  }

  stop(): void {
    this.#isOver = true;
  }

  async #ask(): Promise<void> {
    try {
      const sinceMs = await this.#parts.ask();
      if (!this.#isOver) this.#parts.onReply(sinceMs);
      this.#isOver = true;
    } catch (error) {
      this.#hasFailed = true;
      // A leader of 0.6.0 does not know the question.
      this.#isOver ||= isDisterError(error, "DISTER_ERR_PEER_METHOD");
    }
    this.#asking = undefined;
  }
}
