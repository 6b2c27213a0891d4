import type { QueueRoom } from "@dister/model";
import type { AccountName, Effect } from "@dister/types";
import type { BodyLimits } from "@dister/types/api";
import { type AccountKey, type Accounts, Holding, UNKNOWN_CALLER } from "./accounts.ts";

/** Memory of a call without its head and body: objects, promises, timers. */
export const CALL_BYTES = 6 * 1024;
/** A body exists as bytes, as text, as parsed values, and as a command. */
const BODY_COPIES = 4;
/** Memory of a parsed value, which can be as short as two bytes. */
const VALUE_BYTES = 64;
/** Memory of the buffers for a reply that is generated while it is sent. */
export const GENERATED_BYTES = 256 * 1024;
/** A shorter reply is part of the memory of its connection. Every error is. */
export const SMALL_REPLY_BYTES = 32 * 1024;
/** A reply without progress for this time gives way to a new one. */
export const STALLED_MS = 1_000;

/** The connection of a call. */
export interface Connection {
  /** Its account in a cluster without tokens. */
  readonly key: AccountKey;
  /** Its place among the connections of the node; absent for that of a client node. */
  readonly place?: Holding;
  /** Ends the calls of the connection without a reply. */
  readonly close: () => void;
}

/**
 * What one call holds in the account of its caller, on any transport. `open`, `setBody`, `wait`, and `sending` throw
 * `DISTER_ERR_ACCOUNT` if there is no room. A call that is displaced loses its connection.
 */
export class CallAccount {
  readonly #accounts: Accounts;
  readonly #connection: Connection;
  readonly #call: Holding;
  #reply: Holding | undefined;
  #caller: AccountKey = UNKNOWN_CALLER;
  readonly #headBytes: number;
  #bodyBytes = 0;
  #replyBytes = 0;
  #effect: Effect = "read";
  #resource: "callBytes" | "renewalBytes" | "waitBytes" = "callBytes";

  /** @param headBytes - size of the request without its body. */
  constructor(accounts: Accounts, connection: Connection, headBytes: number) {
    this.#accounts = accounts;
    this.#connection = connection;
    this.#call = new Holding(accounts, connection.close);
    this.#headBytes = CALL_BYTES + 2 * headBytes;
  }

  get caller(): AccountKey {
    return this.#caller;
  }

  /**
   * Enters the call and its connection into an account. Renewals have room of their own, so that a caller at its limits keeps
   * its leases.
   * @param name - while it is a promise, the call is that of an unknown caller.
   */
  open(name: AccountName | Promise<AccountName>, effect: Effect): Promise<void> | undefined {
    if (name instanceof Promise) return this.#openLater(name, effect);
    const { place } = this.#connection;
    this.#caller = name ?? this.#connection.key;
    this.#effect = effect;
    if (effect === "renewal") this.#resource = "renewalBytes";
    if (place?.resource === "connections") place.set("connections", this.#caller, 1, 0);
    this.#update();
    return undefined;
  }

  /** Sets the size of the body, which can grow while it arrives. */
  setBody(bytes: number, { valuesMax = 0 }: Pick<BodyLimits, "valuesMax">): void {
    this.#bodyBytes = BODY_COPIES * bytes + VALUE_BYTES * Math.min(bytes >> 1, valuesMax);
    this.#update();
  }

  /** Counts the call as one that waits or streams, so that it leaves room for working ones. */
  wait(): void {
    const { place } = this.#connection;
    // It remains a lasting connection until it closes, so that the next blocking query finds it open.
    if (place?.resource !== undefined) place.set("lastingConnections", this.#caller, 1);
    this.#resource = "waitBytes";
    this.#update();
  }

  /**
   * Adds to the memory of a large reply or event, until {@link sent}. A write has taken effect and cannot be refused, so without
   * room its connection is closed instead.
   */
  sending(bytes: number): void {
    this.#reply ??= new Holding(this.#accounts, this.#connection.close);
    this.#replyBytes += bytes;
    if (this.#effect === "read") this.#reply.set("replyBytes", this.#caller, this.#replyBytes, STALLED_MS);
    else this.#reply.setOrEnd("replyBytes", this.#caller, this.#replyBytes, STALLED_MS);
  }

  /** True until a large reply has been sent. */
  get isSending(): boolean {
    return this.#replyBytes > 0;
  }

  /** Records that the caller has received a part of the reply. */
  progressed(): void {
    this.#reply?.refresh(STALLED_MS);
  }

  /** Room for the changes of a watch whose caller reads slowly. */
  queueRoom(): QueueRoom {
    const queue = new Holding(this.#accounts, this.#connection.close);
    const budget = this.#accounts.budgets.queueBytes;
    let queuedBytes = 0;
    return {
      take: (bytes) => {
        if (bytes === 0) return true;
        if (budget.usedBy(this.#caller) + bytes > budget.allowedTo(this.#caller)) return false;
        try {
          queue.set("queueBytes", this.#caller, queuedBytes + bytes);
        } catch {
          return false;
        }
        queuedBytes += bytes;
        return true;
      },
      release: (bytes) => {
        queuedBytes -= bytes;
        queue.setOrEnd("queueBytes", this.#caller, queuedBytes);
      },
    };
  }

  sent(): void {
    this.#replyBytes = 0;
    this.#reply?.release();
  }

  end(): void {
    this.#call.release();
    this.sent();
  }

  async #openLater(name: Promise<AccountName>, effect: Effect): Promise<void> {
    // After a refusal, it is not awaited.
    name.catch(() => undefined);
    this.#update();
    await this.open(await name, effect);
  }

  #update(): void {
    this.#call.set(this.#resource, this.#caller, this.#headBytes + this.#bodyBytes);
  }
}
