import { setImmediate } from "node:timers/promises";
import { follow, type Watches } from "@dister/model";
import { type Caller, DisterError, isDisterError, LIMITS, type Logger } from "@dister/types";
import {
  type ApiReply,
  parseOrThrow,
  type SocketCall,
  SocketCallSchema,
  WatchQuerySchema,
} from "@dister/types/schemas";
import type { WebSocket } from "ws";
import { watchNeeds } from "../access/needs.ts";
import { ok, valueReply } from "../api/reply.ts";
import { readKey, SIMPLE_READ, type SimpleKv, writePairs } from "../api/simple-kv.ts";
import type { ForwardedReply, ForwardedRequest } from "../client-node/forwarded.ts";
import { type AccessControl, Permit } from "../dispatch/permit.ts";
import { pairsOf } from "../features/keys/kv-routes.ts";
import { tokenHeader } from "./caller.ts";
import { refusalOf } from "./errors.ts";
import { KEYS_BODY, parseSmallBody } from "./json-body.ts";

/** Unsent bytes above which a socket is not read, and its watches wait. */
const BUFFERED_BYTES_MAX = 1024 * 1024;
/** Unsent bytes at which a socket is closed: replies of calls that had already started. */
const OVERFLOW_BYTES = 32 * 1024 * 1024;

export interface SocketNode {
  readonly watchesOf: (caller: Caller) => Watches;
  /** Reads and writes of single keys without the routes; a client node forwards these calls. */
  readonly kv?: SimpleKv;
}

interface SocketCallsParts {
  readonly node: SocketNode;
  readonly answer: (request: Omit<ForwardedRequest, "minLogId">, from: Caller) => Promise<ForwardedReply>;
  readonly control: AccessControl;
  /** Number of open calls of all sockets. */
  readonly count: { open: number };
  readonly logger: Logger;
}

/** The calls and watches of one WebSocket. */
export class SocketCalls {
  readonly #parts: SocketCallsParts;
  readonly #socket: WebSocket;
  /** Unanswered calls and watches by id. */
  readonly #open = new Map<SocketCall["id"], SocketCall>();
  #drained: (() => void)[] = [];
  #caller: Caller;
  /** Resolves when the newest call of a route can start. */
  #turn: Promise<void> = Promise.resolve();
  #isEnded = false;

  constructor(parts: SocketCallsParts, socket: WebSocket, caller: Caller) {
    this.#caller = caller;
    this.#parts = parts;
    this.#socket = socket;
  }

  take(data: Buffer): void {
    let id: SocketCall["id"] | null = null;
    try {
      const message = parseSmallBody(data, KEYS_BODY);
      ({ id } = message as SocketCall);
      const parsed = parseOrThrow(SocketCallSchema, message, "message");
      if (parsed.method === "CANCEL") {
        this.#open.delete(parsed.id);
        return;
      }
      if (parsed.method === "AUTH") this.#caller = { ...this.#caller, secret: parsed.token || undefined };
      const call: SocketCall =
        parsed.method === "AUTH" ? { id: parsed.id, method: "GET", path: "/token/self" } : parsed;
      if (this.#open.has(call.id)) {
        throw new DisterError("DISTER_ERR_INVALID", { field: "id", got: String(call.id), allowed: "an unused id" });
      }
      const { socketCallsMax, allSocketCallsMax } = LIMITS;
      if (this.#open.size >= socketCallsMax || this.#parts.count.open >= allSocketCallsMax) {
        throw new DisterError("DISTER_ERR_BUSY", { what: "the number of calls", limit: socketCallsMax });
      }
      this.#open.set(call.id, call);
      void this.#run(call);
    } catch (error) {
      this.#fail(id ?? null, error);
    }
  }

  /** Ends all watches. */
  end(): void {
    this.#isEnded = true;
    this.#open.clear();
    this.#release();
  }

