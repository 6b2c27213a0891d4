// The callers of a shop. Every shop in apps/ has these routes, and names its version and process in the headers of each reply:
//
//   GET /up        answers "up"
//   POST /order    appends the body as a line to the file `orders`, and answers with the body
//   POST /upload   answers with the SHA-256 of the body
//   GET /stream    sends numbered lines while the file `streaming` exists, and then "end"

import { createHash, randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

const UPLOAD_PART = { bytes: 32_768, count: 8, pauseMs: 20 };
const PAUSE_MS = 5;

export const sha256 = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

/** Sends GETs, orders, and slow uploads until `stop`, and checks every reply. No request is ever repeated. */
export class Callers {
  readonly failures: string[] = [];
  /** The orders that were sent. */
  readonly orders: string[] = [];
  /** The version of each process that has answered. A key contains the version too, because process ids are reused. */
  readonly versions = new Map<string, string>();
  readonly counts = { up: 0, order: 0, upload: 0, stream: 0 };
  readonly #url: string;
  readonly #loops: Promise<void>[];
  #isOver = false;

  constructor(url: string) {
    this.#url = url;
    const requests = [() => this.#up(), () => this.#order(), () => this.#order(), () => this.upload()];
    this.#loops = requests.map(async (send) => {
      while (!this.#isOver) {
        await send();
        await sleep(PAUSE_MS);
      }
    });
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#loops);
  }

  /** Sends a body in slow parts. The last part waits for `held`. */
  upload(held?: Promise<unknown>): Promise<void> {
    const { bytes, count, pauseMs } = UPLOAD_PART;
    const content = randomBytes(bytes * count);
    async function* parts(): AsyncGenerator<Buffer> {
      for (let part = 0; part < count; part++) {
        await (part === count - 1 ? held : sleep(pauseMs));
        yield content.subarray(part * bytes, (part + 1) * bytes);
      }
    }
    const headers = { "Content-Type": "application/octet-stream", "Content-Length": String(content.length) };
    const init = { method: "POST", headers, body: ReadableStream.from(parts()), duplex: "half" } as const;
    return this.#check("upload", fetch(`${this.#url}/upload`, init), (body) => body === sha256(content));
  }

  /** Resolves when a stream has begun. `ended` resolves when all of it has been checked. */
  async openStream(): Promise<{ ended: Promise<void> }> {
    const reply = fetch(`${this.#url}/stream`);
    const isComplete = (body: string): boolean =>
      body.split("\n").every((line, at, all) => line === (at === all.length - 1 ? "end" : String(at)));
    const ended = this.#check("stream", reply, isComplete);
    await Promise.allSettled([reply]);
    return { ended };
  }

  #up(): Promise<void> {
    return this.#check("up", fetch(`${this.#url}/up`), (body) => body === "up");
  }

  #order(): Promise<void> {
    const order = `order ${this.orders.length}`;
    this.orders.push(order);
    return this.#check("order", fetch(`${this.#url}/order`, { method: "POST", body: order }), (body) => body === order);
  }

  async #check(route: keyof Callers["counts"], sent: Promise<Response>, isRight: (body: string) => boolean) {
    this.counts[route]++;
    try {
      const reply = await sent;
      const body = await reply.text();
      if (!reply.ok || !isRight(body)) throw new Error(`status ${reply.status}, ending in ${body.slice(-100)}`);
      const version = reply.headers.get("X-Version")!;
      this.versions.set(`${reply.headers.get("X-Process")} ${version}`, version);
    } catch (error) {
      this.failures.push(`/${route}: ${String((error as Error).cause ?? error)}`);
    }
  }
}
