import type { QueueRoom } from "@dister/model/watches";
import type { AccountName, Effect } from "@dister/types/internal";
import type { BodyLimits } from "@dister/types/internal/api";
import { type AccountKey, type Accounts, Holding, UNKNOWN_CALLER } from "./accounts.ts";
import { isPending } from "./and-then.ts";

/** Estimated memory of a call apart from its headers and body: its objects, promises, and timers. */
export const CALL_BYTES = 6 * 1024;
/** A body is counted this many times, because it exists as bytes, as text, as parsed values, and as a command. */
const BODY_COPIES = 4;
/** Estimated memory of one parsed JSON value. In the body, a value can take as little as two bytes. */
const VALUE_BYTES = 64;
/** Estimated memory of one name in a list of a query, with the permission and the change that are built from it. */
const NAME_BYTES = 512;
/** Memory of the buffers for a reply that is generated while it is sent. */
export const GENERATED_BYTES = 256 * 1024;
/**
 * A reply below this size in bytes, such as any error, needs no memory reservation of its own. It counts as part of the memory of
 * its connection.
 */
export const SMALL_REPLY_BYTES = 32 * 1024;
/** The most bytes of its last events that an idle watch keeps in memory. No budget counts them. */
const KEPT_BYTES_MAX = 16 * 1024;
/**
 * A reply counts as stalled if its caller has read none of it for this many milliseconds. Its connection can then be closed to
 * free memory for a new reply.
 */
export const STALLED_MS = 1_000;

/** The connection of a call. */
export interface Connection {
  /** The account to which the connection's resources are charged if the cluster has no tokens. */
  readonly key: AccountKey;
  /**
   * The reservation that counts this connection against the node's connection limit. Absent if the call was forwarded by a client
   * node.
   */
  readonly place?: Holding;
  /** Ends the calls of the connection without a reply. */
  readonly close: () => void;
}

/**
 * Charges the memory that one API call uses to its caller, on any transport.
 *
 * A call is first charged to the budget `callBytes`, or to `renewalBytes` if it renews a lease. {@link wait} moves it to the
 * budget `waitBytes`. A large reply is counted separately, from {@link sending} until {@link sent}. `open`, `setBody`, `wait`,
 * and `sending` throw `DISTER_ERR_ACCOUNT` if the budget has no room. If the call is evicted to make room for another, its
 * connection is closed.
 */
export class CallAccount {
  readonly #accounts: Accounts;
  readonly #connection: Connection;
  readonly #call: Holding;
  #reply: Holding | undefined;
  #onSent: (() => void) | undefined;
  #caller: AccountKey = UNKNOWN_CALLER;
  #headBytes: number;
  #bodyBytes = 0;
  #replyBytes = 0;
  #effect: Effect = "read";
  #resource: "callBytes" | "renewalBytes" | "waitBytes" = "callBytes";

  /** @param headBytes - the size of the request's URL and headers, which is everything except its body. */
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
   * Charges the memory of the call, and its connection, to the caller. Lease renewals have a separate budget, so that a caller
   * that has reached its other limits can still keep its leases.
   * @param name - the name of the caller's token, if any. If this is a promise, the call is charged to the shared account of
   * unidentified callers until the promise resolves.
   */
  open(name: AccountName | Promise<AccountName>, effect: Effect): Promise<void> | undefined {
    if (isPending(name)) return this.#openLater(name, effect);
    const { place } = this.#connection;
    this.#caller = name ?? this.#connection.key;
    this.#effect = effect;
    if (effect === "renewal") this.#resource = "renewalBytes";
    if (place?.resource === "connections") place.set("connections", this.#caller, 1, 0);
    this.#update();
    return undefined;
  }

  /** Reserves memory for a list in the query, such as the ids of a report for several instances. */
  addNames(count: number): void {
    this.#headBytes += count * NAME_BYTES;
    this.#update();
  }

  /** Updates the memory that is reserved for the request body. Call it again as more of the body arrives. */
  setBody(bytes: number, { valuesMax = 0 }: Pick<BodyLimits, "valuesMax">): void {
    this.#bodyBytes = BODY_COPIES * bytes + VALUE_BYTES * Math.min(bytes >> 1, valuesMax);
    this.#update();
  }

  /**
   * Marks the call as waiting (as in a long poll) or streaming. Its memory moves to a separate budget, so that waiting calls
   * cannot crowd out calls that are being processed.
   */
  wait(): void {
    const { place } = this.#connection;
    // The connection counts as long-lived until it closes, so that it is still open for the next blocking query.
    if (place?.resource !== undefined) place.set("lastingConnections", this.#caller, 1);
    this.#resource = "waitBytes";
    this.#update();
  }

  /**
   * Reserves more memory for a large reply or event, until {@link sent}. If there is no room, a read is refused. A write has
   * already taken effect and cannot be refused, so its connection is closed instead.
   */
  sending(bytes: number): void {
    this.#reply ??= new Holding(this.#accounts, this.#connection.close);
    this.#replyBytes += bytes;
    if (this.#effect === "read") this.#reply.set("replyBytes", this.#caller, this.#replyBytes, STALLED_MS);
    else this.#reply.setOrEnd("replyBytes", this.#caller, this.#replyBytes, STALLED_MS);
  }

  /** True while memory is reserved for a large reply that has not been sent completely. */
  get isSending(): boolean {
    return this.#replyBytes > 0;
  }

  /** Records that the caller has received a part of the reply. */
  progressed(): void {
    this.#reply?.refresh(STALLED_MS);
  }

  /** Returns an object with which a watch reserves memory for the changes that queue up while its caller reads too slowly. */
  queueRoom(): QueueRoom {
    const queue = new Holding(this.#accounts, this.#connection.close);
    const budget = this.#accounts.budgets.queueBytes;
    let queuedBytes = 0;
    return {
      keptBytesMax: KEPT_BYTES_MAX,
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

  /** Sets the function that runs once, when the reply has been sent or given up. */
  onSent(listener: () => void): void {
    this.#onSent = listener;
  }

  sent(): void {
    this.#onSent?.();
    this.#onSent = undefined;
    this.#replyBytes = 0;
    this.#reply?.release();
  }

  end(): void {
    this.#call.release();
    this.sent();
  }

  async #openLater(name: Promise<AccountName>, effect: Effect): Promise<void> {
    // Avoids an unhandled rejection: if the next line throws, nobody awaits `name`.
    name.catch(() => undefined);
    this.#update();
    await this.open(await name, effect);
  }

  #update(): void {
    this.#call.set(this.#resource, this.#caller, this.#headBytes + this.#bodyBytes);
  }
}
