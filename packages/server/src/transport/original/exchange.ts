// Passes requests for the routes of 2018 to the dispatcher, with the caller's own token, and puts the replies into their envelope.

import type { ServerResponse } from "node:http";
import { parse } from "node:querystring";
import { DisterError } from "@dister/types";
import type { ApiError, ApiSuccess, BodyKey, Route } from "@dister/types/internal";
import type { BodyLimits } from "@dister/types/internal/api";
import { decodeBody } from "../../dispatch/input.ts";
import type { ErrorReply } from "../../dispatch/request.ts";
import { HttpExchange, sendError } from "../http-exchange.ts";
import type { HttpListener } from "../http-listener.ts";
import { ORIGINAL_ROUTES, type OriginalCall } from "./routes.ts";

/** `/kv/` is left out, because `/kv/$KEY` with an empty variable must not act on all keys. */
const ORIGINAL_URL = /^(\/kv(?!\/)|\/service|\/balance|\/node)\/?(?:\?(.*))?$/;

const ORIGINAL_ERRORS: Partial<Record<ApiError["code"], object>> = {
  DISTER_ERR_KEY_NOT_FOUND: { message: "data not found" },
  DISTER_ERR_NO_HEALTHY_INSTANCE: { code: "DISTER_ERR_NO_HEALTHY_NODE" },
};

export function isOriginalUrl(url: string): boolean {
  return ORIGINAL_URL.test(url);
}

/**
 * Returns the request for a URL of which {@link isOriginalUrl} is true.
 * @throws DisterError `DISTER_ERR_METHOD`; `DISTER_ERR_INVALID` for a parameter that the original did not have.
 */
export function originalExchange(listener: HttpListener, response: ServerResponse): HttpExchange {
  const { method = "", url = "" } = response.req;
  const [, path = "", search = ""] = ORIGINAL_URL.exec(url)!;
  const routeOf = (verb: string) => `${verb === "HEAD" ? "GET" : verb} ${path}` as Route;
  const declared = ORIGINAL_ROUTES.get(routeOf(method));
  if (declared === undefined) {
    const allowed = ["GET", "HEAD", "POST", "PUT", "DELETE"].filter((other) => ORIGINAL_ROUTES.has(routeOf(other)));
    throw new DisterError("DISTER_ERR_METHOD", { method, path, allowed: allowed.join(", ") });
  }
  const query = parse(search, "&", "=", { maxKeys: 0 });
  const field = Object.keys(query)
    .find((name) => name !== declared.parameter)
    ?.slice(0, 200);
  if (field !== undefined) {
    const allowed = `a known field: ${path} has only those of 2018, and /api/v1 has more`;
    throw new DisterError("DISTER_ERR_INVALID", { field, got: "a value", allowed });
  }
  return new OriginalExchange(listener, response, routeOf(method), declared.call(Object.values(query)[0]));
}

/** Returns the envelope of an error. */
export function originalError({ code, detail, details }: ApiError, originalField = (field: string) => field): object {
  const failure = { result: 0, message: detail, data: null, code, ...ORIGINAL_ERRORS[code] };
  const own = details?.["field"];
  if (typeof own !== "string") return { ...failure, details };
  const field = originalField(own);
  return { ...failure, message: detail.replace(own, () => field), details: { ...details, field } };
}

class OriginalExchange extends HttpExchange {
  readonly #call: OriginalCall;
  #originalField: ((field: string) => string) | undefined;

  constructor(listener: HttpListener, response: ServerResponse, route: Route, call: OriginalCall) {
    super(listener, response, { operation: call.operation, route, query: call.query ?? {} });
    this.#call = call;
  }

  override async body(ofOperation: BodyLimits): Promise<Buffer | undefined> {
    const { limits = ofOperation, convert } = this.#call.body ?? {};
    const bytes = (await super.body(limits)) ?? Buffer.alloc(0);
    if (convert === undefined) return bytes;
    const { scheduler } = this.listener;
    const turns = {
      get isBusy() {
        return scheduler.isBusy;
      },
      next: () => scheduler.next(this.account.caller),
    };
    await turns.next();
    const sent = decodeBody(bytes, limits);
    await turns.next();
    const { query = this.query, body, originalField } = await convert(sent, turns);
    this.query = query;
    this.#originalField = originalField;
    if (body === undefined) return undefined;
    await turns.next();
    // The dispatcher works on a large body in slices only if it gets bytes.
    return Buffer.from(JSON.stringify(body));
  }

  override reuseBody({ name, sources }: BodyKey): boolean {
    return super.reuseBody({ name: `original ${name}`, sources });
  }

  protected override contentOf({ data, logId, ...metadata }: ApiSuccess) {
    return { content: { result: 1, message: "ok", data: this.#call.data(data as never), ...metadata, logid: logId } };
  }

  protected override sendError(reply: ErrorReply): void {
    sendError(this.listener, this.response, reply, originalError(reply.body, this.#originalField));
  }
}
