import type { Answer } from "../api.ts";
import {
  type AcknowledgedWrite,
  AGE_MS_MAX,
  countFreshness,
  type FreshnessCounts,
  type FreshnessHistory,
  freshnessViolations,
  type LocalRead,
} from "../check/freshness.ts";
import type { Progress } from "../check/progress.ts";
import { Client, isAbsent, type Workload, type WorkloadParts } from "./workload.ts";

const STEPS_PER_NODE = 8;
/** Below and above the age from which answers are marked. */
const MAX_STALE = [undefined, undefined, 300, 1_000, 3_000];

/**
 * Writes, asks for readiness, and reads locally at every node in turn. Its writes show whether a sound majority commits, and
 * how old the answers to its reads are.
 */
export class ProbeWorkload implements Workload {
  readonly name = "probe";
  readonly perSecond: number;
  /** Requests that hang at one node must not hold back those to the others. */
  readonly concurrentMax = Number.POSITIVE_INFINITY;
  readonly #parts: WorkloadParts;
  readonly #progress: Progress;
  readonly #client: Client;
  readonly #writes: AcknowledgedWrite[] = [];
  readonly #reads: LocalRead[] = [];
  #steps = 0;

  constructor(parts: WorkloadParts, progress: Progress) {
    this.perSecond = STEPS_PER_NODE * parts.api.nodeCount;
    this.#parts = parts;
    this.#progress = progress;
    this.#client = new Client(this.name, parts);
  }

  get evidence(): readonly object[] {
    return [...this.#writes, ...this.#reads];
  }

  async step(): Promise<void> {
    const node = this.#steps++ % this.#parts.api.nodeCount;
    await Promise.all([this.#write(node), this.#read(node)]);
  }

  async #write(node: number): Promise<void> {
    const body = { [`${this.#parts.prefix}key`]: String(this.#steps) };
    const { outcome, data } = await this.#client.call(node, { method: "POST", path: "/api/v1/batch/set-keys", body });
    if (outcome !== "ok") return;
    const atMs = performance.now();
    this.#writes.push({ atMs, logId: (data as { logId: number }).logId });
    this.#progress.acknowledge(atMs, node);
  }

  /** @param repeated - the key of a read that has just failed. */
  async #read(node: number, repeated?: string): Promise<void> {
    const { prefix, chance, startCount } = this.#parts;
    const start = startCount(node);
    const maxStaleMs = chance.one(MAX_STALE);
    const freshUntilMs = repeated === undefined ? undefined : await this.#confirmState(node, repeated);
    const ready = await this.#readiness(node);
    // "Not found" is an answer as well.
    const key = repeated ?? `${prefix}${chance.is(0.8) ? "key" : "missing"}`;
    const query = `consistency=local${maxStaleMs === undefined ? "" : `&maxStaleMs=${maxStaleMs}`}`;
    const answer = await this.#client.call(node, {
      method: "GET",
      path: `/api/v1/values/${encodeURIComponent(key)}?${query}`,
    });
    const result = await this.#result(node, answer, maxStaleMs);
    const isBehind = answer.code === "DISTER_ERR_BEHIND";
    // On an overloaded machine, a node can change between ready and stale with every request. It may then refuse to say that a
    // key is missing, so a refusal only counts while the state cannot have become stale.
    const mayBeStale = isBehind && freshUntilMs !== undefined && answer.endMs > freshUntilMs;
    const readyMs = ready.outcome === "ok" && start === startCount(node) && !mayBeStale ? ready.startMs : undefined;
    // A single failure proves nothing: between the requests, the process may have been paused, or not ready for a moment.
    const isInconclusive = answer.status === 0 || isBehind;
    if (isInconclusive && readyMs !== undefined && repeated === undefined) return this.#read(node, key);
    this.#reads.push({ node, sentMs: answer.startMs, maxStaleMs, readyMs, result });
  }

  /**
   * Makes a linearizable read, from whose start a node measures the age of its state.
   * @returns the time until which that state is certainly not stale; minus infinity if the read failed.
   */
  async #confirmState(node: number, key: string): Promise<number> {
    const path = `/api/v1/values/${encodeURIComponent(key)}?consistency=linearizable`;
    const answer = await this.#client.call(node, { method: "GET", path });
    return answer.outcome === "ok" || isAbsent(answer) ? answer.startMs + AGE_MS_MAX : Number.NEGATIVE_INFINITY;
  }

  async #result(node: number, answer: Answer, maxStaleMs: number | undefined): Promise<LocalRead["result"]> {
    const { outcome, code, logId, stale = false, ageMs } = answer;
    if ((outcome === "ok" || isAbsent(answer)) && logId !== undefined) {
      return { kind: "answer", logId, stale, ageMs };
    }
    if (code === "DISTER_ERR_STALE" && maxStaleMs !== undefined) return { kind: "too stale" };
    const isStillReady = (await this.#readiness(node)).outcome === "ok";
    return { kind: "failure", reason: code ?? "no reply", isStillReady };
  }

  #readiness(node: number): Promise<Answer> {
    return this.#parts.api.call(node, { method: "GET", path: "/health/ready" });
  }

  settle(): Promise<void> {
    return Promise.resolve();
  }

  violations(): string[] {
    return freshnessViolations(this.#history());
  }

  counts(): FreshnessCounts {
    return countFreshness(this.#history());
  }

  #history(): FreshnessHistory {
    return { writes: this.#writes, reads: this.#reads };
  }
}
