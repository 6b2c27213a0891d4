import { until } from "@dister/testing/internal";
import { api, type DaemonCluster } from "./daemons.ts";

/** The rate while a test only waits, for example for the start of a node. */
const BACKGROUND_PER_SECOND = 10;
const RETRY_MS_MAX = 100;

interface Rate {
  readonly perSecond: number;
  /** Writes are skipped while so many are unanswered, so that the load follows a slow machine. Default: 16. */
  readonly pendingMax?: number;
}

/** A steady load of writes: each key once, with a request id that is reused until the outcome is known. */
export class WriteLoad {
  readonly #cluster: DaemonCluster;
  readonly #prefix: string;
  readonly #acknowledged: string[] = [];
  readonly #refused: string[] = [];
  readonly #pending = new Set<Promise<void>>();
  #timer: NodeJS.Timeout | undefined;
  #rate: Rate = { perSecond: BACKGROUND_PER_SECOND };
  #next = 0;
  #stopped = false;
  /** Monotonic time of each acknowledgement. */
  readonly acknowledgedAtMs: number[] = [];

  constructor(cluster: DaemonCluster, prefix = "load/") {
    this.#prefix = prefix;
    this.#cluster = cluster;
  }

  start(rate: Rate): void {
    this.#rate = rate;
    this.#pace(rate.perSecond);
  }

  /** Continues at a low rate during a long wait, and then returns to the full rate. */
  async easeDuring(wait: () => Promise<unknown>): Promise<void> {
    this.#pace(BACKGROUND_PER_SECOND);
    await wait();
    this.#pace(this.#rate.perSecond);
  }

  #pace(perSecond: number): void {
    const { pendingMax = 16 } = this.#rate;
    clearInterval(this.#timer);
    if (this.#stopped) return;
    this.#timer = setInterval(() => {
      if (this.#pending.size >= pendingMax) return;
      const write = this.#write(this.#next++).finally(() => this.#pending.delete(write));
      this.#pending.add(write);
    }, 1000 / perSecond);
  }

  /** Sends a write to one node after the other until its outcome is known. */
  async #write(number: number): Promise<void> {
    const key = `${this.#prefix}${String(number).padStart(6, "0")}`;
    for (let attempt = 0; !this.#stopped; attempt++) {
      const nodes = this.#cluster.running;
      if (nodes.length === 0) break;
      const node = nodes[(number + attempt) % nodes.length]!;
      const headers = { "idempotency-key": key };
      const answer = await api(
        this.#cluster.url(node),
        "POST",
        "/api/v1/batch/set-keys",
        { [key]: String(number) },
        headers,
      );
      if (answer.status === 200) {
        this.#acknowledged.push(key);
        this.acknowledgedAtMs.push(performance.now());
        return;
      }
      const again = answer.status === 0 || answer.status === 503 || answer.status === 504;
      if (!again) {
        this.#refused.push(`${key}: ${answer.detail}`);
        return;
      }
      await new Promise((resolve) => setTimeout(resolve, Math.min(5 * (attempt + 1), RETRY_MS_MAX)));
    }
  }

  /** Waits for `count` more acknowledged writes. */
  async acknowledge(count: number): Promise<void> {
    const goal = this.#acknowledged.length + count;
    await until(async () => this.#acknowledged.length >= goal);
  }

  /** Ends the load. Writes without a reply are not counted. */
  async stop(): Promise<{ acknowledged: readonly string[]; refused: readonly string[] }> {
    clearInterval(this.#timer);
    this.#stopped = true;
    await Promise.all(this.#pending);
    return { acknowledged: this.#acknowledged, refused: this.#refused };
  }

  /** All keys of the load on a node, with their versions. */
  async found(node: number): Promise<Map<string, number>> {
    const found = new Map<string, number>();
    let after = "";
    for (;;) {
      const path = `/api/v1/keys?prefix=${this.#prefix}&limit=1000&after=${encodeURIComponent(after)}`;
      let page!: { items: { key: string; version: number }[]; next: string | null };
      // A read fails while the leader changes.
      await until(async () => {
        const { status, data } = await api(this.#cluster.url(node), "GET", path);
        page = data as typeof page;
        return status === 200;
      });
      for (const { key, version } of page.items) found.set(key, version);
      if (page.next === null) return found;
      after = page.next;
    }
  }
}
