import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import { type Caller, DisterError, isDisterError, type Logger, type LogId } from "@dister/types";
import { type AccessControl, Permit } from "../dispatch/permit.ts";
import { pairsOf } from "../features/keys/kv-routes.ts";
import { callerOf } from "../transport/caller.ts";
import { headersOf, REPLY_HEADERS, refusalOf } from "../transport/errors.ts";
import { isLocalHost } from "../transport/guard.ts";
import { KEYS_BODY, parseSmallBody } from "../transport/json-body.ts";
import type { ApiNode } from "./api-node.ts";
import type { PlainRequest } from "./plain-request.ts";
import { valueReply } from "./reply.ts";
import { readKey, SIMPLE_READ, type SimpleKv, writePairs } from "./simple-kv.ts";
import { sourceOf } from "./written.ts";

/** Larger bodies and values are processed in pieces by the routes. */
const SMALL_BYTES = 16 * 1024;
const PAIRS_BODY = { ...KEYS_BODY, isTextFields: true } as const;

interface Direct extends SimpleKv {
  readonly metrics: Pick<ApiNode["metrics"], "request">;
  readonly control: AccessControl;
}

export const DIRECT_HEADERS = { ...REPLY_HEADERS, "content-type": "application/json; charset=utf-8" } as const;

export interface DirectReply {
  readonly body: string;
  readonly logId: LogId | undefined;
  readonly failure: DisterError | undefined;
}

/**
 * Handles the most frequent requests, reads and writes of single small keys by programs, without Fastify. Replies are equal
 * to those of `kvRoutes`, which handle all other requests.
 */
export class DirectKv {
  readonly #node: Direct;
  readonly #logger: Logger;

  constructor(node: Direct, logger: Logger) {
    this.#node = node;
    this.#logger = logger;
  }

  /**
   * Handles a request that `node:http` has parsed.
   * @param otherwise - passes the request to the routes.
   */
  handle(request: IncomingMessage, response: ServerResponse, otherwise: () => void): void {
    const { method = "", url = "", headers } = request;
    if (!isDirect({ method, url, headers })) return otherwise();
    // One buffer, because a list of tiny chunks would use a hundred times their size.
    const body = Buffer.allocUnsafe(method === "GET" ? 0 : Number(headers["content-length"]));
    const send = (reply: DirectReply | undefined): void => (reply ? respond(response, reply) : otherwise());
    const answer = (): void => void this.answer({ method, url, headers, body }, callerOf(request), send);
    if (method === "GET") return answer();
    let bytes = 0;
    request.on("end", answer).on("data", (chunk: Buffer) => {
      bytes += chunk.copy(body, bytes);
    });
  }

  /**
   * Answers a request for which {@link isDirect} is true.
   * @param send - receives undefined if the routes must handle the request after all; it has had no effect then.
   */
  async answer(request: PlainRequest, caller: Caller, send: (reply: DirectReply | undefined) => void): Promise<void> {
    const { method, url, headers } = request;
    const startMs = performance.now();
    const permit = new Permit(this.#node.control, caller, `${method} /kv`);
    let body: string;
    let logId: LogId | undefined;
    let failure: DisterError | undefined;
    try {
      if (method === "GET") {
        const answer = await readKey(this.#node, permit, SIMPLE_READ.exec(url)!);
        if (answer.value !== undefined && answer.value.value.length > SMALL_BYTES) return send(undefined);
        ({ logId } = answer);
        body = JSON.stringify(valueReply(answer));
      } else {
        const reconsidering = permit.require([]);
        if (reconsidering !== undefined) await reconsidering;
        const pairs = pairsOf(parseSmallBody(request.body, PAIRS_BODY));
        const { logid, changed } = await writePairs(this.#node, pairs, sourceOf({ permit, headers }));
        logId = logid;
        body = `{"result":1,"message":"ok","data":{"logid":${logid},"changed":${changed}}}`;
      }
    } catch (error) {
      failure = this.#failureOf(error);
      permit.end(failure.code);
      body = JSON.stringify(refusalOf(failure));
    }
    send({ body, logId, failure });
    const status = failure?.status ?? 200;
    this.#node.metrics.request({ method, route: "/kv", status }, (performance.now() - startMs) / 1000);
  }

  #failureOf(error: unknown): DisterError {
    if (isDisterError(error)) return error;
    this.#logger.error("request failed", { path: "/kv", error });
    return new DisterError("DISTER_ERR_INTERNAL");
  }
}

export function isDirect({ method, url, headers }: Omit<PlainRequest, "body">): boolean {
  if (!isOfProgram(headers)) return false;
  if (method === "GET") return SIMPLE_READ.test(url);
  return (method === "POST" || method === "PUT") && url === "/kv" && isSmallJson(headers);
}

function respond(response: ServerResponse, { body, logId, failure }: DirectReply): void {
  response.writeHead(failure?.status ?? 200, {
    "content-length": Buffer.byteLength(body),
    ...DIRECT_HEADERS,
    ...(failure && headersOf(failure)),
    ...(logId !== undefined && { "x-dister-logid": logId }),
  });
  response.end(body);
}

/** True for requests that are certainly not sent by a web page. */
function isOfProgram({ host = "", origin, "sec-fetch-site": site }: IncomingHttpHeaders): boolean {
  return origin === undefined && site === undefined && isLocalHost(host);
}

function isSmallJson(headers: IncomingHttpHeaders): boolean {
  const bytes = Number(headers["content-length"]);
  return headers["content-type"] === "application/json" && bytes > 0 && bytes <= SMALL_BYTES;
}
