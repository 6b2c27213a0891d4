import { DisterError, ERRORS } from "@dister/types";
import type { ApiError, ApiSuccess, CallParameters, OperationName } from "@dister/types/internal";

/** A call as it is sent, the same for all attempts. */
export interface EncodedCall {
  readonly name: OperationName;
  readonly query: CallParameters | undefined;
  /** JSON text. */
  readonly body: string | undefined;
  readonly requestId: string | undefined;
}

/** The start of each request id that the library numbers. It marks such an id when a program passes it back for a retry. */
export const NUMBERED_ID_PREFIX = "dister~";

/** Returns a call's id in the field in which a node expects it. An id that the program has chosen is opaque to nodes. */
export function idFieldsOf({ requestId }: EncodedCall): { requestId?: string | undefined; numberedId?: string } {
  return requestId?.startsWith(NUMBERED_ID_PREFIX) ? { numberedId: requestId } : { requestId };
}

/** One attempt of a call. */
export interface Attempt {
  readonly call: EncodedCall;
  /** API address of the node. */
  readonly url: string;
  /** The secret of the token; empty if there is no token. */
  readonly token: string;
  /** True if the node can delay its reply on purpose. */
  readonly isWaiting: boolean;
  /** Set for a stream: receives each pushed message until the stream ends. */
  readonly onPush: ((message: object) => void) | undefined;
  /** Called at most once, and not before `send` has returned. */
  readonly onOutcome: (outcome: Outcome) => void;
}

/** A successful reply, or an error. */
export type Outcome = ApiSuccess | DisterError;

/** Ends an attempt. Returns false if the call has certainly not been sent. */
export type Cancel = () => boolean;

/** Sends calls to nodes, without retries and time limits. */
export interface Transport {
  /** The server that gets the calls in place of the local node, while that is down. */
  readonly fallbackUrl?: string | undefined;
  send(attempt: Attempt): Cancel;
  /** False if streams from this node are not available now. */
  canPush(url: string): boolean;
  /** Closes all connections. The caller must have canceled all attempts before. */
  close(): void;
}

/** An error that a node has sent. All other errors arise in the client. */
export class ReplyError extends DisterError {
  /** @internal */
  constructor({ code, details, detail: message }: ApiError) {
    const isKnown = Object.hasOwn(ERRORS, code);
    const options = typeof message === "string" && message !== "" ? { message } : {};
    super(isKnown ? code : "DISTER_ERR_INTERNAL", details ?? {}, options);
  }
}

/** Returns the error in a message of the WebSocket, or in the body of a failed request; undefined for any other value. */
export function decodeError(value: unknown): ReplyError | undefined {
  const { code } = Object(value);
  return typeof code === "string" && code.startsWith("DISTER_") ? new ReplyError(value as ApiError) : undefined;
}

/** Returns undefined for text that is not valid JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
