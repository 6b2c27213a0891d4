import type { Caller, OperationName, Route } from "@dister/types/internal";
import type { SocketMessage } from "@dister/types/internal/api";
import type { CallAccount } from "../dispatch/call-account.ts";
import { type ApiRequest, CALLER_GONE, type Reply } from "../dispatch/request.ts";
import type { Match } from "./router.ts";
import type { SocketOutput } from "./socket-output.ts";

export type CallMessage = Exclude<SocketMessage, { method: "AUTH" | "CANCEL" | "PING" }>;

interface Received extends Required<Pick<ApiRequest, "caller" | "account" | "hold">> {
  readonly message: CallMessage;
  /** Length of the message. */
  readonly chars: number;
  /** Upper bound for the number of JSON values in the message. */
  readonly values: number;
}

/** One call on a WebSocket. A canceled call gets no reply. */
export class SocketCall implements ApiRequest {
  readonly operation: OperationName;
  readonly route: Route;
  readonly query: unknown;
  readonly caller: Caller;
  readonly account: CallAccount;
  readonly hold: Received["hold"];
  readonly #chars: number;
  readonly #values: number;
  readonly #output: SocketOutput;
  readonly #message: CallMessage;
  #controller: AbortController | undefined;

  constructor(output: SocketOutput, received: Received, { operation, route, query }: Match) {
    this.operation = operation;
    this.route = route;
    this.query = query;
    this.caller = received.caller;
    this.account = received.account;
    this.hold = received.hold;
    this.#chars = received.chars;
    this.#values = received.values;
    this.#output = output;
    this.#message = received.message;
  }

  get requestId(): unknown {
    return this.#message.requestId;
  }

  get numberedId(): unknown {
    return this.#message.numberedId;
  }

  get withoutStreams(): ApiRequest["withoutStreams"] {
    return { bytes: "a backup must be requested over HTTP, not over the WebSocket" };
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  get isFull(): boolean {
    return this.#output.isFull;
  }

  cancel(): void {
    this.#controller ??= new AbortController();
    this.#controller.abort(CALLER_GONE);
  }

  whenWritable(): Promise<void> {
    return this.#output.whenWritable();
  }

  body(): unknown {
    this.account.setBody(this.#chars, { valuesMax: this.#values });
    return this.#message.body;
  }

  async push(value: unknown): Promise<void> {
    await this.#output.send({ id: this.#message.id, ...(value as object) }, this.account);
    // Wait for a slow client to receive these changes before later ones are sent.
    await this.#output.whenWritable();
  }

  send({ status, logId, cluster, body }: Reply): Promise<void> | undefined {
    return this.#controller?.signal.aborted
      ? undefined
      : this.#output.send(
          {
            id: this.#message.id,
            status,
            logId,
            cluster: logId === undefined ? undefined : cluster,
            ...body,
          },
          this.account,
        );
  }
}
