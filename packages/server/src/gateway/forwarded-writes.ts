import { DisterError, type ErrorCode, type ErrorDetails, LIMITS, type NodeId, type PeerRpc } from "@dister/types";

/** Method for forwarded writes. */
export const PROPOSE_METHOD = "propose";

/** Size of a batch above which the next write starts another one. */
const BATCH_BYTES = LIMITS.entryPayloadBytesMax;

interface Forwarded {
  readonly payload: Uint8Array;
  readonly resolve: (index: number) => void;
  readonly reject: (error: unknown) => void;
}

/** Forwards all writes of one turn of the event loop to the leader in one call. */
export class WriteForwarder {
  readonly #rpc: Pick<PeerRpc, "call">;
  readonly #timeoutMs: number;
  readonly #defer: (run: () => void) => void;
  #batch: { readonly leader: NodeId; readonly writes: Forwarded[]; bytes: number } | undefined;

  /** @param parts.timeoutMs - time limit of a call. */
  constructor(parts: { rpc: Pick<PeerRpc, "call">; timeoutMs: number; defer: (run: () => void) => void }) {
    this.#rpc = parts.rpc;
    this.#timeoutMs = parts.timeoutMs;
    this.#defer = parts.defer;
  }

  /**
   * Resolves with the log index when the leader has applied the command.
   * @throws DisterError of the leader, and those of {@link PeerRpc.call}.
   */
  forward(leader: NodeId, payload: Uint8Array): Promise<number> {
    return new Promise((resolve, reject) => {
      const write = { payload, resolve, reject };
      const batch = this.#batch;
      if (batch?.leader === leader && batch.bytes + payload.length <= BATCH_BYTES) {
        batch.writes.push(write);
        batch.bytes += payload.length;
        return;
      }
      const next = { leader, writes: [write], bytes: payload.length };
      this.#batch = next;
      this.#defer(() => {
        if (this.#batch === next) this.#batch = undefined;
        void this.#send(leader, next.writes);
      });
    });
  }

  async #send(leader: NodeId, writes: readonly Forwarded[]): Promise<void> {
    try {
      const body = encodeBatch(writes.map(({ payload }) => payload));
      const results = decodeResults(await this.#rpc.call(leader, PROPOSE_METHOD, body, { timeoutMs: this.#timeoutMs }));
      for (const [at, { resolve, reject }] of writes.entries()) {
        const result = results[at]!;
        if (typeof result === "number") resolve(result);
        else reject(new DisterError(result.code, result.details, { message: result.message }));
      }
    } catch (error) {
      for (const { reject } of writes) reject(error);
    }
  }
}

/** Log index of a forwarded command, or the error of the leader. */
type Result = number | { readonly code: ErrorCode; readonly message: string; readonly details: ErrorDetails };

const LENGTH_BYTES = 4;

/** Each payload follows its length. */
export function encodeBatch(payloads: readonly Uint8Array[]): Uint8Array {
  const bytes = payloads.reduce((sum, { length }) => sum + LENGTH_BYTES + length, 0);
  const body = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const payload of payloads) {
    at = body.writeUInt32BE(payload.length, at);
    body.set(payload, at);
    at += payload.length;
  }
  return body;
}

/** Returns views of the payloads. @throws DisterError `DISTER_ERR_MESSAGE` if a payload is incomplete. */
export function decodeBatch(body: Uint8Array): Uint8Array[] {
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength);
  const payloads: Uint8Array[] = [];
  for (let at = 0; at < body.length; ) {
    const end = at + LENGTH_BYTES <= body.length ? at + LENGTH_BYTES + view.getUint32(at) : Number.POSITIVE_INFINITY;
    if (end > body.length) throw new DisterError("DISTER_ERR_MESSAGE", { reason: "a forwarded write is incomplete" });
    payloads.push(body.subarray(at + LENGTH_BYTES, end));
    at = end;
  }
  return payloads;
}

export function encodeResults(results: readonly (number | DisterError)[]): Uint8Array {
  const plain = results.map((result): Result => {
    if (typeof result === "number") return result;
    const { code, message, details } = result;
    return { code, message, details };
  });
  return Buffer.from(JSON.stringify(plain));
}

function decodeResults(body: Uint8Array): readonly Result[] {
  return JSON.parse(new TextDecoder().decode(body));
}
