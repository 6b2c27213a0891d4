import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import { DisterError, isDisterError, type Logger } from "@dister/types";
import type { ApiReply } from "@dister/types/schemas";
import { callerOf } from "../access/caller.ts";
import { type AccessControl, Permit } from "../access/permit.ts";
import type { ApiNode } from "./api-node.ts";
import { headersOf, REPLY_HEADERS, refusalOf } from "./errors.ts";
import { isLocalHost } from "./guard.ts";
import { KEYS_BODY, parseSmallBody } from "./json-body.ts";
import { pairsOf } from "./kv-routes.ts";
import { ok, valueReply } from "./reply.ts";
import { readKey, SIMPLE_READ, type SimpleKv, writePairs } from "./simple-kv.ts";
import { sourceOf } from "./written.ts";

/** Larger bodies and values are processed in pieces by the routes. */
const SMALL_BYTES = 16 * 1024;

interface Direct extends SimpleKv {
  readonly metrics: Pick<ApiNode["metrics"], "request">;
  readonly control: AccessControl;
}

/**
 * Handles the most frequent requests, reads and writes of single small keys by programs, without the hooks of Fastify: this
 * saves about 10 % of the CPU time. Replies are equal to those of `kvRoutes`, which handle all other requests.
 */
export class DirectKv {
  readonly #node: Direct;
  readonly #logger: Logger;

  constructor(node: Direct, logger: Logger) {
    this.#node = node;
    this.#logger = logger;
  }

  /**
   * @param otherwise - passes the request to the routes.
   * @returns false without any effect if the routes must handle the request.
   */
  handle(request: IncomingMessage, response: ServerResponse, otherwise: () => void): boolean {
    const { method, url = "", headers } = request;
    if (!isOfProgram(headers)) return false;
    if (method === "GET") {
      const read = SIMPLE_READ.exec(url);
      if (read === null) return false;
      void this.#answer(request, response, (permit) => this.#read(permit, read, { response, otherwise }));
      return true;
    }
    const isWrite = (method === "POST" || method === "PUT") && url === "/kv";
    if (!isWrite || !isSmallJson(headers)) return false;
    // One buffer, because a list of tiny chunks would use a hundred times their size.
    const body = Buffer.allocUnsafe(Number(headers["content-length"]));
    let bytes = 0;
    request.on("data", (chunk: Buffer) => {
      bytes += chunk.copy(body, bytes);
    });
    request.on("end", () => void this.#answer(request, response, (permit) => this.#write(permit, response, body)));
    return true;
  }

  async #read(
    permit: Permit,
    read: RegExpExecArray,
    { response, otherwise }: { readonly response: ServerResponse; readonly otherwise: () => void },
  ): Promise<ApiReply<string> | undefined> {
    const answer = await readKey(this.#node, permit, read);
    if (answer.value !== undefined && answer.value.value.length > SMALL_BYTES) {
      otherwise();
      return undefined;
    }
    response.setHeader("x-dister-logid", answer.logId);
    return valueReply(answer);
  }

  async #write(permit: Permit, response: ServerResponse, body: Buffer): Promise<ApiReply<object>> {
    await permit.require([]);
    const pairs = pairsOf(parseSmallBody(body, { ...KEYS_BODY, isTextFields: true }));
    const written = await writePairs(this.#node, pairs, sourceOf({ permit, headers: response.req.headers }));
    response.setHeader("x-dister-logid", written.logid);
    return ok(written);
  }

  /** Sends the reply, unless it is undefined. */
  async #answer(
    request: IncomingMessage,
    response: ServerResponse,
    run: (permit: Permit) => Promise<ApiReply<unknown> | undefined>,
  ): Promise<void> {
    const startMs = performance.now();
    const permit = new Permit(this.#node.control, callerOf(request), `${request.method} /kv`);
    let reply: ApiReply<unknown> | undefined;
    let failure: DisterError | undefined;
    try {
      reply = await run(permit);
      if (reply === undefined) return;
    } catch (error) {
      if (!isDisterError(error)) this.#logger.error("request failed", { path: "/kv", error });
      failure = isDisterError(error) ? error : new DisterError("DISTER_ERR_INTERNAL");
      permit.end(failure.code);
      reply = refusalOf(failure);
    }
    const body = JSON.stringify(reply);
    const status = failure?.status ?? 200;
    response.writeHead(status, {
      ...REPLY_HEADERS,
      ...(failure === undefined ? {} : headersOf(failure)),
      "content-type": "application/json; charset=utf-8",
      "content-length": Buffer.byteLength(body),
    });
    response.end(body);
    this.#node.metrics.request({ method: request.method!, route: "/kv", status }, (performance.now() - startMs) / 1000);
  }
}

/** True for requests that are certainly not sent by a web page. */
function isOfProgram({ host = "", origin, "sec-fetch-site": site }: IncomingHttpHeaders): boolean {
  return origin === undefined && site === undefined && isLocalHost(host);
}

function isSmallJson(headers: IncomingHttpHeaders): boolean {
  const bytes = Number(headers["content-length"]);
  return headers["content-type"] === "application/json" && bytes > 0 && bytes <= SMALL_BYTES;
}
