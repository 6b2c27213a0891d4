import { getSystemErrorName } from "node:util";
import { Worker } from "node:worker_threads";
import type { FilePart } from "@dister/types";
import { invariant } from "@dister/types/internal";
import { WRITE_LOOP } from "./scripts/index.ts";

/**
 * Positions in the array of integers that is shared with the thread. `started` and `ended` count the jobs; `errno` is 0 after a
 * success.
 */
const SLOT = { started: 0, ended: 1, descriptor: 2, partCount: 3, errno: 4 } as const;
/** The shared bytes start with the position and the length of each part, followed by the parts. */
const PART_HEADER_BYTES = 16;
/**
 * Upper limit of the shared buffer, far above the largest batch. The buffer grows on demand, so only what batches have needed
 * uses memory.
 */
const SHARED_BYTES_MAX = 64 * 1024 * 1024;

/**
 * A thread that writes parts of a file and then syncs the file, one job at a time. The thread pool of Node.js would need a round
 * trip for each system call, which costs as much CPU time as the call itself. Messages to a worker cost as much, so jobs are
 * passed in shared memory.
 */
export class WriteThread {
  readonly #slots = new Int32Array(new SharedArrayBuffer(Object.keys(SLOT).length * Int32Array.BYTES_PER_ELEMENT));
  readonly #shared = new SharedArrayBuffer(0, { maxByteLength: SHARED_BYTES_MAX });
  readonly #worker: Worker;
  #isOnline = false;
  #isBusy = false;
  #failure: Error | undefined;

  constructor() {
    this.#worker = new Worker(WRITE_LOOP, {
      // Start the thread without the command-line options and the preloaded modules of this process.
      eval: true,
      execArgv: [],
      env: {},
      workerData: { SLOT, slots: this.#slots, shared: this.#shared },
      resourceLimits: { maxYoungGenerationSizeMb: 1 },
    });
    this.#worker.on("online", () => (this.#isOnline = true));
    this.#worker.on("error", (error: Error) => (this.#failure ??= error));
    this.#worker.on("exit", () => {
      this.#failure ??= new Error("the thread that writes has ended");
      Atomics.notify(this.#slots, SLOT.ended);
    });
    this.#worker.unref();
  }

  /** False while the thread starts, and if it could not start. */
  get isReady(): boolean {
    return this.#isOnline;
  }

  /** Resolves when the parts are durable. One call at a time. @throws an error with the `code` and `errno` of the system. */
  async write(descriptor: number, parts: readonly FilePart[]): Promise<void> {
    invariant(!this.#isBusy, "a thread has one write at a time");
    const slots = this.#slots;
    this.#share(parts);
    slots[SLOT.descriptor] = descriptor;
    slots[SLOT.partCount] = parts.length;
    slots[SLOT.errno] = 0;
    this.#isBusy = true;
    // Only a pending write keeps the process running.
    this.#worker.ref();
    const job = Atomics.add(slots, SLOT.started, 1);
    Atomics.notify(slots, SLOT.started);
    // Wait in a loop, because a late notification for the previous job can end a wait early.
    while (Atomics.load(slots, SLOT.ended) === job && this.#failure === undefined) {
      await Atomics.waitAsync(slots, SLOT.ended, job).value;
    }
    this.#worker.unref();
    this.#isBusy = false;
    if (this.#failure !== undefined) throw this.#failure;
    if (slots[SLOT.errno] === 0) return;
    const code = getSystemErrorName(slots[SLOT.errno]!);
    throw Object.assign(new Error(code), { code, errno: slots[SLOT.errno] });
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }

  #share(parts: readonly FilePart[]): void {
    const shared = this.#shared;
    const totalBytes = parts.reduce((sum, [, bytes]) => sum + PART_HEADER_BYTES + bytes.length, 0);
    if (totalBytes > shared.byteLength) shared.grow(totalBytes);
    const headers = new Float64Array(shared, 0, 2 * parts.length);
    let offset = headers.byteLength;
    for (const [at, [position, bytes]] of parts.entries()) {
      headers[2 * at] = position;
      headers[2 * at + 1] = bytes.length;
      new Uint8Array(shared, offset, bytes.length).set(bytes);
      offset += bytes.length;
    }
  }
}
