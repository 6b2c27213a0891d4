import {
  type Command,
  type CommandOutcome,
  DisterError,
  invariant,
  type LogId,
  type OperationInput,
  type OperationName,
  type OperationReply,
  type ReplyMetadata,
  type Scheduler,
} from "@dister/types";
import type { Answer } from "../gateway/reads.ts";
import type { Lazy } from "./json-chunks.ts";
import type { ApiRequest } from "./request.ts";
import { type AccessControl, RequestAuth } from "./request-auth.ts";

/** Writes of a member. */
export interface Writes {
  /** As {@link Gateway.write}: every error except `DISTER_ERR_UNKNOWN_OUTCOME` guarantees that nothing was written. */
  write(command: Command, from?: WriteSource): Promise<CommandOutcome>;
}

/** The caller of a write that is not one of the node itself. */
export interface WriteSource {
  /** It replaces loopback addresses in checks. */
  readonly address: string;
  readonly requestId?: string | undefined;
  readonly auth?: RequestAuth | undefined;
}

/** Returns the data of the reply. Lists and objects in it can be generated while they are sent. */
export type Handler<Name extends OperationName> = (
  input: OperationInput<Name>,
  call: Call,
) => Lazy<OperationReply<Name>> | Promise<Lazy<OperationReply<Name>>> | AsyncIterable<Lazy<OperationReply<Name>>>;

/** The handlers of all operations, or of those whose names start with one of some words. */
export type Handlers<Subject extends string = string> = {
  readonly [Name in Extract<OperationName, `${Subject}.${string}`>]: Handler<Name>;
};

/** A request of a known caller, as its handler uses it. */
export class Call {
  readonly request: ApiRequest;
  readonly auth: RequestAuth;
  /** For the reply, also for one with an error: log id of the state that was read, or of the write. */
  logId: LogId | undefined;
  /** For a successful reply. */
  metadata: ReplyMetadata | undefined;
  /** `data` of a reply with an error. */
  errorData: unknown;
  /** Milliseconds for which the request can wait on purpose. */
  waitMs = 0;
  /** The validated id of a command. */
  requestId: string | undefined;
  readonly #parts: { readonly scheduler: Scheduler; readonly writes?: Writes };

  constructor(parts: { control: AccessControl; scheduler: Scheduler; writes?: Writes }, request: ApiRequest) {
    this.#parts = parts;
    this.request = request;
    this.auth = new RequestAuth(parts.control, request.caller, request.route);
  }

  /** Aborts when the caller is gone. Pass it to everything that waits. */
  get signal(): AbortSignal {
    return this.request.signal;
  }

  /** Writes if the caller still has its rights. @throws DisterError as {@link Writes.write}. */
  async write(command: Command): Promise<CommandOutcome> {
    const { writes } = this.#parts;
    invariant(writes !== undefined, "a client node forwards its writes");
    const { auth, requestId } = this;
    const outcome = await writes.write(command, { address: auth.caller.address, requestId, auth });
    this.logId = outcome.logId;
    return outcome;
  }

  /** As {@link write}, with the usual reply. */
  async writeAndReply(command: Command): Promise<{ logid: LogId; changed: number }> {
    const { logId: logid, changed } = await this.write(command);
    return { logid, changed };
  }

  /**
   * Returns the value of a read, and marks the reply with its log id and age.
   * @throws DisterError `DISTER_ERR_STALE` for an answer that is older than `maxStale` milliseconds.
   */
  accept<T>({ value, logId, metadata }: Answer<T>, maxStale?: number): T {
    this.logId = logId;
    this.metadata = metadata;
    if (maxStale === undefined || !(metadata?.stale || metadata?.cached)) return value;
    const { ageMs = Number.POSITIVE_INFINITY } = metadata;
    if (ageMs > maxStale) throw new DisterError("DISTER_ERR_STALE", { ageMs, allowed: maxStale });
    return value;
  }

  /** True if a read that can be large must wait for {@link turn}: thousands of them can become ready together. */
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
