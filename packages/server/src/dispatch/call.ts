import { DisterError, type LogId, type Scheduler } from "@dister/types";
import {
  type BodyKey,
  type OperationInput,
  type OperationName,
  type OperationReply,
  type ReplyMetadata,
  ROUTES,
} from "@dister/types/internal";
import { type AnyOperation, operationNamed } from "@dister/types/internal/api";
import type { Answer } from "../gateway/reads.ts";
import type { Lazy } from "./json-chunks.ts";
import type { ApiRequest } from "./request.ts";
import { type AccessControl, RequestAuth } from "./request-auth.ts";
import { Shared } from "./shared.ts";

/** Handles one operation, and returns the data of the reply. Lists and objects in the data can be generated while they are sent. */
export type Handler<Name extends OperationName> = (
  input: OperationInput<Name>,
  call: Call,
) => Lazy<OperationReply<Name>> | Promise<Lazy<OperationReply<Name>>> | AsyncIterable<Lazy<OperationReply<Name>>>;

/** The handlers of all operations. With `Subject`, only those whose names start with that word, such as `kv` for `kv.get`. */
export type Handlers<Subject extends string = string> = {
  readonly [Name in Extract<OperationName, `${Subject}.${string}`>]: Handler<Name>;
};

/** Stands for data that the transport already has. */
const REUSED = new Shared(null, 0);

/** What a handler gets for one request: the caller and its rights, and fields to fill in for the reply. */
export class Call {
  readonly request: ApiRequest;
  /** What the two tables of the API state about the requested operation. */
  readonly operation: AnyOperation;
  readonly route: (typeof ROUTES)[OperationName];
  readonly auth: RequestAuth;
  /** The log id of the state that was read, or of the write. It is sent with the reply, even with an error. */
  logId: LogId | undefined;
  /** Additional fields of a successful reply, such as `stale`. */
  metadata: ReplyMetadata | undefined;
  /** How long the request has asked to wait, for example for a change or a lock, in milliseconds. */
  waitMs = 0;
  /** The id with which the caller can safely retry this request, after validation. It is set only for writes. */
  requestId: string | undefined;
  /** Tells a retry from another request with the same id. */
  fingerprint: number | undefined;
  readonly #parts: { readonly scheduler: Scheduler };

  constructor(parts: { control: AccessControl; scheduler: Scheduler }, request: ApiRequest) {
    this.#parts = parts;
    this.request = request;
    this.operation = operationNamed(request.operation);
    this.route = ROUTES[request.operation];
    this.auth = new RequestAuth(parts.control, request.caller, request.route);
  }

  /** Aborts when the caller is gone. Pass it to everything that waits. */
  get signal(): AbortSignal {
    return this.request.signal;
  }

  /**
   * Returns the value of a read, and marks the reply with its log id and age.
   * @throws DisterError `DISTER_ERR_STALE` for an answer that is older than `maxStaleMs` milliseconds.
   */
  accept<T>({ value, logId, metadata }: Answer<T>, maxStaleMs?: number): T {
    this.logId = logId;
    this.metadata = metadata;
    if (maxStaleMs === undefined || !(metadata?.stale || metadata?.cached)) return value;
    const { ageMs = Number.POSITIVE_INFINITY } = metadata;
    if (ageMs > maxStaleMs) throw new DisterError("DISTER_ERR_STALE", { ageMs, allowed: maxStaleMs });
    return value;
  }

  /**
   * Returns the data of a read, for the handler to return. It is built only if the transport has not already encoded it from the
   * same sources. The metadata must be complete by now.
   * @param asked - the parameters on which the data depends.
   */
  cached<T>(asked: readonly unknown[], sources: BodyKey["sources"], build: () => T): T | Shared<null> {
    const { request, metadata } = this;
    // A body with an age is different each time.
    if (request.reuseBody === undefined || metadata?.ageMs !== undefined) return build();
    return request.reuseBody({ name: JSON.stringify([request.operation, asked, metadata]), sources })
      ? REUSED
      : build();
  }

  /**
   * True if the node is overloaded, or the caller has not yet read its earlier replies. A read with a potentially large reply
   * must then wait for {@link turn}, because one change can wake thousands of reads at once.
   */
  get isBusy(): boolean {
    return this.#parts.scheduler.isBusy || this.request.isFull === true;
  }

  /** Resolves when the node has time for a read, and the caller has room for its reply. */
  async turn(): Promise<void> {
    do {
      await this.request.whenWritable?.();
      await this.#parts.scheduler.next(this.request.account.caller);
    } while (this.request.isFull);
  }
}
