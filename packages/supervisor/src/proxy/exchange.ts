/** Takes one HTTP request through the proxy: its attempts, and the reply that its caller gets. */
import type { Socket } from "node:net";
import { Attempt, type AttemptListener } from "./attempt.ts";
import type { Capacity } from "./capacity.ts";
import { interimText, lastHeader, nextBytes, replyText } from "./headers.ts";
import type { IdlePool } from "./idle-pool.ts";
import { BadMessage, type ReplyHead } from "./message-head.ts";
import { joined, type MessageReader } from "./message-reader.ts";
import { isEventStream, type RequestTraits } from "./request-traits.ts";
import type { RetryCause, RoutedRequest } from "./routed-request.ts";
import type { Router } from "./router.ts";
import { isBlocked, type ProgramSocket, setPaused } from "./sockets.ts";
import { answerOf, isHtml, uncached, type VisitReader } from "./visits.ts";

/** The objects that all HTTP requests in a proxy share. */
export interface ExchangeContext {
  readonly router: Router;
  readonly capacity: Capacity;
  readonly pool: IdlePool;
  readonly visits: VisitReader;
  readonly log: (line: string) => void;
}

/** What an exchange needs of its caller's connection. Each of the last four methods ends the exchange. */
export interface Caller {
  readonly socket: Socket;
  /** Contains the body of the request. */
  readonly reader: MessageReader;
  /** Whether a reply that begins now can leave the connection open. */
  readonly canKeepAlive: boolean;
  /** Tells the connection that bytes can move, or have moved. */
  advance(): void;
  /** Makes the connection long-lived. Returns false if the proxy has no room for that. */
  prolong(): boolean;
  /** The reply has been written. */
  complete(keepsAlive: boolean): void;
  /** Sends a reply of the proxy itself. */
  answer(status: number): void;
  /** Joins the connection to a process that has accepted an upgrade. The router keeps the request until the tunnel closes. */
  tunnel(program: ProgramSocket): void;
  /** Resets the connection, because its process stops. */
  cut(): void;
}

/** One HTTP request in the proxy. It has at most one attempt at a time. */
export class Exchange implements RoutedRequest, AttemptListener {
  readonly kind: RoutedRequest["kind"];
  readonly affinity: RoutedRequest["affinity"];
  readonly visit: RequestTraits["visit"];
  isReplyEmpty = false;
  readonly #context: ExchangeContext;
  readonly #caller: Caller;
  readonly #request: RequestTraits;
  /** The head of the request for the program. It is emptied when no further attempt can follow. */
  #head: string;
  #attempt: Attempt | undefined;
  /** How much of the request the present attempt has sent. */
  #sent: "nothing" | "part" | "all" = "nothing";
  /** Present once the caller's reply has been chosen. `head` is emptied when it is written. */
  #reply: { head: string; readonly isChunked: boolean; readonly keepsAlive: boolean } | undefined;
  #wasRepeated = false;
  /** Once the caller has held the reply up, further bytes may be old ones from the buffers of the system. */
  #wasHeldUp = false;

  constructor(context: ExchangeContext, caller: Caller, request: RequestTraits, head: string) {
    this.#context = context;
    this.#caller = caller;
    this.#request = request;
    this.#head = head;
    this.kind = request.kind;
    this.affinity = request.affinity;
    this.visit = request.visit;
  }

  get isUploading(): boolean {
    return this.#sent === "part" && this.canSend;
  }

  get hasReplyBegun(): boolean {
    return this.#reply?.head === "";
  }

  /** Whether more of the request could be sent to a process now. */
  get canSend(): boolean {
    return this.#sent !== "all" && this.#attempt?.isOpen === true && !isBlocked(this.#attempt.socket);
  }

  /** Whether the process has stopped reading the request. */
  get isProgramBlocked(): boolean {
    return this.#attempt?.isOpen === true && isBlocked(this.#attempt.socket);
  }

  /** The head of the request, and the bytes that wait on the side of the program. */
  get heldBytes(): number {
    const { reader, socket } = this.#attempt ?? {};
    return this.#head.length + (reader?.heldBytes ?? 0) + (socket?.writableLength ?? 0);
  }

  /**
   * Sends the next part of the request if the process takes it, and reads the reply only while the caller takes that.
   * @throws BadMessage if the body of the request is not valid.
   */
  relay(): void {
    const attempt = this.#attempt;
    if (attempt?.isOpen !== true) return;
    const { reader, socket } = this.#caller;
    this.#wasHeldUp ||= isBlocked(socket);
    setPaused(attempt.socket, isBlocked(socket));
    if (!this.canSend) return;
    const option = this.#request.isUpgrade ? "Upgrade" : attempt.asksKeepAlive ? "keep-alive" : "close";
    const bytes = nextBytes(
      this.#sent === "nothing" ? this.#head + lastHeader(option) : "",
      reader,
      this.#request.isChunked,
    );
    this.#sent = reader.isBodyComplete ? "all" : "part";
    if (bytes.length > 0) attempt.socket.write(bytes);
  }

