import { setMaxListeners } from "node:events";
import { DisterError, isDisterError, LIMITS, type Logger, type NodeInfo, type RpcHandler } from "@dister/types";
import { decodeCall, encodeFailureFrame } from "../codec/call-codec.ts";
import { encodeFrame, FRAME_KIND, type Frame } from "../codec/frame.ts";
import type { Connection } from "./connection.ts";

/** Estimated memory of a running call, without its body. */
const CALL_BYTES = 2 * 1024;

/** The state of the incoming calls on one connection: how many are running, and a signal that aborts when it closes. */
interface Caller {
  running: number;
  readonly closed: AbortSignal;
}

/** Runs the handlers for calls from other nodes and sends their replies. */
export class CallServer {
  readonly #logger: Logger;
  readonly #handlers = new Map<string, RpcHandler>();
  readonly #callers = new WeakMap<Connection, Caller>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  serve(method: string, handler: RpcHandler): void {
    this.#handlers.set(method, handler);
  }

  /** Handles a call frame. @throws DisterError `DISTER_ERR_MESSAGE` if it is malformed. */
  take(connection: Connection, from: NodeInfo, ownId: () => string, frame: Frame): void {
    const { method, body } = decodeCall(frame.body);
    const handler = this.#handlers.get(method);
    const caller = this.#callers.get(connection) ?? this.#accept(connection);
    if (this.#handlers.size === 0) {
      const details = { peer: ownId(), reason: "it is starting", sent: false };
      this.#fail(connection, frame, new DisterError("DISTER_ERR_PEER_UNREACHABLE", details));
    } else if (handler === undefined) {
      this.#fail(connection, frame, new DisterError("DISTER_ERR_PEER_METHOD", { peer: ownId(), method }));
    } else if (caller.running >= LIMITS.peerCallsMax) {
      const details = { what: `calls of peer ${from.id}`, limit: LIMITS.peerCallsMax };
      this.#fail(connection, frame, new DisterError("DISTER_ERR_BUSY", details));
    } else {
      const bytes = CALL_BYTES + body.length;
      caller.running++;
      void this.#run({ connection, frame, method }, () => handler(from, body, caller.closed)).then(() => {
        caller.running--;
        connection.addCallBytes(-bytes);
      });
      connection.addCallBytes(bytes);
    }
  }

  #accept(connection: Connection): Caller {
    const closing = new AbortController();
    const caller = { running: 0, closed: closing.signal };
    setMaxListeners(LIMITS.peerCallsMax, closing.signal);
    connection.onClose(() => closing.abort());
    this.#callers.set(connection, caller);
    return caller;
  }

  async #run(
    { connection, frame, method }: { connection: Connection; frame: Frame; method: string },
    run: () => Promise<Uint8Array>,
  ): Promise<void> {
    try {
      const answer = await run();
      connection.send(encodeFrame({ kind: FRAME_KIND.answer, correlation: frame.correlation }, answer));
    } catch (error) {
      if (!isDisterError(error)) {
        const reason = error instanceof Error ? (error.stack ?? error.message) : "not an error";
        this.#logger.error("call handler failed", { method, reason });
      }
      this.#fail(connection, frame, error);
    }
  }

  #fail(connection: Connection, frame: Frame, error: unknown): void {
    connection.send(encodeFailureFrame(frame.correlation, error));
  }
}
