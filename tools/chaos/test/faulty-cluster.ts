import { connect } from "@dister/client";
import type { Answer, Api, Call } from "../src/api.ts";
import type { Connect, ConnectSocket } from "../src/workload/sdk.ts";

/** Possible bugs of a cluster. Each occurs once in a while. */
export type Bug =
  | "loses a write"
  | "returns stale reads"
  | "applies a refused write"
  | "applies half a write"
  | "applies a write twice"
  | "repeats an old write"
  | "decreases its log id"
  | "ignores a condition"
  | "has different nodes";

interface Value {
  readonly value: string;
  readonly version: number;
  readonly modifyIndex: number;
}

/** The body of a transaction, as far as workloads use it. */
interface Transaction {
  readonly compare?: readonly ({ readonly key: string; readonly exists?: boolean } & Partial<Value>)[];
  readonly then: readonly { readonly op: string; readonly key: string; readonly value?: string }[];
  readonly else?: Transaction["then"];
}

/** Returns the key of a call for one key, from its path or its query. */
function keyIn(path: string): string | undefined {
  const named = /^\/api\/v1\/(?:keys|values)\/([^?]+)/.exec(path)?.[1];
  return new URLSearchParams(path.split("?")[1]).get("key") ?? (named && decodeURIComponent(named));
}

/** A cluster in memory that replies like a real one, correctly or with one bug. */
export class FaultyCluster implements Pick<Api, "call" | "nodeCount"> {
  readonly nodeCount = 3;
  readonly #bug: Bug | undefined;
  #keys = new Map<string, Value>();
  readonly #done = new Map<string, Partial<Answer>>();
  #past: ReadonlyMap<string, Value> = new Map();
  #old: Record<string, string> | undefined;
  #calls = 0;
  #logId = 10_000;

  constructor(bug?: Bug) {
    this.#bug = bug;
  }

  async call(node: number, call: Call): Promise<Answer> {
    const startMs = performance.now();
    // Two calls never have the same time, as with a real clock of high resolution.
    await new Promise((resolve) => setTimeout(resolve, 1));
    const isFaulty = ++this.#calls % 7 === 0;
    const done = call.method === "GET" ? this.#read(node, call.path, isFaulty) : this.#write(call, isFaulty);
    const logId = this.#bug === "decreases its log id" && isFaulty ? this.#logId - 20_000 : this.#logId;
    return {
      status: 200,
      code: undefined,
      data: null,
      outcome: "ok",
      logId,
      startMs,
      endMs: performance.now(),
      ...done,
    };
  }

  /** A client of `@dister/client` whose requests do not leave this process. */
  readonly connect: Connect = (node) => {
    const urls = Array.from({ length: this.nodeCount }, (_, i) => `http://node${(node + i) % this.nodeCount}`);
    return connect({
      urls,
      retries: 2,
      onError: () => undefined,
      fetch: (input, init = {}) => this.#fetch(input as string, init),
    });
  };

  readonly connectSocket: ConnectSocket = (node) => this.connect(node);