  async #run(call: SocketCall): Promise<void> {
    this.#parts.count.open++;
    // Only for calls that skip the routes.
    const permit = new Permit(this.#parts.control, this.#caller, `${call.method} ${call.path.split("?", 1)[0]}`);
    try {
      if (call.method === "GET" && call.path.startsWith("/watch?") && !/[?&]wait=/.test(call.path)) {
        await this.#watch(call, permit);
      } else await this.#call(call, permit);
    } catch (error) {
      permit.end(this.#fail(call.id, error).code);
    }
    this.#parts.count.open--;
    if (this.#open.get(call.id) === call) this.#open.delete(call.id);
  }

  async #call(call: SocketCall, permit: Permit): Promise<void> {
    const { id, method, path, body, requestId } = call;
    const direct = this.#direct(call, permit);
    if (direct !== undefined) {
      const { logId: logid, reply } = await direct;
      if (this.#isEnded) return;
      this.#send(JSON.stringify({ id, status: 200, logid, ...reply }));
      return;
    }
    // One per turn of the event loop, and none while replies pile up: a single packet can have a thousand calls.
    this.#turn = this.#turn.then(() => setImmediate()).then(() => this.#whenSent());
    await this.#turn;
    if (this.#isEnded) return;
    const reply = await this.#parts.answer(
      {
        ...{ method, url: path },
        headers: {
          ...tokenHeader(permit.caller),
          ...(body === undefined ? {} : { "content-type": "application/json" }),
          ...(requestId === undefined ? {} : { "x-request-id": requestId }),
        },
        body: body === undefined ? new Uint8Array(0) : Buffer.from(JSON.stringify(body)),
      },
      permit.caller,
    );
    const text = Buffer.from(reply.body).toString("utf8");
    if (!reply.headers["content-type"]?.startsWith("application/json") || text[0] !== "{") {
      throw new DisterError("DISTER_ERR_INVALID", { field: "path", got: path, allowed: "a call with a JSON reply" });
    }
    const logid = reply.headers["x-dister-logid"];
    const head = JSON.stringify({ id, status: reply.status, ...(logid === undefined ? {} : { logid: Number(logid) }) });
    this.#send(`${head.slice(0, -1)},${text.slice(1)}`);
  }

  /** Handles the most frequent calls without the routes. */
  #direct(
    { method, path, body, requestId }: SocketCall,
    permit: Permit,
  ): Promise<{ logId: number; reply: ApiReply }> | undefined {
    const { kv } = this.#parts.node;
    if (kv === undefined) return undefined;
    if (method === "GET") {
      const read = SIMPLE_READ.exec(path);
      if (read === null) return undefined;
      return readKey(kv, permit, read).then((answer) => ({ logId: answer.logId, reply: valueReply(answer) }));
    }
    if (path !== "/kv" || method === "DELETE") return undefined;
    const writing = writePairs(kv, pairsOf(body), { address: permit.caller.address, requestId, permit });
    return writing.then((written) => ({ logId: written.logid, reply: ok(written) }));
  }

  async #watch(call: SocketCall, permit: Permit): Promise<void> {
    const { id, path } = call;
    const parameters = Object.fromEntries(new URLSearchParams(path.slice(path.indexOf("?"))));
    const { from, ...query } = parseOrThrow(WatchQuerySchema, parameters, "query");
    await permit.require(watchNeeds(query.target));
    for await (const { events, logid } of follow(this.#parts.node.watchesOf(permit.caller), query, from)) {
      if (this.#open.get(id) !== call) return;
      permit.confirm();
      this.#send(JSON.stringify({ id, events, logid }));
      // A slow client gets later changes when it has received these.
      await this.#whenSent();
    }
  }

  async #whenSent(): Promise<void> {
    while (this.#isFull) await new Promise<void>((resolve) => this.#drained.push(resolve));
  }

  get #isFull(): boolean {
    return !this.#isEnded && this.#socket.bufferedAmount > BUFFERED_BYTES_MAX;
  }

  #fail(id: SocketCall["id"] | null, error: unknown): DisterError {
    if (!isDisterError(error)) this.#parts.logger.error("request failed", { path: "/ws", error });
    const known = isDisterError(error) ? error : new DisterError("DISTER_ERR_INTERNAL");
    this.#send(JSON.stringify({ id, status: known.status, ...refusalOf(known) }));
    return known;
  }

  #send(text: string): void {
    if (this.#isEnded) return;
    this.#socket.send(text, () => this.#release());
    if (this.#isFull && !this.#socket.isPaused) this.#socket.pause();
    if (this.#socket.bufferedAmount <= OVERFLOW_BYTES) return;
    this.end();
    this.#socket.terminate();
  }

  /** Continues when the client has received enough. */
  #release(): void {
    if (this.#isFull) return;
    if (this.#socket.isPaused) this.#socket.resume();
    const drained = this.#drained;
    this.#drained = [];
    for (const next of drained) next();
  }
}
