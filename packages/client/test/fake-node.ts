import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { reservePort } from "@dister/testing/internal";
import { onTestFinished } from "vitest";
import { type ClientOptions, connect, type Platform } from "../src/index.ts";

/** By this header, a client knows that a successful reply is from dister. */
export const NODE_HEADERS = { "x-dister-cluster": "0123456789ABCDEF" };

/** A received request. */
export interface ReceivedRequest {
  readonly method: string;
  /** Path and query of the request. */
  readonly url: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: IncomingMessage["headers"];
  readonly body: string;
}

/** Reaction to a request: data, an error, raw bytes, a closed connection, or no reply. */
export type Answer =
  | { readonly data: unknown; readonly headers?: Readonly<Record<string, string>> }
  | {
      readonly code: string;
      readonly detail?: string;
      readonly status?: number;
      readonly details?: object;
    }
  | { readonly raw: string; readonly status: number; readonly location?: string }
  | "disconnect"
  | "never";

export interface FakeNode {
  readonly url: string;
  readonly requests: ReceivedRequest[];
  /** Resolves after this number of requests. */
  got(count: number): Promise<void>;
}

/** Starts a node on 127.0.0.1 with these replies in order; the last one repeats. */
export async function fakeNode(...answers: Answer[]): Promise<FakeNode> {
  const requests: ReceivedRequest[] = [];
  let notify = (): void => {};
  const server = createServer((request, response) => {
    let body = "";
    request.setEncoding("utf8").on("data", (chunk: string) => {
      body += chunk;
    });
    request.on("end", () => {
      const { method = "", url = "", headers } = request;
      const query = Object.fromEntries(new URL(url, "http://node").searchParams);
      const answer = answers[Math.min(requests.length, answers.length - 1)]!;
      requests.push({ method, url, query, headers, body });
      respond(response, answer);
      notify();
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });
  const got = async (count: number): Promise<void> => {
    while (requests.length < count) {
      await new Promise<void>((resolve) => {
        notify = resolve;
      });
    }
  };
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, got };
}

function respond(response: ServerResponse, answer: Answer): void {
  if (answer === "never") return;
  if (answer === "disconnect") {
    response.destroy();
  } else if ("raw" in answer) {
    if (answer.location !== undefined) response.setHeader("location", answer.location);
    response.writeHead(answer.status).end(answer.raw);
  } else if ("code" in answer) {
    const { code, detail = `error ${code}`, status = 503, details } = answer;
    response.writeHead(status, { "content-type": "application/problem+json" });
    response.end(JSON.stringify({ title: "Error", status, code, detail, details }));
  } else {
    const { data, headers } = answer;
    response.writeHead(data === null ? 204 : 200, { ...NODE_HEADERS, ...headers });
    response.end(typeof data === "string" ? data : JSON.stringify(data));
  }
}

/** A URL on 127.0.0.1 without a listener. */
export async function deadUrl(): Promise<string> {
  return `http://127.0.0.1:${(await reservePort()).port}`;
}

/** Delays of a client whose random number is 0. */
const PAUSES_MS = [25, 50, 100, 200, 400, 500];

/** A client with simulated delays, whose time limits are reached only by delays. */
export function fastClient(urls: string | readonly string[], options: ClientOptions = {}) {
  let nowMs = 0;
  const pausesMs: number[] = [];
  const clock: Platform["clock"] = {
    wallMs: () => Date.now(),
    nowMs: () => nowMs,
    setTimer(delayMs, fire) {
      if (!PAUSES_MS.includes(delayMs)) return { cancel: () => {} };
      pausesMs.push(delayMs);
      const immediate = setImmediate(() => {
        nowMs += delayMs;
        fire();
      });
      return { cancel: () => clearImmediate(immediate) };
    },
  };
  const client = connect({
    transport: "http",
    urls,
    timeoutMs: 60_000,
    ...options,
    platform: { clock, rng: { next: () => 0 } },
  });
  return { client, pausesMs };
}
