// Stands in for the sockets of dister's proxy. This is the only file that calls the router, and it must do so as `Exchange` does.

import type { RoutedRequest, Router } from "@dister/supervisor/internal";
import type { Clock, Timer } from "@dister/types";
import type { RequestHead } from "../../../../packages/supervisor/src/proxy/message-head.ts";
import { type RequestTraits, traitsOf } from "../../../../packages/supervisor/src/proxy/request-traits.ts";
import { answerOf, type VisitReader } from "../../../../packages/supervisor/src/proxy/visits.ts";
import type { Reply, Request } from "./messages.ts";

/** The end of one attempt: a reply, a port at which nothing listens, or a process that has died after it read the request. */
export type AttemptEnd = Reply | "refused" | "broken";

/** What the proxy of one machine works with. */
export interface ProxyContext {
  readonly clock: Clock;
  readonly router: Router;
  readonly visits: VisitReader;
  /** Sends a request to a process. `onEnd` is called later, unless the process hangs or the attempt is canceled. */
  readonly attempt: (port: number, request: Request, onEnd: (end: AttemptEnd) => void) => Timer;
}

/** One request from nginx, which is a trusted peer. */
export class SimulatedExchange implements RoutedRequest {
  readonly kind: RoutedRequest["kind"];
  readonly affinity: RoutedRequest["affinity"];
  readonly visit: RequestTraits["visit"];
  isReplyEmpty = false;
  readonly #self: RequestTraits["self"];
  readonly #context: ProxyContext;
  readonly #request: RequestHead & Request;
  readonly #onReply: (reply: Reply | undefined) => void;
  #attempt: Timer | undefined;

  /** @param onReply - gets undefined if the proxy closes the connection. */
  constructor(context: ProxyContext, request: RequestHead & Request, onReply: (reply: Reply | undefined) => void) {
    const traits = traitsOf(request, undefined, context.visits);
    this.kind = traits.kind;
    this.affinity = traits.affinity;
    this.visit = traits.visit;
    this.#self = traits.self;
    this.#context = context;
    this.#request = { ...request, fields: context.visits.withoutCookie(request).fields };
    this.#onReply = onReply;
  }

  submit(): void {
    this.#context.router.submit(this);
  }

  /** The caller has closed its connection. */
  abandon(): void {
    this.cancel();
    this.#context.router.finish(this);
  }

  start(port: number): void {
    this.#attempt = this.#context.attempt(port, this.#request, (end) => this.#onEnd(end));
  }

  cancel(): void {
    this.#attempt?.cancel();
  }

  reject(): void {
    this.#answer(503);
  }

  cut(): void {
    this.cancel();
    this.#onReply(undefined);
  }

  #onEnd(end: AttemptEnd): void {
    const { router } = this.#context;
    if (end === "refused") {
      router.retry(this, end);
    } else if (end === "broken") {
      if (!router.failed(this)) this.#answer(502);
    } else this.#pass(end);
  }

  #pass(reply: Reply): void {
    const { router, visits } = this.#context;
    const head = { ...reply, statusText: "", isHttp10: false, framing: reply.body.length, length: reply.body.length };
    const answer = answerOf(head, this.visit, this.#self);
    if (!router.answered(this, answer)) return;
    const cookie = router.cookieFor(this, answer);
    this.isReplyEmpty = reply.body === "";
    router.finish(this);
    this.#onReply(cookie === undefined ? reply : { ...reply, fields: visits.withCookie(head, cookie).fields });
  }

  #answer(status: number): void {
    this.#context.router.finish(this);
    this.#onReply({ status, fields: [], body: `${status}\n` });
  }
}