  async #fetch(input: string, { method, body, headers }: RequestInit): Promise<Response> {
    const url = new URL(input);
    const sent = new Headers(headers);
    const requestId = sent.get("idempotency-key") ?? sent.get("x-dister-numbered-id");
    const { status, code, data, outcome } = await this.call(Number(url.hostname.at(-1)), {
      method: method as Call["method"],
      path: url.pathname + url.search,
      ...(typeof body === "string" ? { body: JSON.parse(body) as unknown } : {}),
      ...(requestId === null ? {} : { requestId }),
    });
    if (outcome === "unknown") throw new TypeError("no reply");
    if (outcome !== "ok") return Response.json({ status, code, detail: "" }, { status });
    return new Response(typeof data === "string" ? data : JSON.stringify(data), {
      headers: { "x-dister-cluster": "none" },
    });
  }

  #write(call: Call, isFaulty: boolean): Partial<Answer> {
    this.#logId += 10_000;
    const earlier = this.#done.get(call.requestId ?? "");
    if (earlier !== undefined && this.#bug !== "applies a write twice") return earlier;
    this.#past = new Map(this.#keys);
    const isRefused = !isFaulty && this.#calls % 11 === 0;
    if (isRefused) return { outcome: "refused", status: 503, code: "DISTER_ERR_NO_LEADER" };
    const answer = this.#apply(call, isFaulty) ?? { data: { logId: this.#logId, modifyIndex: this.#logId } };
    if (isFaulty && this.#bug === "loses a write") this.#keys = new Map(this.#past);
    if (call.requestId !== undefined) this.#done.set(call.requestId, answer);
    // A client with a request id repeats a call without a reply.
    if (this.#calls % 13 === 0) return { outcome: "unknown", status: 0 };
    if (isFaulty && this.#bug === "applies a refused write")
      return { outcome: "refused", status: 503, code: "DISTER_ERR_BUSY" };
    return answer;
  }

  /** Returns an answer that is not the usual one. */
  #apply({ method, path, body }: Call, isFaulty: boolean): Partial<Answer> | undefined {
    if (path === "/api/v1/transactions") return { data: this.#transact(body as Transaction, isFaulty) };
    if (method === "PUT") this.#set({ [keyIn(path)!]: String(body) }, isFaulty);
    else if (method === "DELETE") this.#keys.delete(keyIn(path)!);
    else if (path.startsWith("/api/v1/batch/delete-keys")) for (const key of body as string[]) this.#keys.delete(key);
    else if (this.#isAllowed(path, Object.keys(body as object), isFaulty)) {
      this.#set(body as Record<string, string>, isFaulty);
    } else return { outcome: "refused", status: 409, code: "DISTER_ERR_CONFLICT" };
    return undefined;
  }

  #isAllowed(path: string, keys: readonly string[], isFaulty: boolean): boolean {
    const query = new URLSearchParams(path.split("?")[1]);
    const modifyIndex = query.get("ifModifyIndex");
    const conditions = {
      ...(query.has("ifAbsent") ? { exists: false } : {}),
      ...(modifyIndex === null ? {} : { modifyIndex: Number(modifyIndex) }),
    };
    return this.#isTrue(
      keys.map((key) => ({ key, ...conditions })),
      isFaulty,
    );
  }

  #isTrue(compare: Transaction["compare"] & {}, isFaulty: boolean): boolean {
    if (isFaulty && this.#bug === "ignores a condition") return true;
    return compare.every(({ key, exists, ...fields }) => {
      const record = this.#keys.get(key);
      const actual = record ?? { value: undefined, version: 0, modifyIndex: 0 };
      const names = Object.keys(fields) as (keyof Value)[];
      const isExpected = exists === undefined || exists === (record !== undefined);
      return isExpected && names.every((name) => fields[name] === actual[name]);
    });
  }

  #transact(transaction: Transaction, isFaulty: boolean): unknown {
    const succeeded = this.#isTrue(transaction.compare ?? [], isFaulty);
    const operations = (succeeded ? transaction.then : transaction.else) ?? [];
    const puts = operations.filter(({ op }) => op === "put").map(({ key, value = "" }) => [key, value] as const);
    if (puts.length > 0) this.#set(Object.fromEntries(puts), isFaulty);
    const gets = operations.filter(({ op }) => op === "get");
    const keys = this.#bug === "returns stale reads" && isFaulty ? new Map<string, Value>() : this.#keys;
    const results = gets.map(({ key }) => (keys.has(key) ? { key, ...keys.get(key) } : null));
    return { succeeded, logId: this.#logId, modifyIndex: this.#logId, results };
  }

  #set(body: Record<string, string>, isFaulty: boolean): void {
    const entries = Object.entries(body);
    const half = this.#bug === "applies half a write" && isFaulty ? entries.slice(0, 2) : entries;
    for (const [key, value] of half) {
      this.#keys.set(key, { value, version: (this.#keys.get(key)?.version ?? 0) + 1, modifyIndex: this.#logId });
    }
    if (this.#bug !== "repeats an old write") return;
    if (isFaulty && this.#old !== undefined) {
      for (const [key, value] of Object.entries(this.#old)) this.#keys.set(key, { value, version: 1, modifyIndex: 1 });
    }
    if (isFaulty || this.#old === undefined) this.#old = body;
  }

  #read(node: number, path: string, isFaulty: boolean): Partial<Answer> {
    const query = new URLSearchParams(path.slice(path.indexOf("?") + 1));
    const keys = this.#bug === "returns stale reads" && isFaulty ? this.#past : this.#keys;
    const shown = [...keys].filter(() => !(this.#bug === "has different nodes" && node === 1 && isFaulty));
    const key = keyIn(path);
    if (key !== undefined) {
      const found = new Map(shown).get(key);
      if (found === undefined) return { outcome: "refused", status: 404, code: "DISTER_ERR_KEY_NOT_FOUND" };
      return { data: path.startsWith("/api/v1/values/") ? found.value : found };
    }
    const items = shown
      .filter(([name]) => name.startsWith(query.get("prefix") ?? ""))
      .map(([name, { value }]) => ({ key: name, value }));
    return { data: { items, next: null } };
  }
}
