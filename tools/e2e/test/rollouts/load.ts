import { setTimeout as sleep } from "node:timers/promises";

const AT_ONCE = 3;
const FAILURE_PAUSE_MS = 100;

export interface Failure {
  readonly atMs: number;
  readonly reason: string;
}

/** Posts orders without a pause and without retries. */
export class Load {
  readonly name: string;
  /** The bodies of the good responses, in their order. */
  readonly answers: string[] = [];
  readonly failures: Failure[] = [];
  readonly #workers: Promise<void>[];
  #isOver = false;

  constructor(name: string, send: (init: RequestInit) => Promise<Response>) {
    this.name = name;
    this.#workers = Array.from({ length: AT_ONCE }, () => this.#work(send));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#workers);
  }

  async #work(send: (init: RequestInit) => Promise<Response>): Promise<void> {
    while (!this.#isOver) {
      try {
        const response = await send({ method: "POST", body: "one book" });
        const body = await response.text();
        if (!response.ok) throw new Error(`status ${response.status}`);
        this.answers.push(body);
      } catch (error) {
        this.failures.push({ atMs: performance.now(), reason: String((error as Error).cause ?? error) });
        await sleep(FAILURE_PAUSE_MS);
      }
    }
  }
}
