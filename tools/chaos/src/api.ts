import { Agent, type IncomingMessage, request } from "node:http";
import type { Outcome } from "@dister/linearizability";
import { type CallEvent, outcomeOf } from "./outcome.ts";

/** Longer than a node delays a request while there is no leader. */
const CALL_MS = 8_000;

/** One attempt of one call to one node. */
export interface Call {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
  readonly requestId?: string;
  readonly timeoutMs?: number;
}

/** The result of a call. */
export interface Answer extends Metadata {
  readonly outcome: Outcome;
  /** HTTP status, 0 without a reply. */
  readonly status: number;
  readonly code: string | undefined;
  readonly data: unknown;
  /** From `x-dister-logid`. */
  readonly logId: number | undefined;
  readonly startMs: number;
  readonly endMs: number;
}

/** How a node marks an old answer. */
interface Metadata {
  readonly stale?: boolean | undefined;
  readonly ageMs?: number | undefined;
}

/** What the body and the headers of a reply say. */
interface Content extends Metadata {
  readonly code?: string;
  readonly data?: unknown;
}

interface Reply {
  readonly status: number;
  readonly logId: number | undefined;
  readonly headers: IncomingMessage["headers"];
  readonly text: string;
}

/** The HTTP API of all nodes, without retries: a history must contain every attempt. */
export class Api {
  readonly #urls: readonly string[];
  readonly #agent = new Agent({ keepAlive: true, maxFreeSockets: 64 });

  constructor(urls: readonly string[]) {
    this.#urls = urls;
  }

  get nodeCount(): number {
    return this.#urls.length;
  }

  /** Addresses of all nodes, starting with this one. */
  urlsFrom(node: number): string[] {
    return [...this.#urls.slice(node), ...this.#urls.slice(0, node)];
  }

  async call(node: number, call: Call): Promise<Answer> {
    const startMs = performance.now();
    let event: CallEvent;
    let parsed: Content | undefined;
    let logId: number | undefined;
    try {
      const reply = await this.#send(`${this.#urls[node]!}${call.path}`, call);
      parsed = contentOf(reply);
      logId = reply.logId;
      event = { kind: "reply", status: reply.status, isFromApi: parsed !== undefined, code: parsed?.code };
    } catch (error) {
      const { syscall } = error as NodeJS.ErrnoException;
      event = { kind: "failure", sent: syscall !== "connect" };
    }
    const [status, code] = event.kind === "reply" ? [event.status, event.code] : [0, undefined];
    const { data = null, stale, ageMs } = parsed ?? {};
    return { outcome: outcomeOf(event), status, code, data, logId, stale, ageMs, startMs, endMs: performance.now() };
  }

  close(): void {
    this.#agent.destroy();
  }

  #send(url: string, call: Call): Promise<Reply> {
    const headers: Record<string, string> = {};
    const body = call.body === undefined ? undefined : JSON.stringify(call.body);
    if (body !== undefined) {
      headers["content-type"] = "application/json";
      headers["content-length"] = String(Buffer.byteLength(body));
    }
    if (call.requestId !== undefined) headers["idempotency-key"] = call.requestId;
    return new Promise((resolve, reject) => {
      const sent = request(url, { method: call.method, headers, agent: this.#agent }, (response) => {
        readAll(response).then(resolve, reject);
      });
      const timer = setTimeout(() => sent.destroy(new Error("no reply in time")), call.timeoutMs ?? CALL_MS);
      sent.once("close", () => clearTimeout(timer));
      sent.once("error", reject);
      sent.end(body);
    });
  }
}

async function readAll(response: IncomingMessage): Promise<Reply> {
  const pieces: Buffer[] = [];
  for await (const piece of response) pieces.push(piece as Buffer);
  const logId = response.headers["x-dister-logid"];
  return {
    status: response.statusCode ?? 0,
    logId: logId === undefined ? undefined : Number(logId),
    headers: response.headers,
    text: Buffer.concat(pieces).toString("utf8"),
  };
}

/** Parses a reply of the API; undefined for anything else. */
function contentOf({ headers, text }: Reply): Content | undefined {
  const { "content-type": type = "", "x-dister-stale": age } = headers;
  try {
    if (type === "application/problem+json") return { code: (JSON.parse(text) as { code: string }).code };
    if (headers["x-dister-cluster"] === undefined) return undefined;
    const data: unknown = type.startsWith("application/json") ? JSON.parse(text) : text;
    return age === undefined ? { data } : { data, stale: true, ageMs: age === "unknown" ? undefined : Number(age) };
  } catch {
    return undefined;
  }
}