  start(port: number): void {
    this.#sent = "nothing";
    this.#reply = undefined;
    const { pool, capacity } = this.#context;
    const { method, isLongPoll } = this.#request;
    const mayReuse = method === "GET" && this.#mayRepeat;
    this.#attempt = new Attempt({ port, method, mayReuse, pool, capacity }, this);
    if (isLongPoll) this.#prolong();
    if (this.#attempt.isOpen) this.relay();
  }

  cancel(): void {
    this.#attempt?.cancel();
  }

  reject(): void {
    this.#caller.answer(503);
  }

  cut(): void {
    this.#caller.cut();
  }

  onWritable(): void {
    this.#caller.advance();
  }

  onHead(reply: ReplyHead): void {
    const caller = this.#caller;
    const { isHttp10 } = this.#request;
    if (reply.status === 101) return this.#upgrade(reply);
    if (reply.status < 200) {
      // The proxy has already answered "Expect: 100-continue".
      if (reply.status !== 100 && !isHttp10) caller.socket.write(interimText(reply), "latin1");
      return;
    }
    const { router, visits } = this.#context;
    const answer = answerOf(reply, this.visit, this.#request.self);
    if (!router.answered(this, answer)) return;
    const cookie = router.cookieFor(this, answer);
    // A cache would hand a new page that a crawler has fetched to browsers, whose calls would then go to the old version.
    const isKept = cookie === undefined && router.isMarking(this) && isHtml(reply);
    const sent = cookie === undefined ? (isKept ? uncached(reply) : reply) : visits.withCookie(reply, cookie);
    this.#head = "";
    if (isEventStream(this.#request, reply) && !this.#prolong()) return;
    const hasLength = typeof reply.framing === "number";
    const isChunked = !hasLength && !isHttp10;
    const keepsAlive = caller.canKeepAlive && (hasLength || isChunked);
    this.#reply = { head: replyText(sent, { isChunked, keepsAlive }), isChunked, keepsAlive };
  }

  onBytes(): void {
    const reply = this.#reply;
    if (reply === undefined) return this.#caller.advance();
    const { reader } = this.#attempt!;
    do {
      const bytes = nextBytes(reply.head, reader, reply.isChunked);
      reply.head = "";
      if (bytes.length > 0) this.#caller.socket.write(bytes);
    } while (!reader.isBodyComplete && !reader.needsBytes);
    if (reader.isBodyComplete) {
      this.isReplyEmpty = reader.bodyBytes === 0;
      this.#attempt!.finish();
      return this.#caller.complete(reply.keepsAlive);
    }
    if (!this.#wasHeldUp) this.#context.router.progressed(this);
    this.#caller.advance();
  }

  /**
   * A request that was not sent goes to another process. A GET or HEAD does so once more if its process has not read it. A request
   * that was read is not repeated, because it may be what has ended the process.
   */
  onFailure(cause: RetryCause | "broken", reason: string): void {
    const { router, log } = this.#context;
    if (cause === "refused" || cause === "resourceExhaustion") return router.retry(this, cause);
    if (cause === "unread" && this.#mayRepeat) {
      this.#wasRepeated = true;
      return router.retry(this, cause);
    }
    const failure = this.hasReplyBegun ? "broke off its reply to" : "did not answer";
    log(`The process at port ${this.#attempt!.socket.port} ${failure} a ${this.#request.method} request: ${reason}`);
    if (!router.failed(this)) this.#caller.answer(502);
  }

  get #mayRepeat(): boolean {
    return !this.#wasRepeated && (this.kind === "repeatable" || this.kind === "asset");
  }

  #upgrade(reply: ReplyHead): void {
    const attempt = this.#attempt!;
    const { socket } = this.#caller;
    if (!this.#request.isUpgrade) throw new BadMessage("the reply switches the protocol unasked");
    this.#context.router.answered(this, { status: reply.status });
    this.#head = "";
    if (!this.#prolong()) return;
    attempt.detach();
    socket.write(joined([Buffer.from(interimText(reply), "latin1"), attempt.reader.readRest()]));
    this.#caller.tunnel(attempt.socket);
  }

  #prolong(): boolean {
    const hasRoom = this.#caller.prolong();
    if (hasRoom) this.#context.router.prolong(this);
    else this.#caller.answer(503);
    return hasRoom;
  }
}
