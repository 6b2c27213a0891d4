import { setMaxListeners } from "node:events";
import { DisterError, isDisterError, LIMITS, type Logger, type NodeInfo } from "@dister/types";
import { invalidArgument } from "@dister/types/internal/arguments";
import { asBuffer } from "@dister/types/internal/platform";
import { decodeCall, encodeFailureFrame } from "../codec/call-codec.ts";
import { encodeFrame, FRAME_KIND, type Frame } from "../codec/frame.ts";
import type { Connection } from "./connection.ts";

/** Estimated memory of a running call, without its body. */
const CALL_BYTES = 2 * 1024;

/**
 * Answers a call from a peer. The answer is copied when the handler has returned. A thrown `DisterError` reaches the caller with its
 * code, message, and details. Any other error may contain secrets, so it is logged here, and the caller gets `DISTER_ERR_INTERNAL`.
 * @param body - belongs to the handler.
 * @param closed - aborts when the connection of the call has closed, or takes no further calls.
 */
export type CallHandler = (from: NodeInfo, body: Buffer, closed: AbortSignal) => Uint8Array | Promise<Uint8Array>;

/** The state of the incoming calls on one connection: how many are running, and what tells them that it closes. */
interface Caller {
  running: number;
  readonly closing: AbortController;
  /** Set once the connection takes no further calls. */
  dismissal?: string;
}

/** Runs the handlers for calls from other nodes and sends their replies. */
export class CallServer {
  readonly #logger: Logger;
  readonly #handlers = new Map<string, CallHandler>();
  readonly #callers = new WeakMap<Connection, Caller>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  serve(method: string, handler: CallHandler): void {
    this.#handlers.set(method, handler);
  }

  /**
   * Handles a call frame.
   * @returns a promise that resolves when the answer is queued; undefined if the call is refused.
   * @throws DisterError `DISTER_ERR_MESSAGE` if it is malformed.
   */
  take(connection: Connection, from: NodeInfo, ownId: () => string, frame: Frame): Promise<void> | undefined {
    const { method, body } = decodeCall(frame.body);
    const handler = this.#handlers.get(method);
    const caller = this.#callers.get(connection) ?? this.#accept(connection);
    if (this.#handlers.size === 0 || caller.dismissal !== undefined) {
      const details = { peer: ownId(), reason: caller.dismissal ?? "it is starting", sent: false };
      this.#fail(connection, frame, new DisterError("DISTER_ERR_PEER_UNREACHABLE", details));
    } else if (handler === undefined) {
      this.#fail(connection, frame, new DisterError("DISTER_ERR_PEER_METHOD", { peer: ownId(), method }));
    } else if (caller.running >= LIMITS.peerCallsMax) {
      const details = { what: `calls of peer ${from.id}`, limit: LIMITS.peerCallsMax };
      this.#fail(connection, frame, new DisterError("DISTER_ERR_BUSY", details));
    } else {
      const bytes = CALL_BYTES + body.length;
      caller.running++;
      const answered = this.#run({ connection, frame, method, ownId }, () =>
        handler(from, asBuffer(body), caller.closing.signal),
      ).then(() => {
        caller.running--;
        connection.addCallBytes(-bytes);
        if (caller.dismissal !== undefined && caller.running === 0) connection.finish(caller.dismissal);
      });
      connection.addCallBytes(bytes);
      return answered;
    }
    return undefined;
  }

  /**
   * Refuses all further calls on a connection, tells the running ones to end, and closes the connection after their answers. A
   * caller thus still learns the outcome of a write that has begun.
   */
  dismiss(connection: Connection, reason: string): void {
    const caller = this.#callers.get(connection) ?? this.#accept(connection);
    caller.dismissal = reason;
    caller.closing.abort();
    if (caller.running === 0) connection.finish(reason);
  }

  #accept(connection: Connection): Caller {
    const closing = new AbortController();
    const caller = { running: 0, closing };
    setMaxListeners(LIMITS.peerCallsMax, closing.signal);
    connection.onClose(() => closing.abort());
    this.#callers.set(connection, caller);
    return caller;
  }

  async #run(
    { connection, frame, method, ownId }: { connection: Connection; frame: Frame; method: string; ownId: () => string },
    run: () => ReturnType<CallHandler>,
  ): Promise<void> {
    try {
      const answer = await run();
      if (!(answer instanceof Uint8Array)) {
        const error = invalidArgument(`answer of the handler of ${method}`, answer, "a Uint8Array or a Buffer");
        this.#logger.error("call handler failed", { method, reason: error.message });
        throw error;
      }
      const isQueued = connection.trySend(
        encodeFrame({ kind: FRAME_KIND.answer, correlation: frame.correlation }, answer),
      );
      // If the connection is closed, the caller has already rejected the call.
      if (isQueued || connection.closed !== undefined) return;
      this.#logger.warn("answer dropped because the send queue is full", { method, address: connection.remoteAddress });
      // The error is not `DISTER_ERR_BUSY`, which would promise that the call was not executed.
      const reason = `it has executed ${method}, but its send queue has no room for the answer. Make fewer calls at once`;
      throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: ownId(), reason, sent: true });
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
