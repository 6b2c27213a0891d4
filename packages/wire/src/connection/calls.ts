import { type Clock, DisterError, LIMITS, type NodeId, type Timer } from "@dister/types";
import { asBuffer } from "@dister/types/internal/platform";
import { decodeFailure, encodeCall } from "../codec/call-codec.ts";
import { CORRELATION_MAX, FRAME_KIND, type Frame } from "../codec/frame.ts";
import type { Connection } from "./connection.ts";

/** A call that has run for this many milliseconds was held, as a heartbeat is. Its caller may have lost its power meanwhile. */
export const HELD_MS = 100;

interface OpenCall {
  readonly startMs: number;
  readonly timer: Timer;
  resolve(body: Buffer): void;
  reject(error: DisterError): void;
}

/** Tracks the calls that this node has sent to one peer, until their replies arrive or they time out. */
export class Calls {
  readonly #peer: NodeId;
  readonly #clock: Clock;
  readonly #open = new Map<number, OpenCall>();
  #last = 0;
  #owesSign = false;

  constructor(peer: NodeId, clock: Clock) {
    this.#peer = peer;
    this.#clock = clock;
  }

  /** The number of calls that wait for their replies. */
  get openCount(): number {
    return this.#open.size;
  }

  /** True once after a held call was answered and no call has followed. The peer then waits for a sign of life. */
  takeOwedSign(): boolean {
    const owesSign = this.#owesSign;
    this.#owesSign = false;
    return owesSign;
  }

  /** Sends a call over an open connection; rejects like `PeerRpc.call`. */
  start(
    connection: Connection,
    call: { readonly method: string; readonly body: Uint8Array },
    time: { readonly leftMs: number; readonly timeoutMs: number },
  ): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const limit = LIMITS.peerCallsMax;
      if (this.#open.size >= limit) throw busy(`open calls to peer ${this.#peer}`, limit);
      const correlation = this.#free();
      const frame = encodeCall(correlation, call.method, call.body);
      if (!connection.trySend(frame)) throw busy(`the send queue to peer ${this.#peer}`, LIMITS.sendQueueBytesMax);
      const timer = this.#clock.setTimer(time.leftMs, () => {
        this.#open.delete(correlation);
        const what = `call ${call.method} to peer ${this.#peer}`;
        reject(new DisterError("DISTER_ERR_TIMEOUT", { what, timeoutMs: time.timeoutMs }));
      });
      this.#open.set(correlation, { startMs: this.#clock.nowMs(), timer, resolve, reject });
      this.#owesSign = false;
    });
  }

  /** Completes a call with its reply. Replies without an open call are dropped. */
  settle(frame: Frame): void {
    const call = this.#open.get(frame.correlation);
    this.#owesSign ||= call === undefined || this.#clock.nowMs() - call.startMs >= HELD_MS;
    if (call === undefined) return;
    // Decode first. A malformed failure closes the connection, which rejects only the calls that are still open.
    const failure = frame.kind === FRAME_KIND.answer ? undefined : decodeFailure(frame.body);
    this.#open.delete(frame.correlation);
    call.timer.cancel();
    if (failure === undefined) call.resolve(asBuffer(frame.body));
    else call.reject(failure);
  }

  /** Rejects all open calls after the connection closed. */
  fail(reason: string): void {
    const open = [...this.#open.values()];
    this.#open.clear();
    for (const call of open) {
      call.timer.cancel();
      call.reject(new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: this.#peer, reason, sent: true }));
    }
  }

  #free(): number {
    do this.#last = this.#last === CORRELATION_MAX ? 1 : this.#last + 1;
    while (this.#open.has(this.#last));
    return this.#last;
  }
}

function busy(what: string, limit: number): DisterError {
  return new DisterError("DISTER_ERR_BUSY", { what, limit });
}
