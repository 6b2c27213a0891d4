import { invariant } from "@dister/types/internal";
import type { Answer, Api, Call } from "../api.ts";
import type { Chance } from "../chance.ts";
import type { Connect, ConnectSocket } from "./sdk.ts";
import type { Tally } from "./tally.ts";

/**
 * Continuous operations of clients, and the checks of their results. One instance serves one phase.
 *
 * Duties: 1. `step` is one operation of one client; many may be pending at once. 2. `settle` is called when the cluster is
 * healed and no step is pending: it determines all unknown outcomes and reads everything from every node. 3. `violations`
 * then returns one text for each broken promise, and ends everything that still runs. 4. All keys start with the prefix.
 */
export interface Workload {
  readonly name: string;
  readonly perSecond: number;
  /** Maximum number of pending steps, instead of the default. */
  readonly concurrentMax?: number;
  /** What the clients have seen, which is saved after a violation. */
  readonly evidence?: readonly object[];
  step(): Promise<void>;
  settle(): Promise<void>;
  violations(): string[];
}

/** The environment of a workload. */
export interface WorkloadParts {
  readonly api: Pick<Api, "call" | "nodeCount">;
  readonly connect: Connect;
  readonly connectSocket: ConnectSocket;
  readonly chance: Chance;
  /** Prefix of all keys of this workload in this phase. */
  readonly prefix: string;
  readonly tally: Tally;
  /** Number of process starts of a node. */
  readonly startCount: (node: number) => number;
}

/** Sends and counts the calls of one workload. */
export class Client {
  readonly #name: string;
  readonly #parts: WorkloadParts;

  constructor(name: string, parts: WorkloadParts) {
    this.#name = name;
    this.#parts = parts;
  }

  async call(node: number, call: Call): Promise<Answer> {
    const answer = await this.#parts.api.call(node, call);
    // An invalid request is a bug of this tool, not a finding.
    invariant(!isInvalid(answer), `${this.#name}: ${call.method} ${call.path}: ${answer.code}`);
    // A missing key is a valid result.
    const outcome = isAbsent(answer) ? "ok" : answer.outcome;
    this.#parts.tally.count(this.#name, outcome, call.method !== "GET");
    if (outcome !== "ok")
      this.#parts.tally.reason(answer.code ?? (outcome === "refused" ? "no connection" : "no reply"));
    return answer;
  }

  anyNode(): number {
    return this.#parts.chance.integer(0, this.#parts.api.nodeCount - 1);
  }

  /** All keys with a prefix and their values, by linearizable reads at one node. Retries until there is a reply. */
  async readAll(node: number, prefix: string): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    for (let after: string | null = ""; after !== null;) {
      const page: PageData = await this.#page(
        node,
        `prefix=${encodeURIComponent(prefix)}&after=${encodeURIComponent(after)}`,
      );
      for (const { key, value } of page.items) found.set(key, value);
      after = page.next;
    }
    return found;
  }

  async #page(node: number, query: string): Promise<PageData> {
    for (let tries = 0; tries < FINAL_TRIES; tries++) {
      const { outcome, data } = await this.#parts.api.call(node, { method: "GET", path: `/api/v1/keys?${query}` });
      if (outcome === "ok") return data as PageData;
    }
    throw new Error(`node ${node + 1} of a healed cluster does not respond to a read`);
  }
}

/** A node may delay each attempt for seconds; a healed cluster needs one attempt. */
const FINAL_TRIES = 10;

export interface PageData {
  readonly items: readonly { readonly key: string; readonly value: string }[];
  readonly next: string | null;
}

function isInvalid(answer: Answer): boolean {
  return answer.status >= 400 && answer.status < 500 && !isAbsent(answer);
}

/** True for the result that a key does not exist. */
export function isAbsent({ code }: Answer): boolean {
  return code === "DISTER_ERR_KEY_NOT_FOUND";
}
