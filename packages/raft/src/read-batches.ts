import { type Clock, DisterError, type Timer } from "@dister/types";

/**
 * How long new reads wait for the previous request before they start their own, in milliseconds. It is longer than a round trip
 * in a data center.
 */
const OVERLAP_MS = 5;

interface Batch {
  readonly timer: Timer;
  readonly pending: { resolve: (index: number) => void; reject: (error: DisterError) => void }[];
}

interface ReadBatchesParts {
  readonly request: (id: number) => void;
  readonly clock: Pick<Clock, "setTimer">;
  readonly timeoutMs: number;
  /**
   * First request id, random at each start: a late reply from before the restart must not match a new request
   * (scenario Q2).
   */
  readonly firstId: number;
}

/**
 * Batches the read index requests of this node. Reads that arrive while a request to the leader is in progress share the next
 * request. They cannot use the current request, because its index may miss writes that ended before they began. If the current
 * request is slow, the next one starts without waiting for it.
 */
export class ReadBatches {
  readonly #parts: ReadBatchesParts;
  /** The requests in progress, by id. */
  readonly #underWay = new Map<number, Batch>();
  #lastId: number;
  /** The linearizable reads that will share this node's next request for a read index. */
  #next: Batch["pending"] = [];
  /** The timer that starts the next request if the previous request takes longer than `OVERLAP_MS`. */
  #overlap: Timer | undefined;

  constructor(parts: ReadBatchesParts) {
    this.#parts = parts;
    this.#lastId = parts.firstId;
  }

  /** Resolves with an index that includes every write acknowledged before this call. */
  read(): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#next.push({ resolve, reject });
      if (this.#underWay.has(this.#lastId))
        this.#overlap ??= this.#parts.clock.setTimer(OVERLAP_MS, () => this.#start());
      else this.#start();
    });
  }

  #start(): void {
    const { clock, timeoutMs, request } = this.#parts;
    const id = ++this.#lastId;
    const timer = clock.setTimer(timeoutMs, () => {
      this.#end(id, ({ reject }) =>
        reject(new DisterError("DISTER_ERR_TIMEOUT", { what: "the read index", timeoutMs })),
      );
    });
    this.#underWay.set(id, { timer, pending: this.#takeNext() });
    request(id);
  }

  #takeNext(): Batch["pending"] {
    const pending = this.#next;
    this.#next = [];
    this.#overlap?.cancel();
    this.#overlap = undefined;
    return pending;
  }

  /** Completes the reads of request `id`. Does nothing if the request has already timed out. */
  completed(id: number, index: number): void {
    this.#end(id, ({ resolve, reject }) => {
      if (index >= 0) resolve(index);
      else reject(new DisterError("DISTER_ERR_NO_LEADER"));
    });
  }

  #end(id: number, settle: (pending: Batch["pending"][number]) => void): void {
    const batch = this.#underWay.get(id);
    if (batch === undefined) return;
    batch.timer.cancel();
    this.#underWay.delete(id);
    for (const pending of batch.pending) settle(pending);
    if (id === this.#lastId && this.#next.length > 0) this.#start();
  }

  rejectAll(error: () => DisterError): void {
    for (const { reject } of this.#takeNext()) reject(error());
    for (const id of this.#underWay.keys()) this.#end(id, ({ reject }) => reject(error()));
  }
}
